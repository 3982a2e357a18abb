/** Repairs between real processes. No test restarts a member that has found its damage. */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import { listSegments } from '../../../src/storage/wal/reader.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { freePorts } from '../../support/free-port.ts'
import { assertCaughtUp, assertNoLeftovers, damageTables, fillStore } from '../../support/large-store.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'
import { startReplica } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const args = ['--value-cache-bytes=1048576', '--unsafe-no-fsync']
const largeKeys = { key: 'large/', rangeEnd: 'large0' }

const logged = ({ running }: ClusterMember, message: string) => running.waitForLine(({ msg }) => msg === message)
const metricsAt = async (url: string): Promise<string> => (await fetch(`${url}/metrics`)).text()

async function fillAndDamage(member: ClusterMember): Promise<void> {
  await fillStore(member)
  await damageTables(member)
}

async function damageLog(log: string): Promise<void> {
  await flipBit(join(log, (await listSegments(realFiles, log)).at(-1) ?? assert.fail()), 20)
}

async function assertRepaired(member: ClusterMember, peer: ClusterMember): Promise<void> {
  await logged(member, 'repaired the state from a peer')
  const { header } = await eventually('the member accepts writes', () => member.client.put('after', 'repair'))
  assert.equal(header?.memberId, member.id)
  await assertCaughtUp(member, peer)
  await assertNoLeftovers(member)
  assert.match(await metricsAt(member.clientUrl), /^keelson_state_damaged_count 0$.*^keelson_repairs_total 1$/ms)
}

test('a leader that cannot apply a write repairs itself while the third member is down', async () => {
  await using cluster = await startCluster({ args: [...args, '--enable-fast-path'] })
  const leader = await cluster.leader()
  const [down = assert.fail(), healthy = assert.fail()] = await cluster.followers()
  await down.kill()
  await fillAndDamage(leader)
  const compare = [
    { ...largeKeys, result: 3, target: 3, targetUnion: { case: 'value', value: Buffer.from('x') } },
  ] as const
  const success = [{ request: { case: 'requestPut', value: { key: 'compared' } } }] as const
  await assert.rejects(leader.client.call(methods.txn, { compare, success }), /the state of this member is damaged/)
  await logged(leader, 'cannot apply the log to the damaged state: this member rejects all writes')
  await assertRepaired(leader, healthy)
  await cluster.assertConsistent()
})

test('a member of a region repairs the damage that a read finds', async () => {
  await using cluster = await startCluster({ args, prepare: (created) => enableCRaft(splitIntoRegions(created)) })
  const leader = await cluster.leader()
  const [healthy = assert.fail()] = await cluster.followers()
  await fillAndDamage(leader)
  await assert.rejects(leader.client.call(methods.range, largeKeys))
  assert.match(String((await logged(leader, "this member's state is damaged"))['error']), /\d+\.sst/)
  await assertRepaired(leader, healthy)
  await cluster.assertConsistent()
})

test('a member replaces a damaged log before it closes to repair the damage that a read finds', async () => {
  await using cluster = await startCluster({ args })
  const [member = assert.fail(), healthy = assert.fail()] = await cluster.followers()
  await fillStore(member)
  await damageLog(join(member.dataDir, 'member/wal'))
  await damageTables(member)
  await assert.rejects(member.client.call(methods.range, largeKeys))
  await logged(member, 'replacing a damaged WAL segment')
  await assertRepaired(member, healthy)
})

test("a scrub repairs a state together with both logs of a region's member, which exits if it loses the region's log", async () => {
  await using cluster = await startCluster({ args, prepare: (created) => enableCRaft(splitIntoRegions(created)) })
  const [member = assert.fail(), healthy = assert.fail()] = await cluster.followers()
  await fillStore(member)
  const wal = join(member.dataDir, 'member/wal')
  for (const log of [wal, join(wal, 'region')]) await damageLog(log)
  await damageTables(member)
  await runKeelsonctl([`--endpoints=${member.clientUrl}`, 'doctor', '--scrub'])
  await assertRepaired(member, healthy)

  await rm(join(wal, 'region'), { recursive: true })
  assert.equal((await member.ended()).code, 7)
})

test("a replica's member without a state stays live and stoppable until a leader can repair it", async () => {
  await using source = await startCluster({ members: 1, args })
  await using replica = await startReplica(source.endpoints, { members: 3, args })
  const member = replica.member(0)
  const peer = replica.member(1)
  await member.client.put('before', 'repair')
  await member.kill()
  peer.pause()
  await rm(join(member.dataDir, 'member/state'), { recursive: true })
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`
  member.spawn([`--listen-metrics-urls=${url}`])
  await logged(member, 'no healthy peer can repair this member yet')
  assert.deepEqual([(await fetch(`${url}/livez`)).status, (await fetch(`${url}/readyz`)).status], [200, 503])
  assert.deepEqual(await (await fetch(`${url}/health?serializable=true`)).json(), { health: 'true', reason: '' })
  assert.deepEqual((await metricsAt(url)).match(/^\w.*/gm), [
    'keelson_state_damaged_count 1',
    'keelson_repair_in_progress_count 0',
    'keelson_repairs_total 0',
  ])
  assert.equal((await member.stop()).code, 0)

  member.spawn([`--listen-metrics-urls=${url}`])
  peer.resume()
  await assertRepaired(member, source.member(0))
})
