/** CPU time from the scheduler's statistics, which are finer than the clock ticks of `cpuSeconds`. */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { pollUntil } from '../support/eventually.ts'

/** A server counts as idle if it used less CPU time than this during one pause. */
const idleMs = 5
const idlePauseMs = 100

export function threadCpuMs(pid: number, thread: number): number {
  return Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ', 1)[0]) / 1e6
}

/** Sums the CPU time of a process's threads, including those that have exited since an earlier reading. */
export class ProcessCpuTime {
  readonly #pid: number
  readonly #threadMs = new Map<number, number>()

  constructor(pid: number) {
    this.#pid = pid
  }

  readMs(): number {
    for (const thread of readdirSync(`/proc/${this.#pid}/task`).map(Number)) {
      try {
        this.#threadMs.set(thread, threadCpuMs(this.#pid, thread))
      } catch (error) {
        // The thread has exited since it was listed.
        if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      }
    }
    return [...this.#threadMs.values()].reduce((sum, ms) => sum + ms, 0)
  }
}

export async function untilIdle(readMs: () => number): Promise<void> {
  await pollUntil('the server is idle', async () => {
    const before = readMs()
    await pause(idlePauseMs)
    return readMs() - before < idleMs
  })
}
