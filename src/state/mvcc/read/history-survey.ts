/**
 * Measures what a compaction would free, as a function of its revision. Only the key index is read.
 *
 * A compaction drops a record once it reaches the key's next revision, and a tombstone once it passes it. It keeps all records of its
 * own revision:
 *
 *   put 2, put 5, delete 7   ->   a compaction at 5 frees the first put, at 7 the second, and at 8 the tombstone and the key
 *
 * The memory of a key's history shrinks in steps, and keys that are rewritten in turn all reach a step together. A history that
 * is cut to just below a step would take the step again with its next write, so a step counts as freed only with a margin.
 */
import { assert } from '../../../base/assert.ts'
import { type HistoryMemory, type KeyHistories, numbersPerRecord } from '../index/key-history.ts'
import { type KeyIndex, newestRecord, notFound } from '../index/key-index.ts'

export interface Freed {
  rowBytes: number
  heapBytes: number
  offHeapBytes: number
  keys: number
}

/** What a compaction at `revision` frees. */
export interface SurveyPoint extends Readonly<Freed> {
  readonly revision: number
}

/** The revisions above `after`, up to and including `upTo`. */
export interface RevisionSpan {
  readonly after: number
  readonly upTo: number
}

const pointsMax = 1024
/** The keys and records that are visited between two pauses, in under a millisecond. */
const sliceRecords = 16_384
/** The margin below a step: a quarter of the revisions that stay, up to this many. */
const marginRecordsMax = 8

/**
 * Returns evenly spaced points, in ascending order. The last one is at the end of the span.
 *
 * Yields between slices. Keys may be written meanwhile, but the caller must abandon the survey if a compaction begins.
 */
export function* surveyHistory(index: KeyIndex, { after, upTo }: RevisionSpan): Generator<void, SurveyPoint[]> {
  assert(after < upTo, 'a surveyed span has a revision', after, upTo)
  const width = Math.ceil((upTo - after) / pointsMax)
  const buckets = Array.from({ length: Math.ceil((upTo - after) / width) }, nothingFreed)
  const bucketOf = (revision: number): Freed =>
    buckets[Math.max(0, Math.floor((revision - after - 1) / width))] as Freed
  const { slots } = index
  let visited = 0
  for (let slot = 0; slot < slots.highWaterMark; slot++) {
    if (++visited % sliceRecords === 0) yield
    let held: HistoryMemory | undefined
    for (let record = 0; record < index.olderRecordsEnd(slot); record += numbersPerRecord) {
      const freedAt = findFreeingRevision(index, slot, record)
      if (freedAt > upTo) break
      const bucket = bucketOf(freedAt)
      bucket.rowBytes += index.rowBytesOf(slot, record)
      held ??= slots.histories.memoryAfter(slot)
      const left = forecastMemory(slots.histories, slot, record / numbersPerRecord + 1)
      if (left.offHeapBytes < held.offHeapBytes) {
        bucket.heapBytes += held.heapBytes - left.heapBytes
        bucket.offHeapBytes += held.offHeapBytes - left.offHeapBytes
        held = left
      }
      if (++visited % sliceRecords === 0) yield
    }
    // A free slot has revision 0.
    const newest = index.mainRevisionOf(slot, newestRecord)
    if (index.isLive(slot) || newest === 0 || newest >= upTo) continue
    add(bucketOf(newest + 1), { ...slots.memoryOfKey(slot), rowBytes: index.rowBytesOf(slot, newestRecord), keys: 1 })
  }
  const total = nothingFreed()
  return buckets.map((bucket, i) => ({ ...add(total, bucket), revision: Math.min(upTo, after + (i + 1) * width) }))
}

/** The index as a compaction would leave it. */
export interface Kept extends Omit<Freed, 'keys'> {
  /** The part of `rowBytes` that the keys' current values take. */
  currentRowBytes: number
}

