/**
 * Keeps a copy of a remote cluster up to date through its public API. The replica and the archiver both use it.
 *
 * One watch over all keys delivers the revisions, and `StatePoller` reads the changes that produce no events.
 *
 * Invariants:
 *  1. Nothing is copied over a connection before its history has been checked, and a connection is never reestablished
 *     silently. A cluster that was wiped or restored can have the same ID and revision numbers, but another history.
 *  2. Revisions are appended in order, complete and without gaps.
 *  3. A lease is reported as revoked only after the events that deleted its keys.
 *  4. Memory is bounded for any backlog: by the queue, one message, and one revision.
 *  5. A connection that receives data is never given up as stalled, however slow it is.
 *
 * The follower has a connection of its own, so that a backlog does not delay other requests to the same cluster.
 */

import { assertQueue } from '../../base/bookkeeping.ts'
import { AbortScope, abortable } from '../../client/background.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import type { Batch, Copy, FollowObserver, FollowState } from './copy.ts'
import { HistoryMismatch, RemoteError } from './errors.ts'
import type { RemoteCluster } from './remote-cluster.ts'
import { progressBytesMin, type RemoteMember } from './remote-member.ts'
import { messageBytesMax, type Revision, RevisionStream } from './revision-stream.ts'
import { remotePollIntervalMs, StatePoller } from './state-poller.ts'
import { runUntilFailure } from './tasks.ts'
import { Waiters } from './waiters.ts'

const MiB = 1024 * 1024
/** Limits for batching revisions into one `append`, which a replica applies without yielding to the event loop. */
const batchEventsMax = 512
const batchBytesMax = MiB
/** Reading from the watch pauses while this many bytes are not yet appended, so two large revisions are never in memory together. */
const queueBytesMax = 16 * MiB
/** A watch that is behind and receives nothing for this long is replaced. */
const stallMs = 30_000
/** Replaces `stallMs` while the watch requests fragments, which etcd can take minutes to prepare. */
const fragmentStallMs = 300_000
/** The copy is `behind` once its last confirmation of being up to date is this old. Samples are a second apart. */
const behindMs = 3_000
const stateCheckMs = 250
const historyCheckIntervalMs = 10 * 60_000
/** Periodic history checks take at most this fraction of the time, because a hash reads the source's whole database. */
const historyCheckShare = 0.001

export interface FollowerOptions {
  readonly remote: RemoteCluster
  readonly copy: Copy
  readonly observer: FollowObserver
  readonly clock: Clock
}

/** A connection whose history has been checked. */
export interface FollowSession {
  readonly source: RemoteMember
  readonly poller: StatePoller
  /** Aborts when the connection has ended, after which no more revisions arrive. */
  readonly stopped: AbortSignal
}

