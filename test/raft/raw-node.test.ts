/** The contract of `RawNode` with its caller: methods, results and the fields of a Ready. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type MemberId, noData } from '../../src/consensus/raft/entry.ts'
import { newMessage, transferContext } from '../../src/consensus/raft/message.ts'
import { RawNode } from '../../src/consensus/raft/raw-node.ts'
import type { DropReason, RaftConfig } from '../../src/consensus/raft/ready.ts'
import { confStateOf, entriesOf, TestGroup, TestMember } from './test-member.ts'

const minimal: RaftConfig = {
  id: 1n,
  electionTicks: 10,
  heartbeatTicks: 1,
  log: new TestMember().log,
  random: () => 0,
}

const wrongConfigs: { name: string; change: Partial<RaftConfig> }[] = [
  { name: 'a zero id', change: { id: 0n } },
  { name: 'a negative id', change: { id: -1n } },
  { name: 'an id of more than 64 bits', change: { id: 1n << 64n } },
  { name: 'zero heartbeat ticks', change: { heartbeatTicks: 0 } },
  { name: 'an election timeout not above the heartbeat interval', change: { electionTicks: 1 } },
  { name: 'zero in-flight messages', change: { maxInflightMessages: 0 } },
  { name: 'an in-flight byte limit below the message size', change: { maxInflightBytes: 10, maxSizePerMessage: 11 } },
]
for (const { name, change } of wrongConfigs) {
  test(`a config with ${name} is rejected`, () => {
    assert.throws(() => new RawNode({ ...minimal, ...change }), RangeError)
  })
}

test('PreVote is enabled by default', () => {
  const node = new RawNode({ ...minimal, log: new TestMember().log })
  node.campaign()
  assert.equal(node.basicStatus().role, 'preCandidate')
})

function dropped(result: { readonly ok: boolean; readonly dropped?: string }): string | undefined {
  return result.ok ? undefined : result.dropped
}

function ofKind<T extends { readonly type: string }>(messages: readonly T[], type: string): T[] {
  return messages.filter((message) => message.type === type)
}

const drops: { name: string; want: DropReason; member: () => TestMember }[] = [
  { name: 'without a leader', want: 'noLeader', member: () => new TestMember() },
  {
    name: 'during an election',
    want: 'noLeader',
    member: () => {
      const member = new TestMember()
      member.node.campaign()
      return member
    },
  },
  {
    name: 'at a follower with forwarding disabled',
    want: 'forwardingOff',
    member: () => {
      const member = new TestMember({ disableProposalForwarding: true })
      member.receive({ type: 'MsgHeartbeat', from: 2n, term: 1 })
      return member
    },
  },
  {
    name: 'during a leadership transfer',
    want: 'transferring',
    member: () => {
      const member = new TestMember()
      member.lead()
      member.node.transferLeader(2n)
      return member
    },
  },
  {
    name: 'over the uncommitted size limit',
    want: 'tooMuchUncommitted',
    member: () => {
      const member = new TestMember({ maxUncommittedEntriesSize: 4 })
      member.lead()
      member.propose('1234')
      return member
    },
  },
]
for (const { name, want, member } of drops) {
  test(`a proposal ${name} is dropped as ${want}`, () => {
    const { node } = member()
    assert.equal(dropped(node.propose(Buffer.from('x'))), want)
  })
}

test('a batch is accepted or dropped as a whole, and yields the same Buffers that were proposed', () => {
  const member = new TestMember({ voters: [1n], maxUncommittedEntriesSize: 6 })
  member.lead([])
  const batch = ['aa', 'bb', 'cc'].map((word) => Buffer.from(word))
  assert.deepEqual(member.node.propose(batch), { ok: true })
  assert.equal(dropped(member.node.propose(batch)), 'tooMuchUncommitted')
  assert.deepEqual(member.node.propose([]), { ok: true })
  member.work()
  assert.deepEqual(
    member.applied.slice(1).map(({ data }) => data),
    batch,
  )
  for (const [i, data] of batch.entries()) assert.equal(member.applied[i + 1]?.data, data)
  assert.deepEqual(member.node.propose(batch), { ok: true }, 'what is applied is no longer counted')
})

test('only applied entries reduce the uncommitted size', () => {
  const member = new TestMember({ maxUncommittedEntriesSize: 6 })
  member.lead()
  member.propose('aa', 'bb', 'cc')
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 2 })
  assert.equal(dropped(member.node.propose(Buffer.from('ddd'))), 'tooMuchUncommitted')
  assert.equal(dropped(member.node.propose(Buffer.from('dd'))), undefined)
})

test('one call can propose tens of thousands of entries', () => {
  const member = new TestMember({ voters: [1n] })
  member.lead([])
  member.node.propose(new Array<Buffer>(200_000).fill(noData))
  member.work()
  assert.equal(member.status.applied, 200_001)
})

test('a response from a non-member is rejected', () => {
  const response = newMessage({ type: 'MsgAppResp', to: 1n, from: 9n, term: 1 })
  assert.equal(dropped(new TestMember().node.step(response)), 'unknownPeer')
})

test('a Ready is returned once and contains only what changed', () => {
  const member = new TestMember({ voters: [1n] })
  const { node } = member
  assert.equal(node.hasReady(), false)
  node.campaign()
  const first = node.ready()
  assert.deepEqual(first.softState, { leader: 0n, role: 'candidate' })
  assert.deepEqual(first.write?.hardState, { term: 1, vote: 1n, commit: 0 })
  assert.equal(node.hasReady(), false)
  member.store(first.write)
  const second = node.ready()
  assert.deepEqual(second.softState, { leader: 1n, role: 'leader' })
  assert.deepEqual([second.write?.hardState, second.write?.entries.length], [undefined, 1])
})

test('committed entries are delivered only after they are durable locally', () => {
  const member = new TestMember({ voters: [1n] })
  const { node } = member
  node.campaign()
  member.store(node.ready().write)
  node.propose(Buffer.from('x'))
  const { write } = node.ready()
  assert.equal(write?.entries.length, 2)
  assert.equal(node.hasReady(), false, 'nothing counts before it is durable, not even at the only voter')
  member.store(write)
  const next = node.ready()
  assert.deepEqual([next.write?.hardState?.commit, next.committed], [2, write?.entries])
  assert.equal(node.basicStatus().applied, 0)
  node.onApplied(next.committed)
  assert.equal(node.basicStatus().applied, 2)
})

test('entries that were overwritten and restored count only after the last write completes', () => {
  const member = new TestMember()
  const { node } = member
  const writes = [
    { from: 2n, term: 1, entries: entriesOf(1, [1, 1]) },
    { from: 3n, term: 2, entries: entriesOf(1, [2, 2]) },
    { from: 2n, term: 3, entries: entriesOf(1, [1, 1]) },
  ].map((fields) => {
    node.step(newMessage({ type: 'MsgApp', to: 1n, ...fields }))
    return node.ready().write
  })
  node.step(newMessage({ type: 'MsgHeartbeat', to: 1n, from: 2n, term: 3, commit: 2 }))
  const delivered = writes.map((write) => {
    member.store(write)
    return node.ready().committed.map(({ term }) => term)
  })
  assert.deepEqual(delivered, [[], [], [1, 1]])
})

test('the write of a new term makes up for the writes that the term has voided', () => {
  const member = new TestMember()
  const { node } = member
  node.step(newMessage({ type: 'MsgApp', to: 1n, from: 2n, term: 1, entries: entriesOf(1, [1]), commit: 1 }))
  const first = node.ready().write
  node.step(newMessage({ type: 'MsgHeartbeat', to: 1n, from: 3n, term: 2 }))
  const second = node.ready().write
  assert.deepEqual(second?.entries, [])
  member.store(first)
  assert.equal(node.hasReady(), false)
  member.store(second)
  assert.equal(node.ready().committed.length, 1)
})

test('after a crash, entries up to the applied index are not delivered again', () => {
  const member = new TestMember({ terms: [1, 1, 1], hardState: { term: 1, commit: 2 }, applied: 2 })
  assert.deepEqual([member.status.commit, member.status.applied], [2, 2])
  member.receive({ type: 'MsgHeartbeat', from: 2n, term: 1, commit: 3 })
  assert.deepEqual(
    member.applied.map(({ index }) => index),
    [3],
  )
})

test('a leader that loses contact with a majority steps down (Raft thesis 6.2)', () => {
  const member = new TestMember({ checkQuorum: true })
  member.lead()
  member.tick(5)
  member.receive({ type: 'MsgHeartbeatResp', from: 3n, term: 1 })
  member.tick(5)
  assert.equal(member.status.role, 'leader')
  member.tick(9)
  assert.equal(member.status.role, 'leader')
  member.tick(1)
  assert.equal(member.status.role, 'follower')
})

test('vote requests are ignored while a leader is active, except for a leadership transfer (Raft thesis 4.2.3)', () => {
  for (const type of ['MsgVote', 'MsgPreVote'] as const) {
    const member = new TestMember({ checkQuorum: true })
    member.receive({ type: 'MsgHeartbeat', from: 2n, term: 1 })
    member.tick(9)
    assert.deepEqual(member.receive({ type, from: 3n, term: 2 }), [])
    const [response] = member.receive({ type, from: 3n, term: 2, context: transferContext })
    assert.equal(response?.reject, false)
  }
})

test('a pre-vote rejection with a later term updates the term (Raft thesis 9.6)', () => {
  const member = new TestMember({ preVote: true })
  member.node.campaign()
  member.work()
  member.receive({ type: 'MsgPreVoteResp', from: 2n, term: 7, reject: true })
  assert.deepEqual([member.status.role, member.status.term], ['follower', 7])
})

test("a pre-vote rejection carries the rejecting member's term", () => {
  const member = new TestMember({ terms: [1, 2], hardState: { term: 2 } })
  const [response] = member.receive({ type: 'MsgPreVote', from: 2n, term: 3, logTerm: 1, index: 1 })
  assert.deepEqual([response?.term, response?.reject, member.status.term], [2, true, 2])
})

test('a learner votes on request but does not campaign', () => {
  const member = new TestMember({ id: 3n, voters: [1n, 2n], learners: [3n] })
  assert.deepEqual(member.tick(30), [])
  member.node.campaign()
  assert.equal(member.status.role, 'follower')
  const [response] = member.receive({ type: 'MsgVote', from: 1n, term: 1 })
  assert.deepEqual([response?.type, response?.reject], ['MsgVoteResp', false])
})

test('a member does not campaign while a committed config change is unapplied', () => {
  const entries = [{ term: 1, index: 1, type: 'confChangeV2', data: noData }] as const
  const { node } = new TestMember({ entries, hardState: { term: 1, commit: 1 } })
  node.campaign()
  assert.equal(node.basicStatus().role, 'follower')
})

test('a second leader in the same term is not followed, and makes the leader step down', () => {
  const noted: string[] = []
  const member = new TestMember({ logEvent: (level, sentence) => level === 'error' && noted.push(sentence) })
  member.lead()
  assert.deepEqual(member.receive({ type: 'MsgApp', from: 2n, term: 1 }), [])
  assert.equal(member.status.role, 'follower')
  assert.equal(noted.length, 1)
})

test('a snapshot message without a snapshot is ignored', () => {
  assert.deepEqual(new TestMember().receive({ type: 'MsgSnap', from: 2n, term: 1 }), [])
})

const snapshots = [
  { name: 'older than its commit index', index: 1, term: 1, voters: [1n, 2n, 3n], response: 2 },
  { name: 'whose configuration excludes it', index: 9, term: 1, voters: [2n, 3n], response: 2 },
  { name: 'whose last entry it already has', index: 3, term: 1, voters: [1n, 2n, 3n], response: 3 },
]
for (const { name, index, term, voters, response } of snapshots) {
  test(`a follower does not install a snapshot ${name}, and responds with its index`, () => {
    const member = new TestMember({ terms: [1, 1, 1], hardState: { term: 1, commit: 2 } })
    const snapshot = { index, term, confState: confStateOf(voters), data: noData }
    const [sent] = member.receive({ type: 'MsgSnap', from: 2n, term: 1, snapshot })
    assert.deepEqual([sent?.type, sent?.index], ['MsgAppResp', response])
    assert.equal(member.disk.snapshot.index, 0)
    assert.equal(member.status.commit, response)
  })
}

test('a member does not campaign while it waits for a snapshot to be installed', () => {
  const member = new TestMember()
  const snapshot = { index: 5, term: 1, confState: confStateOf([1n, 2n, 3n]), data: noData }
  member.node.step(newMessage({ type: 'MsgSnap', to: 1n, from: 2n, term: 1, snapshot }))
  const { write } = member.node.ready()
  member.node.campaign()
  assert.equal(member.status.role, 'follower')
  // The acknowledgement still counts in a later term, because a snapshot is committed state.
  member.node.step(newMessage({ type: 'MsgHeartbeat', to: 1n, from: 3n, term: 2 }))
  member.store(write)
  assert.equal(member.status.applied, 5)
  member.node.campaign()
  assert.equal(member.status.role, 'candidate')
})

/**
 * Returns a leader that has compacted up to index 3. Its follower 3 acknowledged index 1 and has been inactive since.
 */