/** Measures what stays after a compaction at `revision`. Yields between slices. An earlier compaction may run meanwhile. */
export function* measureKept(index: KeyIndex, revision: number): Generator<void, Kept> {
  const kept: Kept = { rowBytes: 0, heapBytes: 0, offHeapBytes: 0, currentRowBytes: 0 }
  const { slots } = index
  let visited = 0
  for (let slot = 0; slot < slots.highWaterMark; slot++) {
    if (++visited >= sliceRecords) {
      visited = 0
      yield
    }
    const newest = index.mainRevisionOf(slot, newestRecord)
    if (newest === 0 || (!index.isLive(slot) && newest < revision)) continue
    const dropped = countDropped(index, slot, revision)
    for (let record = dropped * numbersPerRecord; record < index.olderRecordsEnd(slot); record += numbersPerRecord) {
      kept.rowBytes += index.rowBytesOf(slot, record)
      visited++
    }
    const key = slots.memoryOfKey(slot)
    const history = forecastMemory(slots.histories, slot, dropped)
    kept.rowBytes += index.rowBytesOf(slot, newestRecord)
    kept.heapBytes += key.heapBytes + history.heapBytes
    kept.offHeapBytes += key.offHeapBytes + history.offHeapBytes
    if (index.isLive(slot)) kept.currentRowBytes += index.rowBytesOf(slot, newestRecord)
  }
  return kept
}

/** Returns the memory that another write to a key adds to the index as it is, and to `measureKept` for `revision`. */
export function measureNextRecord(
  index: KeyIndex,
  slot: number,
  revision: number,
): { readonly memoryBytes: number; readonly keptMemoryBytes: number } {
  const { histories } = index.slots
  const dropped = countDropped(index, slot, revision)
  const growth = (before: HistoryMemory, after: HistoryMemory): number =>
    Math.ceil(after.heapBytes + after.offHeapBytes - before.heapBytes - before.offHeapBytes)
  return {
    memoryBytes: growth(histories.memoryAfter(slot), histories.memoryAfter(slot, 0, 1)),
    keptMemoryBytes: growth(forecastMemory(histories, slot, dropped), forecastMemory(histories, slot, dropped, 1)),
  }
}

/** Counts the older records of a key that a compaction at `revision` drops. */
function countDropped(index: KeyIndex, slot: number, revision: number): number {
  const record = index.recordAt(slot, revision)
  if (record === notFound) return 0
  let end = record === newestRecord ? index.olderRecordsEnd(slot) : record + numbersPerRecord
  while (end > 0 && findFreeingRevision(index, slot, end - numbersPerRecord) > revision) end -= numbersPerRecord
  return end / numbersPerRecord
}

/** Returns the lowest revision at which a compaction drops one of a key's older records. */
function findFreeingRevision(index: KeyIndex, slot: number, record: number): number {
  const next = record + numbersPerRecord < index.olderRecordsEnd(slot) ? record + numbersPerRecord : newestRecord
  const passed = index.mainRevisionOf(slot, record) + 1
  return index.versionOf(slot, record) === 0 ? passed : Math.max(passed, index.mainRevisionOf(slot, next))
}

/** Like `memoryAfter`, with the margin. */
function forecastMemory(histories: KeyHistories, slot: number, dropped: number, added = 0): HistoryMemory {
  const kept = histories.lengthOf(slot) / numbersPerRecord - dropped + added
  return histories.memoryAfter(slot, dropped, added + Math.min(marginRecordsMax, Math.floor(kept / 4)))
}

export function nothingFreed(): Freed {
  return { rowBytes: 0, heapBytes: 0, offHeapBytes: 0, keys: 0 }
}

function add(sum: Freed, more: Freed): Freed {
  sum.rowBytes += more.rowBytes
  sum.heapBytes += more.heapBytes
  sum.offHeapBytes += more.offHeapBytes
  sum.keys += more.keys
  return sum
}
