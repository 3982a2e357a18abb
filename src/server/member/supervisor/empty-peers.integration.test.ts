/** Two of three members start below empty mount points. Like release 0.6, no member sends a directory ID. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { mock, test } from 'node:test'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { startHosts, until } from '../../../../test/support/host-cluster.ts'
import { assertExits, mount, raftPosition, startUnmounted } from '../../../../test/support/late-mounts.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { type Clock, realClock } from '../../../platform/io/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { queryTimeoutMs } from '../peers/queries.ts'
import { DirectoryCheck } from './directory-check.ts'
import { EmptyPeers } from './empty-peers.ts'

mock.method(DirectoryCheck.prototype, 'claimTo', () => undefined)

const waits = 'does not vote until a majority'

/** On a slow machine, the peers would miss the query's timeout, and the member would start without a comparison. */
const patientClock: Clock = {
  ...realClock,
  setTimer: (ms, run) => realClock.setTimer(ms === queryTimeoutMs ? 60_000 : ms, run),
}

test('members that have never held a key exit, and the member with the data waits for their volumes', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  for (let i = 0; i < 10; i++) await c.put('k')
  await c.stop()
  await a.put('later')
  await startUnmounted(a, b)
  await c.spawn({ clock: patientClock })
  const before = raftPosition(c)
  await c.becomes('abstaining')
  for (const member of [a, b]) {
    await assertExits(member, /has started without its data/)
    assert.equal(member.host.condition.permits.serves, false)
  }
  await Promise.all([mount(a), mount(b)])
  assert.deepEqual([c.host.condition.current, raftPosition(c)], ['abstaining', before])
  assert.equal(existsSync(c.path('state/DIVERGED')), false)
  await a.start()
  await c.becomes('healthy')
  assert.deepEqual(await keysOf(c.host), await keysOf(a.host))
})

test('members that have never held a key change nothing on a member that meets them after its start', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  const { peerUrls } = c.host.member.machine.membership.member(c.host.memberId) ?? assert.fail()
  for (let i = 0; i < 10; i++) await c.put('k')
  await c.stop()
  await a.put('later')
  await Promise.all([a.stop(), b.stop()])
  await c.spawn({ config: { listenPeerUrls: [] } })
  await until('c runs', () => c.host.member.consensus.role !== 'follower')
  const before = raftPosition(c)
  await startUnmounted(a, b)
  for (const member of [a, b, a, b]) await member.lead()
  await c.host.peers?.transport.listen(peerUrls)
  await c.logs('ignoring a peer that has started without its data')
  await assertExits(b, /has started without its data/)
  assert.deepEqual([c.failure, raftPosition(c)], [undefined, before])
  await Promise.all([mount(a), mount(b)])
  await a.start()
  await c.becomes('healthy')
  assert.deepEqual(await keysOf(c.host), await keysOf(a.host))
})

test('a member whose log is truncated forms no quorum with a peer that has bootstrapped again', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { snapshotCount: 5, snapshotCatchupEntries: 1 })
  const { a, b, c } = cluster
  // The real store of a is empty too, so only its origin shows that its volume is back.
  await startUnmounted(a, b, c)
  await a.stop()
  for (const member of [a, b]) await rm(`${member.path()}.volume`, { recursive: true })
  while (c.host.member.logFirstIndex < 30) await c.put('k')
  await c.stop()
  await startUnmounted(a, b)
  await b.stop()
  await until('a has no leader', () => !a.host.hasLeader())
  await c.spawn()
  await until('c has judged a', () => c.log.includes('ignoring a peer that has started') || c.host.member.isLeader)
  assert.equal(c.host.member.isLeader, false)
  await mount(a)
  await a.start()
  assert.deepEqual(await keysOf(c.host), await keysOf(a.host))
})

test('an empty member declares itself in its first connection, to a member that already runs', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { storageEngine: 'rocksdb' })
  const { a, b, c } = cluster
  await c.stop()
  await startUnmounted(a, b)
  await Promise.all([a.stop(), b.stop()])
  await c.spawn()
  await a.spawn()
  await until('c has judged a', () => c.log.includes('ignoring a peer that has started') || c.host.hasLeader())
  assert.equal(c.host.hasLeader(), false)
})

test('a member that has been down since before the first write still completes a quorum', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await startUnmounted(a, b, c)
  await c.stop()
  await a.put('first')
  await b.stop()
  await until('a has no leader', () => !a.host.hasLeader())
  await c.start()
  assert.deepEqual(await keysOf(c.host), await keysOf(a.host))
})

test('a member without a state waits while its leader has never held a key, and is repaired afterwards', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await startUnmounted(a, b, c)
  await c.stop()
  await writeFile(c.path('state/state.dump'), 'damaged')
  const starting = c.start()
  await until('c has met the leader', () => /has never held a key|repairing the state/.test(c.log))
  assert.doesNotMatch(c.log, /repairing the state/)
  assert.match(c.log, /mount the other members' volumes/)
  await a.put('first')
  await starting
  assert.deepEqual(await keysOf(c.host), ['first=v@2'])
})

test('a member that late mounts have outvoted keeps its log, and votes again once one of them has its volume', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await c.stop()
  await a.put('later')
  await startUnmounted(a, b)
  await a.put('heartbeat')
  await c.spawn()
  const before = raftPosition(c)
  await assertExits(c, /HistoryDiverged/)
  assert.deepEqual(raftPosition(c), before)
  await c.stop()
  await assert.rejects(c.spawn(), { name: 'HistoryDiverged' })

  await Promise.all([mount(a), mount(b)])
  const interrupted = assert.rejects(c.start(), { name: 'AbortError' })
  await c.logs(waits)
  await Promise.all([c.stop(), interrupted])
  const starting = c.start()
  await c.logs(waits)
  await Promise.all([a.start(), starting])
  assert.deepEqual(await keysOf(c.host), ['k=v@2', 'later=v@3'])
  await until('the marker is gone', () => !existsSync(c.path('state/DIVERGED')))
})

test('an empty member that is only behind does not exit when it hears of keys', async (t) => {
  await using cluster = await startHosts(['a', 'b'])
  const { a, b } = cluster
  const { member, peers = assert.fail() } = b.host
  const options = { member: () => member, peers, clock: realClock, logger: silentLogger, onFatal: assert.ifError }
  const revision = t.mock.getter(member.machine.store, 'revision', () => 1)
  new EmptyPeers(options).onPeerHasKeys(a.host.memberId)
  revision.mock.restore()
  await b.host.member.confirmLeader()
  await b.put('after')
  assert.equal(b.host.condition.current, 'healthy')
})
