/** Release 0.3 has no allowance for small updates, so it must never apply an entry that the allowance has admitted. */
import assert from 'node:assert/strict'
import { cp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { DowngradeAction } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { QuotasService } from '../../../src/generated/keelson/quota.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { addLearner, assertCaughtUp } from '../../support/large-store.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'

const release = builtRelease('0.3.0')
const skip = release === undefined && missingRelease('0.3.0')
const { quotaSet, quotaRemove } = QuotasService.methods

async function restart(member: ClusterMember, program: string | undefined): Promise<void> {
  await member.kill()
  member.program = program
  await member.start()
}

test('the allowance of quotas and release 0.3', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await startCluster({ members: 1 })
  const leader = cluster.member(0)
  const learner = await addLearner(cluster)
  learner.program = release
  await learner.start()
  await leader.client.put('t/pod', 'running')
  const [state, earlierState] = [join(learner.dataDir, 'member/state'), `${learner.dataDir}-state`]
  const setQuota = () => leader.client.call(quotaSet, { prefix: 't/', limits: { bytes: 1 } })
  const grow = () => leader.client.put('t/pod', 'terminating')

  await t.test('a mixed cluster accepts a quota, and rejects a small update on all members', async () => {
    await eventually('the quota is set', setQuota)
    await assert.rejects(grow(), /set the quota again while all members are up and run 0\.4/)
    await assertCaughtUp(learner, leader)
  })

  await t.test('neither an upgrade nor a feed enables it, and 0.3 replays the log', async () => {
    await restart(learner, undefined)
    // A new leader checks the members' versions at once.
    await restart(leader, undefined)
    await assertCaughtUp(learner, leader)
    await leader.client.call(quotaSet, { prefix: 't/', limits: { bytes: 2 }, skipAllowanceUpgrade: true })
    await assert.rejects(grow(), /quota exceeded/)
    await restart(learner, release)
    await assertCaughtUp(learner, leader)
  })

  await t.test('setting the quota enables it once all members are upgraded, also after a restart', async () => {
    await learner.stop()
    await cp(state, earlierState, { recursive: true })
    learner.program = undefined
    await learner.start()
    await eventually('a small update passes', () => setQuota().then(grow))
    await leader.stop()
    await leader.start()
    await leader.client.put('t/pod', 'terminating now')
    await assertCaughtUp(learner, leader)
  })

  await t.test('after a downgrade, 0.3 runs on the state, but stops in a replay before it can diverge', async () => {
    await leader.client.call(quotaRemove, { prefix: 't/' })
    await leader.client.call(methods.downgrade, { action: DowngradeAction.ENABLE, version: '3.6' })
    await learner.running.waitForLine(({ msg }) => msg === 'The server is ready to downgrade')
    await learner.kill()
    // The state falls behind the log, as it can in a power loss.
    await rm(state, { recursive: true })
    await rename(earlierState, state)
    learner.program = release
    const replaying = learner.spawn()
    await learner.ended()
    assert.match(replaying.transcript(), /A newer release may have written it/)
    learner.program = undefined
    await learner.start()
    await assertCaughtUp(learner, leader)
    await learner.stop()
    learner.program = release
    await learner.start()
    await assertCaughtUp(learner, leader)
  })
})

test('a C-Raft cluster that had quotas returns to 0.3 through a downgrade', {
  skip: fullFormOnly || skip,
}, async () => {
  await using cluster = await TestCluster.create()
  enableCRaft(splitIntoRegions(cluster))
  await cluster.startAll()
  const first = cluster.member(0)
  const downgrade = (action: DowngradeAction) => first.client.call(methods.downgrade, { action, version: '3.6' })
  const writeEverywhere = async (): Promise<void> => {
    for (const member of cluster.members) await eventually('a put', () => member.client.put(member.name, ''))
  }
  await first.client.put('t/pod', 'running')
  await eventually('a small update passes', async () => {
    await first.client.call(quotaSet, { prefix: 't/', limits: { bytes: 1 } })
    return first.client.put('t/pod', 'terminating')
  })
  await assert.rejects(downgrade(DowngradeAction.ENABLE), /do not support quotas/)
  await first.client.call(quotaRemove, { prefix: 't/' })
  await downgrade(DowngradeAction.ENABLE)
  for (const { running } of cluster.members)
    await running.waitForLine(({ msg }) => msg === 'The server is ready to downgrade')
  for (const member of cluster.members) {
    await writeEverywhere()
    await member.stop()
    member.program = release
    await member.start()
  }
  await eventually('the downgrade ends', () => downgrade(DowngradeAction.CANCEL))
  await cluster.waitForClusterVersion()
  await writeEverywhere()
  await cluster.assertConsistent()
})
