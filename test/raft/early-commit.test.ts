/** The fast path with two or three voters, where the leader offers entries to the follower that proposed them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MemberId } from '../../src/consensus/raft/entry.ts'
import { newMessage } from '../../src/consensus/raft/message.ts'
import { quorumCheckSuffix } from '../../src/consensus/raft/read-index.ts'
import type { BrokenEarlyCommitRule } from '../support/raft/broken-early-commit-rules.ts'
import { whileBroken } from '../support/raft/broken-rules.ts'
import { among, appendsIf, FastGroup, type Filter, fastOptions, noAppends, ofType } from './fast-group.ts'
import { entriesOf, type MemberOptions, TestMember } from './test-member.ts'

const fastPath = { ...fastOptions, supportsOffers: () => true }
const offers = ofType('MsgFastOffer')
/** The two hops of a write. The leader receives no acknowledgement. */
const twoHops = ofType('MsgProp', 'MsgApp', 'MsgFastOffer')

function groupOf(size: number, options: MemberOptions = {}): FastGroup {
  return new FastGroup(size, { fastPath, ...options })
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

for (const [voters, hops] of [
  [2, 2],
  [3, 2],
  [4, 3],
  [5, 3],
] as const) {
  test(`with ${voters} voters, a write takes ${hops} hops at a follower and 2 at the leader`, () => {
    const group = groupOf(voters)
    assert.deepEqual([countHops(group, 2n), countHops(group, 1n)], [hops, 2])
  })
}

for (const [voters, hops, reason] of [
  [2, 2, undefined],
  [3, 2, undefined],
  [4, 4, 'noSlots'],
  [5, 4, 'noSlots'],
] as const) {
  test(`with ${voters} voters and entries of at most one byte in slots, a write takes ${hops} hops at a follower`, () => {
    const group = groupOf(voters, { fastPath: { ...fastPath, maxEntryBytes: 1 } })
    assert.deepEqual([countHops(group, 2n), group.status(1n).reason], [hops, reason])
    assert.equal(group.status(2n).counters.votes.cast, 0)
  })
}

test('only the proposer receives an offer, which replaces its commit notice, and no slot is used', () => {
  const group = groupOf(3).propose(2n, 'v')
  const sent: string[] = []
  for (let hop = group.take(); hop.length > 0; hop = group.arrive(hop).take()) {
    sent.push(...hop.filter(({ from }) => from === 1n).map(({ type, to }) => `${type} ${to}`))
  }
  assert.deepEqual(sent, ['MsgApp 2', 'MsgApp 3', 'MsgFastOffer 2', 'MsgApp 3'])
  assert.deepEqual(group.applied(3n), ['v'])
  const { commits, proposals, votes } = group.status(2n).counters
  assert.deepEqual([commits, proposals.fast, votes.cast], [1, 1, 0])
})

test("the leader's own writes are not offered", () => {
  const group = groupOf(3).propose(1n, 'v')
  assert.deepEqual(group.take(offers), [])
  assert.equal(group.member(1n).node.earlyCommitIndex, 0)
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

test('a learner and a group with a member that lacks the flag use the classic path', () => {
  assert.equal(countHops(groupOf(3, { learners: [4n] }), 4n), 4)
  const mixed = groupOf(3).restart(3n, { fastPath: undefined }).beat(1n).beat(1n)
  assert.deepEqual([countHops(mixed, 2n), countHops(mixed, 3n), mixed.status(1n).lacking], [4, 4, [3n]])
})

test('a group switches between offers and slots as it grows and shrinks', () => {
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

test('three voters use slots while a member may not understand offers', () => {
  let isSupported = false
  const group = groupOf(3, { fastPath: { ...fastPath, supportsOffers: () => isSupported } })
  const hops = [false, true, false].map((supported) => {
    isSupported = supported
    return countHops(group.beat(1n), 2n)
  })
  assert.deepEqual(hops, [3, 2, 3])
})

test('a leader that uses offers appends the proposal of a follower that still uses slots as an ordinary entry', () => {
  const group = groupOf(3).restart(2n, { fastPath: fastOptions }).beat(1n).propose(2n, 'v').deliver()
  assert.deepEqual(group.applied(2n), ['v'])
  assert.equal(group.member(1n).applied.at(-1)?.mark, undefined)
})

for (const reader of [1n, 3n]) {
  test(`a read at member ${reader} waits until the leader has committed a write that a follower applied early`, () => {
    const group = groupOf(3).propose(2n, 'v').deliver(twoHops)
    assert.deepEqual([group.applied(1n), group.applied(2n)], [[], ['v']])
    group.member(reader).node.readIndex('r')
    group.deliver(ofType('MsgReadIndex', 'MsgHeartbeat', 'MsgHeartbeatResp', 'MsgReadIndexResp'))
    assert.deepEqual(group.member(reader).reads, [])
    assert.deepEqual(group.deliver().member(reader).reads, [{ index: 2, context: 'r' }])
  })
}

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

/** Each history returns the lost writes. The simulation covers the other rules. */
const histories: Partial<Record<BrokenEarlyCommitRule, () => string[]>> = {
  'early-any-group': () => groupOf(5).propose(2n, 'v').deliver(among(1n, 2n)).elect(3n, [4n, 5n]).lostBy(3n),

  'early-learner': () =>
    groupOf(3, { learners: [4n] })
      .propose(4n, 'v')
      .deliver(among(1n, 4n))
      .elect(2n, [3n])
      .lostBy(2n),

  'early-joint': () => {
    // Members 3, 4 and 5 do not know that the change is committed, and elect a leader as a majority of the old voters.
    const group = groupOf(5)
      .change('removeNode', 4n, 5n)
      .deliver(appendsIf(({ commit }) => commit < 2))
    return group.beat(1n, among(1n, 2n)).propose(2n, 'v').deliver(among(1n, 2n)).elect(3n, [4n, 5n]).lostBy(3n)
  },
}

for (const [rule, history] of Object.entries(histories)) {
  test(`early commit: breaking the rule ${rule} loses a write that otherwise survives`, () => {
    assert.deepEqual(history(), [])
    assert.deepEqual(whileBroken(rule as BrokenEarlyCommitRule, history), ['v'])
  })
}

test('a follower ignores an offer from another term, and one for entries that it has not verified', () => {
  const follower = new TestMember({ id: 2n, fastPath, terms: [1, 2], hardState: { term: 3 } })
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
