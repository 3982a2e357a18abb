/**
 * Appends segments to one generation.
 *
 * Records collect in memory until `cut`. The finished segments wait in a queue, so that while the store is down the
 * archiver can still receive the cluster's changes and record when they arrived. When the queue is full, the archiver
 * stops receiving changes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Archive, segmentName } from './archive.ts'
import type { ChangeSink } from './follower.ts'
import {
  type ArchiveRecord,
  compressRecords,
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
  readonly position: Position
  readonly sealed: boolean
  readonly body: Promise<Buffer>
  /** The uncompressed size until `body` resolves. */
  bytes: number
}

export class ChainWriter implements ChangeSink {
  readonly #archive: Archive
  /** The last segment in the store. */
  #stored: StoredSegment
  #position: Position
  #records: Buffer[] = []
  #recordBytes = 0
  readonly #queue: QueuedSegment[] = []

  constructor(archive: Archive, last: StoredSegment) {
    this.#archive = archive
    this.#stored = { header: last.header, digest: last.digest }
    this.#position = last.header
  }

  get stored(): SegmentHeader {
    return this.#stored.header
  }

  /** Includes the changes that are not stored yet. */
  get position(): Position {
    return this.#position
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

  add(record: ArchiveRecord | undefined, position: Position): void {
    this.#position = position
    if (record === undefined) return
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
    const queued: QueuedSegment = { position: this.#position, sealed, body, bytes: this.#recordBytes }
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
      const header = { ...last, ...pickPosition(next.position), number: last.number + 1, previous, sealed: next.sealed }
      this.#stored = { header, digest: await storeSegment(this.#archive, header, await next.body) }
      this.#queue.shift()
    }
  }
}

/** Copies only the fields of `Position`, because the argument may be a whole segment header. */
function pickPosition(position: Position): Position {
  const { clusterId, revision, lastRowDigest, proof, compactRevision, authVersion, timeMs } = position
  return { clusterId, revision, lastRowDigest, proof, compactRevision, authVersion, timeMs }
}

/**
 * Creates a segment and returns its digest. Safe to repeat after a failure whose outcome is unknown.
 * @throws ArchiveInUse if another segment has that name
 */
export async function storeSegment(archive: Archive, header: SegmentHeader, body: Buffer): Promise<string> {
  const name = segmentName(header.generation, header.number)
  const { bytes, digest } = encodeSegment(header, body)
  const isCreated = await archive.store.create(archive.location + name, bytes)
  if (!isCreated && !bytes.equals(await archive.read(name))) throw new ArchiveInUse(archive, name)
  return digest
}
