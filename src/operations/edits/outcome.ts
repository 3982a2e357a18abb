/**
 * Finds out the outcome of a write whose response was lost. An outcome that cannot be established is reported as unknown, and the
 * write is neither repeated nor claimed.
 *
 * A write that compares the revision of an existing key is safe to send again. If the comparison then fails, either the first
 * attempt has succeeded or another client was faster, and the keys may show which.
 *
 * The comparison of a write that only creates keys holds again once another client has deleted them, as the consumer of a queue
 * does. Such a write is sent again only if one of its keys `isUntouched`.
 */
import { Code } from '../../rules/errors.ts'
import type { KeyHistory } from './model.ts'

/** The pauses between attempts. Together they outlast an election or the restart of a member. */
const pausesMs = [250, 500, 1000, 2000, 4000, 4000, 4000]
/** Each attempt at a silent member takes a whole timeout, so the attempts also stop after this time. */
const retryMsMax = 20_000

/** The program that writes. */
export interface Caller {
  /** As the subject of a sentence, such as "the console". */
  readonly name: string
  /** Stops further attempts. */
  readonly signal?: AbortSignal
  describeError(error: unknown): string
  /** Called with an explanation for the user before each pause. */
  onWait(reason: string): void
}

/** A write had no effect, because its keys had changed. */
export class Conflict extends Error {}

/** The write may or may not have taken effect. */
export class UnknownOutcome extends Error {
  constructor(reason: string, options?: ErrorOptions) {
    super(`The write was not confirmed, and may have taken effect. ${reason}`, options)
  }
}

/** True if a write that failed with this error may have taken effect, or may still do so. */
export function isOutcomeUnknown(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  return code === Code.Unavailable || code === Code.DeadlineExceeded
}

/** False if the key has been written after the revision, or if a compaction may have removed the evidence. */
export function isUntouched({ revisions, compactRevision }: KeyHistory, revision: number): boolean {
  return (revisions[0]?.modRevision ?? compactRevision) <= revision
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

/**
 * @param findResult after a conflict: returns the write's result if the keys are as the write would have left them
 * @throws UnknownOutcome if neither a result nor a conflict could be established. After any other error, the write had no effect.
 */
export async function confirmWrite<T>(
  send: (isRetry: boolean) => Promise<T | Conflict>,
  findResult: () => Promise<T | undefined>,
  caller: Caller,
): Promise<T | Conflict> {
  let retryUntilMs: number | undefined
  for (let attempt = 0; ; attempt++) {
    try {
      const sent = await send(attempt > 0)
      // Even the first attempt can fail because of the user's own write, if an earlier call left its outcome unknown.
      const result = sent instanceof Conflict ? ((await findResult()) ?? sent) : sent
      if (attempt === 0 || !(result instanceof Conflict)) return result
    } catch (cause) {
      if (attempt === 0 && !isOutcomeUnknown(cause)) throw cause
      const reason = caller.describeError(cause)
      retryUntilMs ??= Date.now() + retryMsMax
      const pauseMs = isOutcomeUnknown(cause) && Date.now() < retryUntilMs ? pausesMs[attempt] : undefined
      if (pauseMs !== undefined) {
        caller.onWait(`The write is not confirmed yet, so ${caller.name} is finding out its outcome. ${reason}`)
        await pause(pauseMs)
      }
      if (pauseMs === undefined || caller.signal?.aborted)
        throw new UnknownOutcome(`The last attempt failed: ${reason}`, { cause })
      continue
    }
    throw new UnknownOutcome('Another client has also changed these keys, or their history is not available.')
  }
}
