/** Checks that two clusters have the same history: by their last change, and by hash. */

import type { HashComparison } from '../../generated/keelson/replica.ts'
import { HistoryMismatch } from '../../operations/follower/errors.ts'
import { checkCompaction, checkHash } from '../../operations/follower/hash-check.ts'
import type { RemoteCluster } from '../../operations/follower/remote-cluster.ts'
import { isOlderAuth, type RemoteMember } from '../../operations/follower/remote-member.ts'
import { hasReason } from '../../rules/errors.ts'
import type { KeyValue } from '../../state/mvcc/types/key-value.ts'
import { ReplicaError } from './errors.ts'
import type { LocalCluster } from './local-cluster.ts'

/**
 * Compares the last key that `revision` changed, as of that revision and the one before. The cluster ID and the revision
 * number are not enough, because a cluster that was restored from a backup keeps its ID and reuses revision numbers for
 * different changes.
 * @throws HistoryMismatch, also if either cluster has compacted `revision`
 */
export async function checkSameHistory(local: LocalCluster, remote: RemoteMember, revision: number): Promise<void> {
  const key = (await local.readLastChangedKey(revision)) ?? '\0'
  for (const at of revision > 1 ? [revision, revision - 1] : [revision]) {
    const results = await Promise.allSettled([local.range({ key, revision: at }), remote.range({ key, revision: at })])
    const [own, other] = results
    if (own.status === 'fulfilled' && other.status === 'fulfilled') {
      if (isSameKeyValue(own.value.kvs[0], other.value.kvs[0])) continue
      throw new HistoryMismatch(`revision ${revision} at ${remote.endpoint} differs from this cluster's`)
    }
    for (const result of results) {
      if (result.status === 'rejected' && !hasReason(result.reason, 'Compacted')) throw result.reason
    }
    if (at < revision) return
    const cluster = own.status === 'rejected' ? 'this cluster' : remote.endpoint
    throw new HistoryMismatch(`copying must resume at revision ${revision}, but ${cluster} has compacted it`)
  }
}

function isSameKeyValue(a: KeyValue | undefined, b: KeyValue | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  const hasSameRevisions = a.modRevision === b.modRevision && a.createRevision === b.createRevision
  return hasSameRevisions && a.version === b.version && a.lease === b.lease && a.value.equals(b.value)
}

/**
 * Compares HashKV at this cluster's revision, without changing either cluster.
 * @throws HistoryMismatch
 */
export async function checkSameHash(local: LocalCluster, source: RemoteMember, signal: AbortSignal): Promise<void> {
  const { revision, compactRevision } = local
  await checkCompaction(source, compactRevision)
  const expect = (sourceCompactRevision: number) => local.hashAsCompacted(revision, sourceCompactRevision)
  await checkHash(source, { revision, expect, clock: local.clock, signal })
}

/**
 * HashKV does not cover users and roles, so a source that was restored can match it and still have lost them.
 * @throws HistoryMismatch
 */
export async function checkAuthNotOlder(local: LocalCluster, source: RemoteMember): Promise<void> {
  const { enabled, revision } = local.member.machine.auth
  const status = await source.readAuthStatus()
  if (!isOlderAuth(status, { enabled, revision })) return
  const difference =
    status.revision < revision ? `auth revision ${status.revision} instead of ${revision}` : 'authentication is off'
  throw new HistoryMismatch(
    `${source.endpoint} has older users and roles than this cluster, as after a restore from a backup: ${difference}`,
  )
}

const hashAttempts = 5
/** The delay between attempts, in which the copy can catch up with the primary's compaction. */
const hashRetryMs = 300

/**
 * Compares HashKV at the remote cluster's current revision. etcd applies no writes on a member while it hashes, so a
 * member other than the leader is used if there is one.
 * @param align brings the copy to the remote hash's revision and compact revision, as far as it can
 */
export async function compareHashes(
  local: LocalCluster,
  remote: RemoteCluster,
  align: (revision: number, compactRevision: number) => Promise<void>,
  signal: AbortSignal,
): Promise<HashComparison> {
  const follower = (await remote.locateMembers()).find((each) => each.endpoint && !each.isLeader && !each.isLearner)
  using member = await remote.connect(follower?.endpoint ?? (await remote.member()).endpoint)
  let mismatches = 0
  for (let attempt = 1; attempt <= hashAttempts; attempt++) {
    const other = await member.readHash(0)
    if (other === undefined) throw new ReplicaError(`${member.endpoint} does not support HashKV`)
    const { revision, compactRevision } = other
    await align(revision, compactRevision)
    const hash = await local.hashAsCompacted(revision, compactRevision)
    // A mismatch stops copying permanently, so it is reported only when it is seen a second time.
    if (hash === other.hash || (hash !== undefined && ++mismatches === 2)) {
      return { revision, hash, remoteHash: other.hash }
    }
    await local.sleep(hashRetryMs, signal)
  }
  throw new ReplicaError('cannot compare hashes, because the clusters kept compacting at different times: try again')
}

export function describeHashMismatch({ revision, hash, remoteHash }: HashComparison): string {
  return `HashKV at revision ${revision} is ${hash} in this cluster, but ${remoteHash} in the other`
}
