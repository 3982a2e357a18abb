/**
 * One test for each rule in figure 2 of the Raft paper, in order, followed by the properties of figure 3 that a single
 * member can show. Test names give the paper's sections.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MemberId } from '../../src/consensus/raft/entry.ts'
import type { Message, MessageType } from '../../src/consensus/raft/message.ts'
import type { Role } from '../../src/consensus/raft/ready.ts'
import { entriesOf, type MemberOptions, TestGroup, TestMember } from './test-member.ts'

function ofType(messages: readonly Message[], type: MessageType): Message[] {
  return messages.filter((message) => message.type === type)
}

function targets(messages: readonly Message[]): MemberId[] {
  return messages.map(({ to }) => to)
}

/** Returns a member in the given role, in term 1. */
function inRole(role: Role, options: MemberOptions = {}): TestMember {
  const member = new TestMember(options)
  if (role === 'follower') member.receive({ type: 'MsgApp', from: 2n, term: 1 })
  else if (role === 'candidate') {
    member.node.campaign()
    member.work()
  } else if (role === 'leader') member.lead()
  return member
}

// State: persistent on all servers

test('figure 2, state: term, vote and log are durable before a vote response is sent', () => {
  const member = new TestMember()
  member.node.step({ ...request, term: 1 })
  const { messages, write } = member.node.ready()
  assert.deepEqual(messages, [])
  assert.deepEqual([write?.hardState?.term, write?.hardState?.vote], [1, 2n])
  assert.deepEqual(
    write?.replies.map(({ type, to }) => [type, to]),
    [['MsgVoteResp', 2n]],
  )
})

test('figure 2, state: entries are durable before they are acknowledged', () => {
  const member = new TestMember()
  member.node.step({ ...append, term: 1, entries: entriesOf(1, [1]) })
  const { messages, write } = member.node.ready()
  assert.deepEqual(messages, [])
  assert.equal(write?.entries.length, 1)
  assert.deepEqual(
    write?.replies.map(({ type }) => type),
    ['MsgAppResp'],
  )
})

test('figure 2, state: a member restarts with its previous term, vote and log', () => {
  const member = new TestMember({ terms: [1, 2], hardState: { term: 3, vote: 2n, commit: 1 } })
  const { term, vote, commit, lastIndex, role } = member.status
  assert.deepEqual(
    { term, vote, commit, lastIndex, role },
    { term: 3, vote: 2n, commit: 1, lastIndex: 2, role: 'follower' },
  )
  assert.deepEqual(
    ofType(member.receive({ ...request, from: 3n, term: 3, logTerm: 2, index: 2 }), 'MsgVoteResp')[0]?.reject,
    true,
  )
})

const append: Message = message({ type: 'MsgApp', from: 2n })
const request: Message = message({ type: 'MsgVote', from: 2n })

function message(fields: Pick<Message, 'type' | 'from'>): Message {
  return {
    to: 1n,
    term: 0,
    logTerm: 0,
    index: 0,
    entries: [],
    commit: 0,
    stored: 0,
    listeners: [],
    snapshot: undefined,
    reject: false,
    rejectHint: 0,
    context: '',
    fast: false,
    votes: [],
    slots: [],
    ...fields,
  }
}

// AppendEntries, receiver

for (const role of ['follower', 'candidate', 'leader'] as const) {
  test(`figure 2, AppendEntries 1 (5.1): a ${role} ignores an append from an earlier term`, () => {
    const member = inRole(role)
    member.receive({ type: 'MsgHeartbeat', from: 3n, term: 2 })
    const before = member.terms.length
    const sent = member.receive({ ...append, term: 1, entries: entriesOf(before + 1, [1]) })
    assert.deepEqual(sent, [])
    assert.equal(member.terms.length, before)
  })
}

test('figure 2, AppendEntries 1 (5.1): with CheckQuorum a stale leader is sent the later term', () => {
  const member = new TestMember({ checkQuorum: true, hardState: { term: 2 } })
  const [response] = member.receive({ ...append, term: 1 })
  assert.deepEqual([response?.type, response?.to, response?.term, response?.reject], ['MsgAppResp', 2n, 2, false])
})

