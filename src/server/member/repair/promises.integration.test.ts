import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { Log } from '../loop/log.ts'
import { assertPromisesKept, readPromises } from './promises.ts'
import { restartLog } from './running-target.ts'

/** Changes or drops the messages that the member receives until its next swap. */
function intercept(t: TestContext, { host }: TestHost, change: (message: Message) => Message | undefined) {
  const { consensus } = host.member
  const step = consensus.step.bind(consensus)
  return t.mock.method(consensus, 'step', (message: Message) => {
    const changed = change(message)
    if (changed !== undefined) step(changed)
  }).mock
}

test('a swap may only raise the term, cast an open vote and extend the log', () => {
  const before = { term: 5, vote: 2n, lastIndex: 90 }
  for (const change of [{}, { term: 6, vote: 0n }, { lastIndex: 91 }])
    assertPromisesKept(before, { ...before, ...change })
  assertPromisesKept({ ...before, vote: 0n }, before)
  for (const change of [{ term: 4 }, { vote: 0n }, { vote: 3n }, { lastIndex: 89 }, { term: 6, lastIndex: 89 }])
    assert.throws(() => assertPromisesKept(before, { ...before, ...change }), /a swap/)
})

test("a restarted log has the later of its own term and the sender's, and a vote only from that term", async (t) => {
  await using cluster = await startHosts(['a'])
  const { member } = cluster.a.host
  const promises = readPromises(member.raftLog)
  const { term, vote } = promises
  const snapshot = { index: 1_000, term: 1, confState: member.machine.confState, data: Buffer.alloc(0) }
  const append = t.mock.fn<Log['append']>(async () => undefined)
  const log: Log = { append, markSnapshot: () => assert.fail(), release: () => assert.fail(), close: assert.fail }
  for (const senderTerm of [term - 1, term, term + 1]) await restartLog(member, log, snapshot, senderTerm, promises)
  await assert.rejects(restartLog(member, log, snapshot, term, { ...promises, lastIndex: 1_001 }), /acknowledged entry/)
  assert.deepEqual(
    append.mock.calls.map(({ arguments: [{ hardState, mustSync }] }) => [hardState?.term, hardState?.vote, mustSync]),
    [
      [term, vote, true],
      [term, vote, true],
      [term + 1, 0n, true],
    ],
  )
})

test('a swap that restarts the log keeps the vote of the current term', async (t) => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  // Without the third member, an election needs this vote.
  await c.stop()
  await b.lead()
  await a.lead()
  await c.start()
  const { term, vote } = b.host.member.consensus.status()
  assert.notEqual(vote, 0n)
  intercept(t, b, (message) => (message.type === 'MsgApp' ? undefined : message))
  await a.put('missed')
  b.findDamage()
  await b.becomes('healthy')
  assert.match(b.log, /"kept-log":false/)
  const after = b.host.member.consensus.status()
  assert.ok(after.term > term || (after.term === term && after.vote === vote))
})

test('a swap waits while the log has acknowledged entries after a state that it does not know to be committed', async (t) => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b } = cluster
  const { consensus, raftLog } = b.host.member
  const { commit } = consensus.status()
  const hiding = intercept(t, b, (message) =>
    message.type === 'MsgFastOffer' ? undefined : { ...message, commit: Math.min(commit, message.commit) },
  )
  await a.put('in the state')
  const transfer = b.hold('transfer')
  b.findDamage()
  await transfer.reached()
  await a.put('after the state')
  await until('b has stored both', () => raftLog.durable >= a.host.member.machine.appliedIndex)
  const calls = t.mock.method(b.host.peers ?? assert.fail(), 'call').mock
  const requests = () => calls.calls.filter((call) => call.arguments[1] === 'repairSwap').length
  transfer.release()
  await until('b has had two permits', () => requests() > 2 || consensus.isStopped)
  assert.equal(consensus.isStopped, false)
  hiding.restore()
  await b.becomes('healthy')
  assert.match(b.log, /"kept-log":true/)
  assert.deepEqual(await keysOf(b.host), await keysOf(a.host))
})
