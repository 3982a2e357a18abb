/**
 * A session's key in one wait queue. It makes sure that the key does not outlive the calls that want it: the session
 * keeps renewing its lease, so a forgotten key would block the queue for as long as the session lives.
 *
 * Invariants:
 *  1. A deletion is retried until it is confirmed or the session ends, even after its caller has given up.
 *  2. A write whose outcome is unknown can be applied at any later time, for example when a frozen member resumes. After
 *     such a write, the key is watched whenever no call claims it, and is deleted if it appears.
 *  3. A new claim waits for the deletions in progress, so that it cannot adopt a key that is about to be deleted.
 */

import { hasReason } from '../rules/errors.ts'
import { AbortScope, abortable, createReporter, outlastOutage } from './background.ts'
import { isTransient } from './errors.ts'
import type { Header } from './header.ts'
import { waitForEvent } from './key-events.ts'
import type { Namespace } from './namespace.ts'
import { compare, op } from './txn.ts'
import { quoteKey } from './values.ts'

/** A call that holds the key or waits with it. */
export interface Claim {
  /** The create revision of the key, or 0 until the call has learned it. */
  readonly revision: number
}

export class QueueKey {
  readonly key: string
  readonly #client: Namespace
  readonly #ended: AbortSignal
  readonly #onUnused: () => void
  readonly #claims = new Set<Claim>()
  /** The highest create revision of any withdrawn claim. */
  #revision = 0
  /** These promises never reject. */
  readonly #deletions = new Set<Promise<void>>()
  #mayReappear = false
  #guard: AbortScope | undefined

  /**
   * @param ended aborts when the session stops renewing its lease
   * @param onUnused called when this object has no state left
   */
  constructor(client: Namespace, key: string, ended: AbortSignal, onUnused: () => void) {
    this.#client = client
    this.key = key
    this.#ended = ended
    this.#onUnused = onUnused
  }

  /** Registers a call that is about to write the key. It must `withdraw` if it fails, also if this method rejects. */
  async claim(claim: Claim, signal: AbortSignal | undefined): Promise<void> {
    this.#claims.add(claim)
    this.#guard?.abort()
    this.#guard = undefined
    while (this.#deletions.size > 0) await abortable(Promise.all(this.#deletions), signal)
  }

  /** Records that a write of the key has failed with an unknown outcome. */
  noteUnknownWrite(): void {
    this.#mayReappear = true
  }

  /** Drops a claim, and deletes the key if that was the last one. Never rejects. */
  async withdraw(claim: Claim): Promise<void> {
    this.#claims.delete(claim)
    this.#revision = Math.max(this.#revision, claim.revision)
    this.#dropClaims((revision) => revision < this.#revision)
    if (this.#claims.size > 0) return
    if (this.#revision !== 0 && !this.#ended.aborted) await Promise.allSettled([this.#delete(this.#revision)])
    this.#update()
  }

  /** Deletes the key that the claim holds, for all calls that share it. */
  release(claim: Claim): Promise<Header> {
    this.#dropClaims((revision) => revision <= claim.revision)
    return this.#delete(claim.revision)
  }

  #dropClaims(isGone: (revision: number) => boolean): void {
    for (const claim of this.#claims) if (claim.revision !== 0 && isGone(claim.revision)) this.#claims.delete(claim)
  }

  /** Returns the outcome of the first attempt. After an outage, further attempts follow in the background. */
  #delete(revision: number): Promise<Header> {
    const txn = { compare: [compare.createRevision(this.key, '=', revision)], success: [op.delete(this.key)] }
    const attempt = async (): Promise<Header> => (await this.#client.kv.txn(txn, { idempotent: true })).header
    const result = attempt()
    const deletion: Promise<void> = result
      .catch((error: unknown) => (isTransient(error) ? outlastOutage(this.#ended, attempt) : Promise.reject(error)))
      .then(
        () => {},
        (error: unknown) => this.#report(error),
      )
      .finally(() => {
        this.#deletions.delete(deletion)
        this.#update()
      })
    this.#deletions.add(deletion)
    return result
  }

  #update(): void {
    if (this.#claims.size > 0 || this.#deletions.size > 0 || this.#guard !== undefined) return
    if (!this.#mayReappear) this.#onUnused()
    else {
      const guard = new AbortScope(this.#ended)
      this.#guard = guard
      this.#deleteWheneverPresent(guard.signal).catch((error: unknown) => {
        if (!guard.signal.aborted) this.#report(error)
      })
    }
  }

  async #deleteWheneverPresent(signal: AbortSignal): Promise<never> {
    for (;;) {
      const { header, kvs } = await outlastOutage(signal, () => this.#client.kv.get(this.key, { signal }))
      signal.throwIfAborted()
      if (kvs[0] !== undefined) await Promise.allSettled([this.#delete(kvs[0].createRevision)])
      await waitForEvent(this.#client, this.key, 'put', header.revision + 1, signal)
    }
  }

  /** Once the session has ended or the client is closed, the lease deletes the key. */
  #report(error: unknown): void {
    if (this.#ended.aborted || hasReason(error, 'Canceled')) return
    createReporter(`cannot delete ${quoteKey(this.key)}`, {})(error)
  }
}