const consistency = [
  { name: 'the previous entry is missing', previous: { logTerm: 2, index: 3 }, hint: { term: 2, index: 2 } },
  { name: 'the previous entry has a different term', previous: { logTerm: 3, index: 2 }, hint: { term: 2, index: 2 } },
  { name: 'the previous entry has a later term', previous: { logTerm: 1, index: 2 }, hint: { term: 1, index: 1 } },
]
for (const { name, previous, hint } of consistency) {
  test(`figure 2, AppendEntries 2 (5.3): an append is rejected when ${name}, with a hint where the logs may match`, () => {
    const member = new TestMember({ terms: [1, 2] })
    const [response] = member.receive({ ...append, term: 3, ...previous })
    assert.equal(response?.reject, true)
    assert.equal(response?.index, previous.index)
    assert.deepEqual([response?.logTerm, response?.rejectHint], [hint.term, hint.index])
  })
}

const logs = [
  { name: 'a conflicting entry and all after it are deleted', at: 1, add: [3], want: [1, 3] },
  { name: 'matching entries and those after them are kept', at: 1, add: [2], want: [1, 2, 2] },
  { name: 'new entries are appended', at: 3, add: [3, 3], want: [1, 2, 2, 3, 3] },
]
for (const { name, at, add, want } of logs) {
  test(`figure 2, AppendEntries 3 and 4 (5.3): ${name}`, () => {
    const member = new TestMember({ terms: [1, 2, 2] })
    const logTerm = at === 1 ? 1 : 2
    const [response] = member.receive({ ...append, term: 3, logTerm, index: at, entries: entriesOf(at + 1, add) })
    assert.deepEqual(member.terms, want)
    assert.deepEqual([response?.reject, response?.index], [false, at + add.length])
  })
}

const commits = [
  { name: "no further than the leader's commit index", commit: 2, add: [2, 2], want: 2 },
  { name: 'no further than the last entry of the append', commit: 9, add: [2], want: 2 },
  { name: 'up to the previous entry if the append is empty', commit: 9, add: [], want: 1 },
]
for (const { name, commit, add, want } of commits) {
  test(`figure 2, AppendEntries 5 (5.3): a follower commits ${name}`, () => {
    const member = new TestMember({ terms: [1, 2, 2, 2] })
    member.receive({ ...append, term: 2, logTerm: 1, index: 1, commit, entries: entriesOf(2, add) })
    assert.equal(member.status.commit, want)
  })
}

// RequestVote, receiver

test('figure 2, RequestVote 1 (5.1): a candidate of an earlier term gets no vote', () => {
  const member = new TestMember({ hardState: { term: 3 } })
  assert.deepEqual(member.receive({ ...request, term: 2 }), [])
  assert.equal(member.status.vote, 0n)
  const [response] = member.receive({ ...request, type: 'MsgPreVote', term: 2 })
  assert.deepEqual([response?.type, response?.term, response?.reject], ['MsgPreVoteResp', 3, true])
})

const votes = [
  { name: 'that has not voted', vote: 0n, last: { logTerm: 2, index: 2 }, granted: true },
  { name: 'that voted for the same candidate', vote: 2n, last: { logTerm: 2, index: 2 }, granted: true },
  { name: 'that voted for another candidate', vote: 3n, last: { logTerm: 2, index: 2 }, granted: false },
  { name: 'whose log has a later last term', vote: 0n, last: { logTerm: 1, index: 9 }, granted: false },
  { name: 'whose log is longer in the same term', vote: 0n, last: { logTerm: 2, index: 1 }, granted: false },
  { name: 'whose log is shorter', vote: 0n, last: { logTerm: 2, index: 3 }, granted: true },
]
for (const { name, vote, last, granted } of votes) {
  test(`figure 2, RequestVote 2 (5.2, 5.4): a voter ${name} ${granted ? 'grants' : 'denies'} its vote`, () => {
    const member = new TestMember({ terms: [1, 2], hardState: { term: 3, vote } })
    const [response] = member.receive({ ...request, term: 3, ...last })
    assert.deepEqual([response?.type, response?.to, response?.reject], ['MsgVoteResp', 2n, !granted])
    assert.equal(member.status.vote, granted ? 2n : vote)
  })
}

