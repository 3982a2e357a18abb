import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, readdir, rename, rm } from 'node:fs/promises'
import { test } from 'node:test'
import { flipBit } from '../../../../test/support/flip-bit.ts'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { realClock } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { repairsPerDayMax } from './status.ts'

const breakState = (member: TestHost) => flipBit(member.path('state/state.dump'), 100)

test('a member without a state keeps its files until the others are a quorum, and then casts no vote in that term', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await Promise.all([b.stop(), c.stop()])
  await breakState(b)
  const files = await readdir(b.path('state'))
  const starting = b.start()
  await until('b has decided', () => /no healthy peer|repaired the state/.test(b.log))
  assert.doesNotMatch(b.log, /repaired the state/)
  assert.deepEqual(await readdir(b.path('state')), files)
  await Promise.all([c.start(), starting])
  const { vote, leader } = b.host.member.consensus.status()
  assert.equal(vote, leader)
  assert.deepEqual(await keysOf(b.host), await keysOf(a.host))
})

test('a state that does not open is deleted if the leader has seen its history', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b } = cluster
  await until('the two have compared', () => a.host.member.history.comparison.comparedPeers.has(b.host.memberId))
  await b.stop()
  await breakState(b)
  await b.start()
  assert.deepEqual([b.host.repairStatus.repairs, existsSync(b.path('state.diverged.1'))], [1, false])
})

test('a state that does not open is kept if the leader has seen the member only on another volume', async () => {
  const shortLog = { snapshotCount: 5, snapshotCatchupEntries: 1, retainedLogBytes: 0 }
  await using cluster = await startHosts(['a', 'b', 'c'], shortLog)
  const { a, b, c } = cluster
  await b.put('only copy')
  const { lastIndex, term } = b.host.member.consensus.status()
  for (const member of [b, c, a]) await member.stop()
  await breakState(b)
  for (const member of [a, b, c]) await rename(member.path(), `${member.path()}.volume`)
  await Promise.all([a, b, c].map((member) => member.start()))
  // Neither the term nor an entry of the new history may contradict the old log.
  do for (const member of [c, a]) await member.lead()
  while (a.host.member.consensus.status().term < term)
  await until('the log is truncated', () => a.put('other').then(() => a.host.member.logFirstIndex > lastIndex + 10))
  await until('the two have compared', () => a.host.member.history.comparison.comparedPeers.has(b.host.memberId))
  await b.stop()
  // A volume of release 0.6 has no ID, by which the peers would reject it.
  await rm(`${b.path()}.volume/wal/directory.id`)
  await rm(b.path(), { recursive: true })
  await rename(`${b.path()}.volume`, b.path())
  await b.start()
  assert.ok(existsSync(b.path('state.diverged.1/state.dump')))
})

test("one transfer repairs a member that is behind the leader's log, while clients write", async () => {
  const shortLog = { snapshotCount: 5, snapshotCatchupEntries: 1, retainedLogBytes: 0 }
  await using cluster = await startHosts(['a', 'b', 'c'], shortLog)
  const { a, b } = cluster
  await b.loseState()
  const { lastIndex } = a.host.member.consensus.status()
  await until('the log is truncated', () => a.put('filler').then(() => a.host.member.logFirstIndex > lastIndex + 10))
  const starting = b.start()
  const transfer = b.hold('transfer')
  await transfer.reached()
  for (let i = 0; i < 20; i++) await a.put('during the transfer')
  transfer.release()
  await starting
  assert.equal(b.log.match(/receiving database snapshot/g)?.length, 1)
})

test("an outvoted member whose state does not open is repaired only if the leader's log proves its history", async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b } = cluster
  const stopOutvoted = async (): Promise<void> => {
    await b.host.recordFailure(new LogDiverged(7, 2, 3))
    await b.stop()
    await breakState(b)
  }
  for (let i = 0; i < 3; i++) await b.put('k')
  // Unlike a clean stop, this keeps the entries.
  await b.host.member.abandon(async () => undefined)
  await stopOutvoted()
  await b.start()
  assert.ok(existsSync(b.path('state.diverged.1/state.dump')))
  assert.ok(a.host.member.history.comparison.comparedPeers.has(b.host.memberId))
  await stopOutvoted()
  await assert.rejects(b.start(), { name: 'HistoryDiverged' })
})

for (const knowsEntry of [true, false]) {
  const outcome = knowsEntry ? 'stays down' : 'keeps its old state'
  test(`a member whose state does not open ${outcome} if the others have gone back to older disks`, async () => {
    await using cluster = await startHosts(['a', 'b', 'c'])
    const { a, b, c } = cluster
    const restartOthers = async (change: (path: string) => Promise<void>): Promise<void> => {
      await Promise.all([a.stop(), c.stop()])
      for (const member of [a, c]) await change(member.path())
      await Promise.all([a.start(), c.start()])
    }
    await c.stop()
    await a.host.member.machine.sync()
    for (const member of [a, c])
      await cp(member.path(), `${member.path()}.copy`, { recursive: true, filter: (path) => !path.includes('lock.') })
    await b.put('only copy')
    await b.stop()
    await breakState(b)
    await restartOthers((path) => rm(path, { recursive: true }).then(() => rename(`${path}.copy`, path)))
    for (let i = 0; i < 5; i++) await a.put('other history')
    if (knowsEntry) {
      for (const _start of [1, 2]) await assert.rejects(b.start(), /lacks the entry that it committed/)
      assert.ok(existsSync(b.path('state/state.dump')))
    } else {
      // A clean stop truncates the log.
      await restartOthers(async () => undefined)
      await b.start()
      assert.ok(existsSync(b.path('state.diverged.1/state.dump')))
    }
  })
}

test('a member gives up after its daily repairs, and repairs itself again a day later', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { b } = cluster
  for (let i = 0; i < repairsPerDayMax; i++) {
    await b.loseState()
    await b.start()
  }
  await b.loseState()
  await assert.rejects(b.start(), { obstacle: 'tooFrequent', message: /there is no state/ })
  await b.start({ clock: { ...realClock, wallMs: () => realClock.wallMs() + 25 * 3_600_000 } })
  assert.deepEqual(await keysOf(b.host), ['k=v@2'])
})

test('a state that belongs to another user is not damaged, and the error names the remedy', async () => {
  await using cluster = await startHosts(['a'], { storageEngine: 'rocksdb' })
  await cluster.a.stop()
  const denied = Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES' })
  const readFile: Files['readFile'] = (path) =>
    path.endsWith('CURRENT') ? Promise.reject(denied) : realFiles.readFile(path)
  await assert.rejects(cluster.a.start({ files: { ...realFiles, readFile } }), /permission denied.*chown -R/)
})
