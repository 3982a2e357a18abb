/**
 * Deletes the key of a waiter whose call has failed. The key would otherwise reach the head of its queue, and block all
 * other waiters for as long as its lease lives.
 *
 * A member that is cut off can delete the key only when it returns. By then the client may have called again at another
 * member, and may hold the lock by that key. A call that finds its key in the queue therefore claims it by writing it
 * again, and the deletion requires the modification revision that the failed call knew:
 *
 *   revision 7    a call at member A creates lock/2b, and is canceled while A is cut off
 *   revision 9    the client calls member B, which claims lock/2b
 *   A returns     lock/2b was modified at 9 and not at 7, so it stays
 *
 * etcd claims no keys, and may be the source of a replica. A replica therefore deletes a key only at the time of the failure.
 */

import type { KvService, RequestOpInit } from '../../../generated/etcdserverpb/kv.ts'
import { RequestError } from '../../../rules/errors.ts'
import { callHandler } from '../calls/inner-call.ts'
import type { MemberPort } from '../calls/member-port.ts'
import type { CallContext, Handlers, Timer, Timers } from '../calls/service.ts'
import { conditionalTxn } from './conditional-txn.ts'

const retryMs = 1_000

export interface AbandonedKey {
  readonly key: string
  readonly modRevision: number
}

export class QueueCleanup {
  readonly #backend: Pick<MemberPort, 'mayRetryQueueCleanup'>
  readonly #kv: Handlers<typeof KvService>
  readonly #timers: Timers
  /** Holds at most the calls that were open when the member lost its ability to write. */
  readonly #pending = new Map<AbandonedKey, CallContext>()
  /** Stays set during a retry. */
  #timer: Timer | undefined
  #isStopped = false

  constructor(backend: MemberPort, kv: Handlers<typeof KvService>, timers: Timers) {
    this.#backend = backend
    this.#kv = kv
    this.#timers = timers
  }

  /** Resolves after the first attempt. */
  async remove(abandoned: AbandonedKey, caller: CallContext): Promise<void> {
    if (!(await this.#tryDelete(abandoned, caller))) this.removeLater(abandoned, caller)
  }

  /** For a call whose client may have given up long ago. */
  removeLater(abandoned: AbandonedKey, caller: CallContext): void {
    this.#pending.set(abandoned, caller)
    this.#scheduleRetry()
  }

  /** The remaining keys are deleted with their leases. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #scheduleRetry(): void {
    if (this.#pending.size > 0 && !this.#isStopped)
      this.#timer ??= this.#timers.after(retryMs, () => void this.#retry()) // rejects only after a bug
  }

  async #retry(): Promise<void> {
    const isSafe = this.#backend.mayRetryQueueCleanup()
    if (isSafe === false) this.#pending.clear()
    const attempt = async ([abandoned, caller]: [AbandonedKey, CallContext]): Promise<void> => {
      if (await this.#tryDelete(abandoned, caller)) this.#pending.delete(abandoned)
    }
    if (isSafe === true) await Promise.all([...this.#pending].map(attempt))
    this.#timer = undefined
    this.#scheduleRetry()
  }

  /** Returns true if the key is gone or has been claimed, and false if this member could not find out. */
  async #tryDelete({ key, modRevision }: AbandonedKey, caller: CallContext): Promise<boolean> {
    const remove: RequestOpInit = { request: { case: 'requestDeleteRange', value: { key } } }
    try {
      await callHandler(this.#kv.txn, conditionalTxn({ key, modRevision }, [remove], []), caller, 'cleanup')
      return true
    } catch (error) {
      if (error instanceof RequestError) return false
      throw error
    }
  }
}
