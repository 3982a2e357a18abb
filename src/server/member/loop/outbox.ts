/**
 * Suppresses three kinds of redundant messages, each of which would cost both sides a system call and a wakeup:
 *
 * - A commit notice, which is an append without entries. During rapid writes it is delayed briefly, because the next
 *   append carries the same commit index. It is not delayed if the follower's own clients are waiting for it.
 * - An acknowledgement that repeats the previous one, such as the response to a commit notice.
 * - An append without entries that tells the follower nothing new. The core sends one after each heartbeat response, to
 *   detect lost appends, and each round of reads has a heartbeat. On a slow link they would fill the follower's send queue.
 *
 * To Raft these are delayed or lost messages, so safety is not affected. Liveness requires that a message that keeps
 * being resent eventually arrives, such as the response that notifies a deposed leader of a later term. The outbox
 * therefore never drops two consecutive acknowledgements, and sends a repeated append after half a heartbeat interval.
 */
import type { Timer } from '../../../platform/io/clock.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import type { ConsensusOptions } from './consensus-options.ts'

export const commitNoticeDelayMs = 2
/** Notices are delayed once this many in a row were followed by entries within `commitNoticeDelayMs`. */
export const commitNoticeStreakMin = 8

type OutboxOptions = Pick<ConsensusOptions, 'send' | 'setTimer' | 'nowMs' | 'heartbeatIntervalMs'>

interface Follower {
  held: { readonly notice: TracedMessage; readonly timer: Timer } | undefined
  /** The commit index in the last append sent. */
  sentCommit: number
  /** The index at which that append ended, and when it was sent. */
  sentIndex: number
  sentMs: number
  /** The follower's own clients are waiting for entries up to this index. */
  awaitedIndex: number
  /** When the core produced the last notice. Undefined once entries have followed it. */
  noticeMs: number | undefined
  streak: number
}

export class Outbox {
  readonly #options: OutboxOptions
  readonly #followers = new Map<bigint, Follower>()
  #acknowledged: TracedMessage | undefined
  #latestProposer: bigint | undefined

  constructor(options: OutboxOptions) {
    this.#options = options
  }

  /** Called when this leader accepts a proposal from member `from`. `lastIndex` is the end of the log after that. */
  onProposed(from: bigint, lastIndex: number): void {
    this.#follower(from).awaitedIndex = lastIndex
    this.#latestProposer = from
  }

  send(messages: readonly TracedMessage[]): void {
    const toSend = messages.filter((message) => this.#shouldSendNow(message))
    if (toSend.length > 1) this.#putProposerFirst(toSend)
    if (toSend.length > 0) this.#options.send(toSend)
  }

  /**
   * The peers' sockets are written one after another, in the order of their first messages, and each write takes tens of microseconds.
   * With three voters, a proposer's client waits only for the proposer's own append and offer, so those go first. A listener
   * instead waits for the other voters. The messages to each peer keep their order.
   */
  #putProposerFirst(messages: TracedMessage[]): void {
    const at = messages.findIndex(({ to }) => to === this.#latestProposer)
    if (at > 0 && messages[0]?.listeners.length === 0) messages.unshift(...messages.splice(at, 1))
  }

  /** Sends delayed notices and clears all state. Called on a leader change and on shutdown. */
  reset(): void {
    for (const follower of this.#followers.values()) this.#release(follower)
    this.#followers.clear()
    this.#acknowledged = undefined
  }

  #shouldSendNow(message: TracedMessage): boolean {
    switch (message.type) {
      case 'MsgApp':
        return this.#onAppend(this.#follower(message.to), message)
      case 'MsgReadIndexResp':
        this.#onReadIndex(this.#follower(message.to), message.index)
        return true
      case 'MsgAppResp':
        return this.#onAppendResponse(message)
      case 'MsgHeartbeatResp':
        // A leader that is missing an acknowledgement resends its append when it receives a heartbeat response, so the
        // next acknowledgement must not be suppressed.
        this.#acknowledged = undefined
        return true
      default:
        return true
    }
  }

  /** The follower's read waits for `index`. Its commit notice may be delayed already, or may follow this response. */
  #onReadIndex(follower: Follower, index: number): void {
    follower.awaitedIndex = Math.max(follower.awaitedIndex, index)
    this.#release(follower)
  }

  #onAppendResponse(response: TracedMessage): boolean {
    const last = this.#acknowledged
    const repeats =
      !response.reject && last?.index === response.index && last.term === response.term && last.to === response.to
    this.#acknowledged = response.reject || repeats ? undefined : response
    return !repeats
  }

  #onAppend(follower: Follower, append: TracedMessage): boolean {
    const { setTimer, heartbeatIntervalMs } = this.#options
    const nowMs = this.#options.nowMs()
    if (isRepetition(follower, append) && nowMs - follower.sentMs < heartbeatIntervalMs / 2) return false
    if (append.entries.length === 0 && append.commit > follower.sentCommit) {
      follower.noticeMs = nowMs
      if (follower.streak >= commitNoticeStreakMin && follower.sentCommit >= follower.awaitedIndex) {
        const timer = follower.held?.timer ?? setTimer(commitNoticeDelayMs, () => this.#onNoticeTimeout(follower))
        follower.held = { notice: append, timer }
        return false
      }
    } else if (append.entries.length > 0 && follower.noticeMs !== undefined) {
      const wasClose = follower.held !== undefined || nowMs - follower.noticeMs < commitNoticeDelayMs
      follower.streak = wasClose ? follower.streak + 1 : 0
      follower.noticeMs = undefined
    }
    recordSent(follower, append, nowMs)
    return true
  }

  #onNoticeTimeout(follower: Follower): void {
    follower.streak = 0
    this.#release(follower)
  }

  #release(follower: Follower): void {
    const notice = follower.held?.notice
    if (notice === undefined) return
    recordSent(follower, notice, this.#options.nowMs())
    this.#options.send([notice])
  }

  #follower(id: bigint): Follower {
    let follower = this.#followers.get(id)
    if (follower === undefined) {
      follower = {
        held: undefined,
        sentCommit: 0,
        sentIndex: -1,
        sentMs: 0,
        awaitedIndex: 0,
        noticeMs: undefined,
        streak: 0,
      }
      this.#followers.set(id, follower)
    }
    return follower
  }
}

/** A follower commits no further than the end of an append, so a commit index beyond that is no news. */
function isRepetition({ sentIndex, sentCommit }: Follower, { index, entries, commit }: TracedMessage): boolean {
  return entries.length === 0 && index === sentIndex && Math.min(commit, index) <= sentCommit
}

function recordSent(follower: Follower, { index, entries, commit }: TracedMessage, nowMs: number): void {
  follower.held?.timer.cancel()
  follower.held = undefined
  follower.sentCommit = commit
  follower.sentIndex = index + entries.length
  follower.sentMs = nowMs
}
