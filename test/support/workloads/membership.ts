/**
 * Membership changes on a running cluster, as an operator would make them during faults. Each step is retried through
 * any responsive member until its effect is visible.
 */
import assert from 'node:assert/strict'
import { methods } from '../client.ts'
import type { ClusterMember, TestCluster } from '../cluster.ts'
import { eventually } from '../eventually.ts'
import type { SeededEntropy } from '../simulated/entropy.ts'

/** Timeout per call, for members that are partitioned or paused. */
const callTimeoutMs = 3_000
/** Generous, because a fault may last this long. */
const changeMs = 120_000

/** Adds a member as a learner and waits for its promotion. */
export async function joinNewMember(cluster: TestCluster, args: readonly string[] = []): Promise<ClusterMember> {
  const urls = cluster.running.map(({ peerUrl }) => peerUrl)
  const member = await cluster.newMember([`--join=${urls.join()}`, ...args])
  const started = await member.start()
  await started.waitForLine(({ msg }) => msg === 'promoted to a voter')
  return member
}

/** Removes a member and waits for it to exit. */
export async function removeClusterMember(
  cluster: TestCluster,
  member: ClusterMember,
  entropy: SeededEntropy,
): Promise<void> {
  const remove = async (): Promise<true | undefined> => {
    const others = cluster.running.filter((other) => other !== member)
    const asked = others[entropy.below(others.length)]
    assert.ok(asked !== undefined, 'somebody stays')
    using client = asked.connect()
    const { members } = await client.call(methods.memberList, { linearizable: true }, { deadlineMs: callTimeoutMs })
    if (members.every(({ id }) => id !== member.id)) return true
    await client.call(methods.memberRemove, { id: member.id }, { deadlineMs: callTimeoutMs })
    return undefined
  }
  await eventually(`${member.name} is removed`, remove, changeMs)
  assert.deepEqual(await member.ended(), { code: 0, signal: null }, `${member.name} ends when it is removed`)
  await cluster.forget(member)
}

/** Transfers leadership to `to`. */
export async function transferLeadershipTo(cluster: TestCluster, to: ClusterMember): Promise<void> {
  await eventually(`${to.name} leads`, async () => {
    const leader = await cluster.leader()
    if (leader === to) return true
    await leader.client.call(methods.moveLeader, { targetId: to.id }, { deadlineMs: callTimeoutMs })
    return undefined
  })
}
