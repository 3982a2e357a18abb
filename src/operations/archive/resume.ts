/** Decides whether a starting archiver may write to an archive, and where it continues. */
import { realClock, sleep } from '../../platform/io/clock.ts'
import { type Archive, ArchiveDamaged, type Generation, StoreUnavailable, segmentName } from './archive.ts'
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

/** `--take-over` names the previous owner. It can therefore stay in a configuration, without allowing a later mistake. */
export function otherClusterError(archive: Archive, owner: string, clusterId: string): OtherCluster {
  return new OtherCluster(
    `${archive.location} is the archive of cluster ${owner}, but --endpoints is cluster ${clusterId}: correct --to or ` +
      `--endpoints. If this cluster replaces the other one, as after a restore, add --take-over ${owner}`,
  )
}

/**
 * Waits to see that no other archiver writes to the archive. The time of the last segment cannot show that, because it comes
 * from another machine's clock.
 * @throws OtherCluster
 */
export async function requireSilence(archive: Archive, silenceMs: number, signal: AbortSignal): Promise<void> {
  const readLastName = async (): Promise<string | undefined> => {
    const newest = (await archive.list()).generations.at(-1)
    return newest && segmentName(newest.id, newest.segments.at(-1) ?? 0)
  }
  const before = await readLastName()
  await sleep(realClock, silenceMs, signal)
  signal.throwIfAborted()
  if ((await readLastName()) === before) return
  throw new OtherCluster(
    `another cluster's archiver still writes to ${archive.location}: give this cluster a location of its own, or stop that archiver`,
  )
}
