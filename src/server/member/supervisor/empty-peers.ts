/**
 * For stored data: a directory from before 0.7 has no record of its peers' directory IDs until it has run with them. This fallback
 * keeps the peers without such a record that have never held a key away from the Raft core of a member that has.
 *
 * Such a peer is either far behind, or has bootstrapped again below an empty mount point. In the second case its log would
 * stop this member or be joined to this member's, and its vote would elect a leader that lacks committed entries.
 * `StartCheck` finds the peers that run at this member's start. Later ones declare themselves in the handshake, so
 * other connections cost nothing. Dropping a message is always safe in Raft.
 *
 * Two cases are judged wrongly. Between its first election and its first applied entry, a peer that has bootstrapped
 * again looks like one that is behind. A sound peer that crashed just as it first published itself looks like one that
 * has started over, and needs a leader to rejoin.
 */
import { backOffMs } from '../../../base/back-off.ts'
import { hexId } from '../../../base/bytes.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { isEmpty } from '../history/evidence.ts'
import { type Hearing, judge } from '../history/opinion.ts'
import { WrongDirectory } from '../identity/wrong-directory.ts'
import type { Member } from '../member.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import type { PeerStreamMessage } from '../peers/peer-stream-codec.ts'
import { queryTimeoutMs } from '../peers/queries.ts'

const firstRetryMs = 50
const maxRetryMs = 1_000

type MessageType = PeerStreamMessage['type']

/** A peer that lacks a committed entry cannot be the current leader. */
const leaderMessages: readonly MessageType[] = [
  'MsgApp',
  'MsgHeartbeat',
  'MsgSnap',
  'MsgTimeoutNow',
  'MsgReadIndexResp',
]

interface Doubt {
  /** `differs` outlasts the peer's restarts, because the peer only looks behind while its own cluster has no leader. */
  opinion: 'unheard' | 'behind' | 'startedOver' | 'differs'
}

export interface EmptyPeersOptions {
  readonly member: () => Member | undefined
  readonly peers: Pick<PeerLink, 'call'>
  readonly clock: Clock
  readonly logger: Logger
  readonly onFatal: (error: unknown) => void
}

export class EmptyPeers {
  readonly #options: EmptyPeersOptions
  readonly #doubts = new Map<bigint, Doubt>()
  readonly #closed = new AbortController()
  #wasSelfEmpty = false

  constructor(options: EmptyPeersOptions) {
    this.#options = options
  }

  /** What this member declares. A joining member has no history at all, and so no other one. */
  get isSelfEmpty(): boolean {
    const machine = this.#options.member()?.machine
    // A stream can also open while the state is being replaced.
    if (machine !== undefined) this.#wasSelfEmpty = machine.appliedIndex > 0 && isEmpty(machine.store)
    return this.#wasSelfEmpty
  }

