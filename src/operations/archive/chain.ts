/** Reads the segments of one generation in order, and checks that they form an unbroken chain. */

import { formatTime } from '../../base/human-time.ts'
import {
  type Archive,
  ArchiveDamaged,
  type Generation,
  type Listing,
  StoreUnavailable,
  segmentName,
} from './archive.ts'
import { SegmentPrefetcher } from './prefetch.ts'
import { findLastIfConsecutive } from './rows.ts'
import type { ArchiveRecord, Segment, SegmentHeader } from './segment.ts'

export interface ChainLink {
  readonly header: SegmentHeader
  readonly records: readonly ArchiveRecord[]
}

export interface ChainOptions {
  /** The first segment to read. */
  readonly from?: number
  readonly read?: (name: string) => Promise<Buffer>
  /** If true and the archive has no identities, encrypted segments are checked but yield no records. */
  readonly allowEncrypted?: boolean
}

/** @throws ArchiveDamaged that names the first bad segment and the last point that can be restored; IdentityNeeded */
export async function* readChain(
  archive: Archive,
  generation: Generation,
  { from = 0, read = (name) => archive.read(name), allowEncrypted = false }: ChainOptions = {},
): AsyncGenerator<ChainLink> {
  await using prefetcher = new SegmentPrefetcher(generation, from, read)
  let previous: Segment | undefined
  const load = async (number: number) => {
    const segment = await archive.readSegment(generation, number, prefetcher.read)
    const isOpaque = allowEncrypted && segment.header.recipients !== undefined && !archive.hasIdentities
    return { segment, records: isOpaque ? undefined : await segment.records() }
  }
  const lastNumber = generation.segments.at(-1) ?? 0
  // The next segment is decoded while the caller works on this one. A load error is thrown only if the caller reaches that
  // segment.
  let next = Promise.allSettled([load(from)])
  try {
    for (let number = from; number <= lastNumber; number++) {
      const [loaded] = await next
      if (number < lastNumber) next = Promise.allSettled([load(number + 1)])
      const problem = loaded.status === 'rejected' ? loaded.reason : checkLink(archive, previous, loaded.value)
      if (problem instanceof ArchiveDamaged) throw withLastRestorablePoint(problem, previous?.header)
      if (loaded.status === 'rejected') throw problem
      previous = loaded.value.segment
      yield { header: previous.header, records: loaded.value.records ?? [] }
    }
  } finally {
    await next
  }
}

function checkLink(
  archive: Archive,
  previous: Segment | undefined,
  { segment: { header }, records }: { readonly segment: Segment; readonly records: ArchiveRecord[] | undefined },
): ArchiveDamaged | undefined {
  if (previous === undefined) return undefined
  const name = segmentName(header.generation, header.number)
  if (header.previous !== previous.digest) {
    return archive.damageError(name, 'does not continue the segment before it: one of the two was replaced')
  }
  const isConsecutive = records === undefined || lastRevision(previous.header.revision, records) === header.revision
  return isConsecutive ? undefined : archive.damageError(name, 'skips or repeats a revision')
}

export function withLastRestorablePoint(damage: ArchiveDamaged, last: SegmentHeader | undefined): ArchiveDamaged {
  if (damage instanceof StoreUnavailable) return damage
  const extent =
    last === undefined
      ? 'Its generation cannot be restored'
      : `Its generation can be restored up to ${formatTime(last.timeMs)} (revision ${last.revision})`
  return new ArchiveDamaged(damage.file, `${damage.message}. ${extent}`, { cause: damage })
}

function lastRevision(after: number, records: readonly ArchiveRecord[]): number | undefined {
  let last: number | undefined = after
  for (const record of records)
    if ('events' in record && last !== undefined) last = findLastIfConsecutive(last, record.events)
  return last
}

/** The span of a generation, from its first and last segment alone. */
export interface GenerationExtent {
  readonly generation: Generation
  readonly first: SegmentHeader
  /** The last readable segment before any missing one. `readChain` may still find damage between the two. */
  readonly last: SegmentHeader
  /** Set if the generation continues after `last`. */
  readonly damage?: ArchiveDamaged | undefined
}

export interface Extents {
  /** The generations whose first segment is intact, in ascending order. */
  readonly extents: GenerationExtent[]
  /** All damage that was found while reading them. */
  readonly damage: ArchiveDamaged[]
  readonly listing: Listing
}

/** Like `readExtents`, but rejects an empty archive. */
export async function listExtents(archive: Archive): Promise<Extents> {
  const result = await readExtents(archive)
  if (result.listing.generations.length === 0) throw noArchiveError(archive)
  return result
}

export function noArchiveError({ location }: Archive): Error {
  return new Error(`${location} holds no archive: 'keelsonctl archive run' creates one`)
}

/** @param part the generations to read, if not all */
export async function readExtents(archive: Archive, part?: Listing): Promise<Extents> {
  const listing = part ?? (await archive.list())
  const extents: GenerationExtent[] = []
  const damage: ArchiveDamaged[] = []
  for (const generation of listing.generations) {
    const first = await readHeader(archive, generation, 0)
    if (first instanceof ArchiveDamaged) {
      damage.push(withLastRestorablePoint(first, undefined))
      continue
    }
    const extent = await readExtent(archive, generation, first)
    extents.push(extent)
    if (extent.damage !== undefined) damage.push(extent.damage)
    if (!listing.names.includes(first.base))
      damage.push(withLastRestorablePoint(archive.damageError(first.base, 'is missing'), undefined))
  }
  return { extents, damage, listing }
}

export async function readExtent(
  archive: Archive,
  generation: Generation,
  first: SegmentHeader,
): Promise<GenerationExtent> {
  const firstMissing = generation.segments.findIndex((number, index) => number !== index)
  let damage: ArchiveDamaged | undefined
  for (let number = firstMissing < 0 ? generation.segments.length - 1 : firstMissing; ; number--) {
    const last = number === 0 ? first : await readHeader(archive, generation, number)
    if (last instanceof ArchiveDamaged) {
      // Two failed requests in a row are a failure of the store, and walking further back would only repeat it.
      if (last instanceof StoreUnavailable && damage instanceof StoreUnavailable) throw last
      damage = last
    } else return { generation, first, last, damage: damage && withLastRestorablePoint(damage, last) }
  }
}

/** Returns the damage instead of throwing it. */
export async function readHeader(
  archive: Archive,
  generation: Generation,
  number: number,
  read?: ChainOptions['read'],
): Promise<SegmentHeader | ArchiveDamaged> {
  try {
    return (await archive.readSegment(generation, number, read)).header
  } catch (error) {
    if (error instanceof ArchiveDamaged) return error
    throw error
  }
}
