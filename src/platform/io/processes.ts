/** Identifies processes precisely enough to tell whether the one that created a PID file is still running. */
import { errorCode } from './files.ts'
import { readIfExists } from './text-file.ts'

/** PIDs are reused, but the combination of PID, start time and boot ID is unique. */
export interface ProcessIdentity {
  readonly pid: number
  /** Clock ticks from boot to process start, or 0 if unavailable. */
  readonly startTicks: number
  /** The boot ID (letters, digits and dashes), or `none` if unavailable. */
  readonly boot: string
}

export interface Processes {
  readonly self: ProcessIdentity
  /** True if the process is running on this machine. A zombie does not count. */
  isAlive(identity: ProcessIdentity): boolean
}

export const realProcesses: Processes = {
  self: { pid: process.pid, startTicks: readStat(process.pid)?.startTicks ?? 0, boot: readBoot() },

  isAlive({ pid, startTicks, boot }) {
    if (boot !== realProcesses.self.boot) return false
    if (startTicks === 0) return pidExists(pid)
    const stat = readStat(pid)
    return stat !== undefined && stat.startTicks === startTicks && !'ZXx'.includes(stat.state)
  },
}

/**
 * Parses `pid (name) state ppid ...`, see proc(5). The name may contain spaces and parentheses, so fields are counted
 * from the last `)`.
 */
function readStat(pid: number): { state: string; startTicks: number } | undefined {
  const text = readIfExists(`/proc/${pid}/stat`)
  if (text === undefined) return undefined
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state, startTicks] = [fields[0], Number(fields[19])]
  return state === undefined || !Number.isSafeInteger(startTicks) ? undefined : { state, startTicks }
}

function readBoot(): string {
  return readIfExists('/proc/sys/kernel/random/boot_id')?.trim() ?? 'none'
}

function pidExists(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return errorCode(error) === 'EPERM'
  }
}
