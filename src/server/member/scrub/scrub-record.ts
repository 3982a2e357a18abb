/**
 * Remembers the scrubber's progress across restarts, so that a member that never runs for a whole day is scrubbed too.
 * The file is in the state's directory, because a new state has other table files. Losing it only brings a scrub forward,
 * so it is not synced.
 *
 *   | completedMs doublele | lastTable doublele | crc32c u32le |
 */
import { join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import { type Files, isDataLoss } from '../../../platform/io/files.ts'
import { stateNames } from '../data-files.ts'

const crcAt = 16

export interface ScrubRecord {
  /** When the last complete scrub finished, in Unix milliseconds, or 0. */
  readonly completedMs: number
  /** An unfinished scrub has verified the table files up to this number. 0 if there is no such scrub. */
  readonly lastTable: number
}

export const noScrubRecord: ScrubRecord = { completedMs: 0, lastTable: 0 }

export async function readScrubRecord(files: Files, directory: string): Promise<ScrubRecord> {
  try {
    const bytes = await files.readFile(join(directory, stateNames.scrubRecord))
    if (bytes.length !== crcAt + 4 || bytes.readUInt32LE(crcAt) !== crc32c(bytes, 0, 0, crcAt)) return noScrubRecord
    return { completedMs: bytes.readDoubleLE(0), lastTable: bytes.readDoubleLE(8) }
  } catch (error) {
    if (isDataLoss(error)) return noScrubRecord
    throw error
  }
}

export async function writeScrubRecord(files: Files, directory: string, record: ScrubRecord): Promise<void> {
  const bytes = Buffer.alloc(crcAt + 4)
  bytes.writeDoubleLE(record.completedMs, 0)
  bytes.writeDoubleLE(record.lastTable, 8)
  bytes.writeUInt32LE(crc32c(bytes, 0, 0, crcAt), crcAt)
  const path = join(directory, stateNames.scrubRecord)
  await files.remove(path)
  const file = await files.open(path, { mode: 'create' })
  await file.write([bytes], 0).finally(() => file.close())
}
