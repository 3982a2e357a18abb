/**
 * A size-bounded cache of current values, and of those that a large deletion has removed, stored outside V8's heap.
 *
 * Values are appended to segments, and each slot records where its value is. A Buffer that `get` returned stays valid,
 * because a dropped segment is reused or freed only if none of its values was ever returned. Otherwise the garbage
 * collector frees it once its last view is gone.
 *
 *   record: | slot u32 | length * 2 + 1 if recently read, u32 | value | padding to 8 bytes |
 *
 * When the cache is full, the oldest segment is dropped, except for values that were read since they were stored
 * (CLOCK eviction). An unflushed value may be evicted too, because it can still be read from its buffered row.
 *
 * Replacing a value leaves a hole. Once the holes exceed both 1 MiB and an eighth of the allocated bytes, mostly empty
 * segments are dropped and their remaining values are moved. Otherwise a small store with many updates would fill the
 * cache with holes.
 */

import { assertCount } from '../../../base/bookkeeping.ts'
import { freeBuffer } from '../../../base/free-buffer.ts'
import { LazyPages, pageOffset, pageSlots } from '../index/slot-page.ts'
import { emptyValue } from '../types/key-value.ts'

const headerBytes = 8
const alignmentBytes = 8
const readFlag = 1
const segmentBytesMax = 128 << 10
/** A record larger than this fraction of a segment gets a segment of its own. */
const sharedFraction = 1 / 8
/** This many bytes of holes are always tolerated. In a tiny store, most segments then empty by themselves. */
const toleratedHoleBytes = 1 << 20

class Segment {
  readonly id: number
  readonly bytes: Buffer
  readonly words: Uint32Array
  end = 0
  /** The size of the records that are still current. */
  liveBytes = 0
  /** True if a caller may hold a view of this segment. */
  hasViews = false
  /** The neighbors in a `SegmentQueue`. */
  older: Segment | undefined = undefined
  newer: Segment | undefined = undefined

  constructor(id: number, bytes: Buffer) {
    this.id = id
    this.bytes = bytes
    this.words = new Uint32Array(this.bytes.buffer)
  }

  valueAt(offset: number): Buffer {
    const length = (this.words[offset / 4 + 1] as number) >>> 1
    return length === 0 ? emptyValue : this.bytes.subarray(offset + headerBytes, offset + headerBytes + length)
  }
}

/** A linked list. Finding the first element of a Set skips all deleted ones, which would slow each put to a large cache. */
class SegmentQueue {
  oldest: Segment | undefined = undefined
  #newest: Segment | undefined = undefined

  add(segment: Segment): void {
    segment.older = this.#newest
    if (this.#newest === undefined) this.oldest = segment
    else this.#newest.newer = segment
    this.#newest = segment
  }

  /** The segment must be in the queue. */
  delete(segment: Segment): void {
    const { older, newer } = segment
    if (older === undefined) this.oldest = newer
    else older.newer = newer
    if (newer === undefined) this.#newest = older
    else newer.older = older
    segment.older = segment.newer = undefined
  }
}

class LocationPage {
  /** 0 if the slot's value is not cached. */
  readonly segmentIds = new Uint32Array(pageSlots)
  /** In units of `alignmentBytes`. */
  readonly offsets = new Uint16Array(pageSlots)
}

export class ValueCache {
  #limitBytes: number
  readonly #segmentBytes: number
  readonly #pages = new LazyPages(() => new LocationPage())
  /** Indexed by id. Id 0 is not used. */
  readonly #segments: (Segment | undefined)[] = [undefined]
  readonly #freeIds: number[] = []
  /** The segment that receives small values. */
  #open: Segment | undefined = undefined
  /** All other segments. */
  readonly #closed = new SegmentQueue()
  /** The closed segments that are more than half holes. */
  readonly #sparse = new Set<Segment>()
  /** The memory of a dropped segment. Reusing it spares V8 a full garbage collection for every 64 MiB of puts. */
  #spare: Buffer | undefined = undefined
  #bytes = 0
  #liveBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
    this.#segmentBytes = Math.min(segmentBytesMax, align(limitBytes / 8))
  }

  /** The memory of all segments, including holes. */
  get bytes(): number {
    return this.#bytes
  }

  get limitBytes(): number {
    return this.#limitBytes
  }

  /** Changes the limit. A lower one evicts the oldest values without a second chance, because a move needs memory. */
  resize(limitBytes: number): void {
    this.#limitBytes = limitBytes
    while (this.#bytes > limitBytes) {
      const { oldest } = this.#closed
      if (oldest === undefined) this.#closeOpenSegment()
      else this.#drop(oldest, 'none')
    }
  }

  /** True if a value of this size can be added without evicting another. */
  hasRoomFor(valueBytes: number): boolean {
    return this.#bytes + Math.max(recordBytes(valueBytes), this.#segmentBytes) <= this.#limitBytes
  }

  has(slot: number): boolean {
    return this.#segmentOf(slot) !== undefined
  }

  /** Returns a view of the slot's value, which must not be modified, and marks the value as recently read. */
  get(slot: number): Buffer | undefined {
    const segment = this.#segmentOf(slot)
    if (segment === undefined) return undefined
    const offset = this.#offsetOf(slot)
    segment.hasViews = true
    segment.words[offset / 4 + 1] = (segment.words[offset / 4 + 1] as number) | readFlag
    return segment.valueAt(offset)
  }

