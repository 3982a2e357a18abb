/**
 * For stored backups: infers what etcd and releases before 0.6 did not record: which backups belong to one cluster, and whether that cluster was
 * restored.
 */
import { hexId } from '../../base/bytes.ts'
import type { Origin, Predecessor } from '../../generated/keelson/origin.ts'
import { computeClusterId } from '../../state/cluster/ids.ts'
import { type HistoryEnd, isKind } from '../../state/cluster/origin.ts'
import { defaultRevisionBump } from '../../state/mvcc/types/revision-bump.ts'
import type { Backup, Standing, Writer } from './records.ts'

/** The name of a snapshot has whole seconds. */
export const nameResolutionMs = 1000

/** True unless a record says how the history began. */
export function hasUnknownBeginning({ origin }: Pick<Standing, 'origin'>): boolean {
  return origin === undefined || isKind(origin, 'adopted')
}

/** True if a backup with this time is older than the recorded beginning of the history. */
export function predates(timeMs: number, origin: Origin | undefined): boolean {
  if (origin === undefined || isKind(origin, 'adopted') || isKind(origin, 'promoted')) return false
  return timeMs + nameResolutionMs <= origin.timeMs
}

/** True after a restore that raised the revision, which otherwise takes about one Raft entry per step. */
export function hasRaisedRevision({ revision, appliedIndex = 0 }: Pick<Writer, 'revision' | 'appliedIndex'>): boolean {
  return revision - appliedIndex > defaultRevisionBump / 2
}

/** A restore starts a new Raft log. A quorum recovery by an earlier release raises the revision, and keeps the origin. */
export function suggestsRestore(newer: Standing, older: Standing): boolean {
  const growth = { revision: newer.revision - older.revision, appliedIndex: newer.appliedIndex - older.appliedIndex }
  return growth.appliedIndex < 0 || hasRaisedRevision(growth)
}

/** Returns why `older` seems to be of another cluster, as a clause about it. */
export function inferOtherCluster(newer: Standing, older: Standing, olderMs: number): string | undefined {
  if (predates(olderMs, newer.origin)) return 'it is older than this cluster'
  if (newer.memberIds.length > 0 && older.memberIds.length > 0 && !sharesMember(newer, older))
    return 'none of its members ever belonged to this cluster'
  return undefined
}

/** A cluster remembers its removed members. Equal IDs prove nothing, because a reinstallation can repeat them. */
function sharesMember(one: Standing, other: Standing): boolean {
  return one.memberIds.some((id) => other.memberIds.includes(id))
}

function sharesId(one: Backup, other: Backup): boolean {
  return sharesMember(one, other) || (one.clusterId !== undefined && one.clusterId === other.clusterId)
}

/** The controller bootstraps a cluster with one member, from whose ID the cluster ID is derived. */
export function inferClusterIds({ memberIds }: Standing): string[] {
  return memberIds.filter((id) => /^[\da-f]{1,16}$/.test(id)).map((id) => hexId(computeClusterId([BigInt(`0x${id}`)])))
}

/** Returns the origin that a backup's cluster had, if the cluster made the backup after a return to an earlier release. */
export function inferOrigin(backup: Backup, all: readonly Backup[]): Origin | undefined {
  return all
    .filter((each) => !hasUnknownBeginning(each) && sharesId(each, backup) && !predates(backup.toMs, each.origin))
    .flatMap(({ origin }) => origin ?? [])
    .sort((a, b) => b.timeMs - a.timeMs)[0]
}

/** Groups backups whose beginning is unknown into histories. */
export function groupByMembers<B extends Backup>(backups: readonly B[]): B[][] {
  let groups: B[][] = []
  for (const backup of backups) {
    const linked = groups.filter((group) => group.some((other) => sharesId(backup, other)))
    groups = [...groups.filter((group) => !linked.includes(group)), [backup].concat(...linked)]
  }
  return groups
}

/** A cluster whose first backup has a raised revision is taken to have replaced what the target held before that backup. */
export function inferPredecessors(first: Backup, all: readonly Backup[]): Predecessor[] {
  const earlier = hasRaisedRevision(first) ? all.filter(({ toMs }) => toMs < first.fromMs) : []
  return earlier.flatMap(toPredecessor).map((each) => ({ ...each, start: '', isSource: true }))
}

/** Names a backup's history by the best ID that the backup has. */
export function toPredecessor({ origin, clusterId, memberIds, revision, toMs }: Backup): HistoryEnd[] {
  const id = origin?.id ?? clusterId ?? memberIds[0]
  return id === undefined ? [] : [{ id, revision, timeMs: toMs, start: origin?.starts.at(-1)?.nonce ?? '' }]
}
