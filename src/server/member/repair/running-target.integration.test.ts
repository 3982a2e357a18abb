/** Real members in this process. `test/e2e/recovery/repair.damage.test.ts` damages real files, and the simulation adds crashes. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { flipBit } from '../../../../test/support/flip-bit.ts'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { keysOf, put } from '../../../../test/support/starts/member-on-disk.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { errorTable } from '../../../rules/errors.ts'
import { listSegments } from '../../../storage/wal/reader.ts'

const shortLog = { snapshotCount: 5, snapshotCatchupEntries: 1 }
const repaired = { phase: 'healthy', damage: '', repairs: 1 }
const readMemoryLimits = () => ({ processBytes: 160 << 20, heapBytes: 1 << 30 })

async function damageLog(member: TestHost): Promise<string> {
  const segment = member.path('wal', (await listSegments(realFiles, member.path('wal'))).at(-1) ?? assert.fail())
  await flipBit(segment, 20)
  return segment
}

test('a member serves during a transfer that fails, and keeps what it acknowledges during the next one', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], shortLog)
  const { a, b } = cluster
  const { member } = b.host
  const failing = b.hold('transfer')
  b.findDamage()
  await failing.reached()
  const transfer = b.hold('transfer')
  failing.release(new Error('the link broke'))
  await transfer.reached()
  assert.equal(b.host.member, member)
  await Promise.all(Array.from({ length: 2_000 }, (_, i) => b.put(`during/${i}`)))
  const { revision } = b.host
  const { term, vote } = member.consensus.status()
  const swap = b.hold('swap')
  transfer.release()
  await swap.reached()
  assert.equal(b.host.checkAvailable()?.reason, 'Stopped')
  const shown = b.host.installing?.then(() => [b.host.revision, b.host.hasLeader()])
  swap.release()
  assert.deepEqual(await shown, [revision, true], 'no client sees the member go back')
  assert.deepEqual([b.host.member.consensus.status().term, b.host.member.consensus.status().vote], [term, vote])
  assert.match(b.log, /"kept-log":true/)
  assert.deepEqual(b.host.repairStatus, repaired)
  assert.deepEqual(await keysOf(b.host), await keysOf(a.host))
})

test('a member with a verified state does not swap while the quorum depends on it', async (t) => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { b, c } = cluster
  const transfer = b.hold('transfer')
  b.findDamage()
  await transfer.reached()
  await c.stop()
  const calls = t.mock.method(b.host.peers ?? assert.fail(), 'call')
  const requests = () => calls.mock.calls.filter((call) => call.arguments[1] === 'repairSwap').length
  transfer.release()
  await until('the leader has responded twice', () => requests() > 2 || b.host.repairStatus.repairs > 0)
  assert.equal(b.host.repairStatus.repairs, 0)
  await until('the leader is free to send other snapshots', () => cluster.a.log.includes('sent database snapshot'))
  assert.doesNotMatch(b.log, /cannot swap in/)
  await b.put('meanwhile')
  await c.start()
  await b.becomes('healthy')
})

test('a member drops a received state that its log does not reach back to, and fetches another', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { b } = cluster
  const transfer = b.hold('transfer')
  b.findDamage()
  await transfer.reached()
  await b.put('later')
  await b.host.member.machine.drain()
  await b.host.member.truncator.truncate(0)
  transfer.release()
  await b.becomes('healthy')
  assert.match(b.log, /the log has outgrown/)
  assert.deepEqual(await keysOf(b.host), ['k=v@2', 'later=v@3'])
})

test('a halted member keeps the quorum, and swaps although the quorum depends on it', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await c.stop()
  const transfer = b.hold('transfer')
  b.halt()
  await put(a.host, 'while halted', 'v')
  await transfer.reached()
  await a.put('during the transfer')
  await assert.rejects(put(b.host, 'k', 'w'), { reason: 'StateDamaged' })
  assert.deepEqual([b.host.checkAvailable()?.reason, b.host.isUnfit, b.host.revision], ['StateDamaged', true, 2])
  transfer.release()
  await b.becomes('healthy')
  assert.deepEqual(await keysOf(b.host), await keysOf(a.host))
})

test('a halted member with the only complete log passes it on, and then the leadership, despite a membership change', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { autoRepair: false, strictReconfigCheck: false })
  const { a, b, c } = cluster
  await c.stop()
  b.halt()
  await a.host.member.cluster.addMember([`unix://${a.path('d')}`], true, undefined)
  await a.put('paid')
  await a.stop()
  await c.start()
  await until('the healthy member leads', () => c.host.member.isLeader)
  assert.deepEqual(await keysOf(c.host), ['k=v@2', 'paid=v@3'])
})

test('a damaged leader supplies the only intact member from its log on disk, and is then repaired', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { snapshotCount: 5, snapshotCatchupEntries: 1 })
  const { a, b, c } = cluster
  const { lastIndex } = c.host.member.consensus.status()
  await c.stop()
  const isTruncated = (): boolean => [a, b].every(({ host }) => host.member.logFirstIndex > lastIndex + 10)
  await until('the logs in memory are truncated', () => a.put('filler').then(isTruncated))
  for (const member of [a, b]) member.findDamage()
  await c.start()
  for (const member of [a, b]) await member.becomes('healthy')
})

test('a halted member stops storing entries at its memory limit, and is still repaired', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b } = cluster
  await b.stop()
  await b.start({ config: { readMemoryLimits } })
  const transfer = b.hold('transfer')
  b.halt()
  for (let i = 0; i < 25; i++) await a.put('large', 'x'.repeat(1 << 20))
  const { consensus } = b.host.member
  await until('the log is full', () => b.log.includes('no memory for further log entries'))
  assert.ok(consensus.status().lastIndex < a.host.member.consensus.status().lastIndex - 2)
  transfer.release()
  await b.becomes('healthy')
  assert.equal(b.host.revision, a.host.revision)
})

for (const fault of ['is full', 'is damaged after the state'] as const) {
  test(`a halted member that the quorum needs fetches another state if its log ${fault}`, {
    skip: fault === 'is full' && fullFormOnly,
  }, async () => {
    await using cluster = await startHosts(['a', 'b', 'c'])
    const { a, b, c } = cluster
    await b.stop()
    await b.start({ config: { readMemoryLimits } })
    await c.stop()
    const transfer = b.hold('transfer')
    b.halt()
    await transfer.reached()
    await a.put('later')
    if (fault === 'is full') while (!b.host.member.consensus.isLogFull) await a.put('large', 'x'.repeat(1 << 20))
    else await damageLog(b)
    transfer.release(fault === 'is full' ? new Error('the link broke') : undefined)
    await b.becomes('healthy')
    assert.match(b.log, /failed to fetch/)
  })
}

test('damaged members serve until a healthy peer returns, which then leads and repairs both', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], shortLog)
  const { a, b, c } = cluster
  await c.stop()
  for (const member of [a, b]) member.findDamage()
  // If these writes truncated the log, the healthy peer could not catch up.
  for (let i = 0; i < 45; i++) await a.put('later', `${i}`)
  assert.ok(a.host.maintenance.status().errors.includes(errorTable.StateDamaged.text))
  assert.deepEqual([a.host.repairStatus.phase, a.host.isUnfit], ['waiting', false])
  await c.start()
  for (const member of [a, b]) {
    await member.becomes('healthy')
    assert.deepEqual(member.host.repairStatus, repaired)
    assert.deepEqual(await keysOf(member.host), await keysOf(c.host))
  }
})

for (const fault of ['findDamage', 'halt'] as const) {
  test(`a member replaces a damaged WAL segment before it reopens, after ${fault}`, {
    skip: fault === 'findDamage' && fullFormOnly,
  }, async () => {
    await using cluster = await startHosts(['a', 'b', 'c'])
    const { b } = cluster
    const segment = await damageLog(b)
    b[fault]()
    await b.logs('repaired the state from a peer')
    assert.equal(existsSync(segment), false)
    await b.becomes('healthy')
  })
}

test('without --auto-repair a member stays, is not ready, and remembers its damage across restarts', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { autoRepair: false })
  const { b } = cluster
  b.findDamage()
  await b.stop()
  await b.start()
  await until('b knows its healthy peer', () => b.host.isUnfit)
  assert.equal(b.host.repairStatus.obstacle, 'disabled')

  await b.stop()
  for (const file of ['state/DAMAGED', 'repairs.json']) await writeFile(b.path(file), '{"torn')
  await b.start({ config: { autoRepair: true } })
  await b.becomes('healthy')
  assert.deepEqual(b.host.repairStatus, repaired)
})

test('a member keeps serving until its disk has space for a second state', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { b } = cluster
  let freeBytes = 0
  await b.stop()
  await b.start({ files: { ...realFiles, freeBytes: async () => freeBytes } })
  b.findDamage()
  await until('b reports the obstacle', () => b.host.repairStatus.obstacle === 'noSpace')
  await b.put('meanwhile')
  freeBytes = 2 ** 30
  await b.becomes('healthy')
})

test('the only member keeps serving reads once damage halts it, and does not start without a state', async () => {
  await using cluster = await startHosts(['a'])
  const { a } = cluster
  a.halt()
  await assert.rejects(put(a.host, 'k', 'w'), { reason: 'StateDamaged' })
  assert.deepEqual([await keysOf(a.host), a.host.checkAvailable(), a.failure], [['k=v@2'], undefined, undefined])
  await a.loseState()
  await assert.rejects(a.start(), { obstacle: 'alone' })
})
