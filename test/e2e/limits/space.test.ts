/** The space quota, its alarm, and reclaiming space. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { AlarmAction, AlarmType } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { methods, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess, type LogLine } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const noSpace = /etcdserver: mvcc: database space exceeded/

/** Overwrites one key until the quota is exceeded. Returns the revision. */
async function fillUp(client: TestClient): Promise<number> {
  const value = randomBytes(32 * 1024)
  for (;;) {
    try {
      await client.put('fill', value)
    } catch (error) {
      assert.match(String(error), noSpace)
      return (await client.call(methods.range, { key: 'fill' })).header?.revision ?? 0
    }
  }
}

async function alarmsOf(client: TestClient): Promise<readonly bigint[]> {
  const { alarms } = await client.call(methods.alarm, { action: AlarmAction.GET, alarm: AlarmType.NOSPACE })
  return alarms.map(({ memberId }) => memberId)
}

test('over the quota all members reject growth, until a compaction frees space and clears the alarm automatically', async () => {
  await using cluster = await startCluster({ args: ['--quota-backend-bytes=1000000'] })
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)
  await leader.client.call(methods.leaseGrant, { id: 7n, ttl: 3600 })
  for (let round = 1; round <= 2; round++) {
    const revision = await fillUp(follower.client)
    await eventually('all members see the alarm', async () => {
      const seen = await Promise.all(cluster.running.map(({ client }) => alarmsOf(client)))
      return seen.every((alarms) => alarms.length > 0) || undefined
    })
    for (const { client } of [leader, follower]) {
      await assert.rejects(client.put('k', 'x'), noSpace)
      await assert.rejects(client.call(methods.leaseGrant, { id: 8n, ttl: 60 }), noSpace)
      const put = { request: { case: 'requestPut' as const, value: { key: 'k', value: Buffer.from('x') } } }
      await assert.rejects(client.call(methods.txn, { success: [put] }), noSpace)
      assert.ok((await client.get('fill')) !== undefined)
      await client.call(methods.deleteRange, { key: 'k' })
      await client.call(methods.leaseTimeToLive, { id: 7n })
    }
    const full = await leader.status()
    assert.ok(full.dbSizeInUse > 900_000 && full.dbSize >= full.dbSizeInUse, `${full.dbSizeInUse}`)
    await leader.client.call(methods.compact, { revision, physical: true })
    await eventually('the alarm is gone', async () => (await alarmsOf(leader.client)).length === 0 || undefined)
    for (const { client } of [leader, follower]) await client.put('k', `${round}`)
    const after = await leader.status()
    assert.ok(after.dbSizeInUse < 100_000, `${after.dbSizeInUse}`)
    assert.deepEqual(after.errors, [])
  }
  // The alarm did not flap: each member raised and cleared it at most once per round.
  for (const { running } of cluster.members) {
    const times = (msg: string) => running.lines.filter((line) => line.msg === msg).length
    const raised = times('message exceeded backend quota; raising alarm')
    const disarmed = times('a compaction freed space; disarmed the NOSPACE alarm')
    assert.ok(raised <= 2 && disarmed <= raised, `${raised} raised, ${disarmed} disarmed`)
  }
  await cluster.assertConsistent()
})

test('--auto-disarm-nospace=false: the alarm must be disarmed manually, as in etcd', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const args = ['--quota-backend-bytes=1000000', '--auto-disarm-nospace=false']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args })
  using client = new TestClient(server.endpoint)
  const revision = await fillUp(client)
  await client.call(methods.compact, { revision, physical: true })
  await client.call(methods.defragment, {})
  const [memberId] = await eventually('the alarm is raised', async () => {
    const alarms = await alarmsOf(client)
    return alarms.length > 0 ? alarms : undefined
  })
  await assert.rejects(client.put('k', 'x'), noSpace)
  assert.match((await client.call(methods.status, {})).errors.join(), /alarm:NOSPACE/)
  await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, memberId, alarm: AlarmType.NOSPACE })
  await client.put('k', 'x')
})

test('the log and doctor name the limit that raised the alarm, also at another member and after a restart', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 2, args: ['--quota-backend-bytes=1000000'] })
  const raiser = cluster.member(0)
  const other = cluster.member(1)
  // The store stays almost empty, so its usage does not show the limit.
  await assert.rejects(raiser.client.put('large', randomBytes(1_100_000)), noSpace)
  const namesQuota = (start: string) => (line: LogLine) =>
    line.msg.startsWith(start) &&
    /storage quota/.test(String(line['limit'])) &&
    line['alarm-member-id'] === raiser.idHex
  await other.running.waitForLine(namesQuota('the NOSPACE alarm was raised'))
  await Promise.all(cluster.members.map((member) => member.stop()))
  await cluster.startAll()
  await other.running.waitForLine(namesQuota('the NOSPACE alarm is still raised'))
  const { stdout } = await runKeelsonctl([`--endpoints=${other.endpoint}`, 'doctor'])
  assert.match(stdout, new RegExp(`${raiser.name} NOSPACE: the storage quota \\(--quota-backend-bytes\\) was used up`))
})

test('disk space is reclaimed automatically after a compaction', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  const size = async () => Number((await client.call(methods.status, {})).dbSize)
  const value = randomBytes(1 << 20)
  let revision = 0
  for (let i = 0; i < 40; i++) revision = (await client.put(`k/${i % 4}`, value)).header?.revision ?? 0
  assert.ok((await size()) > 40 * 2 ** 20)
  await client.call(methods.compact, { revision, physical: true })
  const left = await eventually('the files are small', async () => {
    const bytes = await size()
    return bytes < 8 * 2 ** 20 ? bytes : undefined
  })
  assert.ok(left > 4 * 2 ** 20, 'what is there is counted')
})

test('a defragmentation blocks no requests and reports the space it freed', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  const value = randomBytes(512 * 1024)
  for (let i = 0; i < 80; i++) await client.put(`k/${i}`, value)
  // Too little garbage to be reclaimed automatically.
  for (let i = 0; i < 24; i++) await client.put('k/0', value)
  const { header } = await client.put('k/0', 'x')
  await client.call(methods.compact, { revision: header?.revision ?? 0, physical: true })
  let done = false
  const defragmented = client.call(methods.defragment, {}).finally(() => {
    done = true
  })
  let answered = 0
  while (!done) {
    await client.put('while', `${answered}`)
    assert.equal((await client.get('while'))?.toString(), `${answered}`)
    answered++
  }
  await defragmented
  assert.ok(answered > 1, `${answered} puts were answered meanwhile`)
  const line = await server.waitForLine(({ msg }) => msg === 'finished defragment')
  assert.ok(Number(line['current-db-size-bytes-diff']) < -8 * 2 ** 20, JSON.stringify(line))
})
