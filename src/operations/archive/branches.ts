/**
 * A cluster that may be a copy of an archive's cluster writes to a subdirectory, `branch-ID`, which is an ordinary archive.
 * The archive's own directory counts as the first branch.
 */
import { isCold } from '../backup/snapshot-store.ts'
import type { SelectableBackup } from '../lineage/choices.ts'
import { nameResolutionMs } from '../lineage/inference.ts'
import { descendsFrom } from '../lineage/ownership.ts'
import type { UnreadableBackup, Writer } from '../lineage/records.ts'
import { type Archive, ArchiveDamaged, StoreUnavailable } from './archive.ts'
import { type Extents, type GenerationExtent, readExtents } from './chain.ts'
import { Inventory } from './inventory.ts'

export interface Branch extends Extents {
  readonly archive: Archive
}

export async function listBranches(root: Archive): Promise<Archive[]> {
  const names = (await root.listEntries('branch-')).filter((name) => /^branch-[\da-f-]+$/.test(name))
  return [root, ...names.map((name) => root.subdirectory(name))]
}

/** Returns the root, and then the other branches, the oldest first. */
export async function readBranches(
  root: Archive,
  read: (archive: Archive) => Promise<Extents> = readExtents,
): Promise<Branch[]> {
  const branches: Branch[] = []
  for (const archive of await listBranches(root)) branches.push({ archive, ...(await read(archive)) })
  const startMs = ({ archive, extents }: Branch): number => (archive === root ? 0 : (extents[0]?.first.timeMs ?? 0))
  return branches.sort((a, b) => startMs(a) - startMs(b))
}

/** Omits the middle of each unbroken chain of one origin. It cannot change the choice, and grows with the archive's age. */
export async function readChainEnds(archive: Archive): Promise<Extents> {
  const inventory = await Inventory.take(archive)
  const selected: number[] = []
  const unread = [...inventory.ids]
  for (let id = unread.pop(); id !== undefined; id = unread.pop()) {
    selected.unshift(id)
    const newest = await inventory.readFirst(id)
    if (newest instanceof ArchiveDamaged) continue
    for (const olderId of unread.filter((each) => each >= newest.history)) {
      const older = await inventory.readFirst(olderId)
      if (older instanceof ArchiveDamaged || older.origin?.id !== newest.origin?.id) continue
      unread.length = unread.indexOf(olderId) + 1
      break
    }
  }
  return inventory.readExtents(selected)
}

/** Returns the highest revision in any branch. */
export async function readHighestRevision(root: Archive): Promise<number> {
  const branches = await readBranches(root, readChainEnds)
  return Math.max(0, ...branches.flatMap(({ extents }) => extents.map(({ last }) => last.revision)))
}

/** The name depends on the cluster, so that two archivers of one cluster meet, and one of them exits. */
export function nameBranch(root: Archive, { origin, clusterId }: Writer, taken: readonly Archive[]): Archive {
  for (let number = 1; ; number++) {
    const branch = root.subdirectory(`branch-${origin?.id ?? clusterId}${number === 1 ? '' : `-${number}`}`)
    if (!taken.some(({ location }) => location === branch.location)) return branch
  }
}

function nameGeneration({ location }: Archive, id: number): string {
  return `generation ${id} of ${location}`
}

export function describeGeneration(
  { archive, extents }: Branch,
  { generation, first, last, damage }: GenerationExtent,
): SelectableBackup & Writer {
  const { origin, clusterId, memberIds = [], appliedIndex = 0, base, history } = first
  return {
    name: nameGeneration(archive, generation.id),
    origin,
    clusterId,
    memberIds,
    appliedIndex,
    fromMs: first.timeMs,
    toMs: last.timeMs,
    revision: last.revision,
    logEnd: last.logEnd,
    chain: nameGeneration(archive, history),
    isAbandoned: extents.at(-1)?.first.abandoned?.includes(history) === true,
    baseId: /-base-([\da-f]+)/.exec(base)?.[1],
    hasDamagedEnd: damage !== undefined && !(damage instanceof StoreUnavailable),
    readBytes: () => archive.store.size(archive.location + base),
  }
}

/** A damaged generation can reach up to the next one, or else to the first generation of a cluster that took its place. */
export function dateDamage({ archive, extents, damage }: Branch, branches: readonly Branch[]): UnreadableBackup[] {
  const elsewhere = branches.flatMap((each) => (each.archive === archive ? [] : each.extents.slice(0, 1)))
  return damage.map((error) => {
    const id = error.generation
    const before = extents.findLast(({ generation }) => generation.id <= id)
    const isSuccessor = ({ first }: GenerationExtent): boolean =>
      before === undefined
        ? archive === branches[0]?.archive && isCold(error)
        : descendsFrom(first, before.first) && first.timeMs > before.last.timeMs
    const after = extents.find(({ generation }) => generation.id > id) ?? elsewhere.find(isSuccessor)
    const { timeMs = Number.POSITIVE_INFINITY, history = 0, abandoned, origin } = after?.first ?? {}
    // If the next generation's cluster has lost changes, the damaged one may be from before a reinstallation.
    const endMs =
      origin !== undefined && abandoned !== undefined && history > id ? origin.timeMs - nameResolutionMs : timeMs
    const fromMs = before?.first.timeMs ?? 0
    const toMs = Math.min(timeMs, endMs) - 1
    return {
      name: nameGeneration(archive, id),
      fromMs,
      toMs,
      problem: error.message,
      isCold: isCold(error),
    }
  })
}
