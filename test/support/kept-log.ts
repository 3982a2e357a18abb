import { realFiles } from '../../src/platform/io/real-files.ts'
import { Wal } from '../../src/storage/wal/wal.ts'
import { SimulatedClock } from './simulated/clock.ts'

/**
 * Writes a closed log with one entry of `entryBytes` in each of its first four segments. The snapshot marker is at the third
 * entry, so a start does not read the first two segments.
 */
export async function writeKeptLog(directory: string, entryBytes: number): Promise<void> {
  const options = { files: realFiles, clock: new SimulatedClock(), directory, unsafeNoFsync: true }
  const wal = await Wal.create({ ...options, segmentBytes: entryBytes, metadata: Buffer.alloc(0) })
  for (const index of [1, 2, 3, 4]) {
    if (index === 4) await wal.markSnapshot({ index: 3, term: 1, data: Buffer.alloc(0) })
    await wal.append({ entries: [{ index, term: 1, type: 'normal', data: Buffer.alloc(entryBytes) }], mustSync: true })
  }
  await wal.close()
}
