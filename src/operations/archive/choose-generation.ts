/** Finds the generations that can restore a time or a revision. */
import { formatTime } from '../../base/human-time.ts'
import { eventKeyValue } from '../../state/mvcc/write/copy-events.ts'
import type { Archive } from './archive.ts'
import { type Extents, type GenerationExtent, listExtents, readChain } from './chain.ts'
import { Inventory } from './inventory.ts'
import { staleMsMax } from './outages.ts'
import type { ArchiveRecord } from './segment.ts'

/** A time or a revision. If neither is set, the point is the newest archived state. */
export interface RestorePoint {
  readonly timeMs?: number
  readonly revision?: number
  /** Without a time or a revision, selects the end of this generation instead of the newest one. */
  readonly generation?: number
  /** The generations to use if several histories have the revision. */
  readonly preferred?: readonly number[] | undefined
}

/**
 * Returns at least one generation, the best first. Consecutive generations overlap while the newer base is saved. In
 * the overlap, only the older generation has accurate arrival times, so the older one is preferred.
 * @throws Error if the archive does not cover the point, or the point is ambiguous
 */
export async function chooseGenerations(archive: Archive, point: RestorePoint): Promise<GenerationExtent[]> {
  const { extents, damage, listing } = await readCandidates(archive, point)
  const { timeMs, revision } = point
  // If segment 0 of the newest generation is damaged, the newest archived state is unknown.
  const newest = extents.filter(
    ({ generation }) => generation.id === (point.generation ?? listing.generations.at(-1)?.id),
  )
  const covering =
    revision !== undefined
      ? findRevision(extents, revision, point.preferred)
      : timeMs !== undefined
        ? findTime(extents, timeMs)
        : newest
  const [best] = covering
  if (best === undefined) {
    const spans = extents.map(describeExtent).join('; ') || 'nothing'
    const problems = damage.map(({ message }) => `. ${message}`).join('')
    const isLater = damage.length === 0 && (timeMs ?? 0) > (extents.at(-1)?.last.timeMs ?? Number.POSITIVE_INFINITY)
    const hint = isLater ? '. An idle archiver extends this once a minute: wait, or give an earlier time' : ''
    throw new Error(`the archive does not cover ${describePoint(point)}. It covers ${spans}${problems}${hint}`)
  }
  const previous = extents[extents.indexOf(best) - 1]
  const isAhead = previous !== undefined && revision === undefined && (await isAheadOf(archive, previous, best, timeMs))
  return isAhead ? [previous] : covering
}

function findRevision(
  extents: readonly GenerationExtent[],
  revision: number,
  preferred: readonly number[] = [],
): GenerationExtent[] {
  const covering = extents.filter(({ first, last }) => first.revision <= revision && revision <= last.revision)
  if (!hasSeveralHistories(covering)) return covering
  const own = covering.filter(({ generation }) => preferred.includes(generation.id))
  if (own.length > 0 && !hasSeveralHistories(own)) return own
  const spans = covering.map(describeExtent).join('; ')
  throw new Error(
    `revision ${revision} is ambiguous, because the cluster was replaced or restored (${spans}): give a time instead`,
  )
}

function findTime(extents: readonly GenerationExtent[], timeMs: number): GenerationExtent[] {
  const covers = ({ first, last }: GenerationExtent, offsetMs = 0): boolean =>
    first.timeMs + offsetMs <= timeMs && timeMs <= last.timeMs + offsetMs
  const covering = extents.filter((extent) => covers(extent))
  const isBetweenCovering = (id: number): boolean =>
    covering.some(({ generation }) => generation.id <= id) && covering.some(({ generation }) => generation.id >= id)
  const ambiguous = (reason: string): Error =>
    new Error(
      `${formatTime(timeMs)} is ambiguous, because ${reason}. Find the change with 'archive log', and give a revision`,
    )
  for (const extent of extents) {
    const { clockOffsetMs: offsetMs, generation } = extent.last
    if (offsetMs === undefined || !(isBetweenCovering(generation) || covers(extent, offsetMs))) continue
    const step = `${offsetMs > 0 ? 'forward' : 'back'} by ${Math.round(Math.abs(offsetMs) / 1000)} s`
    throw ambiguous(`the archiver's clock was set ${step} during ${describeExtent(extent)}`)
  }
  if (hasSeveralHistories(covering))
    throw ambiguous(`the archiver's clock showed that time twice: ${covering.map(describeExtent).join('; ')}`)
  return covering
}

function hasSeveralHistories(extents: readonly GenerationExtent[]): boolean {
  return new Set(extents.map(({ first }) => first.history)).size > 1
}

/**
 * A base can be older than the end of the previous generation, which kept recording while the base was saved. Returns
 * true if `next` had not caught up with `previous` at that time, and `previous` is still recent enough.
 */
async function isAheadOf(
  archive: Archive,
  { last: end, damage }: GenerationExtent,
  next: GenerationExtent,
  timeMs: number | undefined,
): Promise<boolean> {
  if (damage !== undefined || end.history !== next.first.history || end.revision <= next.first.revision) return false
  if (timeMs !== undefined && (end.clockOffsetMs !== undefined || timeMs > (end.confirmed ?? end).timeMs + staleMsMax))
    return false
  const reachesEnd = (record: ArchiveRecord): boolean =>
    'events' in record && record.events.some((event) => eventKeyValue(event).modRevision >= end.revision)
  for await (const { records } of readChain(archive, next.generation)) {
    const caughtUp = records.find(reachesEnd)
    if (caughtUp !== undefined) return timeMs !== undefined && caughtUp.timeMs > timeMs
  }
  return true
}

/** The newest state depends only on the last two generations. After damage, the error lists what all others can restore. */
async function readCandidates(archive: Archive, { timeMs, revision, generation }: RestorePoint): Promise<Extents> {
  if ((timeMs ?? revision ?? generation) !== undefined) return listExtents(archive)
  const inventory = await Inventory.take(archive)
  const ids = inventory.ids.slice(-2)
  const end = await inventory.readExtents(ids)
  return ids.length > 0 && end.extents.length === ids.length ? end : listExtents(archive)
}

function describePoint({ timeMs, revision }: RestorePoint): string {
  if (revision !== undefined) return `revision ${revision}`
  return timeMs === undefined ? 'its newest state' : formatTime(timeMs)
}

function describeExtent({ first, last }: GenerationExtent): string {
  return `${formatTime(first.timeMs)} to ${formatTime(last.timeMs)} (revisions ${first.revision} to ${last.revision})`
}
