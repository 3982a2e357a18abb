/** Searches a series of snapshots and an archive for the latest backup. */
import { dirname } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import { formatTime } from '../../base/human-time.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { defaultRevisionBump } from '../../state/mvcc/revision-bump.ts'
import { Archive } from '../archive/archive.ts'
import { type GenerationExtent, readExtents } from '../archive/chain.ts'
import { defaultStoreFlags, openSnapshotStore } from '../backup/snapshot-store.ts'
import { describeSnapshot, listSnapshots } from '../retention/catalog.ts'
import { hasRaisedRevision } from '../retention/lineage.ts'
import { type Backup, chooseBackup, type UnreadableBackup } from './choose-backup.ts'

export interface SearchOptions {
  /** A name with `{time}`, or ''. */
  readonly snapshots: string
  /** The archive's location, or ''. */
  readonly archive: string
  readonly identityFiles: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  readonly logger: Logger
}

export interface LatestBackup {
  readonly name: string
  /** Set if the backup is the end of this generation of the archive. Otherwise `name` is a snapshot. */
  readonly generation?: number
  /** The highest revision in the target, plus the usual bump. */
  readonly minRevision: number
}

type Found = (Backup & Pick<LatestBackup, 'generation'>) | (UnreadableBackup & { readonly revision: number })

/**
 * Returns undefined only if the target was listed and has no backup.
 * @throws Error if the target cannot be listed, or an unreadable file could change the choice
 */
export async function findLatestBackup(options: SearchOptions): Promise<LatestBackup | undefined> {
  const { snapshots, archive, logger } = options
  const found = await searchTarget(options)
  const unreadable = found.filter((each) => 'problem' in each)
  const choice = chooseBackup(
    found.filter((each) => 'memberIds' in each),
    unreadable,
  )
  if (choice === undefined) {
    logger.warn('the target has no backup; starting an empty cluster', { snapshots, archive })
    return undefined
  }
  const toFields = ({ name, revision, toMs }: Backup) => ({ backup: name, revision, time: formatTime(toMs) })
  for (const { name, problem } of unreadable)
    logger.warn('an older backup cannot be read', { backup: name, error: problem })
  for (const backup of choice.passedOver)
    logger.warn('passing over a newer backup, because its cluster was reinstalled without a restore', toFields(backup))
  logger.info('restoring the latest backup', toFields(choice.chosen))
  return { ...choice.chosen, minRevision: exceedAll(found) }
}

/** Returns `LatestBackup.minRevision` for a restore that names its own point. */
export async function findMinRevision(options: SearchOptions): Promise<number> {
  return exceedAll(await searchTarget(options))
}

function exceedAll(found: readonly Found[]): number {
  return Math.max(0, ...found.map(({ revision }) => revision)) + defaultRevisionBump
}

async function searchTarget(options: SearchOptions): Promise<Found[]> {
  try {
    return [...(await searchSnapshots(options)), ...(await searchArchive(options))]
  } catch (cause) {
    const target = [options.snapshots, options.archive].filter((name) => name !== '').join(' and ')
    throw new Error(
      `the search of ${target} failed: ${errorMessage(cause)}. The cluster starts once the bucket or directory exists, ` +
        'and members may list and read it. To start empty instead, unset restore.from',
      { cause },
    )
  }
}

async function searchSnapshots({ snapshots, identityFiles, environment }: SearchOptions): Promise<Found[]> {
  if (snapshots === '') return []
  const store = await openSnapshotStore(snapshots, defaultStoreFlags, environment)
  const found: Found[] = []
  for (const { name, timeMs } of await listSnapshots(store, snapshots)) {
    const listed = { name, fromMs: timeMs, toMs: timeMs }
    try {
      const description = await describeSnapshot(store, name, identityFiles)
      found.push({ ...listed, ...description, isRaised: hasRaisedRevision(description) })
    } catch (error) {
      found.push({ ...listed, revision: 0, problem: errorMessage(error) })
    }
  }
  return found
}

/** Returns one backup for each cluster, and the generations whose damage hides how far a cluster got. */
async function searchArchive({ archive: location, identityFiles, environment }: SearchOptions): Promise<Found[]> {
  if (location === '') return []
  const archive = await Archive.open(location, defaultStoreFlags, environment, identityFiles)
  if (await isUnusedDirectory(archive)) return []
  const { extents, damage } = await readExtents(archive)
  const found: Found[] = []
  for (const extent of extents) {
    const own = extents.filter(({ first }) => first.clusterId === extent.first.clusterId)
    if (extent === own.at(-1)) found.push(await describeCluster(archive, own[0] ?? extent, extent, identityFiles))
  }
  for (const { generation: id, message: problem } of damage) {
    const before = extents.findLast(({ generation }) => generation.id <= id)?.first
    const after = extents.find(({ generation }) => generation.id > id)?.first
    const [fromMs, toMs] = [before?.timeMs ?? 0, (after?.timeMs ?? Number.POSITIVE_INFINITY) - 1]
    found.push({ name: nameGeneration(archive, id), fromMs, toMs, revision: 0, problem })
  }
  return found
}

/** The archiver creates its directory. A missing parent is a missing volume, and must not pass for an empty one. */
async function isUnusedDirectory({ isRemote, location }: Archive): Promise<boolean> {
  if (isRemote || (await realFiles.stat(location)) !== undefined) return false
  return (await realFiles.stat(dirname(location))) !== undefined
}

async function describeCluster(
  archive: Archive,
  { first }: GenerationExtent,
  { generation, last }: GenerationExtent,
  identityFiles: readonly string[],
): Promise<Found> {
  const listed = {
    name: nameGeneration(archive, generation.id),
    fromMs: first.timeMs,
    toMs: last.timeMs,
    revision: last.revision,
  }
  try {
    // Unlike the base, segment 0 names the key that is needed.
    await (await archive.readSegment(generation, 0)).records()
    const { memberIds, appliedIndex } = await describeSnapshot(
      archive.store,
      archive.location + last.base,
      identityFiles,
    )
    const isRaised = hasRaisedRevision({ revision: first.revision, appliedIndex })
    return { ...listed, generation: generation.id, memberIds, isRaised }
  } catch (error) {
    return { ...listed, problem: errorMessage(error) }
  }
}

function nameGeneration({ location }: Archive, id: number): string {
  return `generation ${id} of ${location}`
}
