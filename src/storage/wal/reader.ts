/**
 * Reads segments. Recovery reads and validates those that a start needs, without modifying any file. Of the others
 * (`covered-segments.ts`) it reads only the headers, unless it finds any damage.
 *
 * Recovery must distinguish a write torn by a crash, which is safe to discard, from corruption of acknowledged data,
 * which Raft assumes is never lost. Only one flush is in flight at a time, so only the last flush of the last segment
 * can be torn.
 *
 * For each segment in order:
 * 1. Check that its header matches its name and continues the previous segment.
 * 2. Read each flush, verify its marker and CRC chain, and replay its records.
 *
 * A torn last flush was never acknowledged, so it is skipped and reported for truncation. Any other inconsistency
 * throws `WalCorruptError`. flush-marker.ts and src/storage/wal/README.md explain how the two cases are
 * distinguished.
 *
 * Damage in old segments does not matter if the later ones form a complete log, as they would after a truncation.
 */
import { join } from 'node:path'
import { assert, defined } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { type Files, isDataLoss, isFailedRead, readPart } from '../../platform/io/files.ts'
import { type CoveredSegment, guessMarkerIndex, listCoveredSegments, readHeaders } from './covered-segments.ts'
import type { LogEntry, LogSlot } from './entry.ts'
import { WalCorruptError, WalFormatError } from './errors.ts'
import {
  type FlushMarker,
  findLaterFlushMarker,
  flushAlignment,
  flushMarkerBytes,
  isMarkerTorn,
  isTorn,
  tryReadFlushMarker,
} from './flush-marker.ts'
import { type FlushRange, LogIndex } from './log-index.ts'
import { isZero, type RawRecord, tryParseRecord, tryReadRecord } from './record.ts'
import { committedIndex, type LogState, Replay } from './replay.ts'
import {
  fastPathVersion,
  formatVersion,
  parseHeader,
  parseSegmentName,
  type SegmentHeader,
  segmentName,
} from './segment.ts'

/** A torn, unacknowledged flush at the end of the log. */
export interface TornTail {
  readonly file: string
  readonly offset: number
  /** The length from `offset` to the last byte written. */
  readonly bytes: number
}

export interface RecoveredSegment {
  readonly path: string
  readonly sequence: number
  /** The highest index among its entries and slots, including overwritten ones if it was read, or 0 if there are none. */
  readonly highestIndex: number
  /** The end of its last flush. */
  readonly bytes: number
}

export interface RecoveredLog {
  readonly metadata: Buffer
  readonly state: LogState
  /** The consecutive entries after the snapshot marker. */
  readonly entries: LogEntry[]
  readonly slots: LogSlot[]
  /** Whether any header or record uses the fast path format, and whether the last header does. */
  readonly fastPath: { readonly anywhere: boolean; readonly lastHeader: boolean }
  /** In order, never empty. */
  readonly segments: readonly RecoveredSegment[]
  /** The oldest of `segments`, whose records were not read. */
  readonly covered: readonly CoveredSegment[]
  /** The index of the other segments. */
  readonly index: LogIndex
  /** The valid bytes of the last segment. The next flush is written after them. */
  readonly lastBytes: Buffer
  readonly chain: number
  readonly tornTail: TornTail | undefined
  /** The segments before `segments`, oldest first, if they were skipped because one is damaged and none is needed. */
  readonly skipped?: { readonly paths: readonly string[]; readonly damage: WalCorruptError }
}

/** The segment being read. */
interface Segment {
  readonly file: string
  readonly bytes: Buffer
  readonly sequence: number
  readonly isLast: boolean
}

/** The read position. Everything before it is valid. */
interface ReadPosition {
  readonly offset: number
  readonly chain: number
}

interface FlushesRead {
  readonly segment: Segment
  readonly position: ReadPosition
  readonly tornTail: TornTail | undefined
}

/** Returns the log's segment names in order, or an empty list if there is no log. */
export async function listSegments(files: Files, directory: string): Promise<string[]> {
  if ((await files.stat(directory)) === undefined) return []
  return (await files.list(directory)).filter((name) => parseSegmentName(name) !== undefined)
}

/** @throws WalCorruptError if the needed part of the log is damaged */
export async function readLog(files: Files, directory: string): Promise<RecoveredLog> {
  const names = await listSegments(files, directory)
  const log = names.length > 1 ? await tryReadNeededSegments(files, directory, names) : undefined
  return log ?? readAllSegments(files, directory, names)
}

