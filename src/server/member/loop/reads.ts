/**
 * Linearizable reads (Raft thesis 6.4). A read can be served from local state once everything that was committed when
 * it arrived has been applied. One read index request to the leader serves all reads queued before it was sent.
 *
 * Such a *round* cannot serve a read that arrives while it is in flight, so several rounds overlap. Beyond their limit,
 * reads wait, and share the next round.
 *
 * Quorum checks have rounds of their own, because with early commit a round of reads can wait for a follower's disk.
 */

import { isQuorumCheck, quorumCheckSuffix } from '../../../consensus/raft/read-index.ts'
import type { ReadState } from '../../../consensus/raft/ready.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { Call } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'

type Finish = (error: RequestError | undefined, result: undefined) => void

export interface ReadOptions {
  /** The caller's deadline on the monotonic clock, if any. */
  readonly deadlineMs?: number | undefined
  /** Set if the read is traced. */
  readonly span?: Span | undefined
  /** Finish as soon as a quorum has confirmed the leader, without waiting for the read index to be applied. */
  readonly quorumOnly?: boolean
  /** The client's call, for `withdraw`. */
  readonly call?: Call
}

interface PendingRead {
  readonly finish: Finish
  readonly untilMs: number
  /** The error to report after `untilMs`. */
  readonly timeoutReason: 'Timeout' | 'DeadlineExceeded'
  readonly span: Span | undefined
  readonly call: Call | undefined
}

interface Round {
  readonly context: string
  waiting: readonly PendingRead[]
  sentMs: number
  /** How many times the request was sent to the leader. */
  attempts: number
}

interface Lane {
  readonly contextSuffix: string
  queued: PendingRead[]
  /** The rounds in flight, the oldest first. */
  readonly rounds: Round[]
}

interface ReadsOptions {
  readonly timeoutMs: number
  readonly contextPrefix: string
  /** Runs a callback in the next event loop iteration. */
  readonly soon: (next: () => void) => void
  /** If false, a read that arrives during a round waits for two round trips. Default false. */
  readonly overlapsRounds?: boolean
}

/** Reads that have their read index and are waiting for it to be applied. */
interface ConfirmedReads {
  readonly index: number
  waiting: readonly PendingRead[]
}

/** Each round costs messages, so a flood of reads must not start one in every event loop iteration. */
const overlappingRoundsMax = 4

/** As in etcd, a round without a response is retried after this long. */
const retryMs = 500

/** Reads completed per event loop iteration, a few milliseconds of work. */
const releaseBatchSize = 2_000

export class LinearizableReads {
  readonly #timeoutMs: number
  readonly #contextPrefix: string
  readonly #soon: (next: () => void) => void
  readonly #roundsMax: number
  #rounds = 0
  readonly #reads: Lane = { contextSuffix: '', queued: [], rounds: [] }
  readonly #quorumChecks: Lane = { contextSuffix: quorumCheckSuffix, queued: [], rounds: [] }
  readonly #lanes = [this.#quorumChecks, this.#reads]
  /** Sorted by ascending index. */
  #confirmed: ConfirmedReads[] = []
  #applied = 0
  #latestIndex: number | undefined
  #releasing = false
  /** Metrics: retried rounds and failed reads. */
  slow = 0
  failed = 0

  constructor(options: ReadsOptions) {
    this.#roundsMax = options.overlapsRounds ? overlappingRoundsMax : 1
    this.#timeoutMs = options.timeoutMs
    this.#soon = options.soon
    this.#contextPrefix = options.contextPrefix
  }

