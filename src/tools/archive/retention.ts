/** Deletes old generations, and the files that interrupted archivers left behind. */

import { parseLongDuration } from '../../base/human-time.ts'
import { type Archive, deletionMarkerName, parseFileName } from './archive.ts'
import { type GenerationExtent, listExtents } from './chain.ts'
import { verifyBase } from './verify.ts'

/** How many generations to keep, or how far back a restore must stay possible. With neither, everything is kept. */
export interface Retention {
  readonly generations?: number
  readonly ms?: number
}

/** Parses a count such as `7`, where 0 keeps everything, or a duration such as `7d`. */
export function parseRetention(text: string): Retention {
  if (/^\d+$/.test(text)) return Number(text) === 0 ? {} : { generations: Number(text) }
  const ms = parseLongDuration(text)
  if (ms === undefined || ms === 0) throw new Error('want a number of bases such as 7, or a duration such as 72h or 7d')
  return { ms }
}

/**
 * Another cluster's generations are kept until the current cluster has enough of its own, and at least two. An archiver
 * that is pointed at the wrong archive therefore deletes nothing at first. The same holds if the archivers of two
 * clusters write to one archive alternately.
 */
function findOldestByCount(extents: readonly GenerationExtent[], count: number): GenerationExtent | undefined {
  const clusterId = extents.at(-1)?.first.clusterId
  const own = extents.slice(extents.findLastIndex(({ first }) => first.clusterId !== clusterId) + 1)
  return own.length < 2 ? undefined : own.at(-count)
}

/**
 * Never deletes the newest generation. Returns the ids of the generations that it deleted.
 * @throws ArchiveDamaged, without deleting anything, if the oldest base that would remain is damaged
 */
export async function applyRetention(
  archive: Archive,
  { generations, ms }: Retention,
  nowMs: number,
): Promise<number[]> {
  const { extents, listing } = await listExtents(archive)
  const byCount = generations === undefined ? undefined : findOldestByCount(extents, generations)
  const byAge = ms === undefined ? undefined : extents.findLast(({ first }) => first.timeMs <= nowMs - ms)
  const replacement = byCount ?? byAge
  const oldestKept = replacement?.generation.id ?? 0
  const { names } = listing
  if (replacement !== undefined && replacement !== extents[0]) await verifyBase(archive, replacement.first, names)
  const files = names.flatMap((name) => {
    const parsed = parseFileName(name)
    return parsed === undefined ? [] : [{ name, ...parsed }]
  })
  const isExpired = (id: number): boolean => id < oldestKept || names.includes(deletionMarkerName(id))
  const expired = [...new Set(files.map(({ generation }) => generation))].filter(isExpired)
  const remove = (name: string): Promise<void> => archive.store.remove(archive.location + name)
  for (const id of expired) {
    const marker = deletionMarkerName(id)
    await archive.store.create(archive.location + marker, Buffer.from('This generation is being deleted.\n'))
    for (const { name, generation } of files) if (generation === id && name !== marker) await remove(name)
    await remove(marker)
  }
  // Once a generation is committed, no other base can be committed for it.
  const bases = new Map(extents.map(({ generation, first }) => [generation.id, first.base]))
  for (const { name, generation } of files) {
    const isLeftOver = name.includes('-base-') && bases.has(generation) && bases.get(generation) !== name
    if (isLeftOver && !expired.includes(generation)) await remove(name)
  }
  return expired
}