/** Returns undefined after any sign of damage, which `readAllSegments` then judges. */
async function tryReadNeededSegments(
  files: Files,
  directory: string,
  names: readonly string[],
): Promise<RecoveredLog | undefined> {
  try {
    const headers = await readHeaders(files, directory, names)
    if (headers === undefined) return undefined
    const lastPath = join(directory, defined(names.at(-1), 'a log has a segment'))
    const last = await files.readFile(lastPath)
    const markerIndex = guessMarkerIndex(last)
    const covered = listCoveredSegments(directory, headers, markerIndex)
    const readFile = async (path: string): Promise<Buffer> => (path === lastPath ? last : files.readFile(path))
    const log = await readSegments({ readFile }, directory, names.slice(covered.length), new Map())
    if (log.state.snapshot.index < markerIndex) return undefined
    const unread = covered.map(({ path, header: { sequence }, next }): RecoveredSegment => {
      return { path, sequence, highestIndex: Math.min(next.firstIndex - 1, markerIndex), bytes: next.previousBytes }
    })
    const anywhere = log.fastPath.anywhere || headers.some(({ fastPath }) => fastPath)
    return { ...log, covered, segments: [...unread, ...log.segments], fastPath: { ...log.fastPath, anywhere } }
  } catch (error) {
    if (error instanceof WalCorruptError || isDataLoss(error)) return undefined
    throw error
  }
}

async function readAllSegments(files: Files, directory: string, names: readonly string[]): Promise<RecoveredLog> {
  const paths = names.map((name) => join(directory, name))
  const headers = new Map<string, SegmentHeader>()
  let damage: WalCorruptError | undefined
  for (let first = 0; damage === undefined || first < names.length;) {
    try {
      const log = await readSegments(files, directory, names.slice(first), headers)
      if (damage === undefined) return log
      if (!isCompleteAlone(log, headers)) break
      return { ...log, skipped: { paths: paths.slice(0, first), damage } }
    } catch (error) {
      if (!(error instanceof WalCorruptError)) throw error
      // A newer release, or a later attempt, may be able to read the whole log.
      if (damage === undefined || error instanceof WalFormatError || isFailedRead(error)) damage = error
      first = Math.max(first + 1, paths.indexOf(error.file))
    }
  }
  throw damage
}

/**
 * True if the segments before `log` are older parts of the same log, and hold no slot that still counts as a vote.
 * `readSegments` has already checked that they hold no entry after the snapshot marker.
 */
function isCompleteAlone(
  { segments, metadata, state }: RecoveredLog,
  headers: ReadonlyMap<string, SegmentHeader>,
): boolean {
  const isOlderPart = (header: SegmentHeader): boolean =>
    header.metadata.equals(metadata) &&
    header.hardState.term <= state.hardState.term &&
    header.snapshot.index <= state.snapshot.index
  const first = defined(headers.get(segments[0]?.path ?? ''), 'the header of each recovered segment was read')
  const slotsEnd = first.fastPath ? (first.earlierSlotsEnd ?? Number.POSITIVE_INFINITY) : 0
  return [...headers.values()].every(isOlderPart) && slotsEnd <= committedIndex(state) + 1
}

/** @param headers receives each intact header by path, even if the call fails */
export async function readSegments(
  files: Pick<Files, 'readFile'>,
  directory: string,
  names: readonly string[],
  headers: Map<string, SegmentHeader>,
): Promise<RecoveredLog> {
  const segments: RecoveredSegment[] = []
  let replay: Replay | undefined
  let index: LogIndex | undefined
  let metadata: Buffer = Buffer.alloc(0)
  let position: ReadPosition = { offset: 0, chain: 0 }
  let tornTail: TornTail | undefined
  let lastBytes: Buffer = Buffer.alloc(0)
  const fastPath = { anywhere: false, lastHeader: false }

  for (const name of names) {
    const path = join(directory, name)
    const bytes = await files.readFile(path).catch((error: unknown) => {
      if (!isDataLoss(error)) throw error
      throw new WalCorruptError({ file: path, offset: 0, what: errorMessage(error) }, { cause: error })
    })
    const { header, end } = readHeader(path, name, bytes)
    headers.set(path, header)
    if (replay === undefined) {
      replay = new Replay(header)
      metadata = header.metadata
    } else {
      const last = segments.at(-1)
      checkSegmentContinuity({ path, header, directory, metadata, position, last, state: replay.state })
    }
    index ??= new LogIndex(header)
    const segment = { file: path, bytes, sequence: header.sequence, isLast: name === names.at(-1) }
    const read = readFlushes(segment, { offset: end, chain: header.chain }, replay, index)
    position = read.position
    tornTail = read.tornTail
    fastPath.lastHeader = header.fastPath
    fastPath.anywhere ||= header.fastPath || replay.sawFastPath
    if (segment.isLast) lastBytes = read.segment.bytes.subarray(0, position.offset)
    segments.push({ path, sequence: header.sequence, highestIndex: replay.takeHighestIndex(), bytes: position.offset })
  }

  const first = segments[0]
  assert(
    replay !== undefined && index !== undefined && first !== undefined,
    'the log has at least one segment',
    directory,
  )
  const entries = replay.entriesAfterSnapshot()
  if (entries === undefined) {
    const what = `this is the oldest segment, but entries between the snapshot at ${replay.state.snapshot.index} and its first entry are missing`
    throw new WalCorruptError({ file: first.path, offset: 0, what })
  }
  const slots = replay.uncommittedSlots()
  return {
    metadata,
    state: replay.state,
    entries,
    slots,
    fastPath,
    segments,
    covered: [],
    index,
    lastBytes,
    chain: position.chain,
    tornTail,
  }
}

