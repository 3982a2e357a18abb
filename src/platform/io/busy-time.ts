import { openSync, readSync } from 'node:fs'
import { errorCode } from './files.ts'

let readMs: (() => number) | undefined

/** Implements `Clock.busyMs`. Without Linux's scheduler statistics, it returns the CPU time of the process. */
export function readBusyMs(): number {
  readMs ??= openSchedulerStatistics() ?? readCpuMs
  return readMs()
}

/** The file stays open, so that a later shortage of descriptors cannot fail a read. */
function openSchedulerStatistics(): (() => number) | undefined {
  try {
    const fd = openSync('/proc/thread-self/schedstat', 'r')
    const buffer = Buffer.alloc(64)
    const read = (): number => {
      const [runningNs, waitingNs] = buffer.toString('latin1', 0, readSync(fd, buffer, 0, buffer.length, 0)).split(' ')
      return (Number(runningNs) + Number(waitingNs)) / 1e6
    }
    // A kernel that does not collect the statistics reports zeros.
    return read() > 0 ? read : undefined
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    return undefined
  }
}

/** Implements `Clock.cpuMs`. */
export function readCpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
