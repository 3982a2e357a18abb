/** Copies the source's state that produces no watch events. */
import { SerialQueue } from '../../base/serial-queue.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { handleEachKind } from '../../state/etcd-database/state-kinds.ts'
import type { Copy } from './copy.ts'
import { type AuthStatus, isSameAuth, type RemoteMember } from './remote-member.ts'
import { runUntilFailure } from './tasks.ts'

/** How often the source is polled, and its revision sampled. */
export const remotePollIntervalMs = 1_000
/** Listing leases takes at most this fraction of the time, because a long list is expensive for the source. */
const leaseListShare = 0.1
/** A list that was slow because it queued behind a backlog must not delay the next one for long. */
const leaseListGapMsMax = 10_000
const rereadsPerPoll = 16

/** Resolves with false if the poll has not shown that its kind of state is complete. */
type Poll = (signal: AbortSignal) => Promise<unknown>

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
  /** An older list must not be applied after a newer one. */
  readonly #leaseCopies = new SerialQueue()
  readonly #quotaCopies = new SerialQueue()
  /** The status that caused the last download. The snapshot may not match it, but another download would not help. */
  #downloadedFor: AuthStatus | undefined
  #nextLeaseListMs = 0
  /** The highest lease ID whose TTL has been read again in the current round. */
  #lastReread: bigint | undefined

  constructor(options: StatePollerOptions) {
    this.#options = options
  }

  /**
   * Polls each kind of state in a loop of its own, so that a slow one, such as the download of users, delays no other.
   * @param onComplete called when the copy has everything that the source had at `asOfMs`
   */
  run(signal: AbortSignal, onComplete: (asOfMs: number) => void): Promise<never> {
    const { clock, source, copy } = this.#options
    const polls = handleEachKind<Poll>({
      keys: 'the watch delivers them, and the poll of the leases waits for them',
      leases: async (scope) =>
        clock.monotonicMs() >= this.#nextLeaseListMs &&
        source.outlastBacklog(() => this.copyLeases(scope, rereadsPerPoll)),
      compaction: (scope) => source.outlastBacklog(() => this.copyCompaction(scope)),
      auth: (scope) => this.#copyAuth(scope),
      quotas: (scope) => source.outlastBacklog(() => this.copyQuotas(scope)),
      alarms: () => source.outlastBacklog(() => copy.checkAlarms(source)),
      membership: 'a copy does not have the members of its source',
    })
    const polledMs = new Map<Poll, number>()
    const repeat = async (poll: Poll, scope: AbortSignal): Promise<never> => {
      for (;;) {
        const startMs = clock.monotonicMs()
        if ((await poll(scope)) !== false) polledMs.set(poll, startMs)
        scope.throwIfAborted()
        if (polledMs.size === polls.length) onComplete(Math.min(...polledMs.values()))
        await this.#pause(scope)
      }
    }
    return runUntilFailure(
      signal,
      polls.map((poll) => (scope: AbortSignal) => repeat(poll, scope)),
    )
  }

  async #copyAuth(signal: AbortSignal): Promise<void> {
    const { source, copy } = this.#options
    const status = await source.outlastBacklog(() => source.readAuthStatus())
    signal.throwIfAborted()
    if (copy.hasAuth(status) || (this.#downloadedFor && isSameAuth(status, this.#downloadedFor))) return
    this.isCopyingAuth = true
    await copy.copyAuth(status, source, signal)
    this.isCopyingAuth = false
    this.#downloadedFor = status
  }

  copyQuotas(signal: AbortSignal): Promise<void> {
    const { source, copy } = this.#options
    return this.#quotaCopies.run(async () => {
      const quotas = await source.readQuotas()
      if (quotas === undefined) return
      // For a user who has lost the root role, the list silently omits quotas, but this read fails.
      await source.readRevision()
      signal.throwIfAborted()
      await copy.updateQuotas(quotas, signal)
    })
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
