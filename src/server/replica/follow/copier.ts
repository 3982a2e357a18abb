/** Applies what a `Follower` reads from the source to this cluster, with one log entry in flight at a time. */

import type { Quota } from '../../../generated/keelson/quota.ts'
import type { SourceChangesInit } from '../../../generated/keelson/replica.ts'
import type { Batch, Copy, LeaseChanges } from '../../../operations/follower/copy.ts'
import { HistoryMismatch } from '../../../operations/follower/errors.ts'
import { type AuthStatus, isSameAuth, type RemoteMember } from '../../../operations/follower/remote-member.ts'
import type { Revision } from '../../../operations/follower/revision-stream.ts'
import type { CopyResult } from '../../member/state/replica-commands.ts'
import { checkAuthNotOlder, checkSameHash, checkSameHistory } from '../history.ts'
import type { LeaderContext } from '../leader-context.ts'
import { readAuth } from './copy-auth.ts'
import { liftAbortedFences } from './fence.ts'
import { isLargeRevision, LargeRevisions } from './large-revisions.ts'
import { copySourceQuotas } from './source-quotas.ts'

const leasesPerEntry = 5_000
const compactionCheckMs = 50
/** How often the time up to which the copy is complete is stored, for a later leader to report. */
const copiedTimeIntervalMs = 10_000

export class Copier implements Copy {
  readonly #context: LeaderContext
  readonly #largeRevisions: LargeRevisions

  constructor(context: LeaderContext) {
    this.#context = context
    this.#largeRevisions = new LargeRevisions(context)
  }

  get isWaiting(): boolean {
    return this.#context.progress.blockedRevisions > 0
  }

  get revision(): number {
    return this.#context.local.revision
  }

  get compactRevision(): number {
    return this.#context.local.compactRevision
  }

  async checkHistory(source: RemoteMember, isNewConnection: boolean, signal: AbortSignal): Promise<void> {
    const { local } = this.#context
    if (isNewConnection) await checkSameHistory(local, source, local.revision)
    await checkSameHash(local, source, signal)
    await checkAuthNotOlder(local, source)
  }

  async waitForRoom(partial: Revision, signal: AbortSignal): Promise<void> {
    if (isLargeRevision(partial)) await this.#largeRevisions.waitForMemory(partial, signal)
  }

  /** Not an async function, which would keep the events of a large revision in memory while it is applied. */
  append(batch: Batch, source: RemoteMember, signal: AbortSignal): Promise<void> {
    if (isLargeRevision(batch) || this.#hasRoomFor(batch)) return this.#commit(batch, signal)
    return this.#copyCompactionFirst(batch, source, signal).then(() => this.#commit(batch, signal))
  }

  #hasRoomFor({ events, bytes, valueBytes }: Batch): boolean {
    return this.#context.local.member.background.memory.hasRoomForRevision(
      events.length,
      bytes - valueBytes,
      valueBytes,
    )
  }

  /** The source may have compacted just now to get the memory for this revision, and the next poll would come too late. */
  async #copyCompactionFirst(batch: Batch, source: RemoteMember, signal: AbortSignal): Promise<void> {
    const { local } = this.#context
    const compactRevision = await source.outlastBacklog(() => source.readCompactRevision(local.compactRevision))
    signal.throwIfAborted()
    if (compactRevision > local.compactRevision && compactRevision <= local.revision)
      await this.compact(compactRevision)
    const { store } = local.member.machine
    while (store.finishedCompactRevision < store.compactRevision && !this.#hasRoomFor(batch)) {
      await local.sleep(compactionCheckMs, signal)
      signal.throwIfAborted()
    }
  }

  #commit(batch: Batch, signal: AbortSignal): Promise<void> {
    const { local } = this.#context
    // The follower batches only small revisions, so large events belong to a single one.
    const committing = isLargeRevision(batch)
      ? this.#largeRevisions.prepare(batch, signal).then((value) => local.commitLargeRevision(value))
      : local.commitChanges({ events: batch.events })
    return committing.then((result) => this.#onAppended(result))
  }

  #onAppended({ mismatch }: CopyResult): void {
    const { local, progress } = this.#context
    if (mismatch !== undefined) throw new HistoryMismatch(mismatch)
    progress.onContact(Math.max(progress.remoteRevision, local.revision))
  }

  listLeases(): readonly bigint[] {
    return Array.from(this.#context.local.member.machine.leases.list(), ({ id }) => id)
  }

  getLeaseTtl(id: bigint): number | undefined {
    return this.#context.local.member.machine.leases.get(id)?.ttlSeconds
  }

  async updateLeases({ granted, revoked }: LeaseChanges, signal: AbortSignal): Promise<void> {
    const leases = Array.from(granted, ([id, ttlSeconds]) => ({ id, ttlSeconds }))
    await this.#commitInChunks(leases, (chunk) => ({ leases: chunk }), signal)
    await this.#commitInChunks(revoked, (chunk) => ({ revokedLeases: chunk }), signal)
  }

  async compact(compactRevision: number): Promise<void> {
    await this.#context.local.commitChanges({ compactRevision })
  }

  updateQuotas(quotas: readonly Quota[], signal: AbortSignal): Promise<void> {
    return copySourceQuotas(this.#context, quotas, signal)
  }

  /** Lifts stale fences, and stores the time up to which the copy is complete. The status reports other alarms. */
  async checkAlarms(source: RemoteMember): Promise<boolean> {
    const { local, progress, onHealthy } = this.#context
    await liftAbortedFences(this.#context, source)
    const contactTimeMs = progress.copiedTimeMs
    if (contactTimeMs > 0 && Math.abs(contactTimeMs - local.state.contactTimeMs) > copiedTimeIntervalMs) {
      await local.commitChanges({ contactTimeMs })
    }
    if (!this.isWaiting) onHealthy()
    return true
  }

  hasAuth(status: AuthStatus): boolean {
    return isSameAuth(status, this.#context.local.member.machine.auth)
  }

  async copyAuth(_status: AuthStatus, source: RemoteMember, signal: AbortSignal): Promise<void> {
    const { local, logger } = this.#context
    logger.info('users or roles have changed at the source; downloading a snapshot to copy them')
    await using snapshot = await source.connection.readSnapshot({ signal })
    const auth = await readAuth(snapshot)
    signal.throwIfAborted()
    await local.commitChanges({ auth })
  }

  async #commitInChunks<T>(items: readonly T[], toChanges: (chunk: T[]) => SourceChangesInit, signal: AbortSignal) {
    for (let start = 0; start < items.length; start += leasesPerEntry) {
      signal.throwIfAborted()
      await this.#context.local.commitChanges(toChanges(items.slice(start, start + leasesPerEntry)))
    }
  }
}