function leaderOfSilentFollower(): TestMember {
  const member = new TestMember({ checkQuorum: true })
  member.lead()
  for (const from of [2n, 3n]) member.receive({ type: 'MsgAppResp', from, term: 1, index: 1 })
  member.propose('a', 'b')
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 3 })
  member.tick(10)
  member.compact(3)
  member.node.reportUnreachable(3n)
  return member
}

test('an inactive follower gets no snapshot until it responds', () => {
  const member = leaderOfSilentFollower()
  assert.deepEqual(ofKind(member.propose('c'), 'MsgSnap'), [])
  assert.equal(ofKind(member.receive({ type: 'MsgHeartbeatResp', from: 3n, term: 1 }), 'MsgSnap').length, 1)
})

test('replication from the log resumes as soon as the log covers the follower, whichever snapshot it had', () => {
  const member = leaderOfSilentFollower()
  member.propose('c')
  member.receive({ type: 'MsgHeartbeatResp', from: 3n, term: 1 })
  const state = () => member.status.progress.get(3n)?.state
  assert.deepEqual(member.receive({ type: 'MsgAppResp', from: 3n, term: 1, index: 2 }), [], 'one snapshot is enough')
  assert.equal(state(), 'snapshot')
  const [next] = member.receive({ type: 'MsgAppResp', from: 3n, term: 1, index: 3 })
  assert.equal(state(), 'replicate')
  assert.deepEqual(
    next?.entries.map(({ index }) => index),
    [4],
  )
})

