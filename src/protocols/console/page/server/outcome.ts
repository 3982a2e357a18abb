/**
 * Finds out the outcome of a write whose response was lost.
 *
 * Each write of keys compares the revisions that the user saw, so it is safe to send again. If the comparison then fails, either
 * the first attempt has succeeded or another client was faster, and the keys show which.
 *
 * A write that only creates keys is the exception: its comparison holds again once another client has deleted them, as the
 * consumer of a queue does. Such a write is sent again only if a key's history shows that no attempt has taken effect.
 */

import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { Code } from '../../../../rules/errors.ts'
import { type HistoryResponse, routes } from '../../messages.ts'
import { describeError } from '../formats/errors.ts'
import { int64ToNumber } from './etcd.ts'
import { call, RequestFailure } from './requests.ts'

/** The pauses between attempts. Together they outlast an election or the restart of a member. */
const pausesMs = [250, 500, 1000, 2000, 4000, 4000, 4000]
/** Each attempt at a silent member takes a whole timeout, so the attempts also stop after this time. */
const retryMsMax = 20_000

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
  /** Set if the write only creates keys: one of them. */
  readonly creates?: MissingKey | undefined
}

interface MissingKey {
  readonly key: Bytes
  /** A revision from before the first attempt. */
  readonly revision: number
}

/** False if the key has been written since the revision, or if a compaction may have removed the evidence. */
async function isUntouched({ key, revision }: MissingKey): Promise<boolean> {
  const history = await call<HistoryResponse>(routes.history, { key: btoa(key), limit: 1 })
  return int64ToNumber(history.revisions?.[0]?.mod_revision ?? history.compact_revision) <= revision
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
  { send, isInEffect, creates }: GuardedWrite,
  { signal, onWait }: WriteContext,
): Promise<boolean> {
  let retryUntilMs: number | undefined
  for (let attempt = 0; ; attempt++) {
    try {
      const maySend = attempt === 0 || creates === undefined || (await isUntouched(creates))
      // Even the first attempt can fail because of the user's own write, if an earlier call left its outcome unknown.
      if ((maySend && (await send())) || (await isInEffect())) return true
    } catch (cause) {
      if (attempt === 0 && !isOutcomeUnknown(cause)) throw cause
      const reason = describeError((cause as Error).message)
      retryUntilMs ??= Date.now() + retryMsMax
      const pauseMs = isOutcomeUnknown(cause) && Date.now() < retryUntilMs ? pausesMs[attempt] : undefined
      if (pauseMs !== undefined) {
        onWait(`The write is not confirmed yet, so the console is finding out its outcome. ${reason}`)
        await new Promise((resolve) => setTimeout(resolve, pauseMs))
      }
      if (pauseMs === undefined || signal.aborted)
        throw new UnknownOutcome(`The last attempt failed: ${reason}`, { cause })
      continue
    }
    if (attempt === 0) return false
    throw new UnknownOutcome('Another client has also changed these keys.')
  }
}
