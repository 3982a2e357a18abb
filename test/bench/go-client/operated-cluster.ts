/** Three Keelson members that a benchmark stops, restarts and replaces while they are under load. */
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { methods, type TestClient } from '../../support/client.ts'
import type { ClusterMember, TestCluster } from '../../support/cluster.ts'
import { eventually, eventuallyWhileRunning } from '../../support/eventually.ts'
import { findLeaderEndpoint } from '../../support/find-leader.ts'
import { createKeelsonCluster } from '../subjects.ts'
import type { Run } from './run.ts'

export const stepTimeoutMs = 30 * 60_000
/** Long enough that the polling takes little CPU time from the members. */
const catchUpPollMs = 200

/** `runIsolated` kills the members and removes their data. */
export class OperatedCluster {
  readonly #cluster: TestCluster
  readonly #signal: AbortSignal

  private constructor(cluster: TestCluster, signal: AbortSignal) {
    this.#cluster = cluster
    this.#signal = signal
  }

  static async start({ server, directory, signal }: Run, args: readonly string[]): Promise<OperatedCluster> {
    const cluster = await createKeelsonCluster(3, directory, { ...server.build, args })
    const operated = new OperatedCluster(cluster, signal)
    await Promise.all(cluster.members.map((member) => operated.start(member)))
    return operated
  }

  /** The running members. A removed member exits by itself. */
  get members(): ClusterMember[] {
    return this.#cluster.running.filter(({ running }) => running.exit === undefined)
  }

  get pids(): number[] {
    return this.members.map(({ running }) => running.pid)
  }

  /** Unlike `TestCluster.leader`, does not need a quick response from every member. */
  async leader(): Promise<ClusterMember> {
    const { members } = this
    const leader = await findLeaderEndpoint(members.map(({ endpoint }) => endpoint))
    return defined(
      members.find(({ endpoint }) => endpoint === leader),
      'the leader is a member',
    )
  }

  async follower(): Promise<ClusterMember> {
    const leader = await this.leader()
    return defined(
      this.members.find((member) => member !== leader),
      'a follower is running',
    )
  }

  async connectToLeader(): Promise<TestClient> {
    return (await this.leader()).connect()
  }

  async start(member: ClusterMember): Promise<void> {
    this.#signal.throwIfAborted()
    // `member.start` would time out during the transfer of a large snapshot.
    member.spawn()
    await this.waitUntilCaughtUp(member)
  }

  /** Returns when the member serves a linearizable read, for which it must have applied all committed entries. */
  async waitUntilCaughtUp(member: ClusterMember): Promise<void> {
    const read = async () => {
      await pause(catchUpPollMs)
      // A new client for each attempt avoids gRPC's reconnection back-off.
      using reader = member.connect()
      return await reader.call(methods.range, { key: 'none' })
    }
    await eventuallyWhileRunning([member.running], `${member.name} catches up`, read, stepTimeoutMs)
  }

  /** Removes a follower, and returns when a new, empty member has caught up. */
  async replace(follower: ClusterMember): Promise<void> {
    await this.start(await this.prepareReplacement(follower))
  }

  /** Removes a follower, and adds a new member without starting it. */
  async prepareReplacement(follower: ClusterMember): Promise<ClusterMember> {
    using client = await this.connectToLeader()
    // A cluster rejects membership changes until its members have been connected for a few seconds.
    // A change that timed out may still have been applied, so each attempt lists the members first.
    await eventually('the follower is removed', async () => {
      const { members } = await client.call(methods.memberList, {})
      const id = members.find(({ name }) => name === follower.name)?.id
      return id === undefined ? true : client.call(methods.memberRemove, { id })
    })
    await this.#cluster.forget(follower)
    const replacement = await this.#cluster.newMember()
    await addMember(client, replacement, { isLearner: false })
    return replacement
  }
}

/** Adds a member of Keelson or etcd to the cluster, and gives it the flags with which it joins. */
export async function addMember(
  client: TestClient,
  member: Pick<ClusterMember, 'name' | 'peerUrl' | 'args'>,
  { isLearner }: { readonly isLearner: boolean },
): Promise<void> {
  const { members } = await eventually('a member is added', async () => {
    const list = await client.call(methods.memberList, {})
    const isAdded = list.members.some(({ peerUrls }) => peerUrls.includes(member.peerUrl))
    return isAdded ? list : client.call(methods.memberAdd, { peerUrls: [member.peerUrl], isLearner })
  })
  const initialCluster = members.map(({ name, peerUrls }) => `${name || member.name}=${peerUrls[0]}`).join(',')
  member.args = [...member.args, `--initial-cluster=${initialCluster}`, '--initial-cluster-state=existing']
}