test('an unavailable snapshot is requested again', () => {
  let isAvailable = false
  const member: TestMember = new TestMember({
    voters: [1n, 2n],
    base: { index: 2, term: 1 },
    hardState: { term: 1 },
    getSnapshot: () => (isAvailable ? member.log.snapshot : undefined),
  })
  member.lead()
  assert.deepEqual(member.receive({ type: 'MsgAppResp', from: 2n, term: 2, index: 2, reject: true }), [])
  isAvailable = true
  assert.equal(ofKind(member.receive({ type: 'MsgHeartbeatResp', from: 2n, term: 2 }), 'MsgSnap').length, 1)
})

test('an invalid or undecodable config change becomes an empty entry', () => {
  const member = new TestMember({ voters: [1n] })
  member.lead([])
  const changes = [{ type: 'removeNode', nodeId: 1n }] as const
  assert.deepEqual(member.node.proposeConfChange({ transition: 'auto', changes, context: noData }), { ok: true })
  member.receive({
    type: 'MsgProp',
    from: 2n,
    entries: [{ term: 0, index: 0, type: 'confChangeV2', data: Buffer.from('?') }],
  })
  assert.deepEqual(
    member.applied.map(({ type, data }) => [type, data.length]),
    new Array(3).fill(['normal', 0]),
  )
  assert.deepEqual(member.status.config.voters, [1n])
})

