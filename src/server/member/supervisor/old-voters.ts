/**
 * Keeps a starting member out of Raft while a voter of release 0.8 or older responds, so that an upgrade that skips a release
 * stops at its first member, and that member can return to the old release.
 *
 * The voters are asked before Raft starts. One that is unreachable then is asked whenever a stream opens in either
 * direction, because a member dials before it listens. Its messages are dropped meanwhile, which is always safe in Raft.
 *
 * A member that has ever served on this release does not wait, because a stray old voter would otherwise take the quorum from an
 * upgraded cluster. The protocol level cannot show that, because a cluster of 0.8 can have reached the highest.
 */
import { hexId } from '../../../base/bytes.ts'
import type { PeerPage } from '../../../consensus/peer/peer-client.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Member } from '../member.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { queryTimeoutMs } from '../peers/queries.ts'
import {
  describeOldVoter,
  judgeRelease,
  logOldVoter,
  oldReleaseRetryMs,
  oldVoterAdvice,
  type Voter,
} from '../start/old-release.ts'

export interface OldVotersOptions {
  readonly member: () => Member | undefined
  readonly peers: Pick<PeerLink, 'connectedSinceMs'> & {
    readVersionPage(id: bigint, timeoutMs: number): Promise<PeerPage>
  }
  readonly identity: { readonly memberId: bigint; readonly clusterId: bigint }
  readonly clock: Clock
  readonly logger: Logger
  readonly onFatal: (error: unknown) => void
}

export class OldVoters {
  readonly #options: OldVotersOptions
  /** The voters that are being asked. An old one stays here for as long as it responds. */
  readonly #asking = new Map<bigint, Promise<void>>()
  /** The voters with a stream that is newer than the call in flight. */
  readonly #reconnected = new Set<bigint>()
  readonly #old = new Map<bigint, Voter>()
  readonly #supported = new Set<bigint>()
  readonly #closed = new AbortController()
  #hasServedBefore = false

  constructor(options: OldVotersOptions) {
    this.#options = options
  }

  /** Why the member waits, with the remedy. Undefined if it does not. */
  get reason(): string | undefined {
    if (this.#old.size === 0) return undefined
    return `${[...this.#old.values()].map(describeOldVoter).join(', and ')}: ${oldVoterAdvice}`
  }

  /**
   * Asks all voters, and resolves once no old one responds, or after `close`.
   * @param hasServedBefore true if an earlier process of this release has served from the data directory
   */
  async wait(hasServedBefore: boolean): Promise<void> {
    this.#hasServedBefore = hasServedBefore
    for (const voter of this.#listVotersToAsk()) this.#ask(voter)
    while (this.#asking.size > 0) await Promise.all(this.#asking.values())
  }

  onStream(peer: bigint): void {
    const voter = this.#listVotersToAsk().find(({ id }) => id === peer)
    if (voter !== undefined) this.#ask(voter)
  }

  /** False if Raft must not see a message or a snapshot from this peer. */
  admits(from: bigint): boolean {
    return this.#asking.size === 0 || !this.#mayWait || (this.#old.size === 0 && !this.#asking.has(from))
  }

  close(): void {
    this.#closed.abort()
  }

  get #mayWait(): boolean {
    if (this.#closed.signal.aborted || this.#hasServedBefore) return false
    // A wait outlasts the reopening of a damaged state, during which there is no member.
    return this.#options.member()?.condition.facts.hasServed !== true
  }

  #listVotersToAsk(): Voter[] {
    const { member, identity } = this.#options
    const members = this.#mayWait ? (member()?.machine.membership.members() ?? []) : []
    return members.filter(({ id, isLearner }) => id !== identity.memberId && !isLearner && !this.#supported.has(id))
  }

  #ask(voter: Voter): void {
    this.#reconnected.add(voter.id)
    if (this.#asking.has(voter.id)) return
    const asking = this.#askWhileOld(voter).catch(this.#options.onFatal)
    this.#asking.set(
      voter.id,
      asking.finally(() => this.#asking.delete(voter.id)),
    )
  }

  async #askWhileOld(voter: Voter): Promise<void> {
    const { peers, identity, clock, logger } = this.#options
    const { id } = voter
    while (this.#mayWait) {
      this.#reconnected.delete(id)
      const release = await judgeRelease(peers.readVersionPage(id, queryTimeoutMs), identity.clusterId)
      if (release === 'supported') this.#supported.add(id)
      if (release === 'unknown' && this.#reconnected.has(id)) continue
      // One slow response does not end the wait, because a voter that stays connected would not be asked again.
      const isStillOld = release === 'unknown' && this.#old.has(id) && peers.connectedSinceMs(id) !== undefined
      if (release !== 'old' && !isStillOld) break
      if (!this.#old.has(id)) logOldVoter(logger, voter)
      this.#old.set(id, voter)
      await sleep(clock, oldReleaseRetryMs, this.#closed.signal)
    }
    if (this.#old.delete(id) && !this.#closed.signal.aborted)
      logger.info('no longer waiting for a member of an old release', { 'remote-peer-id': hexId(id) })
  }
}
