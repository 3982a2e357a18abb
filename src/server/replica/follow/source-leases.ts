/**
 * Renews leases at the source. Followers forward renewals to their leader as usual, so the source sees one keep-alive
 * stream.
 */

import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import type { ReplicaState } from '../../../generated/keelson/replica.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import type { LeasesPort } from '../../../protocols/api/calls/member-port.ts'
import { hasReason, RequestError } from '../../../rules/errors.ts'
import { hasSource, isPaused } from '../../../state/cluster/replica-state.ts'
import type { LocalCluster } from '../local-cluster.ts'
import { isSameReplica } from './fence.ts'
import { readFromSource } from './source-calls.ts'

export class SourceLeases {
  readonly #local: LocalCluster
  readonly #remote: () => RemoteCluster

  constructor(local: LocalCluster, remote: () => RemoteCluster) {
    this.#local = local
    this.#remote = remote
  }

  /**
   * A fenced source renews leases until it is told of the promotion, and etcd always does, but a promoted cluster never learns
   * of those renewals. A deposed leader that missed the promotion could therefore acknowledge a renewal that has no effect.
   * To prevent this, the source's response is returned only after a ReadIndex confirms that this cluster still follows the
   * source. Any promotion then comes after the renewal, and restarts the lease with its full TTL.
   */
  async renew(id: bigint): Promise<number> {
    const local = this.#local
    const { state } = local
    const ttlSeconds = await this.#callSource((member) => member.renew(id)).catch((error: unknown) => {
      // The new primary may be this cluster.
      if (!hasReason(error, 'Superseded')) throw error
    })
    await local.linearize()
    if (!followsSameSource(state, local.state)) throw new RequestError('LeaderChanged')
    if (ttlSeconds === undefined) throw new RequestError('Superseded')
    return ttlSeconds
  }

  async timeToLive(id: bigint, withKeys: boolean): ReturnType<LeasesPort['timeToLive']> {
    const { ttl, grantedTtl, keys } = await this.#callSource((member) =>
      member.call(LeaseService.methods.leaseTimeToLive, { id, keys: withKeys }),
    )
    return ttl < 0 ? undefined : { remainingSeconds: ttl, grantedSeconds: grantedTtl, keys }
  }

  /**
   * @throws RequestError `LeaderChanged`, which makes the caller retry, if the primary or the leader may have changed
   */
  async #callSource<T>(call: (member: RemoteMember) => Promise<T>): Promise<T> {
    const local = this.#local
    const { state } = local
    if (!local.member.isLeader) throw new RequestError('NoLeader')
    if (!hasSource(state)) {
      // A demotion is in progress. It renews all leases at the target one last time, and the target would miss any
      // renewal acknowledged here after that. So wait until the demotion is over, and make the caller retry.
      await local.waitWithDeadline(local.newDeadlineMs(), () => !isPaused(local.state))
      throw new RequestError('LeaderChanged')
    }
    const result = await local.whileState(
      (now) => followsSameSource(state, now) && local.member.isLeader,
      readFromSource(local, this.#remote, call),
    )
    if (result === undefined) throw new RequestError('LeaderChanged')
    return result
  }
}

function followsSameSource(before: ReplicaState, now: ReplicaState): boolean {
  return hasSource(now) && isSameReplica(before.fenceId, now.fenceId)
}
