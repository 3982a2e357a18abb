/**
 * Copies the source's revisions over one connection. One watch over all keys delivers them, and the leader proposes
 * them in batches, with one log entry in flight at a time.
 *
 * The watch does not request fragments, because etcd takes quadratic time to fragment a large revision.
 */
import { openEnd } from '../../../base/bytes.ts'
import type { Event } from '../../../generated/mvccpb/kv.ts'
import { eventKeyValue, splitRevisions } from '../../../state/mvcc/copy-events.ts'
import { keyValueBytes } from '../../../state/mvcc/key-value.ts'
import { HistoryMismatch, ReplicaError } from '../errors.ts'
import { checkSameHistory } from '../history.ts'
import type { LeaderContext } from '../leader-context.ts'
import { remotePollIntervalMs } from '../progress.ts'
import type { RemoteMember, WatchStream } from '../remote/remote-member.ts'
import { runUntilFailure } from '../tasks.ts'
import { copyAuthForever } from './copy-auth.ts'
import { SourcePoller } from './source-poller.ts'

const MiB = 1024 * 1024
/** Limits for batching revisions into one entry, because an entry is applied without yielding to the event loop. */
const entryEventsMax = 512
const entryBytesMax = MiB
/** A revision must fit into one log entry, and a larger entry would delay heartbeats. */
const revisionBytesMax = 32 * MiB
/** Reading from the watch pauses while this many bytes wait to be proposed. */
const queueBytesMax = 16 * MiB
/** A watch that is behind and delivers nothing for this long is replaced. */
const stallMs = 30_000

interface QueuedRevision {
  readonly events: readonly Event[]
  readonly bytes: number
}

export class Copier {
  readonly source: RemoteMember
  readonly poller: SourcePoller
  readonly #context: LeaderContext
  readonly #queue: QueuedRevision[] = []
  readonly #running = new AbortController()
  #queueBytes = 0

  constructor(context: LeaderContext, source: RemoteMember) {
    this.#context = context
    this.source = source
    this.poller = new SourcePoller(context, source)
  }

  /** Aborts when `run` has ended, after which no more revisions arrive. */
  get stopped(): AbortSignal {
    return this.#running.signal
  }

  /**
   * Copies until the signal aborts or a request fails.
   * @param onVerified called once the source has shown that it has the same history
   * @throws HistoryMismatch if no later attempt can succeed
   */
  async run(signal: AbortSignal, onVerified: () => void): Promise<never> {
    try {
      return await this.#copy(signal, onVerified)
    } finally {
      this.#running.abort(new ReplicaError('copying from the source was interrupted: try again'))
    }
  }

  async #copy(signal: AbortSignal, onVerified: () => void): Promise<never> {
    const { revision } = this.#context.local
    // Open the watch before comparing the histories. If the watch is still alive afterwards, the comparison ran against
    // the same server that delivers the events.
    using watch = await this.source.watch({ key: '\0', rangeEnd: openEnd, startRevision: revision + 1 })
    await this.#readSourceRevision()
    await checkSameHistory(this.#context.local, this.source, revision)
    signal.throwIfAborted()
    onVerified()
    return await runUntilFailure(signal, [
      (scope) => this.#readEvents(watch, revision, scope),
      (scope) => this.#proposeEvents(scope),
      (scope) => this.#measureLag(scope),
      (scope) => this.poller.repeat(scope),
      (scope) => copyAuthForever(this.#context, this.source, scope),
    ])
  }

  async #readSourceRevision(): Promise<number> {
    const { local, progress } = this.#context
    const ownRevision = local.revision
    const revision = await this.source.readRevision()
    progress.onContact(revision)
    if (revision >= ownRevision) return revision
    throw new HistoryMismatch(
      `${this.source.endpoint} is at revision ${revision}, below this cluster's ${ownRevision}, as after a restore from a backup`,
    )
  }

  async #readEvents(watch: WatchStream, resumedAt: number, signal: AbortSignal): Promise<never> {
    const { local } = this.#context
    for (let last = resumedAt; ; ) {
      await local.waitUntil(() => this.#queueBytes < queueBytesMax, { signal })
      const { events, canceled, cancelReason, compactRevision } = await watch.read()
      if (compactRevision > 0) {
        throw new HistoryMismatch(`revision ${last + 1} is needed, but the source has compacted to ${compactRevision}`)
      }
      if (canceled) throw new ReplicaError(`${this.source.endpoint} canceled the watch: ${cancelReason}`)
      for (const changes of splitRevisions(events)) {
        const revision = changes[0]?.kv?.modRevision
        if (revision !== last + 1) {
          // A retry opens a new watch, which reads the missing revision from the source's disk. The gap is therefore
          // permanent only if it is at the start of a watch.
          const Failure = last === resumedAt ? HistoryMismatch : ReplicaError
          throw new Failure(`the source's watch skipped from revision ${last} to ${revision}`)
        }
        this.#enqueue(revision, changes)
        last = revision
      }
      local.notify()
    }
  }

  #enqueue(revision: number, events: readonly Event[]): void {
    const bytes = events.reduce((sum, event) => sum + keyValueBytes(eventKeyValue(event)), 0)
    if (bytes > revisionBytesMax) {
      const size = `${events.length} changes of ${Math.ceil(bytes / MiB)} MiB`
      throw new HistoryMismatch(`revision ${revision} has ${size}, above the limit of ${revisionBytesMax / MiB} MiB`)
    }
    this.#queue.push({ events, bytes })
    this.#queueBytes += bytes
  }

  async #proposeEvents(signal: AbortSignal): Promise<never> {
    const { local, progress } = this.#context
    for (;;) {
      await local.waitUntil(() => this.#queue.length > 0, { signal })
      const { mismatch } = await local.commitChanges({ events: this.#takeEntry() })
      if (mismatch !== undefined) throw new HistoryMismatch(mismatch)
      progress.onContact(Math.max(progress.remoteRevision, local.revision))
    }
  }

  /** Removes the oldest revision from the queue, and as many later ones as fit into the same entry. */
  #takeEntry(): Event[] {
    let [count, events, bytes] = [0, 0, 0]
    for (const next of this.#queue) {
      if (count > 0 && (events + next.events.length > entryEventsMax || bytes + next.bytes > entryBytesMax)) break
      count++
      events += next.events.length
      bytes += next.bytes
    }
    this.#queueBytes -= bytes
    return this.#queue.splice(0, count).flatMap((revision) => revision.events)
  }

  async #measureLag(signal: AbortSignal): Promise<never> {
    const { local, progress } = this.#context
    for (;;) {
      const revision = await this.#readSourceRevision()
      const sampleMs = local.clock.monotonicMs()
      while (local.revision < revision) {
        const ownRevision = local.revision
        if (await local.waitUntil(() => local.revision > ownRevision, { signal, timeoutMs: stallMs })) continue
        this.source.connection.close()
        throw new ReplicaError(
          `${this.source.endpoint} has not sent revision ${ownRevision + 1} for ${stallMs / 1000} s`,
        )
      }
      progress.onReached(sampleMs)
      await local.sleep(remotePollIntervalMs, signal)
    }
  }
}
