/** Two of three members start below empty mount points. A rename stands for the mount. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { PutRequest } from '../../../generated/etcdserverpb/kv.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { toPromise } from '../../../protocols/api/member-port.ts'
import { exitCodeForError } from '../start/startup-error.ts'

const waits = 'does not vote until a majority'

async function startUnmounted(...members: TestHost[]): Promise<void> {
  await Promise.all(members.map((member) => member.stop()))
  for (const member of members) await rename(member.path(), `${member.path()}.volume`)
  await Promise.all(members.map((member) => member.start()))
}

async function mount(member: TestHost): Promise<void> {
  await member.stop()
  await rm(member.path(), { recursive: true })
  await rename(`${member.path()}.volume`, member.path())
}

async function assertExits(member: TestHost, error: RegExp): Promise<void> {
  await until('the member has decided', () => member.failure !== undefined)
  assert.match(String(member.failure), error)
  assert.equal(exitCodeForError(member.failure), 7)
}

function raftPosition({ host }: TestHost): unknown {
  const { term, vote, lastIndex } = host.member.consensus.status()
  return { term, vote, lastIndex }
}

async function outvote(member: TestHost): Promise<void> {
  await member.host.recordFailure(new LogDiverged(7, 2, 3))
  await member.stop()
}

test('members that have never held a key exit, and the member with the data waits for their volumes', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  for (let i = 0; i < 10; i++) await c.put('k')
  await c.stop()
  await a.put('later')
  await startUnmounted(a, b)
  await c.spawn()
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

test('members that have never held a key change nothing on a member that meets them after its start', async () => {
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

test("two outvoted members that are a majority lift each other's verdicts, also one of release 0.5", async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await outvote(b)
  await outvote(c)
  await a.stop()
  await writeFile(c.path('state/DIVERGED'), '{"reason":"it differs","majority":["1","2"],"outvoted":true}')
  await Promise.all([b.start(), c.start()])
})

test('a verdict stands if a compaction hides the write that only the member has, and after its removal', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { strictReconfigCheck: false })
  const { a, c } = cluster
  const { memberId, machine, consensus } = c.host.member
  machine.store.applyPut(PutRequest.create({ key: 'k', value: Buffer.from('only copy') }))
  await c.put('k')
  const { commit } = consensus.status()
  await outvote(c)
  const marker = await readFile(c.path('state/DIVERGED'), 'utf8')
  assert.ok(JSON.parse(marker).commit >= commit)
  for (let i = 0; i < 3; i++) await a.put('k')
  const value = { revision: a.host.revision, physical: false }
  await toPromise((finish) => a.host.member.consensus.propose({ case: 'compaction', value }, finish))
  await assert.rejects(c.spawn(), { name: 'HistoryDiverged' })
  await a.host.member.cluster.removeMember(memberId, undefined)
  await assert.rejects(c.spawn({ onRemoved: () => assert.fail('its data must be kept') }), { name: 'HistoryDiverged' })
  assert.equal(await readFile(c.path('state/DIVERGED'), 'utf8'), marker)
})

test('a verdict stands if the member has applied many entries of the majority after the difference', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  for (const member of [a, b, c]) {
    const value = Buffer.from(member === c ? 'only copy' : 'other')
    member.host.member.machine.store.applyPut(PutRequest.create({ key: 'k', value }))
  }
  await c.put('shared')
  await c.stop()
  await Promise.all(Array.from({ length: 300 }, (_, i) => a.put(`later/${i}`)))
  await c.spawn()
  await assertExits(c, /HistoryDiverged/)
  await c.stop()
  await assert.rejects(c.start(), { name: 'HistoryDiverged' })
})

test('a member with the same keys but other roles does not rejoin at every start', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { c } = cluster
  c.host.member.machine.auth.addRole('only here')
  await c.put('shared')
  await c.stop()
  for (let starts = 0; starts < 2; starts++) {
    await c.spawn()
    await assertExits(c, /auth revision/)
    await c.stop()
  }
  await assert.rejects(c.spawn(), { name: 'HistoryDiverged' })
})

test('an outvoted pod stops waiting for absent peers, so that the controller learns of it', async () => {
  await using cluster = await startHosts(['a', 'b'])
  const { a, b } = cluster
  await outvote(b)
  await a.stop()
  let skippedMs = 0
  const clock = { ...realClock, monotonicMs: () => realClock.monotonicMs() + skippedMs }
  const rejected = assert.rejects(b.spawn({ clock, config: { managed: true } }), { name: 'HistoryDiverged' })
  await b.logs(waits)
  skippedMs = 60_000
  await rejected
})

test('an empty member that is only behind does not exit when it hears of keys', async (t) => {
  await using cluster = await startHosts(['a', 'b'])
  const { a, b } = cluster
  const { history, machine } = b.host.member
  const { mock } = t.mock.getter(machine.store, 'revision', () => 1)
  history.onPeerHasKeys(a.host.memberId)
  mock.restore()
  await b.host.member.confirmLeader()
  await b.put('after')
  assert.equal(b.host.condition.current, 'healthy')
})
