import type { Call, LeasesPort, LeaseTimeToLive } from '../../../protocols/api/calls/member-port.ts'
import { hasReason } from '../../../rules/errors.ts'
import type { Access } from '../access/access.ts'
import type { Finish } from '../loop/proposals.ts'
import { writtenRevision } from '../loop/written-revision.ts'
import { memberRequestTimeoutMs } from '../member-config.ts'
import type { MemberParts } from '../member-parts.ts'
import type { Leadership } from '../members/leadership.ts'
import type { RequestSpans } from '../state/request-spans.ts'
import { DeadlineTransfer } from './deadline-transfer.ts'
import { LeaseCalls } from './lease-calls.ts'
import { type LeaseSource, Lessor, type LessorOptions } from './lessor.ts'
import { UnappliedRevokes } from './unapplied-revokes.ts'

export interface MemberLeasesOptions {
  readonly auth: Access
  readonly leadership: Leadership
  readonly requestSpans: RequestSpans
  readonly confirmLeader: LessorOptions['confirmLeader']
  readonly stopping: () => boolean
  readonly source: LeaseSource
}

type LeaseParts = Pick<
  MemberParts,
  | 'config'
  | 'clock'
  | 'leaseClock'
  | 'resources'
  | 'machine'
  | 'consensus'
  | 'proposals'
  | 'regions'
  | 'tracer'
  | 'logger'
>

export class MemberLeases implements LeasesPort {
  readonly lessor: Lessor
  readonly calls: LeaseCalls
  readonly deadlines: DeadlineTransfer
  /** The number of leases that expired while this member was the primary. */
  expired = 0
  readonly #parts: LeaseParts
  readonly #auth: Access
  readonly #requestSpans: RequestSpans
  readonly #source: LeaseSource
  readonly #catchUpAsNewLeader: () => Promise<void> | undefined

  constructor(
    parts: LeaseParts,
    { auth, leadership, requestSpans, confirmLeader, stopping, source }: MemberLeasesOptions,
  ) {
    const { config, clock, machine, consensus, regions } = parts
    this.#parts = parts
    this.#auth = auth
    this.#requestSpans = requestSpans
    this.#source = source
    // A new leader has its predecessor's last entries, which may have been acknowledged, before it applies them.
    const appliesEarlierTerm = (): boolean => machine.lastEmptyEntryTerm < consensus.term
    // Followers can acknowledge a write before the leader's disk has it, and with early commit before the leader commits it.
    const visibleIndex = (): number =>
      Math.max(consensus.status().commit, consensus.earlyCommitIndex, regions?.visibleIndex ?? 0)
    const revokes = new UnappliedRevokes({
      appliedIndex: () => machine.appliedIndex,
      visibleIndex,
      entry: (index) => consensus.entry(index) ?? regions?.entry(index),
    })
    const mayBeRevoked = (id: bigint): boolean => revokes.has(id, consensus.term)
    const { electionTimeoutMs } = regions ?? config
    this.#catchUpAsNewLeader = () => (leadership.isLeader && appliesEarlierTerm() ? confirmLeader() : undefined)
    // A deposed leader forwards its calls at once, instead of waiting for its own disk.
    const confirmWhileLeader: typeof confirmLeader = (options) => leadership.untilLeaderChanges(confirmLeader(options))
    const isSuperseded = (): boolean => machine.alarms.isSuperseded
    this.lessor = new Lessor({
      clock: parts.leaseClock ?? clock,
      leases: machine.leases,
      electionTimeoutMs,
      checkpoints: config.leaseCheckpoints,
      propose: (request, finish) => {
        const onFinished: Finish = (error, result) => {
          // The lessor revokes a lease only when it has expired.
          const revision = writtenRevision(request.case, result)
          if (request.case === 'leaseRevoke' && revision !== undefined)
            parts.resources.authors.recordLeaseExpiry(revision, request.value.id)
          finish(error)
        }
        consensus.proposer.proposeInTerm(request, onFinished, auth.internalCaller)
      },
      confirmLeader: confirmWhileLeader,
      mayBeRevoked,
      appliesEarlierTerm,
      onExpired: () => {
        this.expired++
      },
      tracer: parts.tracer,
      isSuperseded,
      source,
    })
    this.calls = new LeaseCalls({
      clock,
      leases: machine.leases,
      auth,
      // A replica's users change only with its copied data, which this check would have to decode.
      catchUpWithUsers: () =>
        source() === undefined && (appliesEarlierTerm() || revokes.hasUserChange(consensus.term))
          ? auth.tryToCatchUp()
          : undefined,
      lessor: this.lessor,
      leadership,
      requestTimeoutMs: memberRequestTimeoutMs(parts),
      waitForLeaseAttachments: () => machine.store.waitForLeaseAttachments(),
      confirmLeader: confirmWhileLeader,
      mayHaveUnappliedWrites: (id, withKeys) =>
        appliesEarlierTerm() || (withKeys ? visibleIndex() > machine.appliedIndex : mayBeRevoked(id)),
      stopping,
      source,
    })
    this.deadlines = new DeadlineTransfer({
      clock,
      logger: parts.logger,
      lessor: this.lessor,
      machine,
      consensus,
      electionTimeoutMs,
      callLeader: (times) => leadership.callLeader('leaseDeadlines', times),
      catchUp: this.#catchUpAsNewLeader,
    })
  }

