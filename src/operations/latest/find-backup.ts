/** Searches a series of snapshots and an archive for the latest backup. */
import { dirname } from 'node:path'
import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { formatTime } from '../../base/human-time.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { defaultRevisionBump } from '../../state/mvcc/revision-bump.ts'
import { Archive } from '../archive/archive.ts'
import { type Branch, describeGeneration, nameGeneration, readBranches } from '../archive/branches.ts'
import type { GenerationExtent } from '../archive/chain.ts'
import { defaultStoreFlags, isCold, openSnapshotStore } from '../backup/snapshot-store.ts'
import { AmbiguousBackups, type Choice, chooseLatest, descendsFrom } from '../lineage/lineage.ts'
import type { Backup, Standing, UnreadableBackup } from '../lineage/records.ts'
import { describeSnapshot, listSnapshots } from '../retention/catalog.ts'

export interface SearchOptions {
  /** A name with `{time}`, or ''. */
  readonly snapshots: string
  /** The archive's location, or ''. */
  readonly archive: string
  readonly identityFiles: readonly string[]
  readonly environment: NodeJS.ProcessEnv
}

export interface FoundBackup extends Backup {
  /** Set if the backup is the end of this generation of an archive's branch. Otherwise `name` is a snapshot. */
  readonly generation?: { readonly location: string; readonly id: number }
}

export interface Target {
  readonly backups: readonly FoundBackup[]
  readonly unreadable: readonly UnreadableBackup[]
  /** The highest revision in the target, plus the usual bump. */
  readonly minRevision: number
}

type Found = FoundBackup | (UnreadableBackup & { readonly revision: number })

/**
 * Returns undefined only if the target has no backup.
 * @throws Error if the choice is in doubt
 */
export function findLatestBackup(target: Target, logger: Logger): FoundBackup | undefined {
  const choice = chooseOrAdvise(target)
  if (choice === undefined) {
    assert(target.backups.length + target.unreadable.length === 0, 'only an empty target has no latest backup')
    return undefined
  }
  const toFields = ({ name, revision, toMs }: Backup) => ({ backup: name, revision, time: formatTime(toMs) })
  for (const { name, problem } of target.unreadable)
    logger.warn('an older backup cannot be read', { backup: name, error: problem })
  for (const backup of choice.others)
    logger.info('passing over a cluster that was replaced, was a copy, or never had keys', toFields(backup))
  logger.info('restoring the latest backup', toFields(choice.chosen))
  return choice.chosen
}

function chooseOrAdvise({ backups, unreadable }: Target): Choice<FoundBackup> | undefined {
  try {
    return chooseLatest(backups, unreadable)
  } catch (cause) {
    if (!(cause instanceof AmbiguousBackups)) throw cause
    const advice = 'Set restore.from to one snapshot, or to ARCHIVE#ID with restore.toTime=latest'
    throw new Error(`${cause.message}. ${advice}`, { cause })
  }
}

/** Returns the series and the archive that a backup belongs to, if it is named as the chart names backups. */
export function locateTarget(name: string): Pick<SearchOptions, 'snapshots' | 'archive'> | undefined {
  const [, prefix] = /^(.*)-(?:\d{8}T\d{6}Z\.db(?:\.age)?|archive(?:\/branch-[\da-f-]+)?\/?)$/.exec(name) ?? []
  return prefix === undefined ? undefined : { snapshots: `${prefix}-{time}.db`, archive: `${prefix}-archive` }
}

/**
 * Describes every backup in a target, and writes nothing.
 * @throws Error if the target cannot be listed
 */
export async function searchTarget(options: SearchOptions): Promise<Target> {
  try {
    const found = [...(await searchSnapshots(options)), ...(await searchArchive(options))]
    return {
      backups: found.filter((each): each is FoundBackup => !('problem' in each)),
      unreadable: found.filter((each) => 'problem' in each),
      minRevision: Math.max(0, ...found.map(({ revision }) => revision)) + defaultRevisionBump,
    }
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
      found.push({ ...listed, ...description })
    } catch (error) {
      found.push({ ...listed, revision: 0, problem: errorMessage(error), isCold: isCold(error) })
    }
  }
  return found
}

/** Returns one backup for each generation, and the generations whose damage hides how far a cluster got. */
async function searchArchive({ archive: location, identityFiles, environment }: SearchOptions): Promise<Found[]> {
  if (location === '') return []
  const archive = await Archive.open(location, defaultStoreFlags, environment, identityFiles)
  if (await isUnusedDirectory(archive)) return []
  const branches = await readBranches(archive)
  const found: Found[] = []
  for (const branch of branches)
    found.push(...(await describeBranch(branch, identityFiles)), ...dateDamage(branch, branches))
  return found
}

/** A damaged generation can reach up to the next one, or else to the first generation of a cluster that took its place. */
function dateDamage({ archive, extents, damage }: Branch, branches: readonly Branch[]): Found[] {
  const elsewhere = branches.flatMap((each) => (each.archive === archive ? [] : each.extents.slice(0, 1)))
  return damage.map((error) => {
    const id = error.generation
    const before = extents.findLast(({ generation }) => generation.id <= id)
    const isSuccessor = ({ first }: GenerationExtent): boolean =>
      before === undefined
        ? archive === branches[0]?.archive && isCold(error)
        : descendsFrom(first, before.first) && first.timeMs > before.last.timeMs
    const after = extents.find(({ generation }) => generation.id > id) ?? elsewhere.find(isSuccessor)
    const [fromMs, toMs] = [before?.first.timeMs ?? 0, (after?.first.timeMs ?? Number.POSITIVE_INFINITY) - 1]
    return {
      name: nameGeneration(archive, id),
      fromMs,
      toMs,
      revision: 0,
      problem: error.message,
      isCold: isCold(error),
    }
  })
}

/** The archiver creates its directory. A missing parent is a missing volume, and must not pass for an empty one. */
async function isUnusedDirectory({ isRemote, location }: Archive): Promise<boolean> {
  if (isRemote || (await realFiles.stat(location)) !== undefined) return false
  return (await realFiles.stat(dirname(location))) !== undefined
}

/** The headers of releases before 0.6 name no members. Such a generation takes them from its cluster's newest base. */
async function describeBranch({ archive, extents }: Branch, identityFiles: readonly string[]): Promise<Found[]> {
  const found: Found[] = []
  const byCluster = new Map<string, Pick<Backup, 'memberIds' | 'appliedIndex'>>()
  for (const extent of extents.toReversed()) {
    const { generation, first } = extent
    const backup = {
      ...describeGeneration(archive, extent),
      generation: { location: archive.location, id: generation.id },
    }
    try {
      const known = first.memberIds === undefined ? byCluster.get(first.clusterId) : backup
      const { memberIds, appliedIndex } = known ?? (await describeBase(archive, extent, identityFiles))
      byCluster.set(first.clusterId, { memberIds, appliedIndex })
      found.push({ ...backup, memberIds, appliedIndex })
    } catch (error) {
      found.push({ ...backup, problem: errorMessage(error), isCold: isCold(error) })
    }
  }
  return found.reverse()
}

async function describeBase(
  archive: Archive,
  { generation, first }: GenerationExtent,
  identityFiles: readonly string[],
): Promise<Standing> {
  // Unlike the base, segment 0 names the key that is needed.
  await (await archive.readSegment(generation, 0)).records()
  return describeSnapshot(archive.store, archive.location + first.base, identityFiles)
}
