/** Deletes old generations, and the files that interrupted archivers left behind. */

import { assert } from '../../base/assert.ts'
import { parseLongDuration } from '../../base/human-time.ts'
import { type ArchivedWriter, mayExpire, type TakeOver } from '../lineage/lineage.ts'
import type { Writer } from '../lineage/records.ts'
import { type Archive, deletionMarkerName, type Listing, parseFileName } from './archive.ts'
import { listBranches } from './branches.ts'
import { type GenerationExtent, readExtents } from './chain.ts'
import type { SegmentHeader } from './segment.ts'
import { verifyGeneration } from './verify.ts'

/** How many generations to keep, or how far back a restore must stay possible. With neither, everything is kept. */
export interface Retention {
  readonly generations?: number
  readonly ms?: number
  /** If set, the generations of other histories do not expire. */
  readonly owner?: Owner
}

interface Owner extends TakeOver {
  readonly cluster: Writer
}

/** Parses a count such as `7`, where 0 keeps everything, or a duration such as `7d`. */
export function parseRetention(text: string): Retention {
  if (/^\d+$/.test(text)) return Number(text) === 0 ? {} : { generations: Number(text) }
  const ms = parseLongDuration(text)
  if (ms === undefined || ms === 0) throw new Error('want a number of bases such as 7, or a duration such as 72h or 7d')
  return { ms }
}

export interface Deletion {
  /** The expired generations, in ascending order. */
  readonly generations: readonly number[]
  /** The files of those generations, and the leftovers in the others. */
  readonly files: readonly ArchiveFile[]
  /** The oldest generation that remains, if any expires. */
  readonly oldestKept: GenerationExtent | undefined
}

interface ArchiveFile {
  readonly name: string
  readonly generation: number
}

/**
 * Never selects the newest generation.
 * @throws Error if every generation that would remain is damaged
 */
export async function planDeletion(
  archive: Archive,
  retention: Retention,
  nowMs: number,
  signal?: AbortSignal,
): Promise<Deletion> {
  const { extents, listing } = await readExtents(archive)
  const { owner } = retention
  const oldestKept = findOldestKept(extents, listing, retention, nowMs)
  const oldestKeptId = oldestKept?.generation.id ?? 0
  const writers = listWriters(extents)
  const hasExpired = (id: number): boolean =>
    id < oldestKeptId && (owner === undefined || mayExpire(owner.cluster, writers.get(id), owner))
  if (listing.generations.some(({ id }) => hasExpired(id))) {
    const kept = extents.filter(({ generation }) => generation.id >= oldestKeptId)
    await requireIntactGeneration(archive, kept, signal)
  }
  const files = listFiles(listing)
  const ids = [...new Set(files.map(({ generation }) => generation))]
  const generations = ids.filter((id) => hasExpired(id) || listing.names.includes(deletionMarkerName(id)))
  // Once a generation is committed, no other base can be committed for it, and a request for it is fulfilled.
  const bases = new Map(extents.map(({ generation, first }) => [generation.id, first.base]))
  const isLeftOver = ({ name, generation }: ArchiveFile): boolean =>
    /-base-|-requested/.test(name) && bases.has(generation) && bases.get(generation) !== name
  const selected = files.filter((file) => generations.includes(file.generation) || isLeftOver(file))
  const newest = extents.at(-1)
  assert(!selected.some(({ name }) => name === newest?.first.base), 'the newest base stays', newest?.generation.id)
  return { generations, files: selected, oldestKept: generations.length > 0 ? oldestKept : undefined }
}

/** Needs no free space, and can be repeated after an interruption. */
export async function executeDeletion(archive: Archive, { generations, files }: Deletion): Promise<void> {
  for (const { name, generation } of files) if (!generations.includes(generation)) await archive.remove(name)
  for (const id of generations) {
    const marker = deletionMarkerName(id)
    const names = files.filter(({ name, generation }) => generation === id && name !== marker).map(({ name }) => name)
    const mark = (): Promise<boolean> =>
      archive.write(marker, Buffer.alloc(0)).then(
        () => true,
        () => false,
      )
    // A full disk or bucket may reject even an empty marker until some files are gone. The base sorts last and is the
    // largest file, so it goes first. If the store is down instead, `remove` reports that.
    let isMarked = await mark()
    for (const name of names.toReversed()) {
      await archive.remove(name)
      if (!isMarked) isMarked = await mark()
    }
    await archive.remove(marker)
  }
}

/** Returns the ids of the generations that it deleted. */
export async function applyRetention(
  archive: Archive,
  retention: Retention,
  nowMs: number,
  signal?: AbortSignal,
): Promise<readonly number[]> {
  const deletion = await planDeletion(archive, retention, nowMs, signal)
  await executeDeletion(archive, deletion)
  return deletion.generations
}

/**
 * Deletes the generations that the cluster named by `--take-over` has in other branches, once the owner's branch alone satisfies the
 * retention. A branch that was written after the oldest point to keep may be in use, and stays whole. The owner's own origin
 * permits no deletion there, because a clone has the same.
 */
