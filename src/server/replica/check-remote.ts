/** Checks that a cluster can be a source or a target. */
import { hexId } from '../../base/bytes.ts'
import { codeOf } from '../../client/errors.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { ReplicaService } from '../../generated/keelson/replica.ts'
import type { RemoteCluster } from '../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../operations/follower/remote-member.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { Code } from '../../rules/errors.ts'
import { acceptsWrites } from '../../state/cluster/replica-state.ts'
import { ReplicaError } from './errors.ts'

/** The first release of etcd 3.5 whose watches lose no events around a compaction. */
const firstReliablePatch = 18

/**
 * Checks every endpoint that responds, and returns the errors of those that do not.
 * @throws ReplicaError if the endpoints belong to different clusters, to this cluster, or to an unsupported etcd
 */
export async function checkEndpoints(remote: RemoteCluster, ownClusterId: bigint, logger: Logger): Promise<unknown[]> {
  const results = await Promise.allSettled(
    remote.endpoints.map(async (endpoint) => {
      using member = await remote.connect(endpoint)
      const { version } = await member.call(MaintenanceService.methods.status, {})
      return { endpoint, version, clusterId: member.clusterId }
    }),
  )
  const found = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  for (const { endpoint, version, clusterId } of found) {
    const [first] = found
    if (first !== undefined && clusterId !== first.clusterId) {
      throw new ReplicaError(
        `${first.endpoint} belongs to cluster ${hexId(first.clusterId)}, but ${endpoint} to cluster ${hexId(clusterId)}: list the members of one cluster`,
      )
    }
    if (clusterId === ownClusterId) {
      throw new ReplicaError(
        `${endpoint} has the ID of this cluster, ${hexId(clusterId)}: give the URLs of the other cluster. If these are its URLs, create the new cluster with another --initial-cluster-token`,
      )
    }
    checkVersion(endpoint, version, logger)
  }
  return results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
}

function checkVersion(endpoint: string, version: string, logger: Logger): void {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10))
  if (major !== 3 || minor < 5) {
    throw new ReplicaError(
      `${endpoint} runs etcd ${version}, but 3.5 or later is needed: upgrade it first, or move with a snapshot`,
    )
  }
  if (minor === 5 && patch < firstReliablePatch) {
    logger.warn('this etcd can lose watch events around a compaction, after which the replica must be rebuilt', {
      endpoint,
      version,
      advice: `upgrade it to 3.5.${firstReliablePatch} or later`,
    })
  }
}

const etcdMembers = new WeakSet<RemoteMember>()

/** etcd lacks the Replica service, and is asked only once for each connection. */
export async function isKeelson(member: RemoteMember): Promise<boolean> {
  if (etcdMembers.has(member)) return false
  try {
    await member.call(ReplicaService.methods.status, {})
    return true
  } catch (error) {
    if (codeOf(error) !== Code.Unimplemented) throw error
    etcdMembers.add(member)
    return false
  }
}

/**
 * Rejects a remote cluster that is itself a replica, because a fence would not stop the writes that it copies from its
 * own source.
 */
export async function requirePrimary(member: RemoteMember): Promise<void> {
  try {
    const { phase, endpoints } = await member.call(ReplicaService.methods.status, {})
    if (acceptsWrites({ phase })) return
    throw new ReplicaError(`${member.endpoint} is itself a replica of ${endpoints.join(',')}: promote it first`)
  } catch (error) {
    // etcd has no such service.
    if (codeOf(error) !== Code.Unimplemented) throw error
  }
}
