/** Starts on a RocksDB table with a flipped bit. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir, readFile, rm } from 'node:fs/promises'
import { test } from 'node:test'
import { flipBit } from '../../../test/support/flip-bit.ts'
import { startHosts, type TestHost, until } from '../../../test/support/host-cluster.ts'
import { keysOf } from '../../../test/support/starts/member-on-disk.ts'
import { DeleteRangeRequest, PutRequest, RangeRequest } from '../../generated/etcdserverpb/kv.ts'
import { checkpointFileName } from '../../storage/engine/checkpoint-file.ts'

/** The key `victim` has a block of its own, with intact blocks on both sides. */
async function startFilled() {
  const cluster = await startHosts(['a', 'b', 'c'], { storageEngine: 'rocksdb', valueCacheBytes: 0 })
  for (const key of ['x', 'y', 'victim', 'x', 'z', 'x']) await cluster.a.put(key, randomBytes(6_000).toString('base64'))
  return cluster
}

async function damageRow(member: TestHost): Promise<void> {
  await member.host.member.confirmLeader()
  await member.host.maintenance.defragment()
  for (const name of (await readdir(member.path('state'))).filter((each) => each.endsWith('.sst'))) {
    const at = (await readFile(member.path('state', name))).indexOf('victim')
    if (at >= 0) await flipBit(member.path('state', name), at + 300)
  }
}

/** As after a crash, the next start reads every row. */
async function stopWithoutCheckpoint(member: TestHost): Promise<void> {
  await member.stop()
  await rm(member.path('state', checkpointFileName))
}

const readEvidence = ({ host }: TestHost) =>
  host.member.history.comparison.readings.readEvidence({ keys: [], withValues: true, revision: host.revision })

test('a member that knows of a bad row serves again after a clean restart, while the quorum needs it', async () => {
  await using cluster = await startFilled()
  const { b, c } = cluster
  await c.stop()
  await damageRow(b)
  await assert.rejects(b.host.member.machine.store.hashKv(0), { failure: 'Damaged' })
  await b.stop()
  await b.spawn()
  assert.equal(b.host.condition.current, 'damaged')
  await b.put('after')
})

test('two members that cannot load their keys serve nothing, but elect and confirm the third, which repairs them', async () => {
  await using cluster = await startFilled()
  const { a, b, c } = cluster
  const expected = await keysOf(a.host)
  for (const member of [b, c]) await damageRow(member)
  await Promise.all([b, c].map(stopWithoutCheckpoint))
  await a.stop()
  await b.spawn()
  assert.equal(b.host.condition.current, 'halted')
  const { store } = b.host.member.machine
  assert.throws(() => store.range(RangeRequest.create({ key: 'k' })), { failure: 'Damaged' })
  await assert.rejects(store.hashKv(2), { failure: 'Damaged' })
  await Promise.all([a.spawn(), c.spawn()])
  for (const member of [b, c]) {
    await member.becomes('healthy')
    assert.deepEqual(await keysOf(member.host), expected)
  }
})

test('a member that cannot load its keys still shows its newest rows, so a repair does not replace another history', async () => {
  await using cluster = await startFilled()
  const { a, b, c } = cluster
  // The revisions stay equal, so that only the rows reveal the difference.
  for (const member of [a, b, c]) {
    await member.host.member.confirmLeader()
    const { store } = member.host.member.machine
    store.applyDeleteRange(DeleteRangeRequest.create({ key: 'z' }))
    store.applyPut(PutRequest.create({ key: 'paid', value: Buffer.from(member === b ? 'only copy' : 'no') }))
  }
  await b.put('flush')
  const keys = ['flush', 'paid', 'z', 'x']
  const { readings } = b.host.member.history.comparison
  const indexed = await readings.readEvidence({ keys, withValues: true, revision: b.host.revision })
  await damageRow(b)
  await stopWithoutCheckpoint(b)
  await Promise.all([a.stop(), c.stop()])
  await b.spawn()
  const { rows, revision } = await readEvidence(b)
  assert.deepEqual([rows, revision], [indexed.rows.slice(0, keys.length), indexed.revision])
  await Promise.all([a.spawn(), c.spawn()])
  await until('b has decided', () => b.failure !== undefined || b.host.repairStatus.repairs > 0)
  assert.match(String(b.failure), /HistoryDiverged/)
})
