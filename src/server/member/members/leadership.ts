/** Transfers leadership, forwards calls to the leader, and waits for leader changes. */

import { hexId } from '../../../base/bytes.ts'
import {
  type CallOf,
  isRelayed,
  isUnknownCall,
  type RequestInitOf,
  type ResponseOf,
} from '../../../consensus/peer/calls.ts'
import type { ConfState } from '../../../consensus/raft/conf-state.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import { type Fitness, rankSuccessors } from '../../../consensus/raft/successors.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { podFromPeerUrl } from '../../../platform/kubernetes/stateful-set-pod.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import type { Consensus } from '../loop/consensus.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import type { RegionsPort } from '../regions-port.ts'

export interface LeadershipOptions {
  readonly memberId: bigint
  readonly clock: Clock
  readonly logger: Logger
  readonly consensus: Consensus
  readonly membership: Membership
  readonly confState: () => ConfState
  readonly peers: PeerLink
  readonly regions?: Pick<RegionsPort, 'routeTo' | 'isRegionLeaderOf'> | undefined
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
  readonly requestTimeoutMs: number
  /** True in a StatefulSet, where the pod with the lowest ordinal is removed last. */
  readonly managed: boolean
  /** What the member has reported about itself. */
  readonly fitnessOf: (id: bigint) => Fitness
  /** Resolves once this member has sent the remaining lease times to its successor, or after `waitMs`. */
  readonly waitForLeaseTimes: (waitMs: number) => Promise<void>
}

/** How long a former leader waits for its lease times to arrive. Its successor already serves meanwhile. */
const leaseTimesWaitMs = 3_000

export class Leadership {
  readonly #options: LeadershipOptions
  /** Callbacks to run on the next leader change. With C-Raft, they also run every round. */
  readonly #waiters = new Set<() => void>()
  /** The commit index at the last two calls of `onRound`. */
  #commits = { earlier: 0, last: 0 }
  /** Undefined while there is a leader. */
  #leaderLostAtMs: number | undefined = Number.NEGATIVE_INFINITY

  constructor(options: LeadershipOptions) {
    this.#options = options
  }

  get isLeader(): boolean {
    return this.#options.consensus.role === 'leader'
  }

  get leaderlessMs(): number {
    return this.#leaderLostAtMs === undefined ? 0 : this.#options.clock.monotonicMs() - this.#leaderLostAtMs
  }

