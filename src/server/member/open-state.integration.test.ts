/** Starts on a RocksDB table with a flipped bit. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { test } from 'node:test'
import { flipBit } from '../../../test/support/flip-bit.ts'
import { fullFormOnly } from '../../../test/support/full-form.ts'
import { startHosts, type TestHost, until } from '../../../test/support/host-cluster.ts'
import { keysOf } from '../../../test/support/starts/member-on-disk.ts'
import { DeleteRangeRequest, PutRequest, RangeRequest } from '../../generated/etcdserverpb/kv.ts'
import { toPromise } from '../../protocols/api/calls/member-port.ts'
import { checkpointFileName } from '../../storage/engine/checkpoint-file.ts'
import { idKey, revisionKey } from '../../storage/engine/keyspace.ts'

/** The key `victim` has a block of its own, with intact blocks on both sides. */
async function startFilled() {
  const cluster = await startHosts(['a', 'b', 'c'], { storageEngine: 'rocksdb', valueCacheBytes: 0 })
  for (const key of ['x', 'y', 'victim', 'x', 'z', 'x']) await cluster.a.put(key, randomBytes(6_000).toString('base64'))
  return cluster
}

async function damageRow(member: TestHost, text = 'victim'): Promise<void> {
  await member.host.member.confirmLeader()
  await member.host.maintenance.defragment()
  for (const name of (await readdir(member.path('state'))).filter((each) => each.endsWith('.sst'))) {
    const at = (await readFile(member.path('state', name))).indexOf(text)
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

/** Deletes a row behind the member's back. */
async function loseRow({ host }: TestHost, key: Buffer): Promise<void> {
  await host.member.confirmLeader()
  await host.member.machine.drain()
  await host.member.machine.engine.write([{ key, value: undefined }])
}

test('members that have lost rows of keys or members elect the third, and keep their old states', async () => {
  await using cluster = await startFilled()
  const { a, b, c } = cluster
  await a.put('last')
  const expected = await keysOf(a.host)
  // This uncovers an older row of `x`, which must not count as another history.
  await loseRow(b, revisionKey(a.host.revision - 1, 0))
  await loseRow(c, idKey('members', a.host.memberId))
  await Promise.all([b, c].map(stopWithoutCheckpoint))
  await a.stop()
  await Promise.all([b.spawn(), c.spawn()])
  assert.deepEqual([b.host.condition.current, c.host.condition.current], ['halted', 'halted'])
  const listing = b.host.peers?.call(c.host.memberId, 'memberList', {}, 30_000) ?? assert.fail()
  await assert.rejects(listing, { reason: 'StateDamaged' })
  await a.spawn()
  for (const member of [b, c]) {
    await member.becomes('healthy')
    assert.deepEqual(await keysOf(member.host), expected)
    assert.ok(existsSync(member.path('state.diverged.1')))
  }
})

test('a member that has lost its newest revision does not vote', { skip: fullFormOnly }, async () => {
  await using cluster = await startFilled()
  const { a, b } = cluster
  await b.stop()
  await b.start()
  await loseRow(b, revisionKey(a.host.revision, 0))
  await stopWithoutCheckpoint(b)
  const conditions: string[] = []
  await b.start({ onStatus: (_, { current }) => conditions.push(current) })
  assert.equal(conditions[0], 'stateless')
})

test('a member whose members, users and alarms are unreadable votes, and admits no caller', async () => {
  await using cluster = await startFilled()
  const { a, b, c } = cluster
  const { consensus, auth } = a.host.member
  // The leases separate the applied record from the block with the other records, which ends with the first keys.
  const grant = (_: unknown, i: number) =>
    toPromise((finish) => consensus.propose({ case: 'leaseGrant', value: { id: BigInt(i + 1), ttl: 600 } }, finish))
  await Promise.all(Array.from({ length: 150 }, grant))
  await damageRow(b, 'http:')
  await Promise.all([b.stop(), c.stop()])
  await a.stop()
  await b.spawn()
  const { condition, machine } = b.host.member
  assert.deepEqual([condition.current, machine.membership.hasOnlyIds], ['halted', true])
  assert.deepEqual([auth.enabled, machine.auth.enabled], [false, true])
  await a.spawn()
  await b.becomes('healthy')
})