  get count(): number {
    let count = 0
    for (const { queued, rounds } of this.#lanes) {
      count += queued.length
      for (const { waiting } of rounds) count += waiting.length
    }
    for (const { waiting } of this.#confirmed) count += waiting.length
    return count
  }

  /** True if reads are queued, and another round may start. */
  get needsRound(): boolean {
    return this.#findWaitingLane() !== undefined
  }

  #findWaitingLane(): Lane | undefined {
    for (const lane of this.#lanes) if (lane.queued.length > 0 && lane.rounds.length < this.#roundsMax) return lane
    return undefined
  }

  add(
    finish: Finish,
    nowMs: number,
    { deadlineMs = Number.POSITIVE_INFINITY, span, quorumOnly = false, call }: ReadOptions = {},
  ): void {
    const lastMs = nowMs + this.#timeoutMs
    const timeoutReason = deadlineMs < lastMs ? 'DeadlineExceeded' : 'Timeout'
    const lane = quorumOnly ? this.#quorumChecks : this.#reads
    lane.queued.push({ finish, untilMs: Math.min(deadlineMs, lastMs), timeoutReason, span, call })
  }

  /** Starts a round and returns its read index context. Returns undefined unless `needsRound`. */
  nextRound(nowMs: number): string | undefined {
    const lane = this.#findWaitingLane()
    if (lane === undefined) return undefined
    const context = this.newContext() + lane.contextSuffix
    lane.rounds.push({ context, waiting: lane.queued, sentMs: nowMs, attempts: 1 })
    lane.queued = []
    return context
  }

  newContext(): string {
    return `${this.#contextPrefix}:${++this.#rounds}`
  }

  /** Returns a read index that has arrived since the last call, which shows that this member reaches a quorum. */
  takeLatestIndex(): number | undefined {
    const index = this.#latestIndex
    this.#latestIndex = undefined
    return index
  }

  onReadState(state: ReadState): void {
    this.#latestIndex = state.index
    if (isQuorumCheck(state.context)) {
      for (const { waiting } of takeThrough(this.#quorumChecks, state.context)) {
        for (const { finish } of waiting) finish(undefined, undefined)
      }
      return
    }
    // Keeps the queue sorted. Each index is committed, so waiting for an earlier round's is safe.
    const index = Math.max(state.index, this.#confirmed.at(-1)?.index ?? 0)
    for (const { waiting, attempts } of takeThrough(this.#reads, state.context)) {
      for (const { span } of waiting) {
        span?.set('keelson.reads', waiting.length)
        span?.set('keelson.raft.read_index', state.index)
        span?.set('keelson.rounds', attempts)
      }
      this.#confirmed.push({ index, waiting })
    }
  }

  /**
   * Completes the reads whose index is at most `applied`. Large batches are spread over several event loop iterations.
   */
  release(applied: number): void {
    this.#applied = applied
    if (!this.#releasing) this.#releaseNext()
  }

  #releaseNext(): void {
    let remaining = releaseBatchSize
    for (
      let first = this.#confirmed[0];
      first !== undefined && first.index <= this.#applied;
      first = this.#confirmed[0]
    ) {
      const { waiting } = first
      if (waiting.length <= remaining) this.#confirmed.shift()
      else first.waiting = waiting.slice(remaining)
      for (let i = 0; i < waiting.length && i < remaining; i++) waiting[i]?.finish(undefined, undefined)
      remaining -= waiting.length
      if (remaining > 0) continue
      this.#releasing = true
      this.#soon(() => {
        this.#releasing = false
        this.#releaseNext()
      })
      return
    }
  }

  /** Fails expired reads. Returns the context to resend if the response seems to be lost. */
  onTick(nowMs: number): string | undefined {
    this.#failSome(({ untilMs, timeoutReason }) => (nowMs <= untilMs ? undefined : new RequestError(timeoutReason)))
    const sentMs = ({ rounds }: Lane): number => rounds[0]?.sentMs ?? Number.POSITIVE_INFINITY
    const lane = sentMs(this.#quorumChecks) <= sentMs(this.#reads) ? this.#quorumChecks : this.#reads
    if (nowMs - sentMs(lane) < retryMs) return undefined
    for (const round of lane.rounds) {
      round.sentMs = nowMs
      round.attempts++
    }
    this.slow++
    // The response to the newest round serves them all.
    return lane.rounds.at(-1)?.context
  }

  /** Fails the clients' reads for which `findError` returns an error. */
  withdraw(findError: (call: Call) => RequestError | undefined): void {
    this.#failSome(({ call }) => call && findError(call))
  }

  #failSome(findError: (read: PendingRead) => RequestError | undefined): void {
    const failures: [Finish, RequestError][] = []
    const keep = (read: PendingRead): boolean => {
      const error = findError(read)
      if (error !== undefined) failures.push([read.finish, error])
      return error === undefined
    }
    for (const lane of this.#lanes) lane.queued = lane.queued.filter(keep)
    for (const confirmed of this.#confirmed) confirmed.waiting = confirmed.waiting.filter(keep)
    for (const { rounds } of this.#lanes) for (const round of rounds) round.waiting = round.waiting.filter(keep)
    this.failed += failures.length
    for (const [finish, error] of failures) finish(error, undefined)
  }

  /** Requeues the rounds in flight for the next leader. They get new contexts, so late responses are ignored. */
  onLeaderLost(): void {
    for (const lane of this.#lanes) lane.queued = takeAll(lane)
  }

  /** Called when this member stops or cannot apply the entries that the reads need. */
  failAll(reason: 'Stopped' | 'StateDamaged'): void {
    const confirmed = this.#confirmed.flatMap(({ waiting }) => waiting)
    const waiting = [...this.#lanes.flatMap(takeAll), ...confirmed]
    this.#confirmed = []
    this.failed += waiting.length
    for (const { finish } of waiting) finish(new RequestError(reason), undefined)
  }
}

/** Removes the round with this context, and the earlier ones. It was sent after all their reads had begun, so it serves them too. */
function takeThrough({ rounds }: Lane, context: string): Round[] {
  return rounds.splice(0, rounds.findIndex((round) => round.context === context) + 1)
}

/** Empties the lane, and returns its reads, the oldest first. */
function takeAll(lane: Lane): PendingRead[] {
  const reads = [...lane.rounds.splice(0).flatMap(({ waiting }) => waiting), ...lane.queued]
  lane.queued = []
  return reads
}