// Rules for all servers

test('figure 2, all servers (5.3): committed entries are applied in order, exactly once', () => {
  const member = new TestMember()
  member.receive({ ...append, term: 1, entries: entriesOf(1, [1, 1, 1]), commit: 2 })
  member.receive({ ...append, term: 1, logTerm: 1, index: 2, entries: entriesOf(3, [1]), commit: 3 })
  assert.deepEqual(
    member.applied.map(({ index }) => index),
    [1, 2, 3],
  )
})

for (const role of ['follower', 'candidate', 'leader'] as const) {
  for (const type of ['MsgApp', 'MsgHeartbeat', 'MsgVote', 'MsgAppResp', 'MsgHeartbeatResp', 'MsgVoteResp'] as const) {
    test(`figure 2, all servers (5.1): a ${role} that sees a later term in a ${type} becomes a follower`, () => {
      const member = inRole(role)
      member.receive({ type, from: 2n, term: 5, reject: type === 'MsgVoteResp' })
      assert.equal(member.status.term, 5)
      assert.equal(member.status.role, 'follower')
      const fromLeader = type === 'MsgApp' || type === 'MsgHeartbeat'
      assert.equal(member.status.leader, fromLeader ? 2n : 0n)
    })
  }
}

// Followers

test('figure 2, followers (5.2): an election starts after a timeout without contact from a leader', () => {
  const member = new TestMember()
  assert.deepEqual(member.tick(9), [])
  assert.deepEqual(targets(ofType(member.tick(1), 'MsgVote')), [2n, 3n])
})

test('figure 2, followers (5.2): a message from the leader or a granted vote resets the election timer', () => {
  const member = new TestMember()
  member.tick(9)
  member.receive({ type: 'MsgHeartbeat', from: 2n, term: 1 })
  member.tick(9)
  member.receive({ ...append, term: 1 })
  assert.deepEqual(member.tick(9), [])
  member.receive({ ...request, from: 3n, term: 2 })
  assert.deepEqual(member.tick(9), [])
  member.receive({ ...request, from: 2n, term: 2 })
  assert.equal(member.tick(1).length, 2, 'a vote that is rejected puts nothing off')
})

test('figure 2, followers (5.2): a granted vote resets the election timer even within the same term', () => {
  const member = new TestMember({ hardState: { term: 2 } })
  member.tick(9)
  assert.equal(member.receive({ ...request, term: 2 })[0]?.reject, false)
  assert.deepEqual(member.tick(9), [])
})

test('5.2: each role change picks a new random election timeout, between one and two times the base', () => {
  const bounds: number[] = []
  const member = new TestMember({ random: (n) => bounds.push(n) % n })
  const started = [...bounds]
  member.node.campaign()
  member.work()
  assert.deepEqual(started, [10])
  assert.ok(bounds.length > started.length)

  const seen = new Set<number>()
  for (let drawn = 0; drawn < 10; drawn++) {
    const other = new TestMember({ random: () => drawn })
    let ticks = 0
    for (; other.status.role === 'follower'; ticks++) other.tick(1)
    seen.add(ticks)
  }
  assert.deepEqual([...seen], [10, 11, 12, 13, 14, 15, 16, 17, 18, 19])
})

// Candidates

test('figure 2, candidates (5.2): a candidate increments its term, votes for itself and requests all other votes', () => {
  const member = new TestMember({ voters: [1n, 2n, 3n, 4n, 5n], terms: [1, 2], hardState: { term: 2 } })
  const sent = member.tick(10)
  const { term, vote, role } = member.status
  assert.deepEqual({ term, vote, role }, { term: 3, vote: 1n, role: 'candidate' })
  assert.deepEqual(targets(sent), [2n, 3n, 4n, 5n])
  for (const { type, logTerm, index } of sent) assert.deepEqual([type, logTerm, index], ['MsgVote', 2, 2])
})