  /** Called when the Raft core reports a leader or role change. */
  onChange(): void {
    const { clock, consensus } = this.#options
    if (consensus.leader === 0n) this.#leaderLostAtMs ??= clock.monotonicMs()
    else this.#leaderLostAtMs = undefined
    const waiters = [...this.#waiters]
    this.#waiters.clear()
    for (const wake of waiters) wake()
  }

  /** Resolves at the latest on the next leader or role change, or after `waitMs`. */
  waitForChange(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const waiter = (): void => {
        timer.cancel()
        this.#waiters.delete(waiter)
        resolve()
      }
      const timer = this.#options.clock.setTimer(waitMs, waiter)
      this.#waiters.add(waiter)
    })
  }

  isQuorumReachable(): boolean {
    const { confState, peers } = this.#options
    const { voters } = confState()
    return voters.filter((id) => peers.connectivity.isConnected(id)).length >= majoritySize(voters.length)
  }

  /** Called about once a second. */
  onRound(): void {
    this.#commits = { earlier: this.#commits.last, last: this.#options.consensus.status().commit }
    // No event reports that the route to the leader has changed, and a call on a broken link would wait for its timeout.
    if (this.#options.regions !== undefined) this.onChange()
  }

  /** True if the member lacks entries that were committed a second ago. Writes would pause until it has caught up. */
  isBehind(id: bigint): boolean {
    const match = this.isLeader ? this.#options.consensus.fullStatus().progress.get(id)?.match : undefined
    return match !== undefined && match < this.#commits.earlier
  }

  fitnessOf(id: bigint): Fitness {
    return { ...this.#options.fitnessOf(id), ...(this.isBehind(id) && { isSlow: true }) }
  }

  /**
   * Returns the connected voters, the best successor first. Among equals, that is the voter that has been connected
   * longest, or in a StatefulSet the lowest pod ordinal.
   */
  successors(): bigint[] {
    const { memberId, peers, managed, confState } = this.#options
    const since = (id: bigint): number => peers.connectedSinceMs(id) ?? Number.POSITIVE_INFINITY
    const voters = confState()
      .voters.filter((id) => id !== memberId && peers.connectedSinceMs(id) !== undefined)
      .toSorted((a, b) => (managed ? this.#podOrdinal(a) - this.#podOrdinal(b) : since(a) - since(b)))
    return rankSuccessors(voters, (id) => this.fitnessOf(id))
  }

  /**
   * Transfers leadership to the best successor before this member leaves, so that the cluster does not wait for an
   * election, and sends it the remaining lease times. Resolves even if the transfer fails.
   * @param minIndex the log index that the new leader must have
   */
  async stepDown({ minIndex = 0 } = {}): Promise<void> {
    if (this.isLeader) {
      const { progress } = this.#options.consensus.fullStatus()
      const successor = this.successors().find((id) => (progress.get(id)?.match ?? 0) >= minIndex)
      if (successor !== undefined) await this.yieldTo(successor)
    }
    // An earlier transfer, such as that of a region's leadership, may still be sending.
    await this.#options.waitForLeaseTimes(leaseTimesWaitMs)
  }

  /**
   * Transfers leadership and logs the outcome. Resolves even if the transfer fails.
   * @param reason why a member that could go on leading does not
   */
  async yieldTo(successor: bigint, reason?: string, timeoutMs = 2 * this.#options.electionTimeoutMs): Promise<void> {
    const { memberId, peers, logger } = this.#options
    const logFields = { 'local-member-id': hexId(memberId), 'transferee-member-id': hexId(successor), reason }
    logger.info('leadership transfer starting', logFields)
    // Stop waiting if the successor disconnects, as happens when all members stop together.
    const isConnected = (): boolean => peers.connectedSinceMs(successor) !== undefined
    const transferred = await this.#transfer(successor, timeoutMs, isConnected)
    if (transferred) logger.info('leadership transfer finished', logFields)
    else if (reason !== undefined) logger.warn('leadership transfer failed', logFields)
    else logger.warn('leadership transfer failed: the others will elect a leader', logFields)
  }

  /**
   * Transfers leadership to `target`, within both `leftMs` and the request timeout.
   * @throws RequestError NotLeader, BadLeaderTransferee, LeaderTransferTimeout
   */
  async transferTo(target: bigint, leftMs: number): Promise<void> {
    if (!this.isLeader) throw new RequestError('NotLeader')
    const { membership, memberId, requestTimeoutMs, clock, waitForLeaseTimes } = this.#options
    const member = membership.member(target)
    if (member === undefined || member.isLearner) throw new RequestError('BadLeaderTransferee')
    if (target === memberId) return
    const untilMs = clock.monotonicMs() + leftMs
    const transferred = await this.#transfer(target, Math.min(requestTimeoutMs, leftMs))
    if (!transferred) throw new RequestError('LeaderTransferTimeout')
    // The caller may stop this member or move the leadership again next. The response must still meet its deadline.
    await waitForLeaseTimes(Math.min(leaseTimesWaitMs, (untilMs - clock.monotonicMs()) / 2))
  }

  /** Waits up to the request timeout for a leader, and returns whether there is one. */
  async waitForLeader(): Promise<boolean> {
    const { consensus, clock, requestTimeoutMs } = this.#options
    const untilMs = clock.monotonicMs() + requestTimeoutMs
    while (consensus.leader === 0n && clock.monotonicMs() < untilMs)
      await this.waitForChange(untilMs - clock.monotonicMs())
    return consensus.leader !== 0n
  }

  /**
   * Calls the current leader, and fails if the leader or the route to it changes meanwhile. An unreachable leader is
   * treated as no leader.
   * @throws RequestError NoLeader, LeaderChanged, UnknownMethod for a relayed call that the release lacks, or the leader's error
   */
  async callLeader<Name extends CallOf<'member'>>(
    name: Name,
    request: RequestInitOf<Name>,
    timeoutMs = this.#options.requestTimeoutMs,
  ): Promise<ResponseOf<Name>> {
    const { consensus, memberId, peers } = this.#options
    const { leader } = consensus
    if (leader === 0n || leader === memberId) throw new RequestError('NoLeader')
    const to = this.#routeTo(leader, name)
    try {
      return await this.untilLeaderChanges(
        peers.call(to, name, request, timeoutMs),
        () => this.#routeTo(leader, name) === to,
      )
    } catch (error) {
      if (error instanceof RequestError) throw error
      // Unlike the status 404, this error passes through a relay.
      if (isRelayed(name) && isUnknownCall(error)) throw new RequestError('UnknownMethod', { cause: error })
      throw new RequestError('NoLeader', { cause: error })
    }
  }

  /**
   * Waits for `work`, which only the current leader makes useful.
   * @throws RequestError LeaderChanged as soon as the leader or the route to it changes
   */
  async untilLeaderChanges<T>(work: Promise<T>, isSameRoute = () => true): Promise<T> {
    const { consensus } = this.#options
    const { leader } = consensus
    let onLeaderChange: () => void = () => undefined
    const deposed = new Promise<never>((_, reject) => {
      onLeaderChange = () => {
        if (consensus.leader === leader && isSameRoute()) this.#waiters.add(onLeaderChange)
        else reject(new RequestError('LeaderChanged'))
      }
      this.#waiters.add(onLeaderChange)
    })
    try {
      return await Promise.race([work, deposed])
    } finally {
      this.#waiters.delete(onLeaderChange)
    }
  }

  /** True if this member passes the relayed calls of member `from` on to the leader. The leader never passes them further. */
  relaysFor(from: bigint): boolean {
    return !this.isLeader && this.#options.regions?.isRegionLeaderOf(from) === true
  }

  #routeTo(leader: bigint, name: CallOf<'member'>): bigint {
    const { regions } = this.#options
    return regions !== undefined && isRelayed(name) ? regions.routeTo(leader) : leader
  }

  /**
   * Returns whether `to` became leader within `timeoutMs`.
   * @param keepWaiting polled while waiting. The wait ends when it returns false.
   */
  async #transfer(to: bigint, timeoutMs: number, keepWaiting = () => true): Promise<boolean> {
    const { consensus, clock, heartbeatIntervalMs } = this.#options
    consensus.transferLeader(to)
    const untilMs = clock.monotonicMs() + timeoutMs
    while (consensus.leader !== to && clock.monotonicMs() < untilMs && keepWaiting()) {
      await this.waitForChange(Math.min(untilMs - clock.monotonicMs(), heartbeatIntervalMs))
    }
    return consensus.leader === to
  }

  #podOrdinal(id: bigint): number {
    const [url = ''] = this.#options.membership.member(id)?.peerUrls ?? []
    return podFromPeerUrl(url)?.ordinal ?? Number.POSITIVE_INFINITY
  }
}
