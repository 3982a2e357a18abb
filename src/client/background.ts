/** Cancellation, retries and error reporting for work that outlives a single call. */
import { toError } from '../base/error-message.ts'
import { realClock, sleep } from '../platform/io/clock.ts'
import { RequestError } from '../rules/errors.ts'
import { isTransient } from './errors.ts'
import { retryDelayMs } from './retry.ts'

/** The child scopes of each parent signal. They share one abort listener, because Node.js warns about more than ten. */
const childScopes = new WeakMap<AbortSignal, Set<AbortScope>>()

function getChildScopes(parent: AbortSignal): Set<AbortScope> {
  const known = childScopes.get(parent)
  if (known !== undefined) return known
  const scopes = new Set<AbortScope>()
  childScopes.set(parent, scopes)
  parent.addEventListener('abort', () => {
    for (const scope of scopes) scope.abort(parent.reason)
  })
  return scopes
}

/**
 * An abort controller that also aborts when any of its parent signals does. Once aborted or disposed of, the scope
 * detaches from its parents. A scope built on `AbortSignal.any` takes more than twice the CPU time.
 */
export class AbortScope extends AbortController implements Disposable {
  constructor(...parents: readonly (AbortSignal | undefined)[]) {
    super()
    for (const parent of parents) {
      if (parent?.aborted) this.abort(parent.reason)
      if (parent === undefined || this.signal.aborted) continue
      const scopes = getChildScopes(parent).add(this)
      this.signal.addEventListener('abort', () => scopes.delete(this))
    }
  }

  [Symbol.dispose](): void {
    this.abort()
  }
}

/** Waits for the promise, or rejects with the signal's reason if the signal aborts first. */
export async function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise
  let stop = () => {}
  const aborted = new Promise<never>((_, reject) => {
    stop = () => reject(signal.reason)
    if (signal.aborted) stop()
    else signal.addEventListener('abort', stop, { once: true })
  })
  try {
    return await Promise.race([promise, aborted])
  } finally {
    signal.removeEventListener('abort', stop)
  }
}

/**
 * Waits for the promise until a time on the `performance.now` clock.
 * @throws RequestError DeadlineExceeded
 */
export async function withDeadline<T>(promise: Promise<T>, deadlineMs: number): Promise<T> {
  if (deadlineMs === Number.POSITIVE_INFINITY) return promise
  const late = new AbortController()
  const remainingMs = Math.max(0, deadlineMs - performance.now())
  const timer = realClock.setTimer(remainingMs, () => late.abort(new RequestError('DeadlineExceeded')))
  try {
    return await abortable(promise, late.signal)
  } finally {
    timer.cancel()
  }
}

/**
 * Repeats a call that is safe to repeat, for as long as it fails because of an outage.
 * @throws any other error, or the signal's reason
 */
export async function outlastOutage<T>(signal: AbortSignal | undefined, call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call()
    } catch (error) {
      if (!isTransient(error)) throw error
    }
    await sleep(realClock, retryDelayMs(attempt), signal)
    signal?.throwIfAborted()
  }
}

export interface BackgroundOptions {
  /**
   * Called with each error in the background, after which the client tries again. That includes the start of an outage,
   * and exceptions from the other handlers. By default, errors other than an outage are reported as process warnings.
   */
  readonly onError?: ((error: Error) => void) | undefined
  /** Aborting this signal has the same effect as calling `close()`. */
  readonly signal?: AbortSignal | undefined
}

/** Returns a function that reports background errors. It warns only once about an error that repeats. */
export function createReporter(subject: string, { onError }: BackgroundOptions): (error: unknown) => void {
  let lastWarning: string | undefined
  const warn = (error: unknown): void => {
    const warning = `${subject}: ${toError(error).message}`
    if (warning !== lastWarning) process.emitWarning(warning, 'KeelsonWarning')
    lastWarning = warning
  }
  return (error) => {
    if (onError !== undefined) invokeCallback(() => onError(toError(error)), warn)
    else if (!isTransient(error)) warn(error)
  }
}

/** Calls application code without ever throwing: an exception or rejection is passed to `report`. */
function invokeCallback(callback: () => unknown, report: (error: unknown) => void): void {
  new Promise((resolve) => resolve(callback())).catch(report)
}

/** True if a callback has returned a promise, of any library or realm. */
export function isThenable(result: unknown): result is PromiseLike<unknown> {
  return typeof result === 'object' && result !== null && 'then' in result && typeof result.then === 'function'
}

/**
 * Repeats `step` with backoff until the signal aborts. Never rejects.
 * @param step calls `recovered` once it has succeeded, which resets the backoff
 */
export async function repeatUntilAborted(
  signal: AbortSignal,
  report: (error: unknown) => void,
  step: (recovered: () => void) => Promise<void>,
): Promise<void> {
  for (let attempt = 1; !signal.aborted; attempt++) {
    try {
      await step(() => {
        attempt = 1
      })
    } catch (error) {
      if (!signal.aborted) report(error)
    }
    await sleep(realClock, retryDelayMs(attempt), signal)
  }
}
