/** Searches a series of snapshots and an archive for the latest backup. */
import { dirname } from 'node:path'
import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { formatTime } from '../../base/human-time.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { defaultRevisionBump } from '../../state/mvcc/types/revision-bump.ts'
import { Archive } from '../archive/archive.ts'
import { type Branch, dateDamage, describeGeneration, readBranches, readChainEnds } from '../archive/branches.ts'
import type { GenerationExtent } from '../archive/chain.ts'
import { IdentityNeeded } from '../backup/age-file.ts'
import { openSnapshotStore } from '../backup/open-store.ts'
import { defaultStoreFlags, isCold, type StoreFlags } from '../backup/snapshot-store.ts'
import { listChoices, type SelectableBackup } from '../lineage/choices.ts'
import { AmbiguousBackups, type Choice, chooseLatest, type Doubt } from '../lineage/lineage.ts'
import type { Backup, Standing, UnreadableBackup } from '../lineage/records.ts'
import { describeSnapshot, listSnapshots } from '../retention/catalog.ts'

export interface SearchOptions {
  /** A name with `{time}`, or ''. */
  readonly snapshots: string
  /** The archive's location, or ''. */
  readonly archive: string
  readonly identityFiles: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  readonly storeFlags?: StoreFlags
  /** Omits the generations in the middle of each chain, so that the search does not slow down as the archive grows. */
  readonly chainEndsOnly?: boolean
}

export interface FoundBackup extends SelectableBackup {
  /** Set if the backup is the end of this generation of an archive's branch. Otherwise `name` is a snapshot. */
  readonly generation?: { readonly location: string; readonly id: number }
}

export interface Target {
  readonly backups: readonly FoundBackup[]
  readonly unreadable: readonly UnreadableBackup[]
  /** The highest revision in the target, plus the usual bump. */
  readonly minRevision: number
}

type Found = FoundBackup | (UnreadableBackup & { readonly revision?: number })

/**
 * Returns undefined only if the target has no backup.
 * @throws Error if the choice is in doubt
 */
export async function findLatestBackup(target: Target, logger: Logger): Promise<FoundBackup | undefined> {
  const choice = await chooseOrAdvise(target)
  if (choice === undefined) {
    assert(target.backups.length + target.unreadable.length === 0, 'only an empty target has no latest backup')
    return undefined
  }
  const toFields = ({ name, revision, toMs }: Backup) => ({ backup: name, revision, time: formatTime(toMs) })
  for (const { name, problem } of target.unreadable)
    logger.warn('an older backup cannot be read', { backup: name, error: problem })
  for (const backup of choice.others)
    logger.info('passing over a cluster that has stopped saving backups, or never had keys', toFields(backup))
  logger.info('restoring the latest backup', toFields(choice.chosen))
  return choice.chosen
}

async function chooseOrAdvise({ backups, unreadable }: Target): Promise<Choice<FoundBackup> | undefined> {
  try {
    return chooseLatest(backups, unreadable, Date.now())
  } catch (error) {
    if (!(error instanceof AmbiguousBackups)) throw error
    throw await listChoices(error, backups, ({ name, generation, hasDamagedEnd, toMs }, id) =>
      generation === undefined
        ? `--set restore.from=${name}`
        : formatArchiveValues(generation.location, id, hasDamagedEnd ? formatTime(toMs) : undefined),
    )
  }
}

/** Returns Helm's flag for one history of an archive. The chart mounts a claim at /archive only for `latest`, and otherwise at /backup. */
export function formatArchiveValues(location: string, id: string | undefined, toTime = 'latest'): string {
  const root = location.replace(/(\/branch-[\da-f-]+)?\/$/, '')
  const [, claim] = /^\/archive\/([^/]+)$/.exec(root) ?? []
  const from = claim === undefined ? `${root}#${id}` : `/backup/${claim}#${id},restore.existingClaim=${claim}`
  return `--set restore.from=${from},restore.toTime=${toTime}`
}

/** Returns why a restore of the latest backup would refuse. That restore will have the private keys, which the caller may lack. */
export function predictDoubt({ backups, unreadable }: Target): Doubt | undefined {
  try {
    chooseLatest(
      backups,
      unreadable.filter(({ needsKey }) => needsKey !== true),
      Date.now(),
    )
    return undefined
  } catch (error) {
    if (error instanceof AmbiguousBackups) return error.doubt
    throw error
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
  const found = [...(await searchSnapshots(options)), ...(await searchArchive(options))]
  return {
    backups: found.filter((each): each is FoundBackup => !('problem' in each)),
    unreadable: found.filter((each) => 'problem' in each),
    minRevision: Math.max(0, ...found.map(({ revision = 0 }) => revision)) + defaultRevisionBump,
  }
}

async function searchSnapshots({
  snapshots,
  identityFiles,
  environment,
  storeFlags = defaultStoreFlags,
}: SearchOptions): Promise<Found[]> {
  if (snapshots === '') return []
  const store = await openSnapshotStore(snapshots, storeFlags, environment)
  const found: Found[] = []
  for (const { name, timeMs } of await listSnapshots(store, snapshots)) {
    const listed = { name, fromMs: timeMs, toMs: timeMs }
    try {
      const description = await describeSnapshot(store, name, identityFiles)
      found.push({ ...listed, ...description, readBytes: async () => description.bytes })
    } catch (error) {
      found.push({ ...listed, ...describeFailure(error) })
    }
  }
  return found
}

/** Returns one backup for each generation, and the generations whose damage hides how far a cluster got. */
async function searchArchive({
  archive: location,
  chainEndsOnly,
  identityFiles,
  environment,
  storeFlags = defaultStoreFlags,
}: SearchOptions): Promise<Found[]> {
  if (location === '') return []
  const archive = await Archive.open(location, storeFlags, environment, identityFiles)
  if (await isUnusedDirectory(archive)) return []
  const branches = await readBranches(archive, chainEndsOnly ? readChainEnds : undefined)
  const found: Found[] = []
  for (const branch of branches)
    found.push(...(await describeBranch(branch, identityFiles)), ...dateDamage(branch, branches))
  return found
}

/** The archiver creates its directory. A missing parent is a missing volume, and must not pass for an empty one. */
async function isUnusedDirectory({ isRemote, location }: Archive): Promise<boolean> {
  if (isRemote || (await realFiles.stat(location)) !== undefined) return false
  return (await realFiles.stat(dirname(location))) !== undefined
}

/** The headers of releases before 0.6 name no members. Such a generation takes them from its cluster's newest base. */
async function describeBranch(branch: Branch, identityFiles: readonly string[]): Promise<Found[]> {
  const { archive, extents } = branch
  const found: Found[] = []
  const byCluster = new Map<string, Pick<Backup, 'memberIds' | 'appliedIndex'>>()
  for (const extent of extents.toReversed()) {
    const { generation, first } = extent
    const backup = {
      ...describeGeneration(branch, extent),
      generation: { location: archive.location, id: generation.id },
    }
    try {
      const known = first.memberIds === undefined ? byCluster.get(first.clusterId) : backup
      const { memberIds, appliedIndex } = known ?? (await describeBase(archive, extent, identityFiles))
      byCluster.set(first.clusterId, { memberIds, appliedIndex })
      found.push({ ...backup, memberIds, appliedIndex })
    } catch (error) {
      found.push({ ...backup, ...describeFailure(error) })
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

function describeFailure(error: unknown): Pick<UnreadableBackup, 'problem' | 'isCold' | 'needsKey'> {
  return { problem: errorMessage(error), isCold: isCold(error), needsKey: error instanceof IdentityNeeded }
}