/**
 * Reads durable flushes of a log that is open.
 * @returns the consecutive entries that remain if each record replaces the entries from its index on
 * @throws WalCorruptError
 */
export async function readEntries(files: Files, range: FlushRange): Promise<LogEntry[]> {
  const { path, sequence, offset, end } = range
  const bytes = Buffer.alloc(end - offset)
  await readPart(files, path, bytes, offset)
  const entries: LogEntry[] = []
  let { chain } = range
  for (let at = 0; at < bytes.length;) {
    const mark = tryReadFlushMarker(bytes, at, sequence, chain, offset + at)
    const read = mark === undefined || at + mark.bytes > bytes.length ? undefined : readRecords(bytes, mark, chain)
    if (mark === undefined || read === undefined || read.bad !== undefined) {
      throw new WalCorruptError({
        file: path,
        offset: offset + (read?.bad ?? at),
        what: 'acknowledged data is corrupt',
      })
    }
    for (const raw of read.records) {
      const record = tryParseRecord(bytes, raw)
      if (record?.kind === 'restart') entries.length = 0
      if (record?.kind !== 'entry') continue
      entries.length = Math.max(0, record.entry.index - (entries[0]?.index ?? record.entry.index))
      entries.push(record.entry)
    }
    chain = read.records.at(-1)?.crc ?? chain
    at += mark.bytes
  }
  return entries
}

function readHeader(file: string, name: string, bytes: Buffer): { header: SegmentHeader; end: number } {
  const parsed = parseHeader(bytes)
  if ('header' in parsed) {
    if (segmentName(parsed.header) === name) return parsed
    throw new WalCorruptError({ file, offset: 0, what: `its header belongs to ${segmentName(parsed.header)}` })
  }
  switch (parsed.fault) {
    case 'magic':
      throw new WalCorruptError({ file, offset: 0, what: 'it is not a WAL segment (invalid magic number)' })
    case 'version': {
      const what = `its format is version ${parsed.version}, but this build supports versions ${formatVersion} and ${fastPathVersion}`
      throw new WalFormatError({ file, offset: 7, what })
    }
    case 'header':
      throw new WalCorruptError({ file, offset: 8, what: 'its header is corrupt' })
  }
}

/** Checks that a segment's header matches the end of the previous segment. */
function checkSegmentContinuity(found: {
  path: string
  header: SegmentHeader
  directory: string
  metadata: Buffer
  position: ReadPosition
  last: RecoveredSegment | undefined
  state: LogState
}): void {
  const { path, header, metadata, position, last, state } = found
  assert(last !== undefined, 'a previous segment exists', path)
  const reject = (what: string): never => {
    throw new WalCorruptError({ file: path, offset: 0, what })
  }
  if (header.sequence !== last.sequence + 1)
    reject(`the segment before it, with sequence ${header.sequence - 1}, is missing`)
  if (!header.metadata.equals(metadata)) reject('it belongs to another log')
  if (header.previousBytes !== position.offset || header.chain !== position.chain) {
    const what = `it ends here, but the next segment, ${segmentName(header)}, records its length as ${header.previousBytes} bytes`
    throw new WalCorruptError({ file: last.path, offset: position.offset, what })
  }
  const agrees =
    header.firstIndex === state.lastIndex + 1 &&
    header.snapshot.index === state.snapshot.index &&
    header.hardState.term === state.hardState.term &&
    header.hardState.commit === state.hardState.commit
  if (!agrees) reject('its header does not match the previous segments')
}

