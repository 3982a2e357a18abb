/** A member of this build among the voters of a release before the previous one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LifecycleClient } from '../../../src/consensus/peer/lifecycle-client.ts'
import { PeerClient } from '../../../src/consensus/peer/peer-client.ts'
import { SlotPhase } from '../../../src/generated/keelson/lifecycle.ts'
import { realClock } from '../../../src/platform/io/clock.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually, pollUntil } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import type { LogLine } from '../../support/keelson-process.ts'
import { builtRelease, missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { startReplica } from '../../support/replica.ts'

const isWaiting = ({ msg }: LogLine): boolean => msg === 'waiting, because this upgrade would skip a release'
const isServing = ({ msg }: LogLine): boolean => msg === 'ready to serve client requests'

function waitUntilNamed({ running }: ClusterMember, { name, idHex }: ClusterMember): Promise<LogLine> {
  return running.waitForLine((line) => isWaiting(line) && String(line['reason']).includes(`${name} (${idHex})`))
}

for (const version of ['0.8.0', '0.3.0']) {
  const program = builtRelease(version)
  const skip = program === undefined && missingRelease(version)

  test(`a member among voters of ${version} names them, waits unready, and returns to that release`, {
    skip,
  }, async () => {
    await using cluster = await startCluster({ program })
    const [upgraded = assert.fail()] = await cluster.followers()
    const others = cluster.members.filter((member) => member !== upgraded)
    const probes = `http://127.0.0.1:${await freePorts(1)}`
    await upgraded.stop()
    upgraded.program = undefined
    const { lines } = upgraded.spawn([`--listen-metrics-urls=${probes}`])
    for (const voter of others) await waitUntilNamed(upgraded, voter)
    await upgraded.running.waitForLine(({ msg }) => msg === 'now serving peer')
    await (await cluster.leader(others)).client.put('key', 'value')
    const statuses = await Promise.all(
      ['livez', 'readyz'].map(async (path) => (await fetch(`${probes}/${path}`)).status),
    )
    assert.deepEqual(statuses, [200, 503])
    await upgraded.stop()
    assert.deepEqual(lines.filter(isServing), [])

    upgraded.program = program
    await upgraded.start()
    assert.equal(String(await upgraded.client.get('key')), 'value')
    await cluster.assertConsistent()
  })

  test(`a member that starts before a voter of ${version} gives it no quorum, and serves once that voter has stopped`, {
    skip: (version !== '0.8.0' && fullFormOnly) || skip,
  }, async () => {
    await using cluster = await startCluster({ program })
    const [first = assert.fail(), second = assert.fail(), old = assert.fail()] = cluster.members
    await first.client.put('key', 'value')
    await cluster.assertConsistent()
    await Promise.all(cluster.members.map((member) => member.stop()))
    for (const member of [first, second]) member.program = undefined
    // The client port opens for inspection only after Raft has run for a while.
    first.spawn()
    const { raftTerm } = await eventually('the member reports its status', () => first.status())
    old.spawn()
    await waitUntilNamed(first, old)
    await assert.rejects(first.client.call(methods.put, { key: 'key' }, { deadlineMs: 3_000 }))
    const status = await first.status()
    assert.deepEqual([status.leader, status.raftTerm], [0n, raftTerm])

    second.spawn()
    await waitUntilNamed(second, old)
    await old.stop()
    for (const { running } of [first, second]) await running.waitForLine(isServing)
    assert.equal(String(await second.client.get('key')), 'value')
  })
}

const old = builtRelease('0.8.0')
const skip = old === undefined && missingRelease('0.8.0')

test('a member does not join a cluster of 0.8, and a standby copies that cluster', { skip }, async () => {
  await using cluster = await startCluster({ members: 1, program: old })
  const voter = cluster.member(0)
  await voter.client.put('key', 'value')
  const joining = await cluster.newMember([`--join=${voter.peerUrl}`])
  joining.program = undefined
  joining.spawn()
  await waitUntilNamed(joining, voter)
  await using replica = await startReplica([voter.endpoint])
  assert.equal(String(await replica.member(0).client.get('key')), 'value')
  assert.equal((await voter.client.call(methods.memberList, {})).members.length, 1)
})

test('a voter of 0.8 does not count a waiting member for the quorum after a removal', { skip }, async () => {
  await using cluster = await startCluster({ program: old })
  const leader = await cluster.leader()
  const [waiting = assert.fail(), other = assert.fail()] = await cluster.followers()
  await waiting.stop()
  waiting.program = undefined
  waiting.spawn()
  await waitUntilNamed(waiting, leader)
  await waiting.running.waitForLine(({ msg }) => msg === 'now serving peer')
  const isUncounted = (line: LogLine): boolean => line.msg === 'a connected member does not count for the quorum'
  await pollUntil('the leader has asked the waiting member', async () => {
    await assert.rejects(leader.client.call(methods.memberRemove, { id: other.id }))
    return leader.running.lines.some(isUncounted)
  })
  await leader.client.put('key', 'value')
})

test('a stray voter of 0.8 does not keep an upgraded cluster from restarting', {
  skip: fullFormOnly || skip,
}, async () => {
  await using cluster = await startCluster()
  const [restarted = assert.fail(), , stray = assert.fail()] = cluster.members
  await stray.stop()
  stray.program = old
  await stray.start()
  await restarted.stop()
  assert.deepEqual((await restarted.start()).lines.filter(isWaiting), [])
})

test('a pod that waits tells the controller why, as a running member', { skip }, async (t) => {
  await using cluster = await startCluster({ members: 2, program: old })
  const [pod = assert.fail(), voter = assert.fail()] = cluster.members
  await pod.stop()
  pod.program = undefined
  pod.args = []
  pod.spawn(['--membership=managed', '--name=k-0'])
  await waitUntilNamed(pod, voter)
  const client = new PeerClient({ clock: realClock })
  t.after(() => client.close())
  const lifecycle = new LifecycleClient({ client, signing: { secret: undefined, wallMs: Date.now }, timeoutMs: 30_000 })
  const { phase, reason, memberId, leader } = await eventually('the pod listens', () => lifecycle.status(pod.peerUrl))
  assert.deepEqual({ phase, memberId, leader }, { phase: SlotPhase.RUNNING, memberId: pod.id, leader: 0n })
  assert.match(reason, /^member m2 \(\w+\) runs Keelson 0\.8 or older/)
})

test('a pod of the previous release that has no member causes no wait', {
  skip: previousProgram() === undefined && missingRelease(previousRelease.version),
}, async () => {
  await using cluster = await startCluster({ program: previousProgram() })
  const [upgraded = assert.fail(), , emptied = assert.fail()] = cluster.members
  await emptied.stop()
  emptied.args = []
  const pod = emptied.spawn(['--membership=managed', '--name=k-2', `--data-dir=${emptied.dataDir}-empty`])
  await eventually('the pod responds', () => fetch(`${emptied.peerUrl}/version`))
  assert.ok(pod.lines.some(({ msg }) => msg === 'outside the cluster'))
  await upgraded.stop()
  upgraded.program = undefined
  assert.deepEqual((await upgraded.start()).lines.filter(isWaiting), [])
  await upgraded.client.put('key', 'value')
})
