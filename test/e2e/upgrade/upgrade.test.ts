/** Mixed clusters of this build and the previous release. A member whose `program` is undefined runs this build. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { DowngradeAction } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { methods, TestClient } from '../../support/client.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { eventually, pollUntil } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { builtProgram } from '../../support/keelson-process.ts'
import {
  addLearner,
  assertCaughtUp,
  fillStore,
  installedFormat,
  shortLogArgs,
  truncateLog,
} from '../../support/large-store.ts'
import { missingRelease, previousProgram, previousRelease, readVersion } from '../../support/releases.ts'
import { waitForDefaultLevel } from '../../support/stored-level.ts'

const previous = previousProgram()
const skip = previous === undefined && missingRelease(previousRelease.version)

function versionOf({ program = builtProgram }: ClusterMember): string {
  return readVersion(program) ?? assert.fail(`${program} is not a Keelson server`)
}

async function exchangeSnapshots(earlier: string | undefined): Promise<void> {
  await using cluster = await startCluster({ members: 1, args: shortLogArgs })
  const sender = cluster.member(0)
  await fillStore(sender)
  const receiver = await addLearner(cluster)
  await receiver.start()
  const rounds = [
    { from: undefined, to: earlier },
    { from: earlier, to: undefined },
    { from: undefined, to: undefined },
    { from: earlier, to: earlier },
  ]
  for (const [round, { from, to }] of rounds.entries()) {
    await Promise.all([receiver.stop(), sender.stop()])
    sender.program = from
    receiver.program = to
    await sender.start()
    await truncateLog(sender)
    await receiver.start()
    assert.equal(await installedFormat(receiver), 'files')
    await receiver.stop()
    receiver.program = to === undefined ? earlier : undefined
    await sender.client.call(methods.put, { key: 'after', value: Buffer.from(`${round}`) })
    await receiver.start()
    await assertCaughtUp(receiver, sender)
  }
}

test(
  'this build and the previous release exchange snapshots, and read the files that the other wrote',
  { skip: fullFormOnly || skip },
  () => exchangeSnapshots(previous),
)

/** Writes new keys through each member. The returned function stops, and returns the acknowledged keys. */
function keepWriting(endpoints: readonly string[]): () => Promise<string[]> {
  let isWanted = true
  const write = async (endpoint: string): Promise<string[]> => {
    using client = new TestClient(endpoint)
    const acknowledged: string[] = []
    for (let i = 0; isWanted; i++) {
      const key = `written/${endpoint}/${i}`
      // The put fails while its member restarts.
      await eventually(`${key} is written`, () =>
        isWanted ? client.put(key, key).then(() => acknowledged.push(key)) : 0,
      )
      // Writing at full speed would take most of the test's CPU time.
      if (!isFullForm) await pause(250)
    }
    return acknowledged
  }
  const writers = Promise.all(endpoints.map(write))
  return async () => {
    isWanted = false
    return (await writers).flat()
  }
}

/** Enables and cancels one of etcd's downgrades while `leader` leads. */
async function downgradeAndCancel(cluster: TestCluster, leader: ClusterMember): Promise<void> {
  await (await cluster.leader()).client.call(methods.moveLeader, { targetId: leader.id })
  for (const [action, expected] of [
    [DowngradeAction.ENABLE, '3.6.0'],
    [DowngradeAction.CANCEL, '3.7.0'],
  ] as const) {
    await leader.client.call(methods.downgrade, { action, version: '3.6' })
    for (const { peerUrl } of cluster.members) {
      const hasVersion = async () =>
        (await (await fetch(`${peerUrl}/version`)).text()).includes(`"etcdcluster":"${expected}"`)
      await pollUntil(`the cluster version is ${expected}`, hasVersion, { intervalMs: 50 })
    }
  }
}

test('a cluster is rolled forward, and back after kills, under writes, with snapshots between the releases', {
  skip,
}, async (t) => {
  await using cluster = await startCluster({
    args: [...shortLogArgs, '--election-timeout=5000'],
    prepare: ({ members }) => {
      for (const member of members) member.program = previous
    },
  })
  await fillStore(await cluster.leader())
  const stopWriting = keepWriting(cluster.endpoints)
  t.after(stopWriting)
  for (const program of [undefined, previous]) {
    for (const [i, member] of cluster.members.entries()) {
      const sender = cluster.member((i + 2) % 3)
      await (await cluster.leader()).client.call(methods.moveLeader, { targetId: sender.id })
      await (program === undefined ? member.stop() : member.kill())
      // The first member's snapshot always comes from the other release.
      const needsSnapshot = isFullForm || i === 0
      if (needsSnapshot) await truncateLog(sender)
      member.program = program
      await member.start()
      if (needsSnapshot) assert.equal(await installedFormat(member), 'files')
      const started = await member.running.waitForLine((line) => 'keelson-version' in line)
      assert.equal(started['keelson-version'], versionOf(member))
      // A leader of each release meets followers of the other.
      if (program === undefined && i === 0)
        for (const leader of isFullForm ? [member, sender, member] : [member]) await downgradeAndCancel(cluster, leader)
    }
    await waitForDefaultLevel((await cluster.followers())[0] ?? assert.fail())
  }
  const acknowledged = await stopWriting()
  await cluster.assertConsistent()
  const { kvs } = await cluster.member(0).client.call(methods.range, { key: 'written/', rangeEnd: 'written0' })
  const stored = new Set(kvs.map(({ value }) => value.toString()))
  assert.deepEqual([acknowledged.length > 0, acknowledged.filter((key) => !stored.has(key))], [true, []])
})
