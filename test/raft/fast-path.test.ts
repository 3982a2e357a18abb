import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fastPathLimits } from '../../src/consensus/raft/fast/options.ts'
import { fastQuorumSize } from '../../src/consensus/raft/fast/quorum.ts'
import { among, appendsIf, FastGroup, fastOnly, fastOptions, noAppends, ofType } from './fast-group.ts'
import { TestMember } from './test-member.ts'

/** Counts the hops until member 2 has applied its own proposal. */
function hopsOfWrite(group: FastGroup, word = 'v'): number {
  group.propose(2n, word)
  let hops = 0
  for (; hops < 10 && !group.applied(2n).includes(word); hops++) group.arrive(group.take())
  group.deliver()
  return hops
}

function assertAllApplied(group: FastGroup, words: readonly string[]): void {
  for (const { id } of group.members) assert.deepEqual(group.applied(id), words, `member ${id}`)
}

// Proposing and voting

for (const [size, hops] of [
  [2, 2],
  [3, 3],
  [4, 3],
  [5, 3],
] as const) {
  test(`a write at a follower of ${size} voters takes ${hops} hops instead of 4`, () => {
    const group = new FastGroup(size)
    assert.equal(hopsOfWrite(group), hops)
    assertAllApplied(group, ['v'])
    assert.equal(group.status(1n).counters.commits, 1)
    assert.equal(group.status(2n).counters.proposals.fast, 1)
    assert.equal(group.status(2n).slots, 0)
    assert.equal(hopsOfWrite(new FastGroup(size, { fastPath: undefined })), 4)
  })
}

test('the fast quorum is the smallest size at which any two fast quorums intersect within a majority', () => {
  for (let n = 1; n <= 15; n++) {
    const meet = (size: number): boolean => Math.floor(n / 2) + 1 > 2 * (n - size)
    assert.ok(meet(fastQuorumSize(n)) && !meet(fastQuorumSize(n) - 1), `${n} voters`)
  }
})

test('a proposal that loses its slot takes the next index, and its proposer backs off', () => {
  const group = new FastGroup(3).propose(3n, 'v').propose(2n, 'w').deliver()
  assertAllApplied(group, ['v', 'w'])
  const { reason, counters } = group.status(2n)
  assert.deepEqual([reason, counters.proposals.lostSlot, counters.votes.occupied], ['cooling', 1, 1])
  assert.equal(hopsOfWrite(group, 'x'), 4)
  group.member(2n).tick(2)
  assert.equal(hopsOfWrite(group, 'y'), 3)
})

test('votes that arrive before their proposal are counted', () => {
  const group = new FastGroup(3).propose(2n, 'v')
  const proposal = group.take(ofType('MsgFastProp'), among(1n, 2n))
  assert.deepEqual(group.deliver().arrive(proposal).applied(1n), ['v'])
})

test('votes that arrive after the commit change nothing', () => {
  const group = new FastGroup(3).propose(2n, 'v').deliver(({ type }) => type !== 'MsgFastVote')
  assertAllApplied(group, ['v'])
  assert.deepEqual(group.arrive(group.take()).take(), [])
  assert.equal(group.status(1n).counters.commits, 0)
})

test('a repeated proposal gets the same vote again', () => {
  const group = new FastGroup(3).propose(2n, 'v')
  const proposal = group.take(among(2n, 3n))
  const votes = group.drop().arrive(proposal).take()
  assert.deepEqual(group.arrive(proposal).take(), votes)
  assert.deepEqual(group.status(3n).counters.votes, { cast: 1, repeated: 1, occupied: 0, notReady: 0 })
})

test('a proposal from a later term gets no vote and does not change the term', () => {
  const group = new FastGroup(3).propose(2n, 'v')
  assert.deepEqual(group.arrive(group.take().map((message) => ({ ...message, term: 9 }))).take(), [])
  assert.deepEqual(
    group.members.map(({ status }) => status.term),
    [1, 1, 1],
  )
})

