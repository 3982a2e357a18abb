/** Confirms a single write of the page, with the retries and rules that edits use. */

import { errorMessage } from '../../../../base/error-message.ts'
import type { KeyHistory } from '../../../../operations/edits/model.ts'
import { type Caller, Conflict, confirmWrite, isUntouched } from '../../../../operations/edits/outcome.ts'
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

/** Reads the newest revision of a key, which may be its deletion. */
export async function readHistory(key: Bytes): Promise<KeyHistory> {
  const history = await call<HistoryResponse>(routes.history, { key: btoa(key), limit: 1 })
  return {
    revisions: (history.revisions ?? []).map((each) => ({ modRevision: int64ToNumber(each.mod_revision) })),
    compactRevision: int64ToNumber(history.compact_revision),
  }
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
    const maySend = !isRetry || creates === undefined || isUntouched(await readHistory(creates.key), creates.revision)
    return (maySend && (await send())) || new Conflict()
  }
  return (await confirmWrite(sendIfSafe, async () => (await isInEffect()) || undefined, createCaller(context))) === true
}
