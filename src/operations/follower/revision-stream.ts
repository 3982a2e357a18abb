/**
 * Reads a remote member's revisions in order, complete and without gaps, from one watch over all keys.
 *
 * etcd sends a watcher that is behind up to 1,000 revisions in one message, whatever their size. It can split a message
 * into fragments, but that takes quadratic time if the events are small, as in a large range deletion. The stream
 * therefore starts without fragments, on a connection that rejects a message above `messageBytesMax` by its length
 * prefix. After such a rejection it requests fragments, until it has caught up.
 */
import { openEnd } from '../../base/bytes.ts'
import { codeOf } from '../../client/errors.ts'
import type { WatchResponse } from '../../generated/etcdserverpb/watch.ts'
import type { Event } from '../../generated/mvccpb/kv.ts'
import { Code } from '../../rules/errors.ts'
import { keyValueBytes } from '../../state/mvcc/types/key-value.ts'
import { eventKeyValue, splitRevisions } from '../../state/mvcc/write/copy-events.ts'
import { HistoryMismatch, RemoteError } from './errors.ts'
import type { RemoteMember, WatchStream } from './remote-member.ts'

const MiB = 1024 * 1024
/** The largest response on a follower's connection. */
export const messageBytesMax = 32 * MiB

export interface Revision {
  readonly revision: number
  readonly events: readonly Event[]
  readonly bytes: number
  /** The values' share of `bytes`. */
  readonly valueBytes: number
}

export interface RevisionStreamOptions {
  /** The stream starts with the revision after this one. */
  readonly after: number
  /** Awaited before each further fragment of a revision is read. */
  readonly waitForRoom?: (partial: Revision) => Promise<void> | undefined
  /** Requests fragments from the start. */
  readonly isFragmented?: boolean
}

/** The source has compacted a revision that is needed. */
export class HistoryCompacted extends HistoryMismatch {}

export class RevisionStream implements Disposable {
  /** True while the watch requests fragments. */
  isFragmented: boolean
  readonly #source: RemoteMember
  readonly #options: RevisionStreamOptions
  #watch: WatchStream | undefined
  /** The last revision that was returned. */
  #last: number
  /** The revision at the end of the last fragment, which the next fragment may continue. */
  #partial: { revision: number; events: Event[]; bytes: number; valueBytes: number } | undefined
  #isClosed = false

  constructor(source: RemoteMember, options: RevisionStreamOptions) {
    this.#source = source
    this.#options = options
    this.#last = options.after
    this.isFragmented = options.isFragmented ?? false
  }

  /** A pending `read` fails. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#closeWatch()
  }

  /**
   * Returns at least one revision.
   * @throws HistoryMismatch if no later attempt can succeed
   */
  async read(): Promise<readonly Revision[]> {
    for (;;) {
      if (this.#partial !== undefined) await this.#options.waitForRoom?.(this.#partial)
      const { events, fragment, header, canceled, cancelReason, compactRevision } = await this.#readResponse()
      if (compactRevision > 0) {
        throw new HistoryCompacted(
          `revision ${this.#last + 1} is needed, but the source has compacted to ${compactRevision}`,
        )
      }
      if (canceled) throw new RemoteError(`${this.#source.endpoint} canceled the watch: ${cancelReason}`)
      const revisions = this.#assemble(events, fragment)
      if (revisions.length === 0) continue
      if (this.isFragmented && !fragment && this.#last >= (header?.revision ?? 0)) this.#restart(false)
      return revisions
    }
  }

  async #readResponse(): Promise<WatchResponse> {
    for (;;) {
      const request = { key: '\0', rangeEnd: openEnd, startRevision: this.#last + 1, fragment: this.isFragmented }
      this.#watch ??= await this.#source.watch(request)
      if (this.#isClosed) {
        this.#closeWatch()
        throw new RemoteError('the watch is closed')
      }
      try {
        return await this.#watch.read()
      } catch (error) {
        if (this.isFragmented || codeOf(error) !== Code.ResourceExhausted) throw error
        this.#restart(true)
      }
    }
  }

  #restart(isFragmented: boolean): void {
    this.#closeWatch()
    this.isFragmented = isFragmented
  }

  #closeWatch(): void {
    this.#watch?.[Symbol.dispose]()
    this.#watch = undefined
  }

  /** Returns the revisions that `events` complete. */
  #assemble(events: readonly Event[], isFragment: boolean): Revision[] {
    const complete: Revision[] = []
    const finish = (): void => {
      if (this.#partial === undefined) return
      complete.push(this.#partial)
      this.#last = this.#partial.revision
      this.#partial = undefined
    }
    for (const changes of splitRevisions(events)) {
      const revision = changes[0]?.kv?.modRevision ?? 0
      if (revision !== this.#partial?.revision) finish()
      this.#checkIsNext(revision)
      this.#partial ??= { revision, events: [], bytes: 0, valueBytes: 0 }
      for (const event of changes) {
        this.#partial.events.push(event)
        this.#partial.bytes += keyValueBytes(eventKeyValue(event))
        this.#partial.valueBytes += eventKeyValue(event).value.length
      }
    }
    if (!isFragment && events.length > 0) finish()
    return complete
  }

  #checkIsNext(revision: number): void {
    if (revision === this.#last + 1) return
    // A retry opens a new watch, which reads the missing revision from the source's disk. The gap is therefore permanent
    // only if it is at the start of a stream.
    const Failure = this.#last === this.#options.after ? HistoryMismatch : RemoteError
    throw new Failure(`the source's watch skipped from revision ${this.#last} to ${revision}`)
  }
}
