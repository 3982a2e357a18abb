/** Mistakes with disks, addresses and flags get an explanation, and harm no other member. */

import assert from 'node:assert/strict'
import { cpSync, renameSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const put = (member: ClusterMember, key: string) => eventually('a put succeeds', () => member.client.put(key, 'v'))

test('a member on an older copy of its disk exits with code 7 and advice', { skip: fullFormOnly }, async () => {
  // A new leader would not know what the member had acknowledged.
  await using cluster = await startCluster({ args: ['--election-timeout=5000'] })
  const [follower = assert.fail()] = await cluster.followers()
  await follower.stop()
  cpSync(follower.dataDir, `${follower.dataDir}.old`, { recursive: true })
  await follower.start()
  for (let i = 0; i < 10; i++) await put(follower, `k${i}`)
  await follower.kill()
  rmSync(follower.dataDir, { recursive: true })
  renameSync(`${follower.dataDir}.old`, follower.dataDir)
  const restored = follower.spawn()
  assert.equal((await follower.ended()).code, 7)
  assert.match(restored.transcript(), /older copy.*add it again with an empty data directory/)
})

test('a member whose peers were restored from older copies exits with code 7 instead of serving other data', {
  skip: fullFormOnly,
}, async () => {
  // The copy must not cause an election, because terms cannot tell two histories apart that use the same term.
  await using cluster = await startCluster({ args: ['--election-timeout=5000'] })
  const newest = await cluster.leader()
  const older = await cluster.followers()
  const [survivor = assert.fail()] = older
  for (const member of older) {
    await member.kill()
    cpSync(member.dataDir, `${member.dataDir}.old`, { recursive: true })
    await member.start()
  }
  for (let i = 0; i < 10; i++) await put(newest, `lost${i}`)
  await Promise.all(cluster.members.map((member) => member.kill()))
  for (const { dataDir } of older) {
    rmSync(dataDir, { recursive: true })
    renameSync(`${dataDir}.old`, dataDir)
  }
  await Promise.all(older.map((member) => member.start()))
  for (let i = 0; i < 30; i++) await put(survivor, `kept${i}`)
  const diverged = newest.spawn()
  assert.equal((await newest.ended()).code, 7)
  assert.match(diverged.transcript(), /copies of different ages.*add it again with an empty data directory/)
  await put(survivor, 'afterwards')
})

test('a member at a new peer address serves and suggests `member update`', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 2 })
  const other = cluster.member(0)
  const moved = cluster.member(1)
  const { peerUrl } = await cluster.newMember()
  await moved.stop()
  const running = await moved.start([`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`])
  const { advice } = await running.waitForLine(({ msg }) => msg.includes('at its registered peer URLs'))
  assert.equal(advice, `if this member has moved, run: etcdctl member update ${moved.idHex} --peer-urls=${peerUrl}`)
  // With two members, this needs the one that has moved.
  await eventually('the update', () => other.client.call(methods.memberUpdate, { id: moved.id, peerUrls: [peerUrl] }))
  await put(moved, 'k')
})

test('members that have all moved find each other through --initial-cluster', async () => {
  await using cluster = await startCluster({ members: 2 })
  const moves: { member: ClusterMember; url: string }[] = []
  for (const member of [...cluster.members]) moves.push({ member, url: (await cluster.newMember()).peerUrl })
  await put(cluster.member(0), 'before')
  await Promise.all(moves.map(({ member }) => member.kill()))
  const initialCluster = `--initial-cluster=${moves.map(({ member, url }) => `${member.name}=${url}`)}`
  await Promise.all(
    moves.map(({ member, url }) =>
      member.start([`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`, initialCluster]),
    ),
  )
  for (const { member, url } of moves) {
    await member.running.waitForLine(({ advice }) => /members have moved.*member update/.test(String(advice)))
    await eventually('the update', () => member.client.call(methods.memberUpdate, { id: member.id, peerUrls: [url] }))
    await put(member, 'after')
  }
})

test('a second copy of a running member is named as such and rejected', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 2 })
  const other = cluster.member(0)
  const original = cluster.member(1)
  const copy = await cluster.newMember(original.args)
  await original.stop()
  cpSync(original.dataDir, copy.dataDir, { recursive: true })
  await original.start()
  const second = copy.spawn([`--name=${original.name}`])
  const line = await other.running.waitForLine(({ msg }) => msg.startsWith('two processes are running as the same'))
  assert.equal(line['remote-peer-id'], original.idHex)
  await second.waitForLine(({ error }) => String(error).includes('two processes are running as this member'))
  await put(original, 'k')
  assert.doesNotMatch(original.running.transcript(), /two processes are running/)
})

test('--force-new-cluster is rejected while the cluster runs without the member', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const [forced = assert.fail()] = await cluster.followers()
  await forced.stop()
  const leader = await cluster.leader()

  const stillMember = forced.spawn(['--force-new-cluster'])
  assert.equal((await forced.ended()).code, 2)
  assert.match(stillMember.transcript(), /the cluster still has a quorum/)

  // Some installers drop the --initial-* flags after the first start.
  await using withoutUrl = KeelsonProcess.spawn({ dataDir: forced.dataDir, args: ['--force-new-cluster'] })
  await withoutUrl.waitForLine((line) => JSON.stringify(line).includes('the cluster still has a quorum'))
  await withoutUrl.stop()

  await eventually('the removal', () => leader.client.call(methods.memberRemove, { id: forced.id }))
  const removedWhileDown = forced.spawn(['--force-new-cluster'])
  assert.equal((await forced.ended()).code, 4)
  assert.match(removedWhileDown.transcript(), /was removed, and its cluster still runs/)
  await put(leader, 'k')
})

test('--force-new-cluster does not take the word of an outdated peer that the member was removed', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: ['--strict-reconfig-check=false'] })
  const [outdated = assert.fail(), follower = assert.fail()] = await cluster.followers()
  const leader = await cluster.leader()
  await outdated.stop()
  const added = await cluster.newMember()
  await added.start([`--join=${leader.peerUrl}`])
  for (const member of [added, leader, follower]) await member.kill()
  await outdated.spawn().waitForLine(({ msg }) => msg === 'now serving peer')

  const forced = added.spawn(['--force-new-cluster'])
  assert.equal((await added.ended()).code, 2)
  assert.match(forced.transcript(), /keep this data directory/)
})

test('the wrong port, an unknown name and an outdated --initial-cluster each get a remedy', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 1 })
  const member = cluster.member(0)

  const joining = await cluster.newMember()
  const join = joining.spawn([`--join=http://${member.endpoint}`])
  assert.equal((await joining.ended()).code, 2)
  assert.match(join.transcript(), /"failed to start".*is a client URL.*keelsonctl member list/)

  for (const name of ['first', 'db1']) {
    const { stderr } = await runKeelsonctl([`--endpoints=${member.endpoint}`, 'member', 'remove', name])
    assert.match(stderr, /^Error: .*\n'keelsonctl member list' shows each member's ID and name/)
  }

  await eventually('the peer port is recognized', async () => {
    const { stderr } = await runKeelsonctl([`--endpoints=${member.peerUrl}`, 'get', 'k'], {
      env: { KEELSONCTL_DIAL_TIMEOUT: '1s' },
    })
    return /this is a peer port: use the member's client port/.exec(stderr)?.[0]
  })

  await member.stop()
  const running = await member.start([`--initial-cluster=${member.name}=${member.peerUrl},other=${joining.peerUrl}`])
  await running.waitForLine(({ msg }) => msg.startsWith('ignoring --initial-cluster'))
})
