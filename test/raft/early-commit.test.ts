/** Early commit, message by message. `hops.test.ts` has its latencies. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MemberId } from '../../src/consensus/raft/entry.ts'
import { newMessage } from '../../src/consensus/raft/message.ts'
import { quorumCheckSuffix } from '../../src/consensus/raft/read-index.ts'
import type { BrokenEarlyCommitRule } from '../support/raft/broken-early-commit-rules.ts'
import { whileBroken } from '../support/raft/broken-rules.ts'
import { among, appendsIf, FastGroup, type Filter, fastOptions, noAppends, ofType } from './fast-group.ts'
import { entriesOf, type MemberOptions, TestMember } from './test-member.ts'

const offers = ofType('MsgFastOffer')
/** The two hops of a write. The leader receives no acknowledgement. */
const twoHops = ofType('MsgProp', 'MsgApp', 'MsgFastOffer')

function groupOf(size: number, options: MemberOptions = {}): FastGroup {
  return new FastGroup(size, { fastPath: undefined, earlyCommit: true, ...options })
}

/** Proposes at `id`, and returns the number of hops until `id` has applied the write. */
function countHops(group: FastGroup, id: MemberId, ...filters: Filter[]): number {
  const before = group.applied(id).length
  group.propose(id, `w${before}`)
  let hops = 0
  for (; group.applied(id).length === before && hops < 10; hops++) group.arrive(group.take(...filters))
  group.deliver(...filters)
  return hops
}

for (const [voters, earlyCommit, hops, reason] of [
  [3, true, 2, 'earlyCommit'],
  [3, false, 3, undefined],
  [5, true, 3, undefined],
] as const) {
  test(`${voters} voters ${earlyCommit ? 'with' : 'without'} early commit use ${reason ? 'no ' : ''}slots for the fast path`, () => {
    const group = groupOf(voters, { fastPath: fastOptions, earlyCommit })
    assert.deepEqual([countHops(group, 2n), group.status(1n).reason, group.status(2n).reason], [hops, reason, reason])
    assert.equal(group.status(2n).counters.votes.cast, reason ? 0 : 1)
  })
}

test('a write that is too large for a slot takes three hops with early commit', () => {
  const group = groupOf(5, { fastPath: { ...fastOptions, maxEntryBytes: 1 } })
  assert.deepEqual([countHops(group, 2n), group.status(1n).reason], [3, 'noSlots'])
})

function sentByLeader(group: FastGroup): string[] {
  const sent: string[] = []
  for (let hop = group.take(); hop.length > 0; hop = group.arrive(hop).take()) {
    sent.push(...hop.filter(({ from }) => from === 1n).map(({ type, to }) => `${type} ${to}`))
  }
  return sent
}

for (const writer of [1n, 2n]) {
  test(`both followers receive an offer in place of the commit notice for a write at member ${writer}`, () => {
    const group = groupOf(3).propose(writer, 'v')
    assert.deepEqual(sentByLeader(group), ['MsgApp 2', 'MsgApp 3', 'MsgFastOffer 2', 'MsgFastOffer 3'])
    assert.deepEqual(group.member(3n).node.earlyCommitStatus(), { commits: 1, directReads: 0 })
    assert.equal(group.status(3n).counters.commits, 0)
  })
}

test("with five voters, the leader's own writes are neither offered nor acknowledged to a listener", () => {
  const group = groupOf(5).propose(2n, 'u').deliver().propose(1n, 'v')
  const sent = group.take()
  assert.deepEqual(new Set(sent.map(({ type, listeners }) => `${type} ${listeners}`)), new Set(['MsgApp ']))
})

test('a counted offer has no index, on which release 0.8 would commit', () => {
  const [offer] = groupOf(5).propose(2n, 'v').deliver(ofType('MsgProp')).take(offers)
  assert.deepEqual([offer?.to, offer?.index, offer?.stored], [2n, 0, 2])
})

test('an offer may overtake its append', () => {
  const group = groupOf(3).propose(2n, 'v').deliver(noAppends)
  assert.deepEqual(group.applied(2n), [])
  assert.deepEqual(group.deliver(twoHops).applied(2n), ['v'])
})

