/** Recovery of members that were down too long, have corrupt data, or are the only survivor. */

import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { AlarmAction, AlarmType } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { memberNames } from '../../../src/server/member/data-files.ts'
import { changeOldestValue } from '../../support/change-value.ts'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import type { LogLine } from '../../support/keelson-process.ts'
import { truncateLog } from '../../support/large-store.ts'

test('a member that falls behind the log receives a snapshot, and can do so again', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: ['--snapshot-count=100', '--snapshot-catchup-entries=20'] })
  const leader = await cluster.leader()
  const [behind] = await cluster.followers()
  assert.ok(behind !== undefined)
  const value = Buffer.alloc(2_000, 'v')
  for (const round of [1, 2]) {
    // The member is killed and restarted in the first round, and only paused in the second.
    if (round === 1) await behind.kill()
    else behind.pause()
    const puts = Array.from({ length: 500 }, (_, i) => leader.client.put(`${round}/${i}`, value))
    await Promise.all(puts)
    await leader.client.call(methods.compact, { revision: 200 * round })
    await truncateLog(leader)
    if (round === 1) await behind.start()
    else behind.resume()
    await cluster.assertConsistent()
    if (round === 1) assert.ok(behind.running.lines.some(({ msg }) => msg === 'applied database snapshot'))
  }
  // The member works normally afterwards.
  await behind.client.put('after', 'x')
  await cluster.assertConsistent()
})

test('a snapshot interrupted by a broken connection is resent and leaves no partial data', {
  skip: fullFormOnly,
}, async () => {
  const args = ['--snapshot-count=20', '--snapshot-catchup-entries=10']
  await using cluster = await startCluster({ proxied: true, args })
  const leader = await cluster.leader()
  const [behind] = await cluster.followers()
  assert.ok(behind?.proxy !== undefined)
  await leader.client.put('before', 'x')
  await cluster.assertConsistent()
  await behind.kill()
  const value = Buffer.alloc(100_000, 'v')
  for (let i = 0; i < 100; i++) await leader.client.put(`k${i}`, value)

  // Slow the link so that the 10 MB take a second and can be interrupted.
  behind.proxy.delayMs = 5
  const isSnapshot = (head: string): boolean => head.startsWith('POST /keelson/snapshot')
  const from = leader.running.lines.length
  const isNew = (msg: string) => (line: LogLine) => line.msg === msg && leader.running.lines.indexOf(line) >= from
  const process = behind.spawn()
  await process.waitForLine(({ msg }) => msg === 'receiving database snapshot')
  behind.proxy.breakAll(isSnapshot)
  await leader.running.waitForLine(isNew('failed to send database snapshot'))
  await leader.running.waitForLine(isNew('sent database snapshot'))
  await process.waitForLine(({ msg }) => msg === 'applied database snapshot')
  await process.waitForLine(({ msg }) => msg === 'ready to serve client requests')
  await cluster.assertConsistent()
  const isRecord = (name: string): boolean => /^(lock|known|compared)\./.test(name) || name === memberNames.servedRecord
  assert.deepEqual(
    (await readdir(join(behind.dataDir, 'member'))).filter((name) => !isRecord(name)),
    ['state', 'wal'],
  )
})

test('--force-new-cluster: the last surviving member continues alone, and others can join it', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const survivor = cluster.member(0)
  for (let i = 0; i < 50; i++) await survivor.client.put(`k${i}`, `${i}`)
  await cluster.assertConsistent()
  await Promise.all(cluster.members.map((member) => member.kill()))
  await survivor.start(['--force-new-cluster'])
  const { count } = await survivor.client.call(methods.range, { key: 'k', rangeEnd: 'l', countOnly: true })
  assert.equal(count, 50)
  const { members } = await survivor.client.call(methods.memberList, { linearizable: true })
  assert.deepEqual(
    members.map(({ id }) => id),
    [survivor.id],
  )
  await survivor.client.put('alone', 'x')
  await survivor.stop()
  await survivor.start()
  assert.equal((await survivor.client.get('alone'))?.toString(), 'x')
  const joined = await cluster.newMember([`--join=${survivor.peerUrl}`])
  await (await joined.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
  await cluster.assertConsistent()
})

test('--force-new-cluster: a removed member serves again, but only as the sole member', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 2, args: ['--strict-reconfig-check=false'] })
  const removed = await cluster.leader()
  await removed.client.put('k', 'v')
  await removed.client.call(methods.memberRemove, { id: removed.id })
  await removed.ended()
  removed.spawn(['--force-new-cluster'])
  assert.equal((await removed.ended()).code, 4)
  for (const member of cluster.running) await member.kill()
  await removed.start(['--force-new-cluster'])
  await removed.stop()
  await removed.start()
  assert.equal((await removed.client.get('k'))?.toString(), 'v')
  const { members } = await removed.client.call(methods.memberList, { linearizable: true })
  assert.deepEqual(
    members.map(({ id, peerUrls }) => [id, peerUrls]),
    [[removed.id, [removed.peerUrl]]],
  )
})

test('after a compaction the leader clears the NOSPACE alarm of a member that is down', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const { client } = await cluster.leader()
  const [down] = await cluster.followers()
  assert.ok(down !== undefined)
  await client.put('k', 'v')
  await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, memberId: down.id, alarm: AlarmType.NOSPACE })
  await down.kill()
  await assert.rejects(client.put('k', 'refused'), /space exceeded/)
  await client.call(methods.compact, { revision: 2 })
  await eventually('no alarm', async () => (await client.call(methods.alarm, {})).alarms.length === 0 || undefined)
})

const corruptionChecks = [
  { name: 'the corruption check', args: ['--corrupt-check-time=500ms'] },
  {
    name: 'the compaction hash check',
    args: ['--experimental-compact-hash-check-enabled', '--compact-hash-check-time=500ms'],
    compact: true,
  },
]
for (const { name, args, compact = false } of corruptionChecks) {
  test(`a member with divergent data is detected by ${name}`, { skip: compact && fullFormOnly }, () =>
    findsCorruption(args, compact),
  )
}

async function findsCorruption(args: readonly string[], compact: boolean): Promise<void> {
  await using cluster = await startCluster({ args })
  const leader = await cluster.leader()
  const [damaged] = await cluster.followers()
  assert.ok(damaged !== undefined)
  for (let i = 0; i < 10; i++) await leader.client.put(`k${i}`, 'sound')
  await cluster.assertConsistent()
  await damaged.stop()

  await changeOldestValue(damaged.dataDir)
  await damaged.start()
  // k0 to k9 have revisions 2 to 11.
  if (compact) await leader.client.call(methods.compact, { revision: 11 })
  const alarms = await eventually('the alarm is raised', async () => {
    const { alarms } = await leader.client.call(methods.alarm, { action: AlarmAction.GET })
    return alarms.length > 0 ? alarms : undefined
  })
  assert.deepEqual(
    alarms.map(({ memberId, alarm }) => ({ memberId, alarm })),
    [{ memberId: damaged.id, alarm: AlarmType.CORRUPT }],
  )
  await assert.rejects(leader.client.put('k', 'v'), /etcdserver: corrupt cluster/)
}
