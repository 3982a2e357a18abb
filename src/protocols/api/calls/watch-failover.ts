/**
 * Moves the watches of etcd's Go client from a member that is stalled or cut off to one that serves. Other clients may
 * not resume a watch, so theirs stay open, and Keelson's client changes members by itself.
 *
 * A watch resumes after the last revision that its client has seen, and is canceled if that revision is compacted. On etcd
 * it would have waited for its member. A stream therefore moves only if the other members have reported that they still
 * have what each of its watchers needs. A progress notification brings a watcher's revision up to date, but only a watcher
 * that has requested them gets one.
 *
 * The client may have no other endpoint. A watch that comes back is therefore served until the next round, and is most
 * likely open when the member catches up. A watch that stayed rejected would miss every compaction during the outage.
 */
import { RequestError } from '../../../rules/errors.ts'
import type { MemberPort } from './member-port.ts'
import { isGoClient, isWorthLeaving } from './outage.ts'
import type { ResponseStream, Timer, Timers } from './service.ts'

const roundMs = 2_000

type Stream = ResponseStream<never>
type Backend = Pick<MemberPort, 'outage' | 'revision' | 'oldestPeerRevision'>

/** The watchers of one stream. */
export interface MovableWatchers {
  /** True if all of them can resume at a member whose history begins at this revision. */
  canResume(oldestRevision: number): boolean
  /** Sends the progress notifications, or returns false if the stream cannot do that now. */
  reportPositions(): boolean
}

export class WatchFailover {
  readonly #backend: Backend
  readonly #timers: Timers
  readonly #streams = new Map<Stream, MovableWatchers>()
  #timer: Timer | undefined

  constructor(backend: Backend, timers: Timers) {
    this.#backend = backend
    this.#timers = timers
  }

  track(stream: Stream, watchers: MovableWatchers): void {
    if (!isGoClient(stream)) return
    this.#streams.set(stream, watchers)
    stream.onEnd(() => this.#streams.delete(stream))
    this.#scheduleRound()
  }

  /**
   * True if the stream must not get `NoLeader`, which would end its watches for good. Either it will move, or only this member's disk
   * has stalled, and it waits as it would on etcd.
   */
  outlastsLeaderLoss(stream: Stream): boolean {
    const { outage } = this.#backend
    const waits = outage?.reason === 'DiskStalled' && outage.hasServingPeer && this.#streams.has(stream)
    return waits || this.#willMove(stream)
  }

  /** True if the stream moves to another member, provided that the outage lasts. */
  #willMove(stream: Stream): boolean {
    const watchers = this.#streams.get(stream)
    return this.#backend.outage?.hasServingPeer === true && watchers?.canResume(this.#oldestRevision) === true
  }

  /** Call it before a watch is created. Ends the stream if the watch begins later than this member's outdated state. */
  onCreate(stream: Stream, startRevision: number): void {
    if (!isWorthLeaving(this.#backend.outage)) return
    const isAhead = startRevision > this.#backend.revision + 1 && startRevision >= this.#oldestRevision
    if (startRevision === 0 || isAhead) this.#tryMove(stream)
  }

  /** Call it when the member's outage may have changed. */
  onOutage(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    if (!isWorthLeaving(this.#backend.outage)) return
    for (const stream of this.#streams.keys()) this.#tryMove(stream)
    this.#scheduleRound()
  }

  /** Without a report from a peer, any revision may be compacted. */
  get #oldestRevision(): number {
    return this.#backend.oldestPeerRevision ?? Number.POSITIVE_INFINITY
  }

  #tryMove(stream: Stream): void {
    const { outage } = this.#backend
    if (outage !== undefined && this.#willMove(stream) && this.#streams.get(stream)?.reportPositions())
      stream.end(new RequestError(outage.reason))
  }

  #scheduleRound(): void {
    if (this.#streams.size > 0 && isWorthLeaving(this.#backend.outage))
      this.#timer ??= this.#timers.after(roundMs, () => this.onOutage())
  }
}
