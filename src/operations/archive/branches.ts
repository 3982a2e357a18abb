/**
 * A cluster that may be a copy of an archive's cluster writes to a subdirectory, `branch-ID`, which is an ordinary archive.
 * The archive's own directory counts as the first branch.
 */
import {
  AmbiguousBackups,
  chooseBranch,
  chooseFork,
  descendsFrom,
  findForkId,
  isSameWriter,
} from '../lineage/lineage.ts'
import type { Backup, Writer } from '../lineage/records.ts'
import type { Archive } from './archive.ts'
import { type Extents, type GenerationExtent, readExtents } from './chain.ts'
import type { RestorePoint } from './choose-generation.ts'

export interface Branch extends Extents {
  readonly archive: Archive
}

export async function listBranches(root: Archive): Promise<Archive[]> {
  const names = (await root.listEntries('branch-')).filter((name) => /^branch-[\da-f-]+$/.test(name))
  return [root, ...names.map((name) => root.subdirectory(name))]
}

/** Returns the root, and then the other branches, the oldest first. */
export async function readBranches(root: Archive): Promise<Branch[]> {
  const branches: Branch[] = []
  for (const archive of await listBranches(root)) branches.push({ archive, ...(await readExtents(archive)) })
  const startMs = ({ archive, extents }: Branch): number => (archive === root ? 0 : (extents[0]?.first.timeMs ?? 0))
  return branches.sort((a, b) => startMs(a) - startMs(b))
}

/** The name depends on the cluster, so that two archivers of one cluster meet, and one of them exits. */
export function nameBranch(root: Archive, { origin, clusterId }: Writer, taken: readonly Archive[]): Archive {
  for (let number = 1; ; number++) {
    const branch = root.subdirectory(`branch-${origin?.id ?? clusterId}${number === 1 ? '' : `-${number}`}`)
    if (!taken.some(({ location }) => location === branch.location)) return branch
  }
}

export function nameGeneration({ location }: Archive, id: number): string {
  return `generation ${id} of ${location}`
}

export function describeGeneration(archive: Archive, { generation, first, last }: GenerationExtent): Backup & Writer {
  const { origin, clusterId, memberIds = [], appliedIndex = 0 } = first
  const span = { fromMs: first.timeMs, toMs: last.timeMs, revision: last.revision, logEnd: last.logEnd }
  return { name: nameGeneration(archive, generation.id), origin, clusterId, memberIds, appliedIndex, ...span }
}

/**
 * Returns the branch of the cluster in use, or that of a predecessor if the point is older than that branch.
 * @param cluster a cluster ID, an origin's ID or a fork's ID, which says which cluster is in use
 * @throws Error if that cluster has no branch, or the records leave the choice open
 */
export async function selectBranch(root: Archive, point: RestorePoint = {}, cluster = ''): Promise<Archive> {
  if (cluster === '' && (await listBranches(root)).length === 1) return root
  const branches = await readBranches(root)
  const generations = branches.flatMap(({ archive, extents }) =>
    extents.map((extent) => ({ ...describeGeneration(archive, extent), archive, first: extent.first })),
  )
  const named = generations.filter((each) => ['', each.origin?.id, each.clusterId, findForkId(each)].includes(cluster))
  if (cluster !== '' && named.length === 0)
    throw new Error(`${root.location} has no generation of cluster ${cluster}: see 'archive list'`)
  // A branch without a readable generation may be the one in use.
  const [damage] = branches.flatMap((each) => (each.extents.length === 0 ? each.damage : []))
  if (cluster === '' && damage !== undefined)
    throw new Error(`${damage.message}. ${selectionAdvice}`, { cause: damage })
  const current = chooseCurrent(named)
  if (current === undefined) return root

  const { timeMs = Number.POSITIVE_INFINITY, revision = Number.POSITIVE_INFINITY } = point
  const begun = generations.filter(({ first }) => first.timeMs <= timeMs && first.revision <= revision)
  if (begun.some(({ archive }) => archive === current.archive)) return current.archive
  const earlier = begun.filter((each) => isSameWriter(current, each) || descendsFrom(current, each))
  const covering = earlier.filter((each) => timeMs <= each.toMs || revision <= each.revision)
  const [only = current.archive, second] = new Set(covering.map(({ archive }) => archive))
  if (second !== undefined)
    throw withAdvice(new AmbiguousBackups('several earlier clusters cover that point', covering))
  return only
}

/** Turns "the newest state" into the named cluster's last state, if another cluster has continued its branch. */
export async function endAtCluster(archive: Archive, point: RestorePoint, cluster: string): Promise<RestorePoint> {
  if (cluster === '' || Object.keys(point).length > 0) return point
  const { extents } = await readExtents(archive)
  const last = extents.findLast(({ first }) => first.origin?.id === cluster || first.clusterId === cluster)
  return last === undefined || last === extents.at(-1) ? point : { generation: last.generation.id }
}

const selectionAdvice = 'Select a cluster or an origin with --cluster ID, or in restore.from with ARCHIVE#ID'

/** Within a branch, the last writer has replaced the earlier ones. */
function chooseCurrent<G extends Backup & Writer & { readonly archive: Archive }>(all: readonly G[]): G | undefined {
  const owners = new Map(all.map((each) => [each.archive, each]))
  try {
    const current = all.filter((each) => isSameWriter(each, owners.get(each.archive) ?? each))
    const chosen = chooseBranch(current)
    if (chosen === undefined) return undefined
    const forks = [...owners.values()].filter((owner) => isSameWriter(chosen, owner))
    return chooseFork(forks.map(({ archive }) => current.filter((each) => each.archive === archive)))
  } catch (error) {
    throw error instanceof AmbiguousBackups ? withAdvice(error) : error
  }
}

function withAdvice(cause: AmbiguousBackups): Error {
  return new Error(`${cause.message}. ${selectionAdvice}`, { cause })
}
