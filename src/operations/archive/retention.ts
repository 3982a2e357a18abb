/**
 * Deletes old generations, and the files that interrupted archivers left behind. The archiver does this every ten minutes, so each
 * rule reads only the generations that it needs.
 */

import { assert } from '../../base/assert.ts'
import { parseLongDuration } from '../../base/human-time.ts'
import { mayExpire, type TakeOver } from '../lineage/ownership.ts'
import type { Writer } from '../lineage/records.ts'
import {
  type Archive,
  ArchiveDamaged,
  deletionMarkerName,
  type Generation,
  type GenerationFiles,
  parseFileName,
  StoreUnavailable,
  segmentName,
} from './archive.ts'
import { listBranches } from './branches.ts'
import type { GenerationExtent } from './chain.ts'
import { Inventories, Inventory } from './inventory.ts'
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
  /** The files in the other generations that nothing refers to. */
  readonly leftovers: readonly string[]
  /** Segment 0 of the oldest generation that remains, if any expires. */
  readonly oldestKept: SegmentHeader | undefined
}

/**
 * Never selects the newest generation.
 * @throws Error if every generation that would remain is damaged
 */
export async function planDeletion(
  inventory: Inventory,
  retention: Retention,
  nowMs: number,
  signal?: AbortSignal,
): Promise<Deletion> {
  const { ids } = inventory
  const isWithinCount = retention.ms === undefined && ids.length <= (retention.generations ?? 0)
  const oldestKept = isWithinCount ? undefined : await findOldestKept(inventory, retention, nowMs)
  const oldestKeptId = oldestKept?.generation ?? 0
  const expired: number[] = []
  for (const id of ids.filter((id) => id < oldestKeptId)) {
    signal?.throwIfAborted()
    if ((await mayDelete(inventory, id, retention.owner)) && (await isPresent(inventory, id))) expired.push(id)
  }
  assert(!expired.includes(ids.at(-1) ?? 0), 'the newest generation stays', oldestKeptId)
  const generations = [...expired, ...(await inventory.findInterruptedDeletions())].sort((a, b) => a - b)
  const leftovers: string[] = []
  for (const id of inventory.idsToSweep)
    if (!generations.includes(id)) leftovers.push(...(await findLeftovers(inventory, id)))
  // Files may have been damaged or replaced since an earlier round read them.
  if (expired.length + leftovers.length > 0 && inventory.forgetEarlierHeaders())
    return planDeletion(inventory, retention, nowMs, signal)
  if (expired.length > 0) await requireIntactFrom(inventory, oldestKeptId, signal)
  return { generations, leftovers, oldestKept: generations.length > 0 ? oldestKept : undefined }
}

/** False once the deletion has begun. An ID also stays listed while it has a file that the archiver did not create. */
async function isPresent(inventory: Inventory, id: number): Promise<boolean> {
  if (await inventory.isBeingDeleted(id)) return false
  return (await inventory.listOtherNames(id)).some(isOwnFile) || (await inventory.listFiles(id)).segments.length > 0
}

async function mayDelete(inventory: Inventory, id: number, owner: Owner | undefined): Promise<boolean> {
  if (owner === undefined) return true
  const first = await inventory.readFirst(id)
  if (first instanceof StoreUnavailable) return false
  if (first instanceof ArchiveDamaged) return mayExpire(owner.cluster, undefined, owner)
  // Each further fact costs more requests, and can only forbid the deletion.
  if (!mayExpire(owner.cluster, first, owner)) return false
  const writer = { ...first, isAbandoned: await mayBeAbandoned(inventory, first) }
  if (!mayExpire(owner.cluster, writer, owner)) return false
  return mayExpire(owner.cluster, { ...writer, logEnd: (await inventory.readLast(first)).logEnd }, owner)
}