test('a new leader accepts no config change until it has applied its inherited entries, which may contain one', () => {
  const member = new TestMember({ terms: [1, 1], hardState: { term: 1 } })
  member.lead()
  member.node.proposeConfChange({ id: 0n, type: 'addLearnerNode', nodeId: 4n, context: noData })
  member.receive({ type: 'MsgAppResp', from: 2n, term: 2, index: 4 })
  assert.deepEqual(
    member.applied.map(({ type }) => type),
    new Array(4).fill('normal'),
  )
  member.node.proposeConfChange({ id: 0n, type: 'addLearnerNode', nodeId: 4n, context: noData })
  member.receive({ type: 'MsgAppResp', from: 2n, term: 2, index: 5 })
  assert.deepEqual(member.status.config.learners, [4n])
})

test('a joint configuration is left only once, whatever is applied meanwhile', () => {
  const member = new TestMember({ voters: [1n, 2n] })
  member.lead()
  const changes = [3n, 4n].map((nodeId) => ({ type: 'addNode', nodeId }) as const)
  member.node.proposeConfChange({ transition: 'auto', changes, context: noData })
  member.propose('a')
  const acknowledge = (from: MemberId, index: number) => member.receive({ type: 'MsgAppResp', from, term: 1, index })
  acknowledge(2n, 2)
  assert.equal(member.status.lastIndex, 4, 'the exit stands behind the proposal')
  acknowledge(2n, 3)
  acknowledge(3n, 3)
  acknowledge(4n, 3)
  assert.deepEqual([member.status.applied, member.status.lastIndex], [3, 4])
  acknowledge(2n, 4)
  acknowledge(3n, 4)
  assert.deepEqual(member.status.config.votersOutgoing, [])
})

