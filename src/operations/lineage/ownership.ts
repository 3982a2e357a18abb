/**
 * Decides which backups a cluster may delete, and where its archiver may write.
 *
 * Rules:
 *  1. A cluster deletes its own backups, and never those of another history.
 *  2. An archiver displaces no cluster that may still run.
 */

import type { Predecessor } from '../../generated/keelson/origin.ts'
import { describeOrigin } from '../../rules/describe-origin.ts'
import { isKind, unbounded } from '../../state/cluster/origin.ts'
import { compareOrigins, haveForked, isForkOf, knowsLastStart } from './forks.ts'
import { hasRaisedRevision, hasUnknownBeginning, inferOtherCluster, suggestsRestore } from './inference.ts'
import type { Backup, BranchOwner, Standing, Writer } from './records.ts'
import { covers } from './timelines.ts'

// Retention

/**
 * `own`: the snapshot may be deleted unless the contents contradict each other. `unproven`: the contents must also have
 * something in common. `other`: it stays, and `reason` is a clause about it.
 */
export type Ownership = { readonly is: 'own' | 'unproven' } | { readonly is: 'other'; readonly reason: string }

/** Decides whether the cluster of `newer` owns `older`, whose name has the time `olderMs`. */
export function judgeSnapshot(newer: Standing, older: Standing, olderMs: number): Ownership {
  const other = (reason: string): Ownership => ({ is: 'other', reason })
  const origins = compareOrigins(newer, older)
  if (origins === 'other') return other(`it is of another history: ${describeCluster(older)}`)
  if (older.revision > newer.revision) return other(`it has the higher revision ${older.revision}`)
  if (haveForked(newer, older)) return other('its history has forked from this one: a disk was rolled back or cloned')
  if (suggestsRestore(newer, older)) return other('it precedes a restore or a reinstallation')
  if (origins === 'same') return { is: 'own' }
  // Two adoptions of one log share their starts. A restore by etcd's tools between them loses the record.
  if (newer.origin !== undefined && older.origin !== undefined && !knowsLastStart(newer, older))
    return other('it may precede a restore with etcdutl')
  const reason = inferOtherCluster(newer, older, olderMs)
  return reason === undefined ? { is: 'unproven' } : other(reason)
}

/** Returns the newest backup that a running cluster has made of its current log. */
export function findOwnBackup<B extends Backup>(
  cluster: Omit<Writer, 'revision'>,
  backups: readonly B[],
): B | undefined {
  const isOwn = (each: B): boolean =>
    isSameWriter(cluster, { ...each, clusterId: each.clusterId ?? each.origin?.clusterId ?? '' }) &&
    !isForkOf(cluster, each)
  return backups.toSorted((a, b) => a.toMs - b.toMs).findLast(isOwn)
}

export function describeCluster({ origin, clusterId }: Pick<Backup, 'origin' | 'clusterId'>): string {
  if (origin !== undefined) return `origin ${origin.id}, whose cluster ${origin.clusterId} ${describeOrigin(origin)}`
  return `${clusterId === undefined ? 'its cluster' : `cluster ${clusterId}`} has no recorded origin`
}

// The archiver

export interface TakeOver {
  /** The ID, in hex, of a cluster that this one replaces. */
  readonly takeOver?: string | undefined
  /** Lets a restored cluster use the archive of another cluster, whose generations then stay. */
  readonly takeOverRestored?: boolean | undefined
}

export function isSameWriter(one: Omit<Writer, 'revision'>, other: Writer): boolean {
  return one.clusterId === other.clusterId && compareOrigins(one, other) !== 'other'
}

/**
 * Decides where a starting archiver writes: after one of the `owners`, each of which wrote the newest generation of a branch,
 * or in a new branch. How long an owner has been silent does not matter.
 * @param owners in the order of their bases
 */
export function placeArchiver<W extends BranchOwner>(
  cluster: Writer,
  owners: readonly W[],
  options: TakeOver,
): W | 'new branch' | 'rejected' {
  const own = owners.findLast((owner) => isSameWriter(cluster, owner) && !isForkOf(cluster, owner))
  const admitting = owners.filter((owner) => mayShareArchive(cluster, owner, options))
  const replaced = admitting.findLast(
    (owner) => owner.clusterId === options.takeOver || hasStopped(cluster, owner, owners),
  )
  return own ?? replaced ?? (admitting.length > 0 ? 'new branch' : 'rejected')
}

/**
 * True if a starting archiver, whose cluster contradicts the generation that it has resumed, leaves that branch to its owner. The
 * cluster's disks were rolled back or cloned. Without an origin, the archiver could not find its new branch again.
 */
export function mustLeaveBranch(cluster: Writer, owner: Writer, { takeOver }: TakeOver): boolean {
  return cluster.origin !== undefined && isSameWriter(cluster, owner) && owner.clusterId !== takeOver
}

/** False if the location is probably a mistake, or the cluster has come back empty. */
export function mayShareArchive(cluster: Writer, owner: Writer, { takeOver, takeOverRestored }: TakeOver): boolean {
  if (owner.clusterId === cluster.clusterId || owner.clusterId === takeOver) return true
  const isRestored = hasUnknownBeginning(cluster) ? hasRaisedRevision(cluster) : !isKind(cluster.origin, 'empty')
  return takeOverRestored === true && (isRestored || descendsFrom(owner, cluster))
}

/** True if the record of `successor` names the other cluster. */
export function descendsFrom(successor: Writer, other: Writer): boolean {
  return findWriterRecords(successor, other).length > 0
}

/**
 * True if the cluster began by stopping the owner: in a restore in place, a quorum recovery, or a promotion with a fence. Any branch
 * can disprove that. Clock skew gets no allowance, because an archiver starts within seconds, and a needless branch does no harm.
 */
function hasStopped(cluster: Writer, owner: Writer, owners: readonly BranchOwner[]): boolean {
  const holds = (record: Predecessor): boolean =>
    owners
      .filter((each) => findWriterRecords(cluster, each).includes(record))
      .every((each) => covers(record, each, cluster.origin?.timeMs ?? 0))
  return findWriterRecords(cluster, owner).some((each) => each.timeMs === unbounded && holds(each))
}

function findWriterRecords({ origin }: Writer, other: Writer): Predecessor[] {
  return origin?.predecessors.filter(({ id }) => id === other.origin?.id || id === other.clusterId) ?? []
}

/**
 * Decides whether the archiver of `cluster` may delete an expired generation of its own branch.
 * @param writer undefined if the generation's first segment is unreadable
 */
export function mayExpire(cluster: Writer, writer: ArchivedWriter | undefined, options: TakeOver): boolean {
  if (writer !== undefined && ownsGeneration(cluster, writer, options)) return true
  // Without `takeOverRestored`, only an earlier `--take-over` can have put two clusters into one branch.
  return options.takeOverRestored !== true && writer?.clusterId !== cluster.clusterId
}

export interface ArchivedWriter extends Writer {
  /** True if the archiver has seen the cluster lose changes that this generation's history has. */
  readonly isAbandoned?: boolean
}

/** True if the generation is of this cluster's history, or the operator has given up its cluster. */
export function ownsGeneration(cluster: Writer, writer: ArchivedWriter, { takeOver }: TakeOver): boolean {
  if (writer.clusterId === takeOver) return true
  return isSameWriter(cluster, writer) && writer.isAbandoned !== true && !haveForked(cluster, writer)
}