/** Only the generations after a history can record that it was abandoned. A failed request may hide that record. */
async function mayBeAbandoned(inventory: Inventory, { history }: SegmentHeader): Promise<boolean> {
  for (const id of inventory.ids.toReversed()) {
    const later = await inventory.readFirst(id)
    if (later instanceof StoreUnavailable) return true
    if (later instanceof ArchiveDamaged) continue
    if (later.abandoned?.includes(history)) return true
    if (later.history === history) break
  }
  return false
}

/** Once a generation is committed, no other base can be committed for it, and a request for it is fulfilled. */
async function findLeftovers(inventory: Inventory, id: number): Promise<string[]> {
  const names = (await inventory.listOtherNames(id)).filter((name) => /-base-|-requested/.test(name) && isOwnFile(name))
  if (names.length < 2) return []
  const first = await inventory.readFirst(id)
  return first instanceof ArchiveDamaged ? [] : names.filter((name) => name !== first.base)
}

export async function countFiles(inventory: Inventory, { generations, leftovers }: Deletion): Promise<number> {
  let count = leftovers.length
  for (const id of generations) count += nameOwnFiles(await inventory.listFiles(id)).length
  return count
}

/** Needs no free space, and can be repeated after an interruption. */
export async function executeDeletion(
  inventory: Inventory,
  { generations, leftovers }: Omit<Deletion, 'oldestKept'>,
): Promise<void> {
  const { archive } = inventory
  for (const name of leftovers) await archive.remove(name)
  for (const id of generations) {
    const marker = deletionMarkerName(id)
    const names = nameOwnFiles(await inventory.listFiles(id)).filter((name) => name !== marker)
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
  inventories = new Inventories(),
): Promise<readonly number[]> {
  const inventory = await inventories.refresh(archive)
  const deletion = await planDeletion(inventory, retention, nowMs, signal)
  await executeDeletion(inventory, deletion)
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
  inventories = new Inventories(),
): AsyncGenerator<{ readonly location: string; readonly generations: readonly number[] }> {
  const { owner } = retention
  const others = (await listBranches(root)).filter(({ location }) => location !== own.location)
  if (others.length === 0) return
  const kept = await inventories.refresh(own)
  for (const archive of others) {
    const other = await inventories.refresh(archive)
    if (owner.takeOver === undefined && (await other.findInterruptedDeletions()).length === 0) continue
    const oldestKept = await findOldestKept(kept, retention, nowMs)
    if (oldestKept === undefined) return
    if ((await selectTakenOver(other, owner, oldestKept)).length === 0) continue
    await requireIntactFrom(kept, 0, signal)
    // Another archiver may write to that branch, so the deletion relies on nothing that an earlier round has read.
    const current = await Inventory.takeWhole(archive)
    const generations = await selectTakenOver(current, owner, oldestKept)
    await executeDeletion(current, { generations, leftovers: [] })
    if (generations.length > 0) yield { location: archive.location, generations }
  }
}

/** Selects nothing in a branch that was written after `oldestKept` began. */
async function selectTakenOver(branch: Inventory, owner: Owner, oldestKept: SegmentHeader): Promise<number[]> {
  const isRecent = ({ timeMs }: SegmentHeader): boolean => timeMs > oldestKept.timeMs
  const writers: SegmentHeader[] = []
  for await (const first of branch.readFirsts('newest first')) {
    if (isRecent(first)) return []
    writers.push(first)
  }
  const owned = writers.filter((writer) => writer.clusterId === owner.takeOver).map(({ generation }) => generation)
  const selected = [...(await branch.findInterruptedDeletions()), ...owned.toReversed()]
  if (selected.length === 0) return []
  for (const first of writers) if (isRecent(await branch.readLast(first))) return []
  return selected
}

async function findOldestKept(
  inventory: Inventory,
  { generations: count, ms }: Retention,
  nowMs: number,
): Promise<SegmentHeader | undefined> {
  const byCount = count === undefined ? undefined : await findOldestByCount(inventory, count)
  return byCount ?? (ms === undefined ? undefined : findOldestByAge(inventory, nowMs - ms, nowMs))
}

/** Deletes generations that the operator has given up, and finishes any deletion that was interrupted. */
export async function deleteGenerations(archive: Archive, ids: readonly number[]): Promise<void> {
  const inventory = await Inventory.take(archive)
  const marked: number[] = []
  for (const id of inventory.ids) if (await inventory.isBeingDeleted(id)) marked.push(id)
  await executeDeletion(inventory, { generations: [...marked, ...ids], leftovers: [] })
}

/** Deletes the bases that were saved for a generation that does not exist. The caller must not be saving a base. */
export async function deleteUncommittedBases(archive: Archive): Promise<void> {
  const inventory = await Inventory.take(archive)
  const newestId = (await inventory.findNewestGeneration())?.id ?? 0
  for (const id of inventory.ids.filter((id) => id > newestId))
    for (const name of await inventory.listOtherNames(id))
      if (name.includes('-base-') && isOwnFile(name)) await archive.remove(name)
}

/** A file that the archiver did not create is never deleted. */
function isOwnFile(name: string): boolean {
  return parseFileName(name) !== undefined
}

function nameOwnFiles({ id, segments, otherNames }: GenerationFiles): string[] {
  return [...segments.map((number) => segmentName(id, number)), ...otherNames.filter(isOwnFile)]
}

/**
 * The generations of a replaced cluster are kept until the current cluster has enough of its own, and at least two. An
 * archiver that takes over the wrong archive, or whose cluster was wiped, therefore deletes nothing at first.
 */
async function findOldestByCount(inventory: Inventory, count: number): Promise<SegmentHeader | undefined> {
  const own: SegmentHeader[] = []
  for await (const first of inventory.readFirsts('newest first')) {
    const next = own.at(-1)
    if (next !== undefined && (await isReplaced(inventory, first, next))) {
      // A gap in the IDs shows that the current cluster had earlier generations, which have expired.
      if (own.length < 2 && inventory.ids.includes(next.generation - 1)) return undefined
      break
    }
    own.push(first)
    if (own.length >= Math.max(2, count)) break
  }
  return own[count - 1]
}

/** A cluster that was wiped or restored can keep its ID, but starts another history at a lower revision. */
async function isReplaced(inventory: Inventory, first: SegmentHeader, next: SegmentHeader): Promise<boolean> {
  if (next.clusterId !== first.clusterId) return true
  return next.history !== first.history && next.revision < (await inventory.readLast(first)).revision
}

/**
 * Returns the last generation that began before the cutoff. The search ends at the first generation that began after
 * the cutoff, so that a later generation from a slow clock does not expire recent ones.
 */
async function findOldestByAge(
  inventory: Inventory,
  cutoffMs: number,
  nowMs: number,
): Promise<SegmentHeader | undefined> {
  let oldestKept: SegmentHeader | undefined
  for await (const first of inventory.readFirsts('oldest first')) {
    if (first.timeMs <= cutoffMs) oldestKept = first
    else if (first.timeMs <= nowMs) break
  }
  return oldestKept
}

/** @throws Error unless one of these generations passes a verification */
export function requireIntactGeneration(
  archive: Archive,
  kept: readonly GenerationExtent[],
  signal: AbortSignal | undefined,
): Promise<void> {
  return requireIntact(archive, kept.map(({ generation }) => generation).reverse(), signal)
}

function requireIntactFrom(inventory: Inventory, oldestId: number, signal: AbortSignal | undefined): Promise<void> {
  return requireIntact(inventory.archive, inventory.listNewestFirst(oldestId), signal)
}

/** @param kept the newest first, because that generation is usually the shortest */
async function requireIntact(
  archive: Archive,
  kept: Iterable<Generation> | AsyncIterable<Generation>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const problems: string[] = []
  for await (const generation of kept) {
    const { damage } = await verifyGeneration(archive, generation, { signal })
    if (damage.length === 0) return
    problems.push(...damage.map(({ message }) => message))
  }
  throw new Error(`nothing is deleted, because no intact generation would remain: ${problems.join('. ')}`)
}
