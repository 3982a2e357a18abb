/** Decides whether a starting archiver may write to an archive, and where it continues. */
import { type Archive, ArchiveDamaged, type Generation, StoreUnavailable } from './archive.ts'
import { type GenerationExtent, readExtents, readHeader } from './chain.ts'
import { type SegmentHeader, UnknownFormat } from './segment.ts'

/** The archive belongs to another cluster. */
export class OtherCluster extends Error {
  override readonly name = 'OtherCluster'
}

export interface ArchiveState {
  readonly nextId: number
  /** The archive's cluster, unless no segment is readable. */
  readonly owner: string | undefined
  /** The newest generation whose segment 0 is intact. */
  readonly newest: GenerationExtent | undefined
  /** Damage in the newest generation that is visible without reading all of it. */
  readonly damage: readonly ArchiveDamaged[]
}

/** @throws Error if the store fails, or a newer release wrote the archive, or `recipients` would end its encryption */
export async function readArchiveState(archive: Archive, recipients: readonly string[]): Promise<ArchiveState> {
  const { extents, damage: all, listing } = await readExtents(archive)
  const newestId = listing.generations.at(-1)?.id ?? 0
  const damage = all.filter(({ generation }) => generation === newestId)
  for (const error of damage) if (error instanceof StoreUnavailable || hasUnknownFormat(error)) throw error
  const newest = extents.at(-1)
  const later = listing.generations.filter(({ id }) => id > (newest?.generation.id ?? 0))
  const header = (await findNewestHeader(archive, later)) ?? newest?.first
  if (header?.recipients !== undefined && recipients.length === 0) {
    throw new Error(
      `${archive.location} is encrypted: add --recipient ${header.recipients.join(',')}, ` +
        'or write an unencrypted archive to another location',
    )
  }
  return { nextId: newestId + 1, owner: header?.clusterId, newest, damage }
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

/**
 * The permission names the previous owner. It can therefore stay in a configuration, without allowing a later mistake.
 * @throws OtherCluster
 */
export function checkOwner(archive: Archive, owner: string | undefined, clusterId: string, takeOver?: string): void {
  if (owner === undefined || owner === clusterId || owner === takeOver) return
  throw new OtherCluster(
    `${archive.location} is the archive of cluster ${owner}, but --endpoints is cluster ${clusterId}: correct --to or ` +
      `--endpoints. If this cluster replaces the other one, as after a restore, add --take-over ${owner}`,
  )
}