const elections = [
  { size: 1, granted: 0, rejected: 0, want: 'leader' },
  { size: 3, granted: 0, rejected: 0, want: 'candidate' },
  { size: 3, granted: 1, rejected: 0, want: 'leader' },
  { size: 3, granted: 0, rejected: 1, want: 'candidate' },
  { size: 3, granted: 0, rejected: 2, want: 'follower' },
  { size: 5, granted: 1, rejected: 2, want: 'candidate' },
  { size: 5, granted: 2, rejected: 0, want: 'leader' },
  { size: 5, granted: 2, rejected: 2, want: 'leader' },
  { size: 5, granted: 1, rejected: 3, want: 'follower' },
  { size: 4, granted: 1, rejected: 1, want: 'candidate' },
  { size: 4, granted: 1, rejected: 2, want: 'follower' },
] as const
for (const { size, granted, rejected, want } of elections) {
  test(`figure 2, candidates (5.2): with ${size} voters, ${granted} grants and ${rejected} rejections: ${want}`, () => {
    const voters = Array.from({ length: size }, (_, i) => BigInt(i + 1))
    const member = new TestMember({ voters })
    member.node.campaign()
    member.work()
    const responses = [...voters.slice(1, 1 + granted), ...voters.slice(1 + granted, 1 + granted + rejected)]
    responses.forEach((from, i) => {
      member.receive({ type: 'MsgVoteResp', from, term: 1, reject: i >= granted })
    })
    assert.equal(member.status.role, want)
  })
}

test('5.2: a duplicate vote counts once', () => {
  const member = new TestMember({ voters: [1n, 2n, 3n, 4n, 5n] })
  member.node.campaign()
  member.work()
  for (let i = 0; i < 3; i++) member.receive({ type: 'MsgVoteResp', from: 2n, term: 1 })
  assert.equal(member.status.role, 'candidate')
})

for (const type of ['MsgApp', 'MsgHeartbeat', 'MsgSnap'] as const) {
  test(`figure 2, candidates (5.2): a ${type} of the same term makes a candidate its sender's follower`, () => {
    const member = inRole('candidate')
    const snapshot = { index: 1, term: 1, confState: member.status.config, data: Buffer.alloc(0) }
    member.receive({ type, from: 3n, term: 1, snapshot: type === 'MsgSnap' ? snapshot : undefined })
    assert.deepEqual([member.status.role, member.status.leader], ['follower', 3n])
  })
}

test('figure 2, candidates (5.2): an election without a winner is retried in the next term', () => {
  const member = inRole('candidate')
  assert.equal(ofType(member.tick(10), 'MsgVote').length, 2)
  assert.equal(member.status.term, 2)
})

// Leaders

test('figure 2, leaders (5.2): a new leader immediately sends an empty entry of its term (8)', () => {
  const member = new TestMember({ terms: [1], hardState: { term: 1 } })
  const sent = ofType(member.lead(), 'MsgApp')
  assert.deepEqual(targets(sent), [2n, 3n])
  for (const { index, logTerm, entries } of sent) {
    assert.deepEqual([index, logTerm], [1, 1])
    assert.deepEqual(
      entries.map(({ term, data }) => [term, data.length]),
      [[2, 0]],
    )
  }
})

test('figure 2, leaders (5.2): idle leaders send heartbeats', () => {
  const member = inRole('leader', { heartbeatTicks: 3 })
  assert.deepEqual(member.tick(2), [])
  assert.deepEqual(targets(ofType(member.tick(1), 'MsgHeartbeat')), [2n, 3n])
})

test('figure 2, leaders (5.3): a command is appended, and applied when it is committed', () => {
  const member = inRole('leader')
  member.propose('x')
  assert.deepEqual(member.terms, [1, 1])
  assert.equal(member.applied.length, 0)
  member.receive({ type: 'MsgAppResp', from: 3n, term: 1, index: 2 })
  assert.equal(member.applied.at(-1)?.data.toString(), 'x')
})

test('figure 2, leaders (5.3): a follower is sent the log starting at its next index', () => {
  const member = inRole('leader', { terms: [1, 1, 1] })
  const [again] = ofType(
    member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 3, reject: true, rejectHint: 1, logTerm: 1 }),
    'MsgApp',
  )
  assert.equal(again?.index, 1)
  assert.deepEqual(
    again?.entries.map(({ index }) => index),
    [2, 3, 4],
  )
})

