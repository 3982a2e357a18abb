/** Reads the archived changes to keys, across generations. */
import { inRange, type KeyRange } from '../../base/bytes.ts'
import { eventKeyValue } from '../../state/mvcc/write/copy-events.ts'
import { type Archive, ArchiveDamaged, segmentName } from './archive.ts'
import { type ChainLink, type GenerationExtent, listExtents, readChain, readHeader } from './chain.ts'
import type { RestorePoint } from './choose-generation.ts'
import { isDelete } from './rows.ts'
import type { SegmentHeader } from './segment.ts'

export interface KeyChange {
  readonly revision: number
  /** When the change reached the archiver. */
  readonly timeMs: number
  /** True if the change may have been made long before `timeMs`, or the archiver's clock was stepped. */
  readonly isTimeUncertain: boolean
  readonly isDelete: boolean
  readonly key: string
}

export interface ChangeQuery {
  readonly range: KeyRange
  /** Both ends are included. An empty point means no limit. */
  readonly since: RestorePoint
  readonly until: RestorePoint
}

export type ChangeLogEntry =
  | { readonly changes: readonly KeyChange[] }
  /** The archive has no changes between these two segments. */
  | { readonly gap: { readonly after: SegmentHeader | undefined; readonly before: SegmentHeader } }
  | { readonly damage: ArchiveDamaged }

/**
 * Yields each change once, in the order in which it was archived. After damage, it continues with the next generation.
 * @throws IdentityNeeded
 */
export async function* readChangeLog(archive: Archive, query: ChangeQuery): AsyncGenerator<ChangeLogEntry> {
  const { since, until } = query
  const { extents, damage } = await listExtents(archive)
  for (const error of damage) if (error.file === segmentName(error.generation, 0)) yield { damage: error }
  // The last segment that was read or skipped.
  let end: SegmentHeader | undefined
  for (const extent of extents) {
    const { first, generation } = extent
    const listedRevision = end?.history === first.history ? end.revision : 0
    const isGapRequested = (end !== undefined || Object.keys(since).length > 0) && !isBefore(first, since)
    if (listedRevision < first.revision && isGapRequested && (end === undefined || !isAfter(end, until)))
      yield { gap: { after: end, before: first } }
    end = extent.last
    if (isAfter(first, until) || (extent.damage === undefined && isBefore(lastArrival(end), since))) continue
    try {
      for await (const link of readChain(archive, generation, { from: await findStart(archive, extent, since) })) {
        end = link.header
        yield { changes: selectChanges(link, extent, query).filter(({ revision }) => revision > listedRevision) }
        if (isAfter(end, until)) break
      }
    } catch (error) {
      if (!(error instanceof ArchiveDamaged)) throw error
      yield { damage: error }
    }
  }
}

function selectChanges(
  { header, records }: ChainLink,
  { last }: GenerationExtent,
  { range, since, until }: ChangeQuery,
): KeyChange[] {
  return records.flatMap((record) => {
    if (!('events' in record)) return []
    const { timeMs } = record
    const isLate = header.outages?.some(({ fromMs, toMs }) => fromMs < timeMs && timeMs <= toMs) ?? false
    const isTimeUncertain = isLate || last.clockOffsetMs !== undefined
    return record.events.flatMap((event) => {
      const { key, modRevision: revision } = eventKeyValue(event)
      const change = { revision, timeMs, isTimeUncertain, isDelete: isDelete(event), key }
      return inRange(range, key) && !isBefore(change, since) && !isAfter(change, until) ? [change] : []
    })
  })
}

/** Finds the last segment that ends before `since` by binary search, because a generation has thousands. */
async function findStart(archive: Archive, { generation, last }: GenerationExtent, since: RestorePoint) {
  let low = 0
  let high = last.number
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    const header = await readHeader(archive, generation, middle)
    if (!(header instanceof ArchiveDamaged) && isBefore(lastArrival(header), since)) low = middle
    else high = middle - 1
  }
  return low
}

type Point = Required<Pick<RestorePoint, 'timeMs' | 'revision'>>

function lastArrival({ revision, timeMs, receivedMs = timeMs }: SegmentHeader): Point {
  return { revision, timeMs: receivedMs }
}

function isBefore(point: Point, { timeMs = 0, revision = 0 }: RestorePoint): boolean {
  return point.timeMs < timeMs || point.revision < revision
}

function isAfter(point: Point, { timeMs = Infinity, revision = Infinity }: RestorePoint): boolean {
  return point.timeMs > timeMs || point.revision > revision
}
