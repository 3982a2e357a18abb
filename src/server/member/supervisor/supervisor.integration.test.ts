/** What becomes of a state that may hold the only copy of a write. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { keysOf, put } from '../../../../test/support/starts/member-on-disk.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { PutRequest } from '../../../generated/etcdserverpb/kv.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'

const shortLog = { snapshotCount: 5, snapshotCatchupEntries: 1, retainedLogBytes: 0 }

/** Gives the member a write that is in no log. */
async function fork(member: TestHost): Promise<void> {
  member.host.member.machine.store.applyPut(PutRequest.create({ key: 'only copy', value: Buffer.from('v') }))
  await member.put('flush')
  await member.host.member.machine.drain()
  await member.host.member.machine.sync()
}

async function truncatePast(leader: TestHost, index: number): Promise<void> {
  await until('the log is truncated', () =>
    leader.put('filler').then(() => leader.host.member.logFirstIndex > index + 10),
  )
}

async function assertOutvoted(member: TestHost): Promise<void> {
  await until('the member has decided', () => member.failure !== undefined || member.log.includes('applied database'))
  assert.match(
    String(member.failure),
    /HistoryDiverged.*wins even if its data is older.*Keep a copy.*restore all members.*#members-have-different-data$/,
  )
  assert.match(member.log, /condition has changed.*outvoted/)
  await member.stop()
  await assert.rejects(member.spawn(), { name: 'HistoryDiverged' })
}

test('a snapshot does not replace another history, which --force-new-cluster then makes the one that counts', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], shortLog)
  const { a, b, c } = cluster
  await fork(b)
  const { lastIndex } = b.host.member.consensus.status()
  await b.stop()
  await truncatePast(a, lastIndex)
  await b.spawn()
  await assertOutvoted(b)

  await Promise.all([a.stop(), c.stop()])
  await b.start({ config: { forceNewCluster: true } })
  await b.stop()
  await b.start()
  assert.ok((await keysOf(b.host)).includes('only copy=v@3'))
})

test('a repair does not replace another history', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  await fork(cluster.b)
  cluster.b.findDamage()
  await assertOutvoted(cluster.b)
})

for (const finding of [
  { kind: 'disputed', reason: 'a peer differs' },
  { kind: 'hashCompared', differs: true },
] as const) {
  test(`a snapshot keeps the old state after the finding ${finding.kind}, even across a restart`, {
    skip: finding.kind !== 'disputed' && fullFormOnly,
  }, async () => {
    await using cluster = await startHosts(['a', 'b', 'c'], shortLog)
    const { a, b } = cluster
    const { lastIndex } = b.host.member.consensus.status()
    b.host.member.history.stop()
    await b.host.member.background.scrubber.close()
    b.host.condition.report(finding)
    await b.stop()
    await truncatePast(a, lastIndex)
    await b.start()
    assert.ok(existsSync(b.path('state.diverged.1/state.dump')))
  })
}

test('two members with different hashes both stay suspect, also after a restart, until the third one decides', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await a.put('paid', 'right')
  // The row must be too old for the sample.
  await Promise.all(Array.from({ length: 300 }, (_, i) => b.put(`later/${i}`)))
  await c.put('last')
  await c.stop()
  const { machine } = b.host.member
  await machine.drain()
  const key = revisionKey(3, 0)
  const value = Buffer.from((await machine.engine.getMany([key]))[0] ?? assert.fail())
  value.write('wrong', value.indexOf('right'))
  await machine.engine.write([{ key, value }])

  assert.match((await a.host.member.history.compareFullHashes(async () => undefined)) ?? '', /hash at revision/)
  assert.deepEqual([a.host.condition.current, b.host.condition.current], ['suspect', 'suspect'])
  for (const marker of [undefined, '{"torn']) {
    await b.stop()
    if (marker !== undefined) await writeFile(b.path('state/DIVERGED'), marker)
    await b.spawn()
    assert.equal(b.host.condition.current, 'suspect')
  }
  await c.spawn()
  await assertOutvoted(b)
  await a.becomes('healthy')
})

test('a suspect member repeats a scrub that could not compare its hash', async (t) => {
  await using cluster = await startHosts(['a', 'b'])
  const { history, condition } = cluster.b.host.member
  t.mock.method(history, 'compareFullHashes', async () => undefined, { times: 1 })
  condition.report({ kind: 'hashCompared', differs: true })
  await cluster.b.becomes('healthy')
})

test('a leader neither expires leases nor compacts during a dispute', async (t) => {
  await using cluster = await startHosts(['a'])
  const { condition, leases, background } = cluster.a.host.member
  const tasks = [t.mock.method(leases.lessor, 'onLeader'), t.mock.method(background, 'onLeader')]
  condition.report({ kind: 'disputed', reason: 'a peer differs' })
  condition.report({ kind: 'agreed' })
  for (const { mock } of tasks)
    assert.deepEqual(
      mock.calls.map((call) => call.arguments[0]),
      [false, true],
    )
})

test('a member that a majority has confirmed after a dispute drops its marker', async () => {
  await using cluster = await startHosts(['a'])
  const { a } = cluster
  a.host.condition.report({ kind: 'disputed', reason: 'a peer differs' })
  await assert.rejects(put(a.host, 'k', 'w'), { reason: 'HistoryDiffers' })
  await a.stop()
  assert.ok(existsSync(a.path('state/DIVERGED')))
  await a.start()
  await a.stop()
  assert.equal(existsSync(a.path('state/DIVERGED')), false)
})

test("a conflict with the leader's log keeps a member down, and so does either marker of release 0.4", async () => {
  await using cluster = await startHosts(['a'])
  const { a } = cluster
  await a.host.recordFailure(new LogDiverged(7, 2, 3))
  await a.stop()
  await assert.rejects(a.spawn(), { name: 'HistoryDiverged', message: /committed index 7.*even if its data is older/ })
  await writeFile(a.path('state/DIVERGED'), '{"reason":"it differs","majority":["1","2"]}\n')
  await assert.rejects(a.spawn(), { name: 'HistoryDiverged', message: /it differs/ })
  await rm(a.path('state/DIVERGED'))
  await writeFile(a.path('DIVERGED'), 'a pod wrote this\n')
  await assert.rejects(a.spawn(), { name: 'HistoryDiverged', message: 'a pod wrote this' })
  await a.start({ config: { forceNewCluster: true } })
  assert.equal(existsSync(a.path('DIVERGED')), false)
})

for (const [outcome, target] of [
  ['undoes', 'state.old'],
  ['completes', 'repairs.json'],
  ['completes', 'state'],
] as const) {
  test(`a repair counts once if the next start ${outcome} a swap that stopped before ${target}`, {
    skip: target === 'state' && fullFormOnly,
  }, async () => {
    await using cluster = await startHosts(['a', 'b', 'c'])
    const { b } = cluster
    const rename = (from: string, to: string) =>
      to === b.path(target) ? Promise.reject(new Error('crash')) : realFiles.rename(from, to)
    await b.stop()
    await b.start({ files: { ...realFiles, rename } })
    b.findDamage()
    await until('the swap has stopped', () => b.failure !== undefined)
    await b.stop()
    await b.start()
    await b.becomes('healthy')
    assert.equal(b.host.repairStatus.repairs, 1)
  })
}