  /** Call it at each change of the leader or the primary. */
  onLeader(isPrimary: boolean): void {
    this.deadlines.onLeader(isPrimary)
    this.lessor.onLeader(isPrimary)
  }

  /** Skips the IDs that clients have chosen. */
  newId(): bigint {
    const { proposals, machine } = this.#parts
    for (;;) {
      const id = proposals.newId() & 0x7fff_ffff_ffff_ffffn
      if (!machine.leases.exists(id)) return id
    }
  }

  renew(id: bigint, call: Call): Promise<{ readonly ttlSeconds: number }> {
    if (call.span !== undefined) return this.#requestSpans.renewLease(call.span, id, () => this.#renew(id, call))
    return this.#renew(id, call)
  }

  #renew(id: bigint, call: Call): ReturnType<LeasesPort['renew']> {
    return this.#auth.enabled ? this.#renewAsUser(id, call) : this.calls.renew(id)
  }

  /** A denial may only mean that this member lacks a grant or a new password, so it catches up and tries once more. */
  async #renewAsUser(id: bigint, call: Call): ReturnType<LeasesPort['renew']> {
    const renew = async (): ReturnType<LeasesPort['renew']> =>
      this.calls.renew(id, await this.#auth.authorizeRenewal(call, id))
    try {
      return await renew()
    } catch (error) {
      if (!hasReason(error, 'PermissionDenied', 'InvalidAuthToken', 'UserEmpty')) throw error
      await this.#auth.tryToCatchUp()
      return renew()
    }
  }

  async timeToLive(id: bigint, withKeys: boolean, call: Call): Promise<LeaseTimeToLive | undefined> {
    if (this.#auth.enabled) await this.#auth.require(call, 'authenticated')
    // This spares the leader a list that would be withheld.
    if (this.#auth.enabled && withKeys) this.#auth.checkLeases(call, [id])
    const lease = await this.calls.timeToLive(id, withKeys)
    // The keys come from the leader or a replica's source, which may have more of them than this member.
    if (this.#auth.enabled && withKeys) this.#auth.checkLeaseKeys(call, lease?.keys ?? [])
    return lease
  }

  async ids(call: Call): Promise<readonly bigint[]> {
    await (this.#catchUpAsNewLeader() ?? this.#tryToCatchUp())
    const ids = (await this.#source()?.listLeases()) ?? this.lessor.listByExpiry()
    if (this.#auth.enabled) this.#auth.checkLeases(call, ids)
    return ids
  }

  /** etcd lists leases from local state, also without a quorum, so a fault may delay the list but must not fail it. */
  #tryToCatchUp(): Promise<void> | undefined {
    const { consensus, clock, config } = this.#parts
    if (consensus.leader === 0n) return undefined
    const deadlineMs = clock.monotonicMs() + config.electionTimeoutMs
    return new Promise((resolve) => consensus.linearize(() => resolve(), { deadlineMs }))
  }
}