test('a proposal that arrives after its append gets no vote', () => {
  const group = new FastGroup(3).propose(2n, 'v')
  const proposal = group.take(among(2n, 3n))
  assert.deepEqual(group.deliver().arrive(proposal).take(), [])
  assertAllApplied(group, ['v'])
})

test('a vote is sent only after its slot is written', () => {
  const group = new FastGroup(3)
  const [heartbeat] = group.beat(1n, fastOnly).take(among(1n, 3n))
  const [proposal] = group.propose(2n, 'v').take(among(2n, 3n))
  assert.ok(heartbeat && proposal)
  const { node } = group.restart(3n).member(3n)
  node.step(heartbeat)
  node.ready()
  node.step(proposal)
  const { messages, write } = node.ready()
  assert.deepEqual([messages, write?.slots.length, write?.replies[0]?.type], [[], 1, 'MsgFastVote'])
})

for (const [what, limit] of Object.entries({
  'beyond the window': { window: 1 },
  'beyond the limit in flight': { maxInflight: 1 },
  'that is too large': { maxEntryBytes: 2 },
  'without an id': { idOf: (data: Buffer) => (data.length === 1 ? 'v' : undefined) },
})) {
  test(`a proposal ${what} takes the classic path`, () => {
    const group = new FastGroup(3, { fastPath: { ...fastOptions, ...limit } })
    assertAllApplied(group.propose(2n, 'v').propose(2n, 'www').deliver(), ['v', 'www'])
    assert.deepEqual(group.status(2n).counters.proposals, { fast: 1, classic: 1, lostSlot: 0, dropped: 0 })
  })
}

test('retries, learners and the leader use the classic path, and learners receive no fast proposals', () => {
  const group = new FastGroup(3, { learners: [4n] })
  group.member(2n).node.propose(Buffer.from('retry'), { classic: true })
  assert.deepEqual(group.propose(4n, 'learner').propose(1n, 'leader').take(fastOnly), [])
  assert.deepEqual(
    group
      .deliver()
      .propose(2n, 'v')
      .take(ofType('MsgFastProp'))
      .map(({ to }) => to),
    [1n, 3n],
  )
})

test('an out-of-range limit is rejected with its name', () => {
  for (const [name, { max }] of Object.entries(fastPathLimits)) {
    for (const value of [0, 1.5, max + 1]) {
      const start = (): unknown => new TestMember({ fastPath: { ...fastOptions, [name]: value } })
      assert.throws(start, new RegExp(`${name} .* got ${value}`))
    }
  }
})

// Opening and closing the fast path

test("the fast path opens with the first heartbeat after the term's start is committed", () => {
  const group = new FastGroup(3).elect(3n, [1n]).beat(3n, noAppends).beat(3n, noAppends)
  assert.deepEqual([group.status(3n).reason, group.status(2n).reason], ['starting', 'leader'])
  assert.equal(hopsOfWrite(group.deliver().beat(3n)), 3)
})

test('the fast path is closed while a member has it disabled, and the leader names that member', () => {
  const group = new FastGroup(5).restart(5n, { fastPath: undefined }).beat(1n)
  assert.deepEqual(
    [group.status(1n).reason, group.status(1n).lacking, group.status(5n).reason],
    ['members', [5n], 'off'],
  )
  assert.equal(hopsOfWrite(group), 4)
  assert.equal(hopsOfWrite(group.restart(5n).beat(1n).beat(1n), 'w'), 3)
})

for (const [reason, cause] of Object.entries<(group: FastGroup) => void>({
  transfer: (group) => group.member(1n).node.transferLeader(3n),
  confChange: (group) => group.change('updateNode', 3n),
  load: (group) => group.propose(1n, ...'123456789'),
  quorum: (group) => group.member(1n).tick(10),
})) {
  test(`the fast path closes with reason ${reason}, and reopens`, () => {
    const group = new FastGroup(3)
    cause(group)
    group.drop().beat(1n, ofType('MsgHeartbeat'))
    assert.deepEqual([group.status(1n).reason, group.status(2n).reason], [reason, 'leader'])
    assert.deepEqual(
      Object.entries(group.status(1n).counters.closed).filter(([, count]) => count > 0),
      [[reason, 1]],
    )
    // The transfer must fail, so that member 1 still leads.
    for (let i = 0; i < 10; i++) group.beat(1n, ({ type }) => type !== 'MsgTimeoutNow').drop()
    assert.equal(hopsOfWrite(group), 3)
  })
}

