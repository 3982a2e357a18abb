/**
 * Remembers the scrubber's progress across restarts, so that a member that never runs for a whole day is scrubbed too.
 * The file is in the state's directory, because a new state has other table files. Losing it only brings a scrub forward,
 * so it is not synced.
 *
 *   | completedMs doublele | lastTable doublele | owedScrubs u8, unless it is 0 | crc32c u32le |
 */
import { join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import { type Files, isDataLoss } from '../../../platform/io/files.ts'
import { stateNames } from '../data-files.ts'

const owedScrubsAt = 16
const crcBytes = 4

export interface ScrubRecord {
  /** When the last complete scrub finished, in Unix milliseconds, or 0. */
  readonly completedMs: number
  /** An unfinished scrub has verified the table files up to this number. 0 if there is no such scrub. */
  readonly lastTable: number
  /** How many scrubs must still finish until every table has been verified since the last crash. */
  readonly owedScrubs: number
}

export const noScrubRecord: ScrubRecord = { completedMs: 0, lastTable: 0, owedScrubs: 0 }

export async function readScrubRecord(files: Files, directory: string): Promise<ScrubRecord> {
  try {
    const bytes = await files.readFile(join(directory, stateNames.scrubRecord))
    const crcAt = bytes.length - crcBytes
    if (crcAt < owedScrubsAt || bytes.readUInt32LE(crcAt) !== crc32c(bytes, 0, 0, crcAt)) return noScrubRecord
    const owedScrubs = crcAt > owedScrubsAt ? bytes.readUInt8(owedScrubsAt) : 0
    return { completedMs: bytes.readDoubleLE(0), lastTable: bytes.readDoubleLE(8), owedScrubs }
  } catch (error) {
    if (isDataLoss(error)) return noScrubRecord
    throw error
  }
}

export async function writeScrubRecord(files: Files, directory: string, record: ScrubRecord): Promise<void> {
  const crcAt = owedScrubsAt + (record.owedScrubs > 0 ? 1 : 0)
  const bytes = Buffer.alloc(crcAt + crcBytes)
  bytes.writeDoubleLE(record.completedMs, 0)
  bytes.writeDoubleLE(record.lastTable, 8)
  if (record.owedScrubs > 0) bytes.writeUInt8(record.owedScrubs, owedScrubsAt)
  bytes.writeUInt32LE(crc32c(bytes, 0, 0, crcAt), crcAt)
  const path = join(directory, stateNames.scrubRecord)
  await files.remove(path)
  const file = await files.open(path, { mode: 'create' })
  await file.write([bytes], 0).finally(() => file.close())
}
