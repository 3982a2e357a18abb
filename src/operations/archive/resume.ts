/** Decides whether a starting archiver may write to an archive, and where it continues. */

import { defined } from '../../base/assert.ts'
import { suggestRecipientFlag } from '../backup/age-keys.ts'
import { placeArchiver, type TakeOver } from '../lineage/ownership.ts'
import type { Writer } from '../lineage/records.ts'
import { type Archive, ArchiveDamaged, type Generation, StoreUnavailable } from './archive.ts'
import { type Branch, listBranches, nameBranch } from './branches.ts'
import { type GenerationExtent, readHeader } from './chain.ts'
import { Inventory } from './inventory.ts'
import { type SegmentHeader, UnknownFormat } from './segment.ts'

/** The archive belongs to another cluster. */
export class OtherCluster extends Error {
  override readonly name = 'OtherCluster'
}

export interface ArchiveState {
  readonly archive: Archive
  readonly nextId: number
  /** The cluster of the newest generation, unless no segment is readable. */
  readonly owner: SegmentHeader | undefined
  /** The newest generation whose segment 0 is intact. */
  readonly newest: GenerationExtent | undefined
  /** Damage in the newest generation that is visible without reading all of it. */
  readonly damage: readonly ArchiveDamaged[]
}

/**
 * Returns the branch to which the cluster's archiver writes. Changes nothing.
 * @param needsNewBranch true if the cluster has contradicted the branch that the records select
 * @throws OtherCluster; Error if the store fails, or a newer release wrote the archive, or `recipients` would end its encryption
 */
export async function findOwnBranch(
  root: Archive,
  cluster: Writer,
  options: TakeOver & { readonly recipients?: readonly string[] },
  needsNewBranch = false,
): Promise<ArchiveState> {
  const states: ArchiveState[] = []
  for (const branch of await readBranchEnds(root)) states.push(await readArchiveState(branch))
  const owners = states.flatMap((state) => {
    const { owner, newest } = state
    return owner === undefined ? [] : [{ ...owner, toMs: Math.max(owner.timeMs, newest?.last.timeMs ?? 0), state }]
  })
  const lastOwner = owners.at(-1)
  if (lastOwner === undefined) return defined(states[0], 'the root is a branch')
  owners.sort((a, b) => a.timeMs - b.timeMs)
  const place = needsNewBranch ? 'new branch' : placeArchiver(cluster, owners, options)
  if (place === 'rejected') throw otherClusterError(root, lastOwner.clusterId, cluster.clusterId)
  const { recipients } = place === 'new branch' ? lastOwner : place
  if (recipients !== undefined && (options.recipients ?? []).length === 0) {
    throw new Error(
      `${root.location} is encrypted: add ${suggestRecipientFlag(recipients)}, ` +
        'or write an unencrypted archive to another location',
    )
  }
  if (place !== 'new branch') return place.state
  const taken = states.filter(({ nextId }) => nextId > 1).map(({ archive }) => archive)
  return { archive: nameBranch(root, cluster, taken), nextId: 1, owner: undefined, newest: undefined, damage: [] }
}

/** Like `readBranches`, but reads only the end of each branch, so that a start does not slow down as the archive grows. */
async function readBranchEnds(root: Archive): Promise<Branch[]> {
  const branches: (Branch & { readonly startMs: number })[] = []
  for (const archive of await listBranches(root)) {
    const inventory = await Inventory.take(archive)
    const oldest = archive === root ? undefined : (await inventory.readFirsts('oldest first').next()).value
    branches.push({ archive, startMs: oldest?.timeMs ?? 0, ...(await inventory.readNewestExtents()) })
  }
  return branches.sort((a, b) => a.startMs - b.startMs)
}

async function readArchiveState({ archive, extents, damage: all, listing }: Branch): Promise<ArchiveState> {
  const newestId = listing.generations.at(-1)?.id ?? 0
  const damage = all.filter(({ generation }) => generation === newestId)
  for (const error of damage) if (error instanceof StoreUnavailable || hasUnknownFormat(error)) throw error
  const newest = extents.at(-1)
  const later = listing.generations.filter(({ id }) => id > (newest?.generation.id ?? 0))
  const owner =
    (await findNewestHeader(archive, later)) ??
    (newest && { ...newest.first, revision: newest.last.revision, logEnd: newest.last.logEnd })
  return { archive, nextId: newestId + 1, owner, newest, damage }
}

/** Every segment names the cluster and the recipients, so damage to segment 0 does not hide them. */
async function findNewestHeader(
  archive: Archive,
  generations: readonly Generation[],
): Promise<SegmentHeader | undefined> {
  for (const generation of generations.toReversed()) {
    for (const number of generation.segments.toReversed()) {
      const header = await readHeader(archive, generation, number)
      if (header instanceof StoreUnavailable) throw header
      if (!(header instanceof ArchiveDamaged)) return header
    }
  }
  return undefined
}

function hasUnknownFormat(error: unknown): boolean {
  return error instanceof UnknownFormat || (error instanceof Error && hasUnknownFormat(error.cause))
}

/** `--take-over` names the previous owner. It can therefore stay in a configuration, without allowing a later mistake. */
export function otherClusterError(archive: Archive, owner: string, clusterId: string): OtherCluster {
  return new OtherCluster(
    `${archive.location} is the archive of cluster ${owner}, but --endpoints is cluster ${clusterId}: correct --to or ` +
      '--endpoints. If this cluster has come back empty, restore it first: the archive may be the only copy of its data. ' +
      `If this cluster replaces the other one, as after a restore, add --take-over ${owner} (the chart's backup.archive.takeOver)`,
  )
}