test('after a lost offer, the next heartbeat commits the write', () => {
  const group = groupOf(3).propose(2n, 'v')
  group.deliver((message) => !offers(message)).drop()
  assert.deepEqual(group.beat(1n).applied(2n), ['v'])
})

test('a write takes two hops while a member is down, also under a new leader', () => {
  const up = among(2n, 3n)
  const group = groupOf(3).elect(2n, [3n]).deliver(up).beat(2n, up)
  assert.equal(countHops(group, 3n, up), 2)
})

test("with three voters the leader's setting decides, and with five the listener's and enough voters' too", () => {
  const without = (size: number, ...ids: MemberId[]): number => {
    const group = groupOf(size)
    for (const id of ids) group.restart(id, { earlyCommit: false })
    return countHops(group.elect(1n, [2n, 3n]).deliver().beat(1n), 2n)
  }
  assert.deepEqual([without(3, 1n), without(3, 2n), without(3, 3n)], [4, 2, 2])
  assert.deepEqual([without(5, 1n), without(5, 2n), without(5, 3n, 4n), without(5, 3n, 4n, 5n)], [4, 4, 3, 4])
})

test('a group switches between the two kinds of offers as it grows and shrinks', () => {
  const group = groupOf(3, { learners: [4n, 5n] })
  const hops = [countHops(group, 2n)]
  for (const [type, id] of [
    ['addNode', 4n],
    ['addNode', 5n],
    ['removeNode', 5n],
    ['removeNode', 4n],
    ['removeNode', 3n],
  ] as const) {
    hops.push(countHops(group.change(type, id).deliver().beat(1n), 2n))
  }
  assert.deepEqual(hops, [2, 3, 3, 3, 2, 2])
})

test('a write takes three hops in a joint configuration', () => {
  assert.equal(countHops(groupOf(5).change('removeNode', 4n, 5n).deliver(), 2n), 3)
})

for (const reader of [1n, 3n]) {
  test(`a read at member ${reader} waits for a write that another follower applied early`, () => {
    const group = groupOf(3).propose(2n, 'v').deliver(twoHops, among(1n, 2n))
    assert.deepEqual([group.applied(1n), group.applied(2n)], [[], ['v']])
    group.member(reader).node.readIndex('r')
    group.deliver(ofType('MsgReadIndex', 'MsgHeartbeat', 'MsgHeartbeatResp', 'MsgReadIndexResp'))
    assert.deepEqual(group.member(reader).reads, [])
    assert.deepEqual(group.deliver().member(reader).reads, [{ index: 2, context: 'r' }])
  })
}

test('a read waits for a write that a follower applied early, also after a restart has lowered its commit index', () => {
  const history = () => {
    const group = groupOf(3).propose(2n, 'v').deliver(twoHops, among(1n, 2n)).drop()
    const { disk } = group.member(2n)
    disk.write({ entries: [], hardState: { ...disk.contents().hardState, commit: 1 } })
    group.restart(2n).member(1n).node.readIndex('r')
    return group.deliver(ofType('MsgHeartbeat', 'MsgHeartbeatResp')).member(1n).reads
  }
  assert.deepEqual(history(), [])
  assert.deepEqual(whileBroken('report-commit-index', history), [{ index: 1, context: 'r' }])
})

test('a follower of a deposed leader serves no read', () => {
  const history = () => {
    const group = groupOf(5)
      .elect(3n, [4n, 5n])
      .propose(3n, 'v')
      .deliver(among(3n, 4n, 5n))
      .drop()
    group.member(2n).node.readIndex('r')
    return group.deliver(among(1n, 2n)).deliver(ofType('MsgReadIndex', 'MsgReadIndexResp'), among(2n, 4n)).member(2n)
      .reads
  }
  assert.deepEqual(history(), [])
  for (const rule of ['direct-read-unconfirmed', 'direct-read-any-term'] as const) {
    assert.deepEqual(whileBroken(rule, history), [{ index: 1, context: 'r' }], rule)
  }
})