function readFlushes(found: Segment, start: ReadPosition, replay: Replay, index: LogIndex): FlushesRead {
  let segment = found
  let position = start
  while (!isZero(segment.bytes, position.offset, segment.bytes.length)) {
    const mark = tryReadFlushMarker(segment.bytes, position.offset, segment.sequence, position.chain)
    if (mark === undefined) return { segment, position, tornTail: classifyBadMarker(segment, position.offset) }
    segment = padWithZeros(segment, mark.offset + mark.bytes)
    const { records, bad } = readRecords(segment.bytes, mark, position.chain)
    if (bad !== undefined) return { segment, position, tornTail: classifyBadFlush(segment, mark, bad) }
    for (const record of records) replayRecord(segment, record, replay)
    const end = position.offset + mark.bytes
    const { offset, chain } = position
    index.onFlushRead({ path: segment.file, sequence: segment.sequence, offset, end, chain }, segment.bytes, records)
    position = { offset: end, chain: records.at(-1)?.crc ?? position.chain }
  }
  return { segment, position, tornTail: undefined }
}

/**
 * Pads the segment with zeros up to `end`. A torn write can leave the file shorter, which is equivalent to trailing
 * zeros.
 */
function padWithZeros(segment: Segment, end: number): Segment {
  const { bytes } = segment
  return end <= bytes.length ? segment : { ...segment, bytes: Buffer.concat([bytes], end) }
}

/** Returns the valid records of a flush, and the offset at which invalid data starts, if any. */
export function readRecords(
  bytes: Buffer,
  mark: FlushMarker,
  chain: number,
): { records: RawRecord[]; bad: number | undefined } {
  const end = mark.offset + mark.bytes
  const records: RawRecord[] = []
  let at = mark.offset + flushMarkerBytes
  let last = chain
  // Padding is shorter than any record, so zeros long enough to hold a record mean that one was lost.
  while (end - at >= flushAlignment) {
    const record = tryReadRecord(bytes, at, end, last)
    if (record === undefined) return { records, bad: at }
    records.push(record)
    at = record.next
    last = record.crc
  }
  return { records, bad: isZero(bytes, at, end) ? undefined : at }
}

function replayRecord(segment: Segment, raw: RawRecord, replay: Replay): void {
  const record = tryParseRecord(segment.bytes, raw)
  if (record === undefined) {
    const what = `a record of kind ${raw.kind} that this version does not understand`
    throw new WalFormatError({ file: segment.file, offset: raw.at, what })
  }
  const fault = replay.applyRecord(record)
  if (fault !== undefined) throw damaged(segment, raw.at, fault)
}

/**
 * Handles an invalid marker with non-zero data after `offset`. Returns the tail to truncate if the write was torn, and
 * otherwise throws.
 */
function classifyBadMarker(segment: Segment, offset: number): TornTail {
  const later = findLaterFlushMarker(segment.bytes, offset, segment.sequence)
  if (later !== undefined) {
    throw damaged(segment, offset, `acknowledged data is corrupt (a later write starts at byte ${later.offset})`)
  }
  if (!segment.isLast)
    throw damaged(segment, offset, 'acknowledged data is corrupt (the log continues in a later segment)')
  if (!isMarkerTorn(segment.bytes, offset)) throw damaged(segment, offset, 'a torn write cannot explain these bytes')
  return tornTailAt(segment, offset)
}

/**
 * Handles a flush with a valid marker and an invalid record at `bad`. Returns the tail to truncate if the write was
 * torn, and otherwise throws.
 */
function classifyBadFlush(segment: Segment, mark: FlushMarker, bad: number): TornTail {
  const { bytes, isLast } = segment
  const end = mark.offset + mark.bytes
  if (!isZero(bytes, end, bytes.length)) {
    throw damaged(segment, bad, `acknowledged data is corrupt (a later write starts at byte ${end})`)
  }
  if (!isLast) throw damaged(segment, bad, 'acknowledged data is corrupt (the log continues in a later segment)')
  if (!isTorn(bytes, mark)) throw damaged(segment, bad, 'a torn write cannot explain these bytes')
  return tornTailAt(segment, mark.offset)
}

function tornTailAt({ file, bytes }: Segment, offset: number): TornTail {
  let end = bytes.length
  while (bytes[end - 1] === 0) end--
  return { file, offset, bytes: end - offset }
}

function damaged({ file }: Segment, offset: number, what: string): WalCorruptError {
  return new WalCorruptError({ file, offset, what })
}
