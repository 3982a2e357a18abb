/** One watched range on a watch stream, and its delivery progress. */
import type { Change } from '../types/change.ts'
import type { EventBatch } from './watch-rounds.ts'
import type { HubStream } from './watch-stream.ts'

/**
 * - `synced`: receives changes as they happen.
 * - `behind`: is catching up from the store.
 * - `blocked`: is behind, and its stream is full.
 * - `compacted`: its next revision was compacted. The client has been notified, and only the id remains.
 * - `canceled`: has been removed.
 */
export type WatcherStatus = 'synced' | 'behind' | 'blocked' | 'compacted' | 'canceled'

export interface WatchRequest {
  /** If 0, the stream assigns an id. */
  readonly watchId: number
  readonly key: string
  readonly rangeEnd: string
  /** If 0, the watch starts with the next change. */
  readonly startRevision: number
  readonly prevKv: boolean
  readonly noPut: boolean
  readonly noDelete: boolean
  /** True if large messages may be fragmented. */
  readonly fragment: boolean
  readonly progressNotify: boolean
}

/** Bit flags for a watcher's request options. */
const WatchFlag = { noPut: 1, noDelete: 2, prevKv: 4, fragment: 8, progressNotify: 16 } as const

/** The number of combinations of `noPut`, `noDelete` and `prevKv`. */
export const eventKinds = 8

/** A member may hold more than 100,000 watchers, and each field costs 8 bytes, so keep this class small. */
export class Watcher {
  readonly stream: HubStream
  readonly id: number
  readonly key: string
  readonly rangeEnd: string
  readonly #flags: number
  status: WatcherStatus = 'synced'
  /** The requested start revision, or the store's revision at creation if the request had none. */
  readonly start: number
  /** The first revision not yet delivered. */
  next: number
  /**
   * Where etcd's Go client would resume: at the requested start revision, after the last event, or at the last progress
   * notification (newer clients resume after it). It is 0 while a watcher without a start revision has received nothing.
   */
  resumeRevision: number
  /** The events that wait for a round. Only a synced watcher has any. */
  queued: EventBatch[] | undefined = undefined
  /** True if events were sent since the last progress tick. */
  sentSinceTick = false

  /** @param revision the store's current revision */
  constructor(stream: HubStream, id: number, revision: number, request: WatchRequest) {
    const { startRevision } = request
    this.stream = stream
    this.id = id
    this.start = startRevision === 0 ? revision : startRevision
    this.next = startRevision === 0 ? revision + 1 : startRevision
    this.resumeRevision = startRevision
    this.key = request.key
    this.rangeEnd = request.rangeEnd
    this.#flags =
      (request.noPut ? WatchFlag.noPut : 0) |
      (request.noDelete ? WatchFlag.noDelete : 0) |
      (request.prevKv ? WatchFlag.prevKv : 0) |
      (request.fragment ? WatchFlag.fragment : 0) |
      (request.progressNotify ? WatchFlag.progressNotify : 0)
  }

  get prevKv(): boolean {
    return (this.#flags & WatchFlag.prevKv) !== 0
  }

  get fragment(): boolean {
    return (this.#flags & WatchFlag.fragment) !== 0
  }

  get progressNotify(): boolean {
    return (this.#flags & WatchFlag.progressNotify) !== 0
  }

  /** A number below `eventKinds`. Watchers of the same kind get identical events for the same changes. */
  get eventKind(): number {
    return this.#flags & (eventKinds - 1)
  }

  /**
   * True if a progress notification for `revision` may be sent. Never true below the start revision: a client resumes
   * after the last reported revision, and would then receive events that it meant to skip.
   */
  canReportProgress(revision: number): boolean {
    return this.status === 'synced' && this.queued === undefined && this.start <= revision
  }

  /** The revision up to which the watcher has been sent all its events. */
  position(publishedRevision: number): number {
    return this.canReportProgress(publishedRevision) ? publishedRevision : this.next - 1
  }

  /** Records a progress notification for `revision`. */
  noteProgress(revision: number): void {
    this.resumeRevision = Math.max(this.resumeRevision, revision)
    this.next = Math.max(this.next, revision + 1)
  }

  /** True if the change passes the watcher's filters. */
  wants(change: Change): boolean {
    return (this.#flags & (change.deleted ? WatchFlag.noDelete : WatchFlag.noPut)) === 0
  }
}