test('a pending config change is applied before another enters the log', () => {
  const member = new TestMember({ voters: [1n] })
  member.lead([])
  const learner = (nodeId: MemberId) =>
    member.node.proposeConfChange({ id: 0n, type: 'addLearnerNode', nodeId, context: noData })
  learner(2n)
  learner(3n)
  member.work()
  learner(4n)
  member.work()
  assert.deepEqual(member.status.config.learners, [2n, 4n])
})

test('the next leader leaves a joint configuration if a transfer prevented the previous one from doing so', () => {
  const group = TestGroup.of({ voters: [1n, 2n, 3n, 4n] })
  group.elect(1n)
  const changes = [3n, 4n].map((nodeId) => ({ type: 'removeNode', nodeId }) as const)
  group.member(1n).node.proposeConfChange({ transition: 'auto', changes, context: noData })
  group.lost.add('MsgTimeoutNow')
  group.member(1n).node.transferLeader(2n)
  group.settle()
  assert.deepEqual(group.member(1n).status.config.votersOutgoing, [1n, 2n, 3n, 4n])
  group.lost.clear()
  group.member(2n).node.campaign()
  group.settle()
  assert.equal(group.member(2n).status.role, 'leader')
  const { voters, votersOutgoing, autoLeave } = group.member(2n).status.config
  assert.deepEqual({ voters, votersOutgoing, autoLeave }, { voters: [1n, 2n], votersOutgoing: [], autoLeave: false })
})

test('a leader that is removed leads until the change is applied, then steps down', () => {
  const group = TestGroup.of()
  group.elect(1n)
  group.member(1n).node.proposeConfChange({ id: 0n, type: 'removeNode', nodeId: 1n, context: noData })
  group.settle()
  assert.equal(group.member(1n).status.role, 'follower')
  assert.deepEqual(group.member(2n).status.config.voters, [2n, 3n])
  group.elect(2n)
  assert.equal(group.member(2n).status.role, 'leader')
})

test('reads: a single voter serves them itself, but not before its first commit', () => {
  const member = new TestMember({ voters: [1n], terms: [1], hardState: { term: 1 } })
  member.node.campaign()
  member.store(member.node.ready().write)
  assert.equal(member.status.role, 'leader')
  member.node.readIndex('early')
  assert.deepEqual(member.reads, [])
  member.work()
  assert.deepEqual(member.reads, [{ index: 2, context: 'early' }])
  member.node.readIndex('later')
  member.work()
  assert.deepEqual(member.reads.at(-1), { index: 2, context: 'later' })
})

test('reads: a read that waits for the other voter completes when that voter is removed', () => {
  const member = new TestMember({ voters: [1n, 2n] })
  member.lead()
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 1 })
  member.node.readIndex('x')
  member.work()
  assert.equal(member.reads.length, 0)
  member.node.applyConfChange({ transition: 'auto', changes: [{ type: 'removeNode', nodeId: 2n }], context: noData })
  member.work()
  assert.deepEqual(member.reads, [{ index: 1, context: 'x' }])
})

test('reads: a removed leader does not serve them on behalf of the one remaining voter', () => {
  const member = new TestMember({ voters: [1n, 2n] })
  member.lead()
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 1 })
  member.node.applyConfChange({ transition: 'auto', changes: [{ type: 'removeNode', nodeId: 1n }], context: noData })
  assert.equal(dropped(member.node.readIndex('x')), 'noLeader')
  member.work()
  assert.deepEqual(member.reads, [])
})