  /** Like `get`, but does not mark the value. */
  peek(slot: number): Buffer | undefined {
    const segment = this.#segmentOf(slot)
    if (segment === undefined) return undefined
    segment.hasViews = true
    return segment.valueAt(this.#offsetOf(slot))
  }

  /** Caches a copy of a key's newest value. */
  set(slot: number, value: Buffer): void {
    this.delete(slot)
    if (recordBytes(value.length) > this.#limitBytes) return
    this.#append(slot, value)
    // One segment per call is enough, because it frees more than a replaced value can leave as a hole.
    if (this.#sparse.size > 0 && this.#bytes - this.#liveBytes > Math.max(toleratedHoleBytes, this.#bytes / 8)) {
      const [segment] = this.#sparse
      this.#drop(segment as Segment, 'all')
    }
    while (this.#bytes > this.#limitBytes) this.#evictOldest()
  }

  /** Removes a slot's value. Must be called before the slot is released. */
  delete(slot: number): void {
    const segment = this.#segmentOf(slot)
    if (segment === undefined) return
    this.#unlink(slot, segment)
    if (segment !== this.#open) this.#classify(segment)
  }

  #segmentOf(slot: number): Segment | undefined {
    const page = this.#pages.find(slot)
    return page === undefined ? undefined : this.#segments[page.segmentIds[pageOffset(slot)] as number]
  }

  #offsetOf(slot: number): number {
    return (this.#pages.get(slot).offsets[pageOffset(slot)] as number) * alignmentBytes
  }

  #append(slot: number, value: Buffer): void {
    const bytes = recordBytes(value.length)
    const segment = this.#segmentWithRoomFor(bytes)
    const offset = segment.end
    segment.words[offset / 4] = slot
    segment.words[offset / 4 + 1] = value.length * 2
    segment.bytes.set(value, offset + headerBytes)
    segment.end += bytes
    segment.liveBytes += bytes
    this.#liveBytes += bytes
    const page = this.#pages.getOrCreate(slot)
    page.segmentIds[pageOffset(slot)] = segment.id
    page.offsets[pageOffset(slot)] = offset / alignmentBytes
  }

  #unlink(slot: number, segment: Segment): void {
    const bytes = recordBytes((segment.words[this.#offsetOf(slot) / 4 + 1] as number) >>> 1)
    segment.liveBytes -= bytes
    this.#liveBytes -= bytes
    assertCount('live bytes of a cache segment', segment.liveBytes)
    this.#pages.get(slot).segmentIds[pageOffset(slot)] = 0
  }

  #segmentWithRoomFor(bytes: number): Segment {
    if (bytes > this.#segmentBytes * sharedFraction) {
      const own = this.#allocate(bytes)
      this.#closed.add(own)
      return own
    }
    if (this.#open !== undefined && this.#open.end + bytes <= this.#segmentBytes) return this.#open
    this.#closeOpenSegment()
    this.#open = this.#allocate(this.#segmentBytes)
    return this.#open
  }

  #closeOpenSegment(): void {
    const segment = this.#open
    if (segment === undefined) return
    this.#open = undefined
    this.#closed.add(segment)
    this.#classify(segment)
  }

  #classify(closed: Segment): void {
    if (closed.liveBytes === 0) this.#free(closed)
    else if (2 * closed.liveBytes < closed.bytes.length) this.#sparse.add(closed)
  }

  #allocate(bytes: number): Segment {
    const spare = this.#spare?.length === bytes ? this.#spare : undefined
    if (spare !== undefined) this.#spare = undefined
    const segment = new Segment(this.#freeIds.pop() ?? this.#segments.length, spare ?? Buffer.allocUnsafeSlow(bytes))
    this.#segments[segment.id] = segment
    this.#bytes += bytes
    return segment
  }

  #free(segment: Segment): void {
    this.#closed.delete(segment)
    this.#sparse.delete(segment)
    this.#segments[segment.id] = undefined
    this.#freeIds.push(segment.id)
    this.#bytes -= segment.bytes.length
    if (segment.hasViews) return
    if (this.#spare === undefined && segment.bytes.length === this.#segmentBytes) this.#spare = segment.bytes
    else freeBuffer(segment.bytes)
  }

  #evictOldest(): void {
    const { oldest } = this.#closed
    if (oldest === undefined) this.#closeOpenSegment()
    else if (recordBytes(oldest.valueAt(0).length) === oldest.bytes.length && isMarked(oldest, 0)) {
      // A value with a segment of its own gets its second chance without a copy.
      oldest.words[1] = (oldest.words[1] as number) & ~readFlag
      this.#closed.delete(oldest)
      this.#closed.add(oldest)
    } else this.#drop(oldest, 'recentlyRead')
  }

  /** Frees a closed segment, and moves the values to keep into the open one. */
  #drop(segment: Segment, keep: 'all' | 'recentlyRead' | 'none'): void {
    // Without this limit, one put could move the whole cache after a range has read every value.
    let budgetBytes = keep === 'none' ? 0 : segment.bytes.length / 2
    for (let offset = 0; segment.liveBytes > 0;) {
      const slot = segment.words[offset / 4] as number
      const bytes = recordBytes((segment.words[offset / 4 + 1] as number) >>> 1)
      if (this.#segmentOf(slot) === segment && this.#offsetOf(slot) === offset) {
        this.#unlink(slot, segment)
        if (bytes <= budgetBytes && (keep === 'all' || isMarked(segment, offset))) {
          budgetBytes -= bytes
          this.#append(slot, segment.valueAt(offset))
        }
      }
      offset += bytes
    }
    this.#free(segment)
  }
}

function isMarked(segment: Segment, offset: number): boolean {
  return ((segment.words[offset / 4 + 1] as number) & readFlag) !== 0
}

function recordBytes(valueBytes: number): number {
  return align(headerBytes + valueBytes)
}

function align(bytes: number): number {
  return alignmentBytes * Math.ceil(bytes / alignmentBytes)
}
