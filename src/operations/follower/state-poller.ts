/** Copies the source's state that produces no watch events: leases, the compact revision, and users. */
import { SerialQueue } from '../../base/serial-queue.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import type { Copy } from './copy.ts'
import { type AuthStatus, isSameAuth, type RemoteMember } from './remote-member.ts'

/** How often the source is polled, and its revision sampled. */
export const remotePollIntervalMs = 1_000
/** Listing leases takes at most this fraction of the time, because a long list is expensive for the source. */
const leaseListShare = 0.1
/** A list that was slow because it queued behind a backlog must not delay the next one for long. */
const leaseListGapMsMax = 10_000
const rereadsPerPoll = 16

export interface StatePollerOptions {
  readonly copy: Copy
  readonly source: RemoteMember
  readonly clock: Clock
  /** Resolves once the copy has this revision. */
  readonly reach: (revision: number, signal: AbortSignal) => Promise<void>
}

export class StatePoller {
  /** True while changed users are being downloaded. */
  isCopyingAuth = false
  readonly #options: StatePollerOptions
  /** An older lease list must not be applied after a newer one. */
  readonly #leaseCopies = new SerialQueue()
  #nextLeaseListMs = 0
  /** The highest lease ID whose TTL has been read again in the current round. */
  #lastReread: bigint | undefined

  constructor(options: StatePollerOptions) {
    this.#options = options
  }

  /** @param onPolled called when the copy has the leases and the compaction that the source had at `asOfMs` */
  async pollLeasesAndCompaction(signal: AbortSignal, onPolled: (asOfMs: number) => void): Promise<never> {
    const { clock, source } = this.#options
    for (;;) {
      const startMs = clock.monotonicMs()
      const isListDue = startMs >= this.#nextLeaseListMs
      if (isListDue) await source.outlastBacklog(() => this.copyLeases(signal, rereadsPerPoll))
      await source.outlastBacklog(() => this.copyCompaction(signal))
      if (isListDue) onPolled(startMs)
      await this.#pause(signal)
    }
  }

  /** Runs apart from the other polls, because only a snapshot has the password hashes, and its download can be slow. */
  async pollAuth(signal: AbortSignal, onPolled: (asOfMs: number) => void): Promise<never> {
    const { clock, source, copy } = this.#options
    // The status that caused the last download. The snapshot may not match that status, but downloading it again would
    // not help until the status changes.
    let downloadedFor: AuthStatus | undefined
    for (;;) {
      const startMs = clock.monotonicMs()
      const status = await source.outlastBacklog(() => source.readAuthStatus())
      signal.throwIfAborted()
      if (!copy.hasAuth(status) && !(downloadedFor && isSameAuth(status, downloadedFor))) {
        this.isCopyingAuth = true
        await copy.copyAuth(status, source, signal)
        this.isCopyingAuth = false
        downloadedFor = status
      }
      await this.#copyQuotas(signal)
      onPolled(startMs)
      await this.#pause(signal)
    }
  }

  async #copyQuotas(signal: AbortSignal): Promise<void> {
    const { source, copy } = this.#options
    if (copy.updateQuotas === undefined) return
    const quotas = await source.outlastBacklog(() => source.readQuotas())
    signal.throwIfAborted()
    if (quotas !== undefined) copy.updateQuotas(quotas)
  }

  /**
   * Makes the copy's leases match the source's. If the source accepts no writes, they match exactly afterwards.
   * @param reread how many known leases get their TTL read again, in round-robin order. This is needed because a client
   * may revoke a lease and grant the same ID with another TTL between two polls.
   */
  copyLeases(signal: AbortSignal, reread = 0): Promise<void> {
    const { clock, source, copy, reach } = this.#options
    return this.#leaseCopies.run(async () => {
      signal.throwIfAborted()
      // Record the copy's leases before requesting the source's list, and remove only those. A lease that is granted
      // after the source has made its list is also missing from the list, but must be kept.
      const known = copy.listLeases()
      const startMs = clock.monotonicMs()
      await source.readRevision()
      const listStartMs = clock.monotonicMs()
      const listed = await source.listLeases()
      // The round trip, which the read before the list has measured, costs the source nothing.
      const costMs = clock.monotonicMs() - listStartMs - (listStartMs - startMs)
      this.#nextLeaseListMs = startMs + Math.min(leaseListGapMsMax, costMs / leaseListShare)
      const [ttls, revision] = await Promise.all([
        source.readLeaseTtls(this.#selectForReading(listed, reread), signal),
        source.readRevision(),
      ])
      await reach(revision, signal)
      const existing = new Set(listed)
      const granted = new Map([...ttls].filter(([id, ttlSeconds]) => ttlSeconds !== copy.getLeaseTtl(id)))
      await copy.updateLeases({ granted, revoked: known.filter((id) => !existing.has(id)), listed }, signal)
    })
  }

  async copyCompaction(signal: AbortSignal): Promise<void> {
    const { source, copy } = this.#options
    await this.compactTo(await source.readCompactRevision(copy.compactRevision), signal)
  }

  async compactTo(compactRevision: number, signal: AbortSignal): Promise<void> {
    const { copy, reach } = this.#options
    await reach(compactRevision, signal)
    if (compactRevision > copy.compactRevision) await copy.compact(compactRevision)
  }

  #selectForReading(listed: readonly bigint[], reread: number): bigint[] {
    const unknown = listed.filter((id) => !this.#options.copy.getLeaseTtl(id))
    const last = reread >= listed.length ? undefined : this.#lastReread
    const due = BigInt64Array.from(listed.filter((id) => last === undefined || id > last)).sort()
    this.#lastReread = due.length > reread ? (due[reread - 1] ?? last) : undefined
    return [...new Set([...unknown, ...due.subarray(0, Math.min(reread, due.length))])]
  }

  async #pause(signal: AbortSignal): Promise<void> {
    await sleep(this.#options.clock, remotePollIntervalMs, signal)
    signal.throwIfAborted()
  }
}
