/**
 * Sends this cluster's revisions to the target over one connection, each as one transaction.
 *
 * Only one transaction is in flight, because etcd may reorder concurrent ones. The feed therefore sustains at most one
 * revision per commit of the target.
 */

import { assertQueue } from '../../../base/bookkeeping.ts'
import { openEnd } from '../../../base/bytes.ts'
import { SerialQueue } from '../../../base/serial-queue.ts'
import { codeOf } from '../../../client/errors.ts'
import { KvService, type TxnRequestInit, type TxnResponse } from '../../../generated/etcdserverpb/kv.ts'
import { HistoryMismatch } from '../../../operations/follower/errors.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { remotePollIntervalMs } from '../../../operations/follower/state-poller.ts'
import { runUntilFailure } from '../../../operations/follower/tasks.ts'
import { Code, hasReason } from '../../../rules/errors.ts'
import { handleEachKind } from '../../../state/etcd-database/state-kinds.ts'
import { type Event, keyValueBytes } from '../../../state/mvcc/types/key-value.ts'
import type { WatchMessage, WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import { splitRevisions } from '../../../state/mvcc/write/copy-events.ts'
import { ReplicaError } from '../errors.ts'
import type { LeaderContext } from '../leader-context.ts'
import { areAscendingDeletes, buildRevisionTxn } from './revision-txn.ts'
import { TargetLeases } from './target-leases.ts'
import { TargetQuotas } from './target-quotas.ts'

/** When the queue reaches this size, the local watch pauses. It later reads the missed revisions from the store. */
const queueBytesMax = 8 * 1024 * 1024

export class Sender {
  readonly target: RemoteMember
  readonly leases: TargetLeases
  readonly quotas: TargetQuotas
  readonly #context: LeaderContext
  /** Revoking a lease or reading the target's revision must not overlap a transaction. */
  readonly #steps = new SerialQueue()
  #queue: Event[][] = []
  #queueBytes = 0
  #compactedPastQueue = false
  #watchFailure: Error | undefined
  #targetCompactRevision = 0
  /** The last revision that the target is known to have. */
  revision: number

  /** @param revision the target's revision, up to which its history has been checked */
  constructor(context: LeaderContext, target: RemoteMember, revision: number) {
    this.#context = context
    this.target = target
    this.revision = revision
    this.quotas = new TargetQuotas(context, target)
    this.leases = new TargetLeases(context.local, target)
  }

  /**
   * Sends until the signal aborts or a request fails.
   * @throws HistoryMismatch if no later attempt can succeed
   */
  async run(signal: AbortSignal, onStarted: () => void): Promise<never> {
    const { local } = this.#context
    const watch = local.member.keys.openWatch({
      send: (message) => this.#onMessage(message),
      fail: (error) => {
        this.#watchFailure = error
        local.notify()
      },
    })
    try {
      const options = {
        watchId: 0,
        prevKv: false,
        noPut: false,
        noDelete: false,
        fragment: false,
        progressNotify: false,
      }
      watch.create({ ...options, key: '\0', rangeEnd: openEnd, startRevision: this.revision + 1 })
      await this.leases.load()
      // Catch up before reconciling. A deposed leader with stale state would not know the leases that its successor has
      // granted on the target, and would revoke them there with their keys.
      await local.linearize()
      signal.throwIfAborted()
      onStarted()
      return await runUntilFailure(signal, [
        (scope) => this.#sendForever(watch, scope),
        (scope) => this.leases.renewForever(scope),
        (scope) => this.#reconcileForever(scope),
        (scope) => this.#measureLag(scope),
      ])
    } finally {
      watch.close()
    }
  }

  /** Sends the changes that produce no watch events. Then checks that no other client has written to the target. */
  reconcile(signal: AbortSignal): Promise<void> {
    return this.#steps.run(async () => {
      signal.throwIfAborted()
      const steps = handleEachKind<() => Promise<void>>({
        keys: 'each revision is sent as it is committed',
        leases: () => this.leases.reconcile(this.revision, signal),
        compaction: () => this.sendCompaction(),
        quotas: () => this.quotas.reconcile(this.revision, signal),
        auth: 'users and roles cannot change during a feed',
        alarms: 'the target has its own, which prevent a demotion',
        membership: 'the target has its own members',
      })
      for (const step of steps) await step()
      const revision = await this.target.readRevision()
      this.#context.progress.onContact(revision)
      // The cause may be an earlier leader's delayed transaction. The next connection compares the histories.
      if (revision !== this.revision)
        throw new ReplicaError(`the target is at revision ${revision} instead of ${this.revision}`)
    })
  }

  #onMessage({ events, compactRevision }: WatchMessage): boolean {
    this.#compactedPastQueue ||= compactRevision > 0
    for (const changes of splitRevisions(events)) this.#queue.push(changes)
    this.#queueBytes += sizeOf(events)
    this.#context.local.notify()
    return this.#queueBytes < queueBytesMax
  }

  async #sendForever(watch: WatchStream, signal: AbortSignal): Promise<never> {
    const { local } = this.#context
    for (;;) {
      await local.waitUntil(
        () => this.#queue.length > 0 || this.#compactedPastQueue || this.#watchFailure !== undefined,
        { signal },
      )
      if (this.#watchFailure !== undefined) throw this.#watchFailure
      if (this.#queue.length === 0) {
        throw new HistoryMismatch(`this cluster compacted revision ${this.revision + 1} before the target received it`)
      }
      const revisions = this.#queue
      this.#queue = []
      for (const changes of revisions) {
        await this.#steps.run(() => this.#send(changes, signal))
        this.#queueBytes -= sizeOf(changes)
      }
      assertQueue('revisions for the target', this.#queue.length, this.#queueBytes)
      if (this.#queueBytes < queueBytesMax) watch.drained()
    }
  }

  async #send(changes: readonly Event[], signal: AbortSignal): Promise<void> {
    const { local, progress } = this.#context
    const revision = this.revision + 1
    if (changes[0]?.kv.modRevision !== revision) throw new HistoryMismatch(`this cluster skipped revision ${revision}`)
    for (const id of new Set(changes.map(({ kv }) => kv.lease))) if (id !== 0n) await this.leases.prepareAttach(id)
    const txn = buildRevisionTxn(changes, areAscendingDeletes(changes) && (await this.#isWholeRange(changes, revision)))
    signal.throwIfAborted()
    const response = await this.#commit(txn, changes, signal).catch((error: unknown) => {
      const isTooLarge =
        hasReason(error, 'RequestTooLarge', 'TooManyOps') ||
        (codeOf(error) === Code.ResourceExhausted && !hasReason(error, 'NoSpace', 'QuotaExceeded', 'QuotaRateExceeded'))
      if (!isTooLarge) throw error
      throw new HistoryMismatch(`revision ${revision} exceeds the target's --max-request-bytes or --max-txn-ops`, {
        cause: error,
      })
    })
    const targetRevision = response.header?.revision ?? 0
    progress.onContact(targetRevision)
    if (!response.succeeded && targetRevision >= revision) {
      throw new ReplicaError(`the target already has a revision ${revision}; comparing it with this cluster's`)
    }
    if (!response.succeeded || targetRevision !== revision) {
      throw new HistoryMismatch(
        `the target changed before revision ${revision}: a client wrote to it, or a lease expired there`,
      )
    }
    this.revision = revision
    local.notify()
  }

  async #commit(txn: TxnRequestInit, changes: readonly Event[], signal: AbortSignal): Promise<TxnResponse> {
    try {
      return await this.target.call(KvService.methods.txn, txn)
    } catch (error) {
      if (!hasReason(error, 'QuotaExceeded', 'QuotaRateExceeded')) throw error
      await this.quotas.suspend(changes, signal)
      signal.throwIfAborted()
      return this.target.call(KvService.methods.txn, txn)
    }
  }

  /**
   * True if `revision` left no key between the first and the last deleted key. The deletes can then be sent as one
   * range deletion, which matters because they may be too many to list in a transaction.
   */
  async #isWholeRange(deletes: readonly Event[], revision: number): Promise<boolean> {
    const range = { key: deletes[0]?.kv.key ?? '', rangeEnd: `${deletes.at(-1)?.kv.key}\0`, countOnly: true }
    try {
      return (await this.#context.local.range({ ...range, revision })).count === 0
    } catch (error) {
      if (hasReason(error, 'Compacted')) return false
      throw error
    }
  }

  async sendCompaction(): Promise<void> {
    const revision = this.#context.local.compactRevision
    if (revision <= this.#targetCompactRevision || revision > this.revision) return
    try {
      await this.target.call(KvService.methods.compact, { revision })
    } catch (error) {
      if (!hasReason(error, 'Compacted')) throw error
    }
    this.#targetCompactRevision = revision
  }

  async #reconcileForever(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.reconcile(signal)
      this.#context.onHealthy()
      await this.#context.local.sleep(remotePollIntervalMs, signal)
    }
  }

  async #measureLag(signal: AbortSignal): Promise<never> {
    const { local, progress } = this.#context
    for (;;) {
      const { revision } = local
      const sampleMs = local.clock.monotonicMs()
      await local.waitUntil(() => this.revision >= revision, { signal })
      progress.onReached(sampleMs)
      await local.sleep(remotePollIntervalMs, signal)
    }
  }
}

function sizeOf(events: readonly Event[]): number {
  return events.reduce((sum, { kv }) => sum + keyValueBytes(kv), 0)
}