export async function* expireOtherBranches(
  root: Archive,
  own: Archive,
  retention: Retention & { readonly owner: Owner },
  nowMs: number,
  signal?: AbortSignal,
): AsyncGenerator<{ readonly location: string; readonly generations: readonly number[] }> {
  const { owner } = retention
  const others = (await listBranches(root)).filter(({ location }) => location !== own.location)
  if (others.length === 0) return
  const kept = await readExtents(own)
  const oldestKept = findOldestKept(kept.extents, kept.listing, retention, nowMs)
  if (oldestKept === undefined) return
  for (const archive of others) {
    const { extents, listing } = await readExtents(archive)
    if (extents.some(({ last }) => last.timeMs > oldestKept.first.timeMs)) continue
    const owned = [...listWriters(extents)].filter(([, writer]) => writer.clusterId === owner.takeOver)
    const files = listFiles(listing)
    const interrupted = files.filter(({ name, generation }) => name === deletionMarkerName(generation))
    const generations = [...interrupted.map(({ generation }) => generation), ...owned.map(([id]) => id)]
    if (generations.length === 0) continue
    await requireIntactGeneration(own, kept.extents, signal)
    const selected = files.filter(({ generation }) => generations.includes(generation))
    await executeDeletion(archive, { generations, files: selected, oldestKept })
    yield { location: archive.location, generations }
  }
}

function listWriters(extents: readonly GenerationExtent[]): Map<number, ArchivedWriter> {
  const abandoned = new Set(extents.flatMap(({ first }) => first.abandoned ?? []))
  return new Map(
    extents.map(({ first, last }) => [
      first.generation,
      { ...first, logEnd: last.logEnd, isAbandoned: abandoned.has(first.history) },
    ]),
  )
}

function findOldestKept(
  extents: readonly GenerationExtent[],
  listing: Listing,
  { generations: count, ms }: Retention,
  nowMs: number,
): GenerationExtent | undefined {
  const byCount = count === undefined ? undefined : findOldestByCount(extents, listing, count)
  return byCount ?? (ms === undefined ? undefined : findOldestByAge(extents, nowMs - ms, nowMs))
}

/** Deletes generations that the operator has given up, and finishes any deletion that was interrupted. */
export async function deleteGenerations(archive: Archive, ids: readonly number[]): Promise<void> {
  const all = listFiles(await archive.list())
  const marked = all.filter(({ name, generation }) => name === deletionMarkerName(generation))
  const generations = [...marked.map(({ generation }) => generation), ...ids]
  const files = all.filter(({ generation }) => generations.includes(generation))
  await executeDeletion(archive, { generations, files, oldestKept: undefined })
}

/** Deletes the bases that were saved for a generation that does not exist. The caller must not be saving a base. */
export async function deleteUncommittedBases(archive: Archive): Promise<void> {
  const listing = await archive.list()
  const newestId = listing.generations.at(-1)?.id ?? 0
  for (const { name, generation } of listFiles(listing))
    if (generation > newestId && name.includes('-base-')) await archive.remove(name)
}

function listFiles({ names }: Listing): ArchiveFile[] {
  return names.flatMap((name) => {
    const parsed = parseFileName(name)
    return parsed === undefined ? [] : [{ name, generation: parsed.generation }]
  })
}

/**
 * The generations of a replaced cluster are kept until the current cluster has enough of its own, and at least two. An
 * archiver that takes over the wrong archive, or whose cluster was wiped, therefore deletes nothing at first.
 */
function findOldestByCount(
  extents: readonly GenerationExtent[],
  listing: Listing,
  count: number,
): GenerationExtent | undefined {
  const own = extents.slice(extents.findLastIndex(({ last }, index) => isReplaced(last, extents[index + 1]?.first)) + 1)
  // A gap in the IDs shows that the current cluster had earlier generations, which have expired.
  const followsDirectly = listing.generations.some(({ id }) => id + 1 === own[0]?.generation.id)
  const isFirstOwn = own.length < 2 && own.length < extents.length && followsDirectly
  return isFirstOwn ? undefined : own.at(-count)
}

/** A cluster that was wiped or restored can keep its ID, but starts another history at a lower revision. */
function isReplaced(end: SegmentHeader, next: SegmentHeader | undefined): boolean {
  if (next === undefined) return false
  return next.clusterId !== end.clusterId || (next.history !== end.history && next.revision < end.revision)
}

/**
 * Returns the last generation that began before the cutoff. The search ends at the first generation that began after
 * the cutoff, so that a later generation from a slow clock does not expire recent ones.
 */
function findOldestByAge(
  extents: readonly GenerationExtent[],
  cutoffMs: number,
  nowMs: number,
): GenerationExtent | undefined {
  const recentAt = extents.findIndex(({ first }) => cutoffMs < first.timeMs && first.timeMs <= nowMs)
  return extents.slice(0, recentAt < 0 ? undefined : recentAt).findLast(({ first }) => first.timeMs <= cutoffMs)
}

/** @throws Error unless one of these generations passes a verification */
export async function requireIntactGeneration(
  archive: Archive,
  kept: readonly GenerationExtent[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const problems: string[] = []
  // The newest generation is usually the shortest.
  for (const { generation } of kept.toReversed()) {
    const { damage } = await verifyGeneration(archive, generation, { signal })
    if (damage.length === 0) return
    problems.push(...damage.map(({ message }) => message))
  }
  throw new Error(`nothing is deleted, because no intact generation would remain: ${problems.join('. ')}`)
}
