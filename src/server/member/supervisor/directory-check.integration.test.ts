import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, readFile, rm, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { assertExits, mount, raftPosition, startUnmounted, unmount } from '../../../../test/support/late-mounts.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { writeDirectoryFile } from '../identity/directory-file.ts'
import { readCondition } from '../peers/queries.ts'

const ignoresPeer = 'ignoring a peer that has started without its data'
const bothRemedies = /Mount its volume.*replace the member/
const idOf = ({ host }: TestHost): string => host.member.ownDirectory.id

test('members that have never held a key exit with both remedies, and the member with the data waits', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await c.stop()
  await startUnmounted(a, b)
  await c.spawn()
  const before = raftPosition(c)
  for (const member of [a, b]) await assertExits(member, bothRemedies)
  await c.logs(ignoresPeer)
  assert.deepEqual(raftPosition(c), before)
  await mount(a)
  await a.start()
  await c.put('later')
  await assert.rejects(readCondition(c.host.peers ?? assert.fail(), b.host.memberId), /data directory mismatch/)
  assert.equal(c.host.peers?.connectivity.isConnected(b.host.memberId), false)
})

test('members that began empty outvote nobody after a write, and one that is left alone exits', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { strictReconfigCheck: false })
  const { a, b, c } = cluster
  const { memberId } = c.host
  await c.stop()
  await startUnmounted(a, b)
  await a.put('heartbeat')
  await b.host.member.confirmLeader()
  await c.spawn({ onRemoved: () => assert.fail('only its own cluster can remove it') })
  await Promise.all([c.logs(ignoresPeer), a.logs('has probably started without its data')])
  assert.equal(a.host.peers?.directories.rejectedCount, 1)
  await mount(a)
  await a.start()
  await assertExits(b, bothRemedies)
  assert.deepEqual(await keysOf(c.host), ['k=v@2'])
  assert.equal(existsSync(c.path('state/DIVERGED')), false)

  await Promise.all([c.stop(), b.stop(), unmount(a)])
  await Promise.all([a.start(), b.start()])
  await a.host.member.cluster.removeMember(memberId, undefined)
  await c.spawn({ onRemoved: () => assert.fail('only its own cluster can remove it') })
  await c.logs('data directory mismatch')
})

test('a founder that starts over alone exits once the members that joined it are back, even after a write', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { strictReconfigCheck: false })
  const { a, b, c } = cluster
  const founder = a.host.member.machine.membership.member(a.host.memberId) ?? assert.fail()
  const alone = { config: { initialCluster: [founder] } }
  await Promise.all([a, b, c].map(unmount))
  await a.start(alone)
  for (const member of [b, c]) {
    await member.start({ config: { join: founder.peerUrls } })
    await until('the member votes', () => member.host.running?.isLearner === false)
  }
  await Promise.all([a, b, c].map((member) => member.stop()))
  await rm(a.path(), { recursive: true })
  await a.start(alone)
  await a.put('stray')
  await Promise.all([b.spawn(), c.spawn()])
  await assertExits(a, bothRemedies)
})

test('a member whose state does not open takes no repair from members that began empty', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await c.loseState()
  await startUnmounted(a, b)
  await a.put('heartbeat')
  const starting = c.start()
  await c.logs(ignoresPeer)
  await Promise.all([mount(a), mount(b)])
  await Promise.all([a.start(), b.start(), starting])
  assert.deepEqual(await keysOf(c.host), ['k=v@2'])
})

test('after a crash, records that are only in the log count from the first handshake', async () => {
  await using cluster = await startHosts(['a', 'b'])
  const { a, b } = cluster
  await cp(a.path(), `${a.path()}.volume`, { recursive: true, filter: (path) => !/lock\.|\.next$/.test(path) })
  const memberId = b.host.memberId
  const id = idOf(b)
  await mount(a)
  await b.stop()
  await a.spawn()
  assert.deepEqual(a.host.member.machine.membership.directories, [])
  assert.equal(a.host.peers?.directories.claimTo(memberId)?.recordedId, id)
})

test('a directory keeps its ID through a repair, a change of engine, and the loss or damage of its file', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { c } = cluster
  const id = idOf(c)
  const path = c.path('wal/directory.id')
  const changes = [
    () => c.loseState(),
    () => rm(path),
    async () => writeFile(path, (await readFile(path, 'utf8')).replace(id, 'abc')),
  ]
  for (const [i, change] of changes.entries()) {
    await c.stop()
    await change()
    await c.start({ config: { storageEngine: i === 1 ? 'rocksdb' : 'memory' } })
    assert.equal(idOf(c), id)
  }
})

test('a new log gets a new ID, even if the old file is still there', async () => {
  await using cluster = await startHosts(['a'])
  const { a } = cluster
  const id = idOf(a)
  await unmount(a)
  await cp(`${a.path()}.volume/wal/directory.id`, a.path('wal/directory.id'))
  await a.start()
  assert.notEqual(idOf(a), id)
})

test('a member with the same origin and data, but another ID, is rejected, and a pod then keeps its volume', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { c } = cluster
  const { facts } = c.host.member.ownDirectory
  await c.stop()
  await writeDirectoryFile(realFiles, c.path('wal'), { ...facts, id: 'abc' })
  await c.spawn()
  await assertExits(c, bothRemedies)
  await c.stop()
  assert.equal(existsSync(c.path('state/DIVERGED')), false)
  await c.spawn({ config: { managed: true } })
  await assertExits(c, /HistoryDiverged/)
  await c.stop()
  await assert.rejects(c.spawn({ config: { managed: true } }), { name: 'HistoryDiverged' })
})

test('a record that arrives later closes the streams that it contradicts, and stops the member that it names', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, c } = cluster
  const { memberId } = c.host
  const records = [{ memberId, directoryId: 'abc', index: 1, voidedIndex: 0 }]
  for (const { host } of [a, c]) {
    const { membership } = host.member.machine
    membership.setOrigin(membership.origin, records)
    host.member.onAnnounced({ needsReply: false })
    await until('c is disconnected', () => a.host.peers?.connectivity.isConnected(memberId) === false)
  }
  await assertExits(c, /the cluster has recorded abc/)
})
