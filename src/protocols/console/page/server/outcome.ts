/**
 * Finds out the outcome of a write whose response was lost.
 *
 * Each write of keys compares the revisions that the user saw, so it takes effect at most once, and is safe to send again. If
 * the comparison then fails, either the first attempt has succeeded or another client was faster, and the keys show which.
 */
import { Code } from '../../../../base/errors.ts'
import { describeError } from '../formats/errors.ts'
import { RequestFailure } from './requests.ts'

/** The pauses between attempts. Together they outlast an election or the restart of a member. */
const pausesMs = [250, 500, 1000, 2000, 4000, 4000, 4000]

/** True if a write that failed with this error may have taken effect, or may still do so. */
export function isOutcomeUnknown(error: unknown): boolean {
  return error instanceof RequestFailure && (error.code === Code.Unavailable || error.code === Code.DeadlineExceeded)
}

/** The write may or may not have taken effect. */
export class UnknownOutcome extends Error {
  constructor(reason: string, options?: ErrorOptions) {
    super(`The write was not confirmed, and may have taken effect. ${reason}`, options)
  }
}

export interface GuardedWrite {
  /** Sends the write. Resolves to false if its comparison fails. */
  readonly send: () => Promise<boolean>
  /** After a failed comparison: true if the keys are as the write would have left them. */
  readonly isInEffect: () => Promise<boolean>
}

export interface WriteContext {
  /** Stops further attempts. */
  readonly signal: AbortSignal
  /** Called with an explanation for the user before each pause. */
  readonly onWait: (reason: string) => void
}

/**
 * Resolves to true if the write is in effect, and to false if it had no effect because its keys had changed.
 * @throws UnknownOutcome if neither could be established. After any other error, the write had no effect.
 */
export async function writeOnce(
  { send, isInEffect }: GuardedWrite,
  { signal, onWait }: WriteContext,
): Promise<boolean> {
  for (let attempt = 0; ; attempt++) {
    try {
      // The browser itself can resend a request, so even the first attempt can fail because of its own write.
      if ((await send()) || (await isInEffect())) return true
    } catch (cause) {
      if (attempt === 0 && !isOutcomeUnknown(cause)) throw cause
      const reason = describeError((cause as Error).message)
      const pauseMs = isOutcomeUnknown(cause) ? pausesMs[attempt] : undefined
      if (pauseMs !== undefined) {
        onWait(`The write is not confirmed yet, so the console is finding out its outcome. ${reason}`)
        await new Promise((resolve) => setTimeout(resolve, pauseMs))
      }
      if (pauseMs === undefined || signal.aborted) throw new UnknownOutcome(reason, { cause })
      continue
    }
    if (attempt === 0) return false
    throw new UnknownOutcome('Another client has also changed these keys.')
  }
}
