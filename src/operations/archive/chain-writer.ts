/**
 * Stamps changes with their arrival time, and appends them to one generation.
 *
 * Records collect in memory until `cutSegment`. The finished segments wait in a queue, so that while the store is down
 * the archiver can still receive the cluster's changes and record when they arrived. When the queue is full, the
 * archiver stops receiving changes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Archive, segmentName } from './archive.ts'
import { ArchiveClock, type SystemClock } from './clock.ts'
import type { ChangeSink } from './follower.ts'
import { classifyChange, OutageTracker, staleMsMax } from './outages.ts'
import {
  type ArchiveRecord,
  type Change,
  compressRecords,
  type EncodedSegment,
  encodeRecord,
  encodeSegment,
  type Position,
  type Segment,
  type SegmentHeader,
} from './segment.ts'

/** Another archiver has taken over the archive. */
export class ArchiveInUse extends Error {
  override readonly name = 'ArchiveInUse'

  constructor(archive: Archive, name: string) {
    super(`another archiver has written or removed ${archive.location}${name}: run only one archiver for each archive`)
  }
}

/** The uncompressed size at which a segment is cut early. */
const segmentBytes = 8 << 20
const queueBytesMax = 48 << 20
const pollMs = 20

export type StoredSegment = Pick<Segment, 'header' | 'digest'>

interface QueuedSegment {
  /** The header fields that do not follow from the previous segment. */
  readonly fields: Partial<SegmentHeader>
  readonly body: Promise<Buffer>
  /** The uncompressed size until `body` resolves. */
  bytes: number
  /** Kept for a retry, which must send the same bytes. */
  encoded?: EncodedSegment
}

export class ChainWriter implements ChangeSink {
  readonly clock: ArchiveClock
  readonly #archive: Archive
  readonly #outages: OutageTracker
  /** The last segment in the store. */
  #stored: StoredSegment
  #position: Position
  #receivedMs: number
  #records: Buffer[] = []
  #recordBytes = 0
  readonly #queue: QueuedSegment[] = []

  constructor(archive: Archive, { header, digest }: StoredSegment, systemClock: SystemClock) {
    this.#archive = archive
    this.#stored = { header, digest }
    this.#position = header
    this.#receivedMs = header.receivedMs ?? header.timeMs
    this.clock = new ArchiveClock(systemClock, Math.max(this.#receivedMs, header.timeMs), header.clockOffsetMs)
    this.#outages = new OutageTracker(header.confirmed ?? { timeMs: header.timeMs, revision: header.revision })
  }

  get stored(): SegmentHeader {
    return this.#stored.header
  }

  /** Includes the changes that are not stored yet. */
  get position(): Position {
    return this.#position
  }

  /** Every change that was made before this time has been added. */
  get confirmedMs(): number {
    return this.#outages.confirmed.timeMs
  }

  /** The time up to which the added changes can be restored. No outage that is found later begins before it. */
  get completeUntilMs(): number {
    const { confirmedMs } = this
    return Math.max(this.stored.timeMs, confirmedMs, Math.min(this.#receivedMs, confirmedMs + staleMsMax))
  }

  /** The time since the store was last known to hold every change. */
  get lagMs(): number {
    const isStored = !this.hasRecords && !this.hasQueuedSegments
    return this.clock.nowMs() - (isStored ? this.confirmedMs : (this.stored.confirmed ?? this.stored).timeMs)
  }

  get hasRecords(): boolean {
    return this.#records.length > 0
  }

  get hasQueuedSegments(): boolean {
    return this.#queue.length > 0
  }

  get isFull(): boolean {
    return this.#queue.reduce((sum, { bytes }) => sum + bytes, 0) > queueBytesMax
  }

  add(change: Change | undefined, position: Position): void {
    this.#position = position
    if (change === undefined) return
    const timeMs = this.clock.nowMs()
    this.#receivedMs = timeMs
    this.#outages.addChange(classifyChange(change), timeMs, position.revision)
    this.#append({ ...change, timeMs })
  }

  addBacklog(untilRevision: number): void {
    this.#append({ state: { outageUntilRevision: untilRevision }, timeMs: this.completeUntilMs })
  }

  confirm(scope: 'keys' | 'all', monotonicMs: number): void {
    this.#outages.confirm(scope, this.clock.fromMonotonic(monotonicMs))
  }

  #append(record: ArchiveRecord): void {
    const bytes = encodeRecord(record)
    this.#records.push(bytes)
    this.#recordBytes += bytes.length
    if (this.#recordBytes >= segmentBytes) this.cutSegment()
  }

  async ready(signal: AbortSignal): Promise<void> {
    while (this.isFull) await delay(pollMs, undefined, { signal })
  }

  /** Finishes the current segment, even if it has no records, and queues it for `flush`. */
  cutSegment({ sealed = false } = {}): void {
    const body = compressRecords(this.#records).then((compressed) => {
      queued.bytes = compressed.length
      return compressed
    })
    // `#position` may be a whole segment header.
    const { clusterId, revision, lastRowDigest, proof, compactRevision, authVersion, logEnd } = this.#position
    const outages = this.#outages.takeOutages()
    const fields = {
      clusterId,
      revision,
      lastRowDigest,
      proof,
      compactRevision,
      authVersion,
      logEnd,
      sealed,
      timeMs: this.completeUntilMs,
      receivedMs: this.#receivedMs,
      confirmed: this.#outages.confirmed,
      clockOffsetMs: this.clock.offsetMs || undefined,
      outages: outages.length > 0 ? outages : undefined,
    }
    const queued: QueuedSegment = { fields, body, bytes: this.#recordBytes }
    this.#queue.push(queued)
    this.#records = []
    this.#recordBytes = 0
  }

  /** Stores the queued segments. Can be retried after a failure of the store, but not after `ArchiveInUse`. */
  async flush(): Promise<void> {
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      const { header: last, digest: previous } = this.#stored
      // Another archiver is normally detected by a conflict on the next segment's name. There is no conflict if that
      // archiver has deleted this generation, so also check that the last segment still exists.
      const lastName = segmentName(last.generation, last.number)
      if (!(await this.#archive.exists(lastName))) throw new ArchiveInUse(this.#archive, lastName)
      const previousOutageSegment = last.outages === undefined ? last.previousOutageSegment : last.number
      const header = {
        ...last,
        ...next.fields,
        number: last.number + 1,
        previous,
        previousOutageSegment,
        origin: undefined,
      }
      next.encoded ??= await encodeSegment(header, await next.body)
      await storeSegment(this.#archive, next.encoded)
      this.#stored = { header, digest: next.encoded.digest }
      this.#queue.shift()
    }
  }
}

/**
 * Creates a segment. Safe to repeat after a failure whose outcome is unknown.
 * @throws ArchiveInUse if another segment has that name
 */
export async function storeSegment(archive: Archive, { header, bytes }: EncodedSegment): Promise<void> {
  const name = segmentName(header.generation, header.number)
  const isCreated = await archive.create(name, bytes)
  if (!isCreated && !bytes.equals(await archive.read(name))) throw new ArchiveInUse(archive, name)
}
