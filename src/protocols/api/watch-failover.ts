/**
 * Moves the watches of etcd's Go client from a member that is stalled or cut off to one that serves. Other clients may
 * not resume a watch, so theirs stay open, and Keelson's client changes members by itself.
 *
 * A watch resumes after the last revision that its client has seen. For a quiet key that revision may be compacted, so
 * each watch first gets a progress notification.
 *
 * The client may have no other endpoint. A watch that comes back is therefore served until the next round, and is most
 * likely open when the member catches up. A watch that stayed rejected would miss every compaction during the outage.
 */
import { RequestError } from '../../base/errors.ts'
import type { Call, MemberPort } from './member-port.ts'
import { isGoClient, isWorthLeaving } from './outage.ts'
import type { ResponseStream, Timer, Timers } from './service.ts'

const roundMs = 2_000

type Stream = ResponseStream<never>
type Backend = Pick<MemberPort, 'outage' | 'revision'>

export class WatchFailover {
  readonly #backend: Backend
  readonly #timers: Timers
  readonly #streams = new Map<Call, () => void>()
  #timer: Timer | undefined

  constructor(backend: Backend, timers: Timers) {
    this.#backend = backend
    this.#timers = timers
  }

  /** @param reportPositions sends the progress notifications, or returns false if the stream cannot do that now */
  track(stream: Stream, reportPositions: () => boolean): void {
    if (!isGoClient(stream)) return
    this.#streams.set(stream, () => {
      const { outage } = this.#backend
      if (outage !== undefined && reportPositions()) stream.end(new RequestError(outage.reason))
    })
    stream.onEnd(() => this.#streams.delete(stream))
    this.#scheduleRound()
  }

  /** True if the stream moves to another member, provided that the outage lasts. */
  willMove(stream: Call): boolean {
    return this.#backend.outage?.hasServingPeer === true && this.#streams.has(stream)
  }

  /** Call it before a watch is created. Ends the stream if the watch begins later than this member's outdated state. */
  onCreate(stream: Stream, startRevision: number): void {
    if (!isWorthLeaving(this.#backend.outage)) return
    if (startRevision === 0 || startRevision > this.#backend.revision + 1) this.#streams.get(stream)?.()
  }

  /** Call it when the member's outage may have changed. */
  onOutage(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    if (!isWorthLeaving(this.#backend.outage)) return
    for (const move of this.#streams.values()) move()
    this.#scheduleRound()
  }

  #scheduleRound(): void {
    if (this.#streams.size > 0 && isWorthLeaving(this.#backend.outage))
      this.#timer ??= this.#timers.after(roundMs, () => this.onOutage())
  }
}
