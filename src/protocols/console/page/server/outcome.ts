/**
 * Confirms a single write of the page, with the retries that edits use.
 *
 * A write that only creates keys is not safe to send again: its comparison holds again once another client has deleted them, as the
 * consumer of a queue does. Such a write is sent again only if a key's history shows that no attempt has taken effect.
 */

import { errorMessage } from '../../../../base/error-message.ts'
import { type Caller, Conflict, confirmWrite } from '../../../../operations/edits/outcome.ts'
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { type HistoryResponse, routes } from '../../messages.ts'
import { describeError } from '../formats/errors.ts'
import { int64ToNumber } from './etcd.ts'
import { call } from './requests.ts'

export { isOutcomeUnknown, UnknownOutcome } from '../../../../operations/edits/outcome.ts'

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

export function createCaller(context: WriteContext): Caller {
  return { ...context, name: 'the console', describeError: (error) => describeError(errorMessage(error)) }
}

/**
 * Resolves to true if the write is in effect, and to false if it had no effect because its keys had changed.
 * @throws UnknownOutcome if neither could be established. After any other error, the write had no effect.
 */
export async function writeOnce({ send, isInEffect, creates }: GuardedWrite, context: WriteContext): Promise<boolean> {
  const sendIfSafe = async (isRetry: boolean): Promise<true | Conflict> => {
    const maySend = !isRetry || creates === undefined || (await isUntouched(creates))
    return (maySend && (await send())) || new Conflict()
  }
  return (await confirmWrite(sendIfSafe, async () => (await isInEffect()) || undefined, createCaller(context))) === true
}