test('the fast path is closed while a responsive majority is near the leader', () => {
  const near = new Set([3n])
  const group = new FastGroup(5, { fastPath: { ...fastOptions, isNear: (id) => near.has(id) } })
  assert.equal(hopsOfWrite(group), 3)
  near.add(5n)
  assert.equal(group.beat(1n).status(1n).reason, 'near')
  assert.deepEqual(group.propose(2n, 'w').take(fastOnly), [])
  for (let i = 0; i < 11; i++) group.beat(1n, among(1n, 2n, 3n, 4n))
  assert.equal(hopsOfWrite(group, 'x'), 3)
})

test('the fast path pauses when votes do not win, twice as long after each failed trial', () => {
  const group = new FastGroup(3)
  const pauseAfter = (writes: number): number => {
    for (let i = 0; i < writes; i++)
      group
        .propose(2n, `w${i}`)
        .deliver(({ type }) => type !== 'MsgFastVote')
        .drop()
    let beats = 0
    while (beats < 100 && group.beat(1n).status(1n).reason === 'contention') beats++
    return beats
  }
  assert.deepEqual([31, 1, 4, 4, 4, 4, 4, 4, 4].map(pauseAfter), [0, 1, 2, 4, 8, 16, 32, 64, 64])
})

// Recovery

test('the old leader keeps a fast commit under its original term, follows, and can lead again', () => {
  const group = new FastGroup(3).propose(2n, 'v').deliver(fastOnly).elect(2n, [3n]).propose(2n, 'w').deliver()
  assert.deepEqual(
    [group.member(1n).terms, group.member(2n).terms],
    [
      [1, 1, 2, 2],
      [1, 2, 2, 2],
    ],
  )
  assertAllApplied(group.elect(1n, [3n]).propose(1n, 'x').deliver(), ['v', 'w', 'x'])
})

test('a write committed by votes survives a leader that never wrote it', () => {
  const group = new FastGroup(4).propose(2n, 'v').deliver(among(2n, 3n, 4n))
  const { node, disk } = group.member(1n)
  for (const message of group.take()) node.step(message)
  assert.deepEqual([node.basicStatus().commit, disk.entries.lastIndex], [2, 1])
  assertAllApplied(group.restart(1n).elect(1n, [2n, 3n]).deliver(), ['v'])
})

for (const [what, fastPath] of Object.entries({
  'the fast path off': undefined,
  'smaller limits': { ...fastOptions, window: 1, maxEntryBytes: 1 },
})) {
  test(`members that restart with ${what} recover all writes`, () => {
    const group = new FastGroup(3).propose(2n, 'uu', 'vv', 'ww').deliver(fastOnly)
    group.restart(2n, { fastPath }).restart(3n, { fastPath })
    assertAllApplied(group.elect(2n, [3n]).deliver(), ['uu', 'vv', 'ww'])
  })
}

/**
 * Returns what an elected leader of five recovers if its log ends at index 1, term 2. A slot is written
 * `term/index/word`, with `!` if it is decided.
 */
function recovered(...hints: readonly string[]): string {
  const held = hints.map((line) =>
    [...line.matchAll(/(\d)\/(\d)\/(\w)(!?)/g)].map(([, term, index, word = '', decided]) => ({
      term: Number(term),
      index: Number(index),
      data: Buffer.from(word),
      decided: decided === '!',
    })),
  )
  const group = new FastGroup(5, { hardState: { term: 1 } })
  for (const [i, slots] of held.entries()) {
    group.member(BigInt(i + 2)).disk.write({ slots })
    group.restart(BigInt(i + 2))
  }
  return group.elect(2n, [3n, 4n]).deliver().applied(2n).join('')
}

