import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { startHosts, type TestHost } from '../../../../test/support/host-cluster.ts'
import { assertExits } from '../../../../test/support/late-mounts.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { PutRequest } from '../../../generated/etcdserverpb/kv.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { toPromise } from '../../../protocols/api/calls/member-port.ts'

const waits = 'does not vote until a majority'

async function outvote(member: TestHost): Promise<void> {
  await member.host.recordFailure(new LogDiverged(7, 2, 3))
  await member.stop()
}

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
