/** Decides whether a starting archiver may write to an archive, and where it continues. */
import { type Archive, type ArchiveDamaged, StoreUnavailable } from './archive.ts'
import { type GenerationExtent, readExtents } from './chain.ts'
import { UnknownFormat } from './segment.ts'

/** The archive belongs to another cluster. */
export class OtherCluster extends Error {
  override readonly name = 'OtherCluster'
}

export interface ArchiveState {
  readonly nextId: number
  /** The newest generation whose segment 0 is intact. It identifies the archive's cluster and recipients. */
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
  if (newest?.first.recipients !== undefined && recipients.length === 0) {
    throw new Error(
      `${archive.location} is encrypted: add --recipient ${newest.first.recipients.join(',')}, ` +
        'or write an unencrypted archive to another location',
    )
  }
  return { nextId: newestId + 1, newest, damage }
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