test('a quorum check needs a heartbeat round, but does not wait for an offer to commit', () => {
  const group = groupOf(3).propose(2n, 'v').deliver(twoHops)
  const context = `r${quorumCheckSuffix}`
  group.member(1n).node.readIndex(context)
  assert.deepEqual(group.deliver(ofType('MsgHeartbeat')).member(1n).reads, [])
  assert.deepEqual(group.deliver(ofType('MsgHeartbeatResp')).member(1n).reads, [{ index: 1, context }])
})

test('a write that was committed early survives a leadership transfer and a restart of all members', () => {
  const transferred = groupOf(3).propose(2n, 'v').deliver(twoHops, among(1n, 2n))
  transferred.member(1n).node.transferLeader(3n)
  assert.deepEqual(transferred.deliver().lostBy(3n), [])

  const restarted = groupOf(3).propose(2n, 'v').deliver(twoHops, among(1n, 2n)).drop()
  for (const id of [1n, 2n, 3n]) restarted.restart(id)
  assert.notEqual(restarted.elect(3n, [1n, 2n]).member(3n).status.role, 'leader')
  assert.deepEqual(restarted.elect(1n, [3n]).deliver().applied(3n), ['v'])
})

test('a follower does not apply its own removal before the leader has committed it', () => {
  const history = (): MemberId[] => {
    const group = groupOf(2).change('removeNode', 2n).propose(2n, 'v').deliver(twoHops)
    return [...group.member(2n).status.config.voters]
  }
  assert.deepEqual(history(), [1n, 2n])
  assert.deepEqual(whileBroken('early-during-change', history), [1n])
})

function writeOnTwoOfFive(): string[] {
  return groupOf(5).propose(2n, 'v').deliver(among(1n, 2n)).elect(3n, [4n, 5n]).lostBy(3n)
}

/** Members 3, 4 and 5 do not know that the change is committed, and elect a leader as a majority of the old voters. */
function writeOnNewVotersOnly(): string[] {
  const group = groupOf(5)
    .change('removeNode', 4n, 5n)
    .deliver(appendsIf(({ commit }) => commit < 2))
  return group.beat(1n, among(1n, 2n)).propose(2n, 'v').deliver(among(1n, 2n)).elect(3n, [4n, 5n]).lostBy(3n)
}

/** Each history returns the lost writes. The simulation covers the other rules. */
const histories: Partial<Record<BrokenEarlyCommitRule, () => string[]>> = {
  'early-any-group': writeOnTwoOfFive,
  'copies-minority': writeOnTwoOfFive,

  'early-learner': () =>
    groupOf(3, { learners: [4n] })
      .propose(4n, 'v')
      .deliver(among(1n, 4n))
      .elect(2n, [3n])
      .lostBy(2n),

  'early-joint': writeOnNewVotersOnly,
  'copies-joint': writeOnNewVotersOnly,
}

for (const [rule, history] of Object.entries(histories)) {
  test(`early commit: breaking the rule ${rule} loses a write that otherwise survives`, () => {
    assert.deepEqual(history(), [])
    assert.deepEqual(whileBroken(rule as BrokenEarlyCommitRule, history), ['v'])
  })
}

test('a follower ignores an offer from another term, and one for entries that it has not verified', () => {
  const follower = new TestMember({ id: 2n, earlyCommit: true, terms: [1, 2], hardState: { term: 3 } })
  for (const term of [2, 3, 4]) follower.receive({ type: 'MsgFastOffer', from: 1n, term, index: 2 })
  assert.deepEqual([follower.status.term, follower.status.commit], [3, 0])
})

test('a follower stops if a leader probes below an entry that they share', () => {
  const belowShared = /never probes below the last entry that it shares/
  for (const { terms, sent } of [
    { terms: [2, 3], sent: [1] },
    { terms: [2, 2], sent: [1, 2] },
  ]) {
    const follower = new TestMember({ id: 2n, terms, hardState: { term: 3 } })
    const append = newMessage({ type: 'MsgApp', from: 1n, to: 2n, term: 3, entries: entriesOf(1, sent) })
    assert.throws(() => follower.node.step(append), belowShared)
  }
})
