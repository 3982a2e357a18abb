/** Polling for conditions in other processes, which send no notification. */
import { setTimeout as pause } from 'node:timers/promises'
import { DeadlineError, defaultLimitMs, withDeadline } from './deadline.ts'
import type { LoggedProcess } from './logged-process.ts'

/** The pause is as long as the last attempt, within these bounds, so that polling with a program such as kubectl does not occupy a processor. */
const pauseMsMin = 30
const pauseMsMax = 500

type Ask<T> = () => Promise<T | undefined> | T | undefined

/**
 * Polls until the result is neither undefined nor false. Throws a `DeadlineError` after `limitMs`, with the last attempt's error as the
 * cause. Each attempt has the same limit, so an attempt that hangs also ends the wait.
 */
export async function eventually<T>(what: string, ask: Ask<T>, limitMs = defaultLimitMs): Promise<T> {
  const untilMs = performance.now() + limitMs
  let cause: unknown
  while (performance.now() < untilMs) {
    const startMs = performance.now()
    try {
      const answer = await withDeadline('an attempt returns', Promise.resolve(ask()), { limitMs })
      if (answer !== undefined && answer !== false) return answer
      cause = undefined
    } catch (error) {
      cause = error
    }
    await pause(Math.min(pauseMsMax, Math.max(pauseMsMin, performance.now() - startMs)))
  }
  throw new DeadlineError(what, { limitMs }, { cause })
}

/** Like `eventually`, but fails as soon as one of the processes has exited. */
export async function eventuallyWhileRunning<T>(
  processes: readonly LoggedProcess[],
  what: string,
  ask: Ask<T>,
  limitMs?: number,
): Promise<T> {
  const findExited = () => processes.find(({ exit }) => exit !== undefined)
  const result = await eventually(what, () => (findExited() === undefined ? ask() : null), limitMs)
  const exited = findExited()
  if (exited === undefined) return result as T
  await exited.ended()
  throw new Error(`a process exited before ${what}\n${exited.describe()}`)
}

/**
 * Polls until `isDone`, by default once per event loop iteration, which suits a measurement. Unlike `eventually`, it
 * fails at the first error, and an asynchronous `isDone` needs its own deadline.
 */
export async function pollUntil(
  what: string,
  isDone: () => boolean | Promise<boolean>,
  { intervalMs = 0, limitMs = defaultLimitMs } = {},
): Promise<void> {
  const untilMs = performance.now() + limitMs
  while (!(await isDone())) {
    if (performance.now() > untilMs) throw new DeadlineError(what, { limitMs })
    await (intervalMs === 0 ? new Promise((resolve) => setImmediate(resolve)) : pause(intervalMs))
  }
}
