/** Fills a bucket with the archive of an idle cluster, with one generation for each day. */
import type { Client } from '../../src/client/index.ts'
import { newBaseName, segmentName } from '../../src/operations/archive/archive.ts'
import { saveBase } from '../../src/operations/archive/base.ts'
import { compressRecords, encodeSegment, type SegmentHeader } from '../../src/operations/archive/segment.ts'
import { openArchive } from './archive.ts'
import type { MemoryBucket } from './memory-bucket.ts'
import { temporaryDirectory } from './temporary-directory.ts'

export const dayMs = 86_400_000

export interface ArchiveAge {
  readonly days: number
  /** For each day. */
  readonly segments: number
  /** For the last day. */
  readonly newestSegments?: number
  /** Saves time and memory: of each earlier day, only the first and the last segment are valid. */
  readonly isHollow?: boolean
  readonly fields?: (generation: number) => Partial<SegmentHeader>
}

/** Returns the archive's location. */
export async function fillArchive(
  bucket: MemoryBucket,
  prefix: string,
  client: Client,
  age: ArchiveAge,
): Promise<string> {
  const { days, segments, newestSegments = segments, isHollow = false } = age
  await using directory = await temporaryDirectory()
  const archive = await openArchive(directory.path)
  const saved = await saveBase({ archive, client }, 1, AbortSignal.timeout(120_000))
  const snapshot = await archive.read(saved.base)
  const noRecords = await compressRecords([])
  for (let generation = 1; generation <= days; generation++) {
    const isNewest = generation === days
    const count = isNewest ? newestSegments : segments
    const base = newBaseName(generation, false)
    let segment: { digest: string; bytes: Buffer } = { digest: saved.previous, bytes: noRecords }
    for (let number = 0; number < count; number++) {
      const isLast = number === count - 1
      if (isNewest || !isHollow || number === 0 || isLast) {
        const timeMs = saved.timeMs - (days - generation) * dayMs - (count - number) * 1000
        const times = { timeMs, receivedMs: timeMs, confirmed: { timeMs, revision: saved.revision } }
        const place = { generation, number, base, previous: segment.digest, sealed: isLast && !isNewest }
        const origin = number === 0 ? saved.origin : undefined
        segment = await encodeSegment({ ...saved, ...times, ...place, origin, ...age.fields?.(generation) }, noRecords)
      }
      bucket.put(`${prefix}/${segmentName(generation, number)}`, segment.bytes)
    }
    bucket.put(`${prefix}/${base}`, snapshot)
  }
  return `s3://backups/${prefix}`
}
