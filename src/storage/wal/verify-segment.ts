/** Verifies a segment of a log that is open, with about a megabyte of memory. */
import type { FileReader } from '../../platform/io/files.ts'
import { flushMarkerBytes, tryReadFlushMarker } from './flush-marker.ts'
import type { FlushRange } from './log-index.ts'
import { readRecords } from './reader.ts'
import { isZero, type RawRecord } from './record.ts'
import { parseHeader } from './segment.ts'

const readBytes = 1 << 20

export interface WrittenSegment {
  readonly path: string
  readonly sequence: number
  /** The end of the last durable flush. */
  readonly bytes: number
  readonly isClosed: boolean
}

/**
 * @param pace awaited before each read
 * @param onFlush receives each verified flush. `bytes` is reused afterwards.
 * @returns the CRC of the last record
 * @throws Error that describes the first damage, or the file system's error
 */
export async function verifySegment(
  files: FileReader,
  { path, sequence, bytes, isClosed }: WrittenSegment,
  pace?: (bytes: number) => Promise<void>,
  onFlush?: (flush: FlushRange, bytes: Buffer, records: readonly RawRecord[]) => void,
): Promise<number> {
  const file = await files.open(path, { mode: 'read' })
  let buffer = Buffer.allocUnsafeSlow(readBytes)
  const read = async (offset: number, bytesMin = 0): Promise<Buffer> => {
    if (bytesMin > buffer.length) buffer = Buffer.allocUnsafeSlow(bytesMin)
    await pace?.(Math.min(buffer.length, bytes - offset))
    return buffer.subarray(0, await file.read(buffer, offset))
  }
  try {
    let rest = await read(0)
    const parsed = parseHeader(rest)
    if (!('header' in parsed) || parsed.header.sequence !== sequence) throw new Error('its header is corrupt')
    let { chain } = parsed.header
    rest = rest.subarray(parsed.end)
    for (let offset = parsed.end; offset < bytes;) {
      if (rest.length < flushMarkerBytes) rest = await read(offset)
      const mark = tryReadFlushMarker(rest, 0, sequence, chain, offset)
      if (mark === undefined) throw new Error(`the write at offset ${offset} is missing or corrupt`)
      if (rest.length < mark.bytes) rest = await read(offset, mark.bytes)
      if (rest.length < mark.bytes) throw new Error(`the write at offset ${offset} is truncated`)
      const { records, bad } = readRecords(rest, mark, chain)
      if (bad !== undefined) throw new Error(`the record at offset ${offset + bad} fails its checksum`)
      onFlush?.({ path, sequence, offset, end: offset + mark.bytes, chain }, rest, records)
      chain = records.at(-1)?.crc ?? chain
      offset += mark.bytes
      rest = rest.subarray(mark.bytes)
    }
    if (!isClosed) return chain
    const tail = await read(bytes)
    if (!isZero(tail, 0, tail.length)) throw new Error(`it has data after its end at offset ${bytes}`)
    return chain
  } finally {
    await file.close()
  }
}