  onStream(from: bigint, sender: { readonly mayLackData: boolean }): void {
    if (!sender.mayLackData) this.#doubts.delete(from)
    else if (!this.#doubts.has(from)) this.#watch(from).catch(this.#options.onFatal)
  }

  /** True from the peer's declaration that it is empty, until it is cleared. */
  mayLackData(id: bigint): boolean {
    return this.#doubts.has(id)
  }

  /** True if the Raft core may see the message. */
  admits(from: bigint, type: MessageType): boolean {
    const doubt = this.#doubts.size === 0 ? undefined : this.#doubts.get(from)
    if (doubt === undefined) return true
    const member = this.#options.member()
    // A leader has a quorum with its history, and lets the peer catch up. With C-Raft, a follower may have to do that.
    const hasQuorum = doubt.opinion === 'startedOver' ? member?.hasLeader() : member?.isLeader
    const mayFollow = doubt.opinion === 'behind' || hasQuorum === true
    return mayFollow && !leaderMessages.includes(type)
  }

  /**
   * A peer has applied a write. If a later linearizable read finds that this store has never held a key, this member's
   * quorum has lost its data. The member then exits, as it would have at its start if that peer had been running.
   */
  onPeerHasKeys(from: bigint): void {
    const member = this.#options.member()
    if (member?.machine.membership.member(from) !== undefined && member.hasLeader())
      this.#exitIfEmpty(member, from).catch(this.#options.onFatal)
  }

  async #exitIfEmpty(member: Member, peer: bigint): Promise<void> {
    const { machine, history, condition, limits } = member
    const lacksKeys = await member.confirmLeader().then(
      () => isEmpty(machine.store),
      (error: unknown) => history.comparison.skip(error),
    )
    if (!lacksKeys || member.stopping) return
    const failure = new WrongDirectory(`it has never held a key, but member ${hexId(peer)} has`)
    history.stop()
    condition.report({ kind: 'disputed', reason: failure.message })
    // The other empty members need this one for their own read.
    await sleep(this.#options.clock, limits.electionTimeoutMs)
    throw failure
  }

  close(): void {
    this.#closed.abort()
  }

  /** Compares the peer until it is cleared, or has connected with its data. */
  async #watch(id: bigint): Promise<void> {
    const { clock, logger } = this.#options
    const { signal } = this.#closed
    const doubt: Doubt = { opinion: 'unheard' }
    const isCurrent = (): boolean => this.#doubts.get(id) === doubt && !signal.aborted
    this.#doubts.set(id, doubt)
    for (let retries = 0; isCurrent(); retries++) {
      const member = this.#options.member()
      if (member !== undefined && (isEmpty(member.machine.store) || member.machine.membership.isRemoved(id))) break
      const opinion = await (member === undefined ? this.#hearWithoutState(id) : hearEmptyPeer(member, id))
      if (opinion === 'cleared') break
      if (opinion !== undefined && opinion !== doubt.opinion && doubt.opinion !== 'differs') {
        doubt.opinion = opinion
        const logFields = { 'remote-peer-id': hexId(id), advice: "mount that peer's volume, and restart the peer" }
        if (opinion !== 'behind') logger.error('ignoring a peer that has started without its data', logFields)
      }
      await sleep(clock, backOffMs(retries, firstRetryMs, maxRetryMs), signal)
    }
    if (isCurrent()) this.#doubts.delete(id)
  }

  /**
   * A member whose state does not open has nothing to compare, so a new cluster and one below empty mount points look
   * the same to it. Its repair from this peer therefore waits until the peer holds keys.
   */
  async #hearWithoutState(id: bigint): Promise<'cleared' | undefined> {
    const { peers, logger } = this.#options
    const question = { keys: [], withValues: false, revision: 0 }
    try {
      const evidence = await peers.call(id, 'historyEvidence', question, queryTimeoutMs)
      return isEmpty(evidence) ? undefined : 'cleared'
    } catch (error) {
      logger.debug('cannot ask a peer whether it holds keys', { 'remote-peer-id': hexId(id), error })
      return undefined
    }
  }
}

/**
 * - `startedOver`: the peer has another origin, or has published itself but is in the bootstrap term again. It is ignored until
 *   a leader is elected without it, because a quorum of the two would acknowledge writes that vanish when its volume is mounted.
 * - `behind`: the peer's log ends before this member's commit index.
 * - `cleared`: Raft and the comparisons can handle it.
 */
type EmptyPeerOpinion = 'differs' | 'startedOver' | 'behind' | 'cleared'

/** Returns undefined if the peer cannot be compared. */
async function hearEmptyPeer({ history, machine }: Member, id: bigint): Promise<EmptyPeerOpinion | undefined> {
  // Read before the peer's report, because a new member may find its leader and publish in between.
  const hasPublished = (machine.membership.member(id)?.clientUrls.length ?? 0) > 0
  const hearing = await history.hear(id).catch((error: unknown) => history.comparison.skip(error, id))
  if (hearing === undefined) return undefined
  const ownOrigin = machine.membership.origin.id
  const peerOrigin = hearing.peer.emptyOriginId
  const hasOtherOrigin = ownOrigin !== '' && peerOrigin !== '' && ownOrigin !== peerOrigin
  const hasStartedOver = hasOtherOrigin || (hasPublished && hearing.peer.neverHadLeader)
  const opinion = judgeEmptyPeer({ ...hearing, hasStartedOver })
  if (opinion === 'differs') await history.comparison.warnEmptyPeers([id])
  return opinion
}

/** Like `judge` for a peer that had never held a key when it connected. */
export function judgeEmptyPeer(hearing: Hearing & { readonly hasStartedOver: boolean }): EmptyPeerOpinion {
  const { own, peer, index, commit } = hearing
  if (isEmpty(own) || !isEmpty(peer)) return 'cleared'
  if (judge(hearing).kind === 'differs') return 'differs'
  if (hearing.hasStartedOver) return 'startedOver'
  return index < commit ? 'behind' : 'cleared'
}
