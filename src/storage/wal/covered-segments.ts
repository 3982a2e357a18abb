/**
 * Finds the segments that a start does not need, from their headers alone. The log keeps such segments for members that
 * are behind, and they can be much larger than the rest.
 *
 * A segment is covered if a later one begins at or before the entry after the snapshot marker. Every entry after the marker
 * was then written to that later segment or after it. For example, with a marker at 250 and segments that begin at 1, 100, 200
 * and 300, the first two are covered.
 */
import { join } from 'node:path'
import { type Files, readPart } from '../../platform/io/files.ts'
import { flushAlignment } from './flush-marker.ts'
import { alignUp, getRecordIndex, minRecordBytes, recordAlignment, recordHeadBytes, recordKinds } from './record.ts'
import { parseHeader, type SegmentHeader, segmentName } from './segment.ts'

/** Enough for a header with thousands of members. */
const headerBytesMax = 32 * 1024

/** A segment whose records have not been read. */
export interface CoveredSegment {
  readonly path: string
  readonly header: SegmentHeader
  /** The next segment's header, which records where and how this one ends. */
  readonly next: SegmentHeader
}

/**
 * Reads the header of each named segment.
 * @returns undefined if a header is damaged, or the segments are not consecutive parts of one log
 * @throws the file system's error
 */
export async function readHeaders(
  files: Files,
  directory: string,
  names: readonly string[],
): Promise<SegmentHeader[] | undefined> {
  const headers: SegmentHeader[] = []
  const buffer = Buffer.allocUnsafeSlow(headerBytesMax)
  for (const name of names) {
    const parsed = parseHeader(await readPart(files, join(directory, name), buffer))
    if (!('header' in parsed) || segmentName(parsed.header) !== name) return undefined
    const previous = headers.at(-1)
    if (previous !== undefined && !canFollow(previous, parsed.header)) return undefined
    headers.push(parsed.header)
  }
  return headers
}

function canFollow(previous: SegmentHeader, header: SegmentHeader): boolean {
  return (
    header.sequence === previous.sequence + 1 &&
    header.metadata.equals(previous.metadata) &&
    header.hardState.term >= previous.hardState.term &&
    header.snapshot.index >= previous.snapshot.index
  )
}

/** Returns the oldest segments that hold no entry and no slot after `markerIndex`. The last segment is never among them. */
export function listCoveredSegments(
  directory: string,
  headers: readonly SegmentHeader[],
  markerIndex: number,
): CoveredSegment[] {
  const firstWithSlots = headers.findIndex(({ fastPath }) => fastPath)
  const firstNeeded = headers.findLastIndex(({ firstIndex, earlierSlotsEnd = Number.POSITIVE_INFINITY }, at) => {
    // Without the fast path, slots only save truncated entries. They count until an entry that was written later is committed.
    const slotsEnd = firstWithSlots >= 0 && firstWithSlots < at ? earlierSlotsEnd : firstIndex + 1
    return Math.max(firstIndex, slotsEnd) <= markerIndex + 1
  })
  return headers.flatMap((header, at) => {
    const next = headers[at + 1]
    return at < firstNeeded && next !== undefined ? [{ path: join(directory, segmentName(header)), header, next }] : []
  })
}

/** Returns the index of a segment's last snapshot marker without verifying any record, so the result is only a hint. */
export function guessMarkerIndex(segment: Buffer): number {
  const parsed = parseHeader(segment)
  if (!('header' in parsed)) return 0
  let { index } = parsed.header.snapshot
  for (let at = parsed.end; at + minRecordBytes <= segment.length;) {
    const length = segment.readUInt32LE(at)
    const kind = segment[at + recordHeadBytes]
    if (length > 0 && (kind === recordKinds.snapshot || kind === recordKinds.restart))
      index = getRecordIndex(segment, at) ?? index
    at = length > 0 ? alignUp(at + recordHeadBytes + length, recordAlignment) : alignUp(at + 1, flushAlignment)
  }
  return index
}