test('a voter may have committed beyond the log of a candidate it votes for, which then cannot win', () => {
  const group = new FastGroup(5, { maxSizePerMessage: 1 }).propose(1n, 'v', 'w').elect(5n, [3n, 4n]).drop()
  group
    .restart(1n)
    .elect(1n, [3n, 4n])
    .deliver(among(1n, 3n, 4n))
  // Member 2 rejects the first probe. It then receives the entries of term 1, but not the term start that committed
  // them.
  const withoutStart = appendsIf(({ index }) => index < 3)
  group.arrive(group.take(among(1n, 2n))).deliver(among(1n, 2n), withoutStart)
  group.restart(5n).elect(5n, [1n, 2n, 3n, 4n])
  const voter = group.member(2n).status
  const candidate = group.member(5n).status
  assert.deepEqual([voter.vote, voter.commit, candidate.lastIndex, candidate.role], [5n, 3, 2, 'follower'])
})

test('recovery keeps exactly the entries that may have been committed', () => {
  assert.equal(recovered('2/2/w', '2/2/v', '2/2/v'), 'v', 'two votes and two unheard voters are a fast quorum')
  assert.equal(recovered('2/2/v', '', ''), '', 'one vote is too few')
  assert.equal(recovered('2/2/w', '2/2/w', '2/2/v!'), 'v', 'decided beats voted')
  assert.equal(recovered('1/2/w!', '2/2/v', '2/2/v'), 'v', 'earlier terms do not count')
  assert.equal(recovered('2/2/v 2/4/w', '2/2/v 2/4/w', ''), 'v', 'nothing was committed after a gap')
})

test('a term start is sent in one message regardless of the size limit, and a follower never accepts part of it', () => {
  const group = new FastGroup(3, { maxSizePerMessage: 0 }).propose(2n, 'v', 'w').deliver(fastOnly).elect(2n, [3n])
  const [append] = group.take(among(2n, 3n))
  assert.ok(append)
  assert.deepEqual(
    append.entries.map(({ mark }) => mark),
    ['recovered', 'recovered', undefined],
  )
  assert.deepEqual(group.arrive([{ ...append, entries: append.entries.slice(0, 2) }]).member(3n).terms, [1])
})

test('a member catches up from a snapshot taken inside a committed term start', () => {
  const group = new FastGroup(3).propose(2n, 'v', 'w').deliver(fastOnly).elect(2n, [3n]).deliver(among(1n, 2n)).drop()
  group.member(2n).compact(2)
  assert.deepEqual(group.beat(2n).applied(3n), ['w'])
})

// Configurations

test('a joint configuration needs a fast quorum in each half', () => {
  const commits = (...voters: bigint[]): number => {
    const group = new FastGroup(3, { learners: [4n, 5n] }).change('addNode', 4n, 5n).deliver().beat(1n)
    return group
      .propose(2n, 'v')
      .deliver(fastOnly, among(...voters))
      .status(1n).counters.commits
  }
  assert.deepEqual([commits(1n, 2n, 3n), commits(1n, 2n, 4n, 5n), commits(1n, 2n, 3n, 4n)], [0, 0, 1])
})

for (const [type, ...ids] of [
  ['addNode', 5n],
  ['addNode', 5n, 6n],
  ['removeNode', 4n],
  ['addLearnerNode', 4n],
] as const) {
  test(`${type} ${ids.join(' ')} between fast writes loses no write, at whichever message the leader crashes`, () => {
    const slotsOnly = appendsIf(({ entries }) => !entries.some(({ data }) => String(data) === 'w'))
    let commits = 0
    for (let messages = 0; messages < 120; messages++) {
      let left = messages
      const alive = (): boolean => left-- > 0
      const group = new FastGroup(4, { learners: [5n, 6n] }).propose(2n, 'v').deliver(fastOnly, alive)
      group
        .change(type, ...ids)
        .deliver(alive)
        .beat(1n, alive)
        .propose(2n, 'w')
        .deliver(slotsOnly, alive)
      commits = group.status(1n).counters.commits
      assert.deepEqual(group.elect(2n, [3n, 4n, 5n, 6n]).lostBy(2n), [], `after ${messages} messages`)
    }
    assert.equal(commits, 2, 'the last history runs to its end')
  })
}