test('figure 2, leaders (5.3): success advances next and match, and rejection decreases next', () => {
  const member = inRole('leader', { terms: [1, 1, 1] })
  const at = () => {
    const peer = member.status.progress.get(2n)
    return [peer?.match, peer?.next]
  }
  assert.deepEqual(at(), [0, 4])
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 3, reject: true, rejectHint: 2, logTerm: 1 })
  assert.deepEqual(at(), [0, 3])
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 4 })
  assert.deepEqual(at(), [4, 5])
})

test('figure 2, leaders (5.3): an index stored on a majority is committed', () => {
  const member = inRole('leader', { voters: [1n, 2n, 3n, 4n, 5n] })
  member.receive({ type: 'MsgVoteResp', from: 3n, term: 1 })
  assert.equal(member.status.role, 'leader')
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 1 })
  assert.equal(member.status.commit, 0)
  member.receive({ type: 'MsgAppResp', from: 5n, term: 1, index: 1 })
  assert.equal(member.status.commit, 1)
})

test('figure 2, leaders (5.4.2, figure 8): entries of earlier terms commit only with an entry of the current term', () => {
  const member = new TestMember({ terms: [1, 2], hardState: { term: 2 } })
  member.lead()
  member.receive({ type: 'MsgAppResp', from: 2n, term: 3, index: 2 })
  assert.equal(member.status.commit, 0)
  member.receive({ type: 'MsgAppResp', from: 2n, term: 3, index: 3 })
  assert.equal(member.status.commit, 3)
})

test('5.3: a leader sends its commit index, and followers apply up to it', () => {
  const group = TestGroup.of()
  group.elect(1n)
  group.propose(1n, 'a', 'b')
  for (const member of group.members.values()) {
    assert.deepEqual(
      member.applied.map(({ data }) => data.toString()),
      ['', 'a', 'b'],
    )
  }
})

test("figure 7 (5.3): every follower in the figure converges on the leader's log", () => {
  const leader = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6]
  const followers = [
    [1, 1, 1, 4, 4, 5, 5, 6, 6],
    [1, 1, 1, 4],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    [1, 1, 1, 4, 4, 4, 4],
    [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  ]
  const voters = [1n, 2n, 3n, 4n, 5n, 6n, 7n]
  const member = (id: MemberId, terms: readonly number[]) =>
    new TestMember({ id, voters, terms, hardState: { term: terms.at(-1) ?? 0 } })
  const group = new TestGroup([member(1n, leader), ...followers.map((terms, i) => member(BigInt(i + 2), terms))])
  // The figure's leader has term 8. Term 7 belongs to the fourth follower.
  group.member(1n).node.step({ ...request, type: 'MsgVoteResp', from: 5n, term: 7, reject: true })
  group.elect(1n)
  assert.equal(group.member(1n).status.role, 'leader')
  group.tick(1n)
  for (const { terms } of group.members.values()) assert.deepEqual(terms, [...leader, 8])
})

test('7: a follower that needs compacted entries receives the snapshot, then the rest of the log', () => {
  const group = TestGroup.of()
  group.cut.add(3n)
  group.elect(1n)
  group.propose(1n, 'a', 'b', 'c')
  group.member(1n).compact(3, Buffer.from('ab'))
  group.cut.delete(3n)
  group.tick(1n)
  const follower = group.member(3n)
  assert.equal(follower.disk.snapshot.data.toString(), 'ab')
  assert.deepEqual(
    follower.applied.map(({ data }) => data.toString()),
    ['c'],
  )
  assert.deepEqual([follower.status.commit, follower.status.lastIndex], [4, 4])
})

// Found by the whole-member simulation: seed 3901314 at 7d8564e.
test('a candidate sends its later term to a rival that it does not know as a voter', () => {
  const member = inRole('candidate', { voters: [1n, 2n], learners: [3n], hardState: { term: 6 } })
  const responses = [2n, 3n, 4n].flatMap((from) => member.receive({ type: 'MsgVote', from, term: 5 }))
  assert.deepEqual(
    responses.map(({ type, to, term, reject }) => [type, to, term, reject]),
    [3n, 4n].map((to) => ['MsgVoteResp', to, 7, true]),
  )
})