export class Follower {
  /** Set unless the state is `disconnected`. */
  session: FollowSession | undefined
  readonly #options: FollowerOptions
  readonly #waiters: Waiters
  #state: FollowState = 'disconnected'
  #queue: Revision[] = []
  #queueBytes = 0
  /** The size of the batch that has left the queue, until it is appended. */
  #appendingBytes = 0
  /** When the source's revision was sampled, for the latest sample that the copy has reached on this connection. */
  #reachedSampleMs = Number.NEGATIVE_INFINITY
  /** True if the last connection broke while it was behind. Fragments then keep the progress that the next one makes. */
  #wasBehind = false

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#waiters = new Waiters(options.clock)
  }

  get state(): FollowState {
    return this.#state
  }

  /**
   * Follows over one connection, until the signal aborts or a request fails. Call it again to resume.
   * @throws HistoryMismatch if no later attempt can succeed
   */
  async run(signal: AbortSignal): Promise<never> {
    using scope = new AbortScope(signal)
    try {
      return await abortable(this.#connectAndCopy(scope.signal), signal)
    } finally {
      scope.abort(new RemoteError('copying from the source was interrupted: try again'))
      if (this.#state !== 'disconnected') this.#wasBehind = this.#state === 'behind'
      this.session = undefined
      this.#setState('disconnected')
    }
  }

  async #connectAndCopy(signal: AbortSignal): Promise<never> {
    const { remote, copy } = this.#options
    using source = await remote.openDedicated(messageBytesMax)
    signal.throwIfAborted()
    signal.addEventListener('abort', () => source[Symbol.dispose]())
    await this.#readSourceRevision(source)
    await copy.checkHistory(source, true, signal)
    return await this.#copy(source, await this.#readSourceRevision(source), signal)
  }

  async #copy(source: RemoteMember, sourceRevision: number, signal: AbortSignal): Promise<never> {
    const { copy, clock, observer } = this.#options
    signal.throwIfAborted()
    const after = copy.revision
    const isFragmented = this.#wasBehind && sourceRevision > after
    const waitForRoom = (partial: Revision): Promise<void> | undefined => copy.waitForRoom?.(partial, signal)
    using stream = new RevisionStream(source, { after, waitForRoom, isFragmented })
    const reach = async (revision: number, scope: AbortSignal): Promise<void> => {
      await this.#waiters.until(() => copy.revision >= revision, { signal: scope })
    }
    const poller = new StatePoller({ copy, source, clock, reach })
    this.#queue = []
    this.#queueBytes = 0
    this.#appendingBytes = 0
    this.#reachedSampleMs = Number.NEGATIVE_INFINITY
    this.session = { source, poller, stopped: signal }
    observer.onConnected?.(sourceRevision)
    this.#updateState()
    const stateCheck = clock.every(stateCheckMs, () => this.#updateState())
    try {
      return await runUntilFailure(signal, [
        (scope) => this.#readRevisions(stream, scope),
        (scope) => this.#appendRevisions(source, scope),
        (scope) => this.#measureLag(source, stream, scope),
        (scope) => poller.run(scope, (asOfMs) => observer.onComplete?.(asOfMs)),
        (scope) => this.#checkHistoryPeriodically(source, scope),
      ])
    } finally {
      stateCheck.cancel()
    }
  }

  async #readSourceRevision(source: RemoteMember): Promise<number> {
    const { copy, observer } = this.#options
    const ownRevision = copy.revision
    const revision = await source.outlastBacklog(() => source.readRevision())
    observer.onContact?.(revision)
    if (revision >= ownRevision) return revision
    throw new HistoryMismatch(
      `${source.endpoint} is at revision ${revision}, below the copy's ${ownRevision}, as after a restore from a backup`,
    )
  }

  async #readRevisions(stream: RevisionStream, signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.#waiters.until(() => this.#queueBytes + this.#appendingBytes < queueBytesMax, { signal })
      await this.#readIntoQueue(stream, signal)
    }
  }

  /** A separate function, so that no variable keeps a large revision in memory until the next one arrives. */
  async #readIntoQueue(stream: RevisionStream, signal: AbortSignal): Promise<void> {
    const revisions = await stream.read()
    signal.throwIfAborted()
    for (const revision of revisions) {
      this.#queue.push(revision)
      this.#queueBytes += revision.bytes
    }
    this.#waiters.notify()
  }

  async #appendRevisions(source: RemoteMember, signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.#waiters.until(() => this.#queue.length > 0, { signal })
      // After a pause of this process, the state must change before the delayed revisions are appended.
      this.#updateState()
      await this.#options.copy.append(this.#takeBatch(), source, signal)
      signal.throwIfAborted()
      this.#appendingBytes = 0
      this.#waiters.notify()
    }
  }

  /** Removes the oldest revision from the queue, and as many later ones as fit into the same batch. */
  #takeBatch(): Batch {
    let count = 0
    let events = 0
    let bytes = 0
    let valueBytes = 0
    for (const next of this.#queue) {
      if (count > 0 && (events + next.events.length > batchEventsMax || bytes + next.bytes > batchBytesMax)) break
      count++
      events += next.events.length
      bytes += next.bytes
      valueBytes += next.valueBytes
    }
    this.#queueBytes -= bytes
    this.#appendingBytes = bytes
    assertQueue('received revisions', this.#queue.length - count, this.#queueBytes)
    return { events: this.#queue.splice(0, count).flatMap((revision) => revision.events), bytes, valueBytes }
  }

  async #measureLag(source: RemoteMember, stream: RevisionStream, signal: AbortSignal): Promise<never> {
    const { copy, clock, observer } = this.#options
    const { connection } = source
    for (;;) {
      const sampleMs = clock.monotonicMs()
      const revision = await this.#readSourceRevision(source)
      while (copy.revision < revision) {
        const { revision: ownRevision } = copy
        const { bytesReceived } = connection
        const timeoutMs = stream.isFragmented ? fragmentStallMs : stallMs
        if (await this.#waiters.until(() => copy.revision > ownRevision, { signal, timeoutMs })) continue
        const isCopyBusy = this.#queue.length > 0 || this.#appendingBytes > 0 || copy.isWaiting === true
        if (isCopyBusy || copy.revision > ownRevision) continue
        if (connection.bytesReceived - bytesReceived >= progressBytesMin(timeoutMs)) continue
        throw new RemoteError(`${source.endpoint} has not sent revision ${ownRevision + 1} for ${timeoutMs / 1000} s`)
      }
      signal.throwIfAborted()
      this.#reachedSampleMs = sampleMs
      observer.onReached?.(sampleMs)
      this.#updateState()
      await sleep(clock, remotePollIntervalMs, signal)
      signal.throwIfAborted()
    }
  }

  async #checkHistoryPeriodically(source: RemoteMember, signal: AbortSignal): Promise<never> {
    const { copy, clock } = this.#options
    for (let costMs = 0; ;) {
      await sleep(clock, Math.max(historyCheckIntervalMs, costMs / historyCheckShare), signal)
      await this.#waiters.until(() => this.#state === 'current', { signal })
      const startMs = clock.monotonicMs()
      await source.outlastBacklog(() => copy.checkHistory(source, false, signal))
      costMs = clock.monotonicMs() - startMs
    }
  }

  #updateState(): void {
    if (this.session === undefined) return
    const isRecent = this.#options.clock.monotonicMs() - this.#reachedSampleMs < behindMs
    this.#setState(isRecent && !this.session.poller.isCopyingAuth ? 'current' : 'behind')
  }

  #setState(state: FollowState): void {
    if (state === this.#state) return
    this.#state = state
    this.#options.observer.onState?.(state)
    this.#waiters.notify()
  }
}
