/** Copies the source's state that produces no watch events: leases and the compact revision. It also lifts stale fences. */

import { SerialQueue } from '../../../base/serial-queue.ts'
import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import type { SourceChangesInit, SourceLease } from '../../../generated/keelson/replica.ts'
import type { LeaderContext } from '../leader-context.ts'
import { remotePollIntervalMs } from '../progress.ts'
import type { RemoteMember } from '../remote/remote-member.ts'
import { forEachLimited } from '../tasks.ts'
import { liftAbortedFences } from './fence.ts'

/** Listing leases takes at most this fraction of the time, because a long list is expensive for the source. */
const leaseListShare = 0.1
const leasesPerEntry = 5_000
const rereadsPerPoll = 16
/** How often the time of the last contact is stored, for a later leader to report. */
const contactIntervalMs = 10_000

export class SourcePoller {
  readonly #context: LeaderContext
  readonly #source: RemoteMember
  /** An older lease list must not be applied after a newer one. */
  readonly #leaseCopies = new SerialQueue()
  #nextLeaseListMs = 0
  /** The highest lease ID whose TTL has been read again in the current round. */
  #lastReread: bigint | undefined

  constructor(context: LeaderContext, source: RemoteMember) {
    this.#context = context
    this.#source = source
  }

  async repeat(signal: AbortSignal): Promise<never> {
    const { local, onHealthy } = this.#context
    for (;;) {
      await liftAbortedFences(this.#context, this.#source)
      if (local.clock.monotonicMs() >= this.#nextLeaseListMs) await this.copyLeases(signal, rereadsPerPoll)
      await this.copyCompaction(signal)
      const contactTimeMs = local.clock.wallMs()
      if (Math.abs(contactTimeMs - local.state.contactTimeMs) > contactIntervalMs) {
        await local.commitChanges({ contactTimeMs })
      }
      onHealthy()
      await local.sleep(remotePollIntervalMs, signal)
    }
  }

  /**
   * Makes this cluster's leases match the source's. If the source is fenced, they match exactly afterwards.
   * @param reread how many known leases get their TTL read again, in round-robin order. This is needed because a client
   * may revoke a lease and grant the same ID with another TTL between two polls.
   */
  copyLeases(signal: AbortSignal, reread = 0): Promise<void> {
    const { local } = this.#context
    const { leases } = local.member.machine
    return this.#leaseCopies.run(async () => {
      signal.throwIfAborted()
      // Record the local leases before requesting the source's list, and remove only those. A lease that is granted
      // after the source has made its list is also missing from the list, but must be kept.
      const known = Array.from(leases.list(), ({ id }) => id)
      const revision = await this.#source.readRevision()
      const startMs = local.clock.monotonicMs()
      const listed = await this.#source.listLeases()
      this.#nextLeaseListMs = startMs + (local.clock.monotonicMs() - startMs) / leaseListShare
      const changed = await this.#readTtls(this.#selectForReading(listed, reread), signal)
      await local.waitUntil(() => local.revision >= revision, { signal })
      const existing = new Set(listed)
      const revoked = known.filter((id) => !existing.has(id))
      await this.#copyInChunks(changed, (chunk) => ({ leases: chunk }), signal)
      await this.#copyInChunks(revoked, (chunk) => ({ revokedLeases: chunk }), signal)
    })
  }

  async copyCompaction(signal: AbortSignal): Promise<void> {
    const { local } = this.#context
    await this.compactTo(await this.#source.readCompactRevision(local.compactRevision), signal)
  }

  async compactTo(compactRevision: number, signal: AbortSignal): Promise<void> {
    const { local } = this.#context
    await local.waitUntil(() => local.revision >= compactRevision, { signal })
    if (compactRevision > local.compactRevision) await local.commitChanges({ compactRevision })
  }

  #selectForReading(listed: readonly bigint[], reread: number): bigint[] {
    const { leases } = this.#context.local.member.machine
    const unknown = listed.filter((id) => !leases.get(id)?.ttlSeconds)
    const last = reread >= listed.length ? undefined : this.#lastReread
    const due = BigInt64Array.from(listed.filter((id) => last === undefined || id > last)).sort()
    this.#lastReread = due.length > reread ? (due[reread - 1] ?? last) : undefined
    return [...new Set([...unknown, ...due.subarray(0, Math.min(reread, due.length))])]
  }

  /** Returns the leases that still exist and whose TTL differs from the copy's. */
  async #readTtls(ids: readonly bigint[], signal: AbortSignal): Promise<SourceLease[]> {
    const { leases } = this.#context.local.member.machine
    const changed: SourceLease[] = []
    await forEachLimited(ids, signal, async (id) => {
      const { grantedTtl } = await this.#source.call(LeaseService.methods.leaseTimeToLive, { id })
      if (grantedTtl > 0 && grantedTtl !== leases.get(id)?.ttlSeconds) changed.push({ id, ttlSeconds: grantedTtl })
    })
    return changed
  }

  async #copyInChunks<T>(items: readonly T[], toChanges: (chunk: T[]) => SourceChangesInit, signal: AbortSignal) {
    for (let start = 0; start < items.length; start += leasesPerEntry) {
      signal.throwIfAborted()
      await this.#context.local.commitChanges(toChanges(items.slice(start, start + leasesPerEntry)))
    }
  }
}
