/** Reads the segments of one generation in order, and checks that they form an unbroken chain. */

import { formatTime } from '../../base/human-time.ts'
import { type Archive, ArchiveDamaged, type Generation, type Listing, segmentName } from './archive.ts'
import { findLastIfConsecutive } from './rows.ts'
import type { ArchiveRecord, Segment, SegmentHeader } from './segment.ts'

export interface ChainLink {
  readonly header: SegmentHeader
  readonly records: readonly ArchiveRecord[]
}

/** @throws ArchiveDamaged that names the first bad segment and the last point that can be restored */
export async function* readChain(
  archive: Archive,
  generation: Generation,
  read?: (name: string) => Promise<Buffer>,
): AsyncGenerator<ChainLink> {
  let previous: Segment | undefined
  const load = async (number: number) => {
    const segment = await archive.readSegment(generation, number, read)
    return { segment, records: await segment.records() }
  }
  const lastNumber = generation.segments.at(-1) ?? 0
  // The next segment loads while the caller works on this one. A load error is thrown only if the caller reaches that
  // segment.
  let next = Promise.allSettled([load(0)])
  try {
    for (let number = 0; number <= lastNumber; number++) {
      const [loaded] = await next
      if (number < lastNumber) next = Promise.allSettled([load(number + 1)])
      const problem = loaded.status === 'rejected' ? loaded.reason : checkLink(archive, previous, loaded.value)
      if (problem instanceof ArchiveDamaged) throw withLastRestorablePoint(problem, previous?.header)
      if (loaded.status === 'rejected') throw problem
      previous = loaded.value.segment
      yield { header: previous.header, records: loaded.value.records }
    }
  } finally {
    await next
  }
}

function checkLink(
  archive: Archive,
  previous: Segment | undefined,
  { segment: { header }, records }: { readonly segment: Segment; readonly records: readonly ArchiveRecord[] },
): ArchiveDamaged | undefined {
  if (previous === undefined) return undefined
  const name = segmentName(header.generation, header.number)
  if (header.previous !== previous.digest) {
    return archive.damageError(name, 'does not continue the segment before it: one of the two was replaced')
  }
  const isConsecutive = lastRevision(previous.header.revision, records) === header.revision
  return isConsecutive ? undefined : archive.damageError(name, 'skips or repeats a revision')
}

export function withLastRestorablePoint(damage: ArchiveDamaged, last: SegmentHeader | undefined): ArchiveDamaged {
  const extent =
    last === undefined
      ? 'Its generation cannot be restored'
      : `Its generation can be restored up to ${formatTime(last.timeMs)} (revision ${last.revision})`
  return new ArchiveDamaged(`${damage.message}. ${extent}`, { cause: damage })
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
  /** Undefined if a segment is missing or the last one is damaged. `readChain` then finds the usable part. */
  readonly last: SegmentHeader | undefined
}

/** Returns the extents of all generations whose first segment is intact, and the damage found while reading them. */
export async function listExtents(
  archive: Archive,
): Promise<{ readonly extents: GenerationExtent[]; readonly damage: ArchiveDamaged[]; readonly listing: Listing }> {
  const listing = await archive.list()
  const { generations } = listing
  if (generations.length === 0)
    throw new Error(`${archive.location} holds no archive: 'keelsonctl archive run' creates one`)
  const extents: GenerationExtent[] = []
  const damage: ArchiveDamaged[] = []
  for (const generation of generations) {
    const readHeader = (number: number): Promise<SegmentHeader | undefined> =>
      archive.readSegment(generation, number).then(
        ({ header }) => header,
        (error: unknown) => {
          if (!(error instanceof ArchiveDamaged)) throw error
          damage.push(error)
          return undefined
        },
      )
    const first = await readHeader(0)
    if (first === undefined) continue
    const firstMissing = generation.segments.findIndex((number, index) => number !== index)
    extents.push({
      generation,
      first,
      last: await readHeader(firstMissing < 0 ? generation.segments.length - 1 : firstMissing),
    })
  }
  return { extents, damage, listing }
}
