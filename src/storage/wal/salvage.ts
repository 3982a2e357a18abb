/**
 * Reads whatever is intact in a damaged log, for an offline recovery. A member must never start on the result, because
 * it may lack votes and acknowledged entries.
 *
 * A flush marker has its own checksum, and a second one that is seeded with the CRC chain. The chain can be computed from
 * that second checksum, so each flush is verified without the bytes before it.
 */
import { join } from 'node:path'
import { findCrc32cSeed } from '../../base/crc32c.ts'
import { readFileAroundErrors } from '../../platform/io/bad-sectors.ts'
import type { Files } from '../../platform/io/files.ts'
import { findLaterFlushMarker, flushAlignment, flushMarkerBytes } from './flush-marker.ts'
import { listSegments, readRecords } from './reader.ts'
import { isZero, type LogRecord, recordHeadBytes, tryParseRecord } from './record.ts'
import { parseHeader, parseSegmentName } from './segment.ts'

export type SalvagedRecord =
  | LogRecord
  | { readonly kind: 'header'; readonly metadata: Buffer; readonly firstIndex: number }
  /** Any number of records may be missing here. */
  | { readonly kind: 'gap'; readonly what: string }

/** Yields the records of each segment, oldest first. */
export async function* salvageLog(files: Files, directory: string): AsyncGenerator<Iterable<SalvagedRecord>> {
  const position: Position = { chain: undefined }
  for (const name of await listSegments(files, directory)) {
    const path = join(directory, name)
    yield readSegment(path, await readFileAroundErrors(files, path), parseSegmentName(name)?.sequence ?? 0, position)
  }
}

interface Position {
  /** The CRC of the last record. Undefined at the start and after a gap. */
  chain: number | undefined
}

function* readSegment(path: string, bytes: Buffer, sequence: number, position: Position): Generator<SalvagedRecord> {
  const gap = (what: string): SalvagedRecord => {
    position.chain = undefined
    return { kind: 'gap', what }
  }
  const damageAt = (offset: number): SalvagedRecord => gap(`${path} is damaged or incomplete at byte ${offset}`)
  const parsed = parseHeader(bytes)
  let at = 0
  if ('header' in parsed) {
    const { chain, metadata, firstIndex } = parsed.header
    if (chain !== (position.chain ?? chain)) yield gap(`a part of the log before ${path} is missing`)
    yield { kind: 'header', metadata, firstIndex }
    position.chain = chain
    at = parsed.end
  }
  for (;;) {
    const mark = findLaterFlushMarker(bytes, at - flushAlignment, sequence)
    if (mark === undefined) break
    const { offset } = mark
    if (offset !== at) yield damageAt(at)
    const marker = bytes.subarray(offset, offset + flushMarkerBytes)
    const chain = position.chain ?? findCrc32cSeed(marker.subarray(recordHeadBytes), marker.readUInt32LE(4))
    at = Math.min(offset + mark.bytes, bytes.length)
    const { records, bad } = readRecords(bytes, { ...mark, bytes: at - offset }, chain)
    for (const raw of records) yield tryParseRecord(bytes, raw) ?? damageAt(raw.at)
    position.chain = records.at(-1)?.crc
    if (bad !== undefined || at < offset + mark.bytes) yield damageAt(bad ?? at)
  }
  if (at === 0 || !isZero(bytes, at, bytes.length)) yield damageAt(at)
}