test('reads: a follower forwards them to its leader, or drops them if it has none', () => {
  const member = new TestMember()
  assert.equal(dropped(member.node.readIndex('x')), 'noLeader')
  member.receive({ type: 'MsgHeartbeat', from: 2n, term: 1 })
  member.node.readIndex('x')
  const [sent] = member.work()
  assert.deepEqual([sent?.type, sent?.to, sent?.from, sent?.context], ['MsgReadIndex', 2n, 1n, 'x'])
  member.receive({ type: 'MsgReadIndexResp', from: 2n, term: 1, index: 4, context: 'x' })
  assert.deepEqual(member.reads, [{ index: 4, context: 'x' }])
})

test('reads and transfers are dropped when there is no leader', () => {
  const member = new TestMember()
  for (const type of ['MsgReadIndex', 'MsgTransferLeader'] as const)
    assert.deepEqual(member.receive({ type, from: 3n }), [])
  member.node.campaign()
  member.work()
  assert.deepEqual(member.receive({ type: 'MsgReadIndexResp', from: 2n, term: 1, index: 4 }), [])
  assert.deepEqual(member.receive({ type: 'MsgTimeoutNow', from: 2n, term: 1 }), [])
  assert.deepEqual(member.reads, [])
})

test('status: only the leader reports progress', () => {
  const group = TestGroup.of({ learners: [4n] })
  group.elect(1n)
  const { progress, config, leadTransferee } = group.member(1n).status
  assert.deepEqual([...progress.keys()], [1n, 2n, 3n, 4n])
  assert.deepEqual(progress.get(4n), {
    match: 1,
    next: 2,
    state: 'replicate',
    learner: true,
    recentActive: true,
    paused: false,
    pendingSnapshot: 0,
    inflightMessages: 0,
    inflightBytes: 0,
    inflightFull: false,
  })
  assert.deepEqual(config.learners, [4n])
  assert.equal(leadTransferee, 0n)
  assert.equal(group.member(2n).status.progress.size, 0)
})

test('unreachable and snapshot reports apply only on a leader and only to members', () => {
  const member = new TestMember()
  member.node.reportUnreachable(2n)
  member.node.reportSnapshot(2n, true)
  member.lead()
  member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 1 })
  member.node.reportUnreachable(9n)
  member.node.reportSnapshot(9n, true)
  assert.equal(member.status.progress.get(2n)?.state, 'replicate')
  member.node.reportUnreachable(2n)
  assert.equal(member.status.progress.get(2n)?.state, 'probe')
})

test('a snapshot reported as delivered is followed by a probe from the next index', () => {
  const group = TestGroup.of({ voters: [1n, 2n, 3n] })
  group.cut.add(3n)
  group.elect(1n)
  group.propose(1n, 'a', 'b')
  const leader = group.member(1n)
  leader.compact(3)
  leader.receive({ type: 'MsgHeartbeatResp', from: 3n, term: 1 })
  leader.receive({ type: 'MsgAppResp', from: 3n, term: 1, index: 0, reject: true })
  assert.equal(leader.status.progress.get(3n)?.pendingSnapshot, 3)
  leader.node.reportSnapshot(3n, true)
  const peer = leader.status.progress.get(3n)
  assert.deepEqual([peer?.state, peer?.next, peer?.paused], ['probe', 4, true])
})

test('voters with an active leader still vote for its transfer target (Raft thesis 3.10)', () => {
  const group = TestGroup.of({ checkQuorum: true, preVote: true })
  group.tick(1n, 10)
  assert.equal(group.member(1n).status.role, 'leader')
  group.tick(1n, 1)
  group.member(2n).node.transferLeader(2n)
  group.settle()
  assert.deepEqual([group.member(2n).status.role, group.member(2n).status.term], ['leader', 2])
})

test('the same calls produce the same results', () => {
  const run = () => {
    const sent: string[] = []
    const member = new TestMember({ random: () => 3 })
    const note = (messages: readonly unknown[]) =>
      sent.push(JSON.stringify(messages, (_, value) => (typeof value === 'bigint' ? `${value}n` : value)))
    note(member.tick(13))
    note(member.receive({ type: 'MsgVoteResp', from: 2n, term: 1 }))
    note(member.propose('a', 'b'))
    note(member.receive({ type: 'MsgAppResp', from: 2n, term: 1, index: 3 }))
    return sent
  }
  assert.deepEqual(run(), run())
})
