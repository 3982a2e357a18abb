/** The volume fails reads for a while, and no byte changes. No member is restarted after the fault. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { fillStore } from '../../support/large-store.ts'
import { PreloadLibrary } from '../../support/preload/preload-library.ts'
import { SmallDisk } from '../../support/small-disk.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from '../security/auth-setup.ts'

const args = ['--value-cache-bytes=1048576', '--unsafe-no-fsync']
const largeKeys = { key: 'large/', rangeEnd: 'large0' }
const compareAll = {
  compare: [{ ...largeKeys, result: 3, target: 3, targetUnion: { case: 'value', value: Buffer.from('x') } }],
  success: [{ request: { case: 'requestPut', value: { key: 'compared' } } }],
} as const

const logged = ({ running }: ClusterMember, start: string) =>
  running.waitForLine(({ msg }) => `${msg}`.startsWith(start))

async function assertResumes({ name, client }: ClusterMember): Promise<void> {
  await eventually(`${name} has resumed`, async () => {
    assert.deepEqual((await client.call(methods.status, {})).errors, [])
    assert.equal((await client.call(methods.range, largeKeys)).count, 20)
    return client.put('after', name)
  })
}

test('the only member resumes after a read error in a write, in a flush, in its stop and in its start', {
  skip: fullFormOnly,
}, async (t) => {
  const volume = PreloadLibrary.compile('failing-read.c')
  if (typeof volume === 'string') return t.skip(volume)
  t.after(() => volume[Symbol.dispose]())
  await using cluster = await startCluster({ members: 1, args, env: volume.env })
  const member = cluster.member(0)
  await fillStore(member)

  volume.setInstructions('*.sst')
  await assert.rejects(member.client.call(methods.txn, compareAll), /state of this member is damaged/)
  assert.match(String((await logged(member, 'this member cannot repair'))['advice']), /resumes by itself/)
  volume.setInstructions('')
  await assertResumes(member)

  volume.setInstructions('*.sst')
  const defragmenting = Promise.allSettled([member.client.call(methods.defragment, {})])
  await eventually('the error is met', async () => (await member.client.call(methods.status, {})).errors[0])
  volume.setInstructions('')
  await defragmenting
  await assertResumes(member)
  await member.client.call(methods.defragment, {})

  await member.client.put('unflushed', 'x')
  volume.setInstructions('*.sst')
  assert.equal((await member.stop()).code, 0)
  member.spawn()
  await logged(member, 'this member cannot repair')
  volume.setInstructions('')
  await assertResumes(member)
})

test('the only member logs users in while it is halted', { skip: fullFormOnly }, async (t) => {
  const volume = PreloadLibrary.compile('failing-read.c')
  if (typeof volume === 'string') return t.skip(volume)
  t.after(() => volume[Symbol.dispose]())
  await using cluster = await startCluster({ members: 1, args: [...args, '--bcrypt-cost=4'], env: volume.env })
  const member = cluster.member(0)
  await fillStore(member)
  await enableTestAuth(member.endpoint)
  await using root = new Client({ endpoints: [member.endpoint], credentials: rootLogin })
  await root.put('ann/key', 'value')
  volume.setInstructions('*.sst')
  await assert.rejects(root.call(methods.txn, compareAll), /state of this member is damaged/)

  await using ann = new Client({ endpoints: [member.endpoint], credentials: annLogin })
  assert.match((await ann.call(methods.status, {})).errors.join(), /damaged/)
  assert.equal((await ann.call(methods.range, { key: 'ann/key', serializable: true })).count, 1)
  await assert.rejects(ann.call(methods.range, { key: 'other', serializable: true }), /permission denied/)
  await assert.rejects(fetchAuthToken(member.client, annLogin.user, 'wrong'), /authentication failed/)
  volume.setInstructions('')
  await eventually('the member has resumed', () => ann.put('ann/key', 'after'))
})

test('a halted member waits for free space before it reopens its state', { skip: fullFormOnly }, async (t) => {
  const volume = PreloadLibrary.compile('failing-read.c')
  if (typeof volume === 'string') return t.skip(volume)
  t.after(() => volume[Symbol.dispose]())
  await using cluster = await startCluster({ members: 1, args, env: volume.env })
  const member = cluster.member(0)
  await member.stop()
  const mounted = SmallDisk.mount(member.dataDir)
  if (typeof mounted === 'string') return t.skip(mounted)
  using disk = mounted
  await member.start()
  await fillStore(member)
  volume.setInstructions('*.sst')
  await assert.rejects(member.client.call(methods.txn, compareAll), /state of this member is damaged/)
  disk.fill()
  volume.setInstructions('')
  await logged(member, 'the disk is too full to reopen')
  disk.free()
  await assertResumes(member)
})

test('a member halts before failed flushes block RocksDB, and so can resume', { skip: fullFormOnly }, async (t) => {
  const volume = PreloadLibrary.compile('failing-read.c')
  if (typeof volume === 'string') return t.skip(volume)
  t.after(() => volume[Symbol.dispose]())
  await using cluster = await startCluster({ members: 1, args, env: volume.env })
  const member = cluster.member(0)
  await fillStore(member)
  volume.setInstructions('*.sst')
  const write = async (): Promise<void> => {
    for (let i = 0; i < 1_000; i++) await member.client.put('load', Buffer.alloc(1 << 18))
  }
  await assert.rejects(write(), /state of this member is damaged/)
  volume.setInstructions('')
  await assertResumes(member)
})

test('a cluster resumes after a read error has halted both followers and damaged the leader', {
  skip: fullFormOnly,
}, async (t) => {
  const volume = PreloadLibrary.compile('failing-read.c')
  if (typeof volume === 'string') return t.skip(volume)
  t.after(() => volume[Symbol.dispose]())
  // A repair would hide a member that does not resume.
  await using cluster = await startCluster({ args: [...args, '--auto-repair=false'], env: volume.env })
  const leader = await cluster.leader()
  const followers = await cluster.followers()
  await fillStore(leader)
  for (const follower of followers) {
    await follower.client.put('caught', 'up')
    await follower.client.call(methods.defragment, {})
  }
  volume.setInstructions(`@(${followers.map(({ dataDir }) => dataDir).join('|')})/*.sst`)
  await leader.client.call(methods.txn, compareAll)
  for (const follower of followers) await logged(follower, 'cannot apply the log')
  volume.setInstructions('*.sst')
  await assert.rejects(leader.client.call(methods.range, largeKeys))
  await logged(leader, "this member's state is damaged")
  volume.setInstructions('')
  for (const member of [leader, ...followers]) await assertResumes(member)
  await cluster.assertConsistent()
})

test('a leader resumes after a read error that only a merge has met', { skip: fullFormOnly }, async (t) => {
  const volume = PreloadLibrary.compile('failing-read.c')
  if (typeof volume === 'string') return t.skip(volume)
  t.after(() => volume[Symbol.dispose]())
  await using cluster = await startCluster({ args, env: { ...volume.env, KEELSON_TEST_THREAD: 'rocksdb:low' } })
  const leader = await cluster.leader()
  await fillStore(leader)
  // The lease's row makes the next table overlap the others.
  await leader.client.call(methods.leaseGrant, { ttl: 600 })
  volume.setInstructions(`${leader.dataDir}/*.sst`)
  await assert.rejects(leader.client.call(methods.defragment, {}))
  volume.setInstructions('')
  await assertResumes(leader)
  await logged(leader, 'the disk accepts writes, so a read')
  await assertResumes(leader)
  await cluster.assertConsistent()
})
