/**
 * An injectable clock. Durations use the monotonic clock. The wall clock can jump in either direction, so it is only
 * for display and for certificates.
 */
import { readBusyMs, readCpuMs } from './busy-time.ts'

/** A scheduled callback. Cancelling it twice, or after it has fired, does nothing. */
export interface Timer {
  cancel(): void
}

export interface Clock {
  /** Fractional milliseconds since an arbitrary origin. Never decreases. */
  monotonicMs(): number
  /** Whole milliseconds since the Unix epoch. May jump. */
  wallMs(): number
  /** How long this thread has been running or waiting for a CPU. Absent if time is simulated. */
  busyMs?(): number
  /** The CPU time of all threads of this process. Absent if time is simulated. */
  cpuMs?(): number
  /** Calls `run` once, after at least `ms` milliseconds. */
  setTimer(ms: number, run: () => void): Timer
  /** Calls `run` every `ms` milliseconds until cancelled. Missed ticks are skipped. */
  every(ms: number, run: () => void): Timer
}

/** About 24 days. Node fires a timer with a longer delay immediately. */
export const nodeTimerMsMax = 2 ** 31 - 1

/** The system clock. Its timers keep the process alive, so their owner must cancel them on shutdown. */
export const realClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  busyMs: readBusyMs,
  cpuMs: readCpuMs,
  setTimer(ms, run) {
    if (ms > nodeTimerMsMax) return chainTimers(nodeTimerMsMax, () => realClock.setTimer(ms - nodeTimerMsMax, run))
    const handle = setTimeout(run, ms)
    return { cancel: () => clearTimeout(handle) }
  },
  every(ms, run) {
    if (ms > nodeTimerMsMax) {
      return chainTimers(ms, () => {
        const next = realClock.every(ms, run)
        run()
        return next
      })
    }
    const handle = setInterval(run, ms)
    return { cancel: () => clearInterval(handle) }
  },
}

/** Resolves after `ms`, or as soon as `signal` is aborted. Never rejects. */
export function sleep(clock: Pick<Clock, 'setTimer'>, ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const wake = (): void => {
      timer.cancel()
      signal?.removeEventListener('abort', wake)
      resolve()
    }
    const timer = clock.setTimer(ms, wake)
    signal?.addEventListener('abort', wake)
  })
}

/** Resolves when the signal aborts, or immediately if it already has. */
export function whenAborted(signal: AbortSignal): Promise<'aborted'> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve('aborted')
    else signal.addEventListener('abort', () => resolve('aborted'), { once: true })
  })
}

/** Starts the timer returned by `next` after `ms`. Cancelling the result cancels whichever timer is pending. */
function chainTimers(ms: number, next: () => Timer): Timer {
  let timer = realClock.setTimer(ms, () => {
    timer = next()
  })
  return { cancel: () => timer.cancel() }
}
