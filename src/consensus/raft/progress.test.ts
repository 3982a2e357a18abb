import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { BrokenInvariant } from '../../base/assert.ts'
import { Progress } from './progress.ts'

const limits = { messagesMax: 2, bytesMax: 0 }

function progress({ match = 3, next = 10 } = {}): Progress {
  return new Progress({ match, next, limits, isLearner: false, recentActive: true })
}

function replicating({ match = 3, entries = 0 } = {}): Progress {
  const member = progress({ match })
  member.becomeReplicate()
  if (entries > 0) member.sentEntries(entries, 0)
  return member
}

function awaitingSnapshot({ match = 3, pending = 20 } = {}): Progress {
  const member = progress({ match, next: match + 1 })
  member.becomeSnapshot(pending)
  return member
}

test('a probe sends one append with entries, then waits', () => {
  const member = progress()
  member.sentEntries(0, 0)
  assert.equal(member.paused, false, 'an append without entries leaves the probe open')
  member.sentEntries(4, 100)
  assert.equal(member.paused, true)
  assert.equal(member.next, 10, 'what a probe carries is not assumed to arrive')
  member.resume()
  assert.equal(member.paused, false)
})

test('replication pipelines appends until the window is full', () => {
  const member = replicating()
  assert.equal(member.next, 4)
  member.sentEntries(3, 10)
  assert.deepEqual([member.next, member.paused, member.inflightCount, member.inflightFull], [7, false, 1, false])
  member.sentEntries(1, 10)
  assert.deepEqual([member.next, member.paused, member.inflightCount, member.inflightFull], [8, true, 2, true])
  member.resume()
  member.sentEntries(0, 0)
  assert.equal(member.paused, true, 'a heartbeat lets one append through a full window')
  member.freeInflights(6)
  assert.deepEqual([member.inflightCount, member.inflightFull], [1, false])
})

test('no append is sent while a snapshot is in flight', () => {
  const member = awaitingSnapshot()
  assert.deepEqual([member.paused, member.next, member.inflightCount, member.inflightFull], [true, 21, 0, false])
  member.resume()
  member.pause()
  member.freeInflights(20)
  assert.equal(member.paused, true)
  assert.throws(() => member.sentEntries(1, 1), BrokenInvariant)
})

const probeRows = [
  { name: 'from replicate, probing starts after the match index', member: () => replicating({ entries: 5 }), next: 4 },
  { name: 'after a snapshot, probing starts after the snapshot index', member: () => awaitingSnapshot(), next: 21 },
  {
    name: 'a snapshot older than the match index does not lower next',
    member: () => awaitingSnapshot({ match: 30 }),
    next: 31,
  },
]
for (const { name, member, next } of probeRows) {
  test(`becomeProbe: ${name}`, () => {
    const probed = member()
    probed.becomeProbe()
    assert.deepEqual(probed.state, { at: 'probe', paused: false })
    assert.equal(probed.next, next)
  })
}

test('abortSnapshot: probing starts after the match index', () => {
  const member = awaitingSnapshot()
  member.abortSnapshot()
  assert.deepEqual([member.state.at, member.next], ['probe', 4])
  member.pause()
  assert.equal(member.paused, true)
})

test('acknowledge: a stale response changes nothing, and a new one unpauses', () => {
  const member = progress()
  member.sentEntries(1, 0)
  assert.equal(member.acknowledge(3), false)
  assert.equal(member.paused, true)
  assert.equal(member.acknowledge(5), true)
  assert.deepEqual([member.match, member.next, member.paused], [5, 10, false])
  assert.equal(member.acknowledge(12), true)
  assert.deepEqual([member.match, member.next], [12, 13])
})

const rejectRows = [
  {
    name: 'replicating: a rejection at the match index is stale',
    member: replicating,
    rejected: 3,
    hint: 1,
    want: false,
    next: 4,
  },
  {
    name: 'replicating: next falls back to the match index + 1',
    member: () => replicating({ entries: 5 }),
    rejected: 8,
    hint: 6,
    want: true,
    next: 4,
  },
  {
    name: 'probing: a rejection of another index is stale',
    member: progress,
    rejected: 8,
    hint: 8,
    want: false,
    next: 10,
  },
  { name: 'probing: next moves to the hint', member: progress, rejected: 9, hint: 5, want: true, next: 6 },
  { name: 'probing: next decreases by at least one', member: progress, rejected: 9, hint: 12, want: true, next: 9 },
  { name: 'probing: next stays above the match index', member: progress, rejected: 9, hint: 1, want: true, next: 4 },
]
for (const { name, member, rejected, hint, want, next } of rejectRows) {
  test(`reject: ${name}`, () => {
    const progress = member()
    assert.equal(progress.reject({ rejected, hint }), want)
    assert.equal(progress.next, next)
    if (want) assert.deepEqual(progress.state, { at: 'probe', paused: false })
  })
}

test('reject: a current rejection unpauses the probe', () => {
  const member = progress()
  member.sentEntries(1, 0)
  assert.equal(member.reject({ rejected: 9, hint: 5 }), true)
  assert.equal(member.paused, false)
})

test('canBumpCommit: a commit index is sent only once, and only if the follower can use it', () => {
  const member = replicating()
  assert.equal(member.canBumpCommit(0), false)
  assert.equal(member.canBumpCommit(9), true)
  member.sentCommit(9)
  assert.equal(member.canBumpCommit(10), false, 'it holds nothing after what it was sent')
  member.sentEntries(8, 0)
  assert.equal(member.canBumpCommit(10), true)
  member.becomeProbe()
  member.sentCommit(2)
  assert.equal(member.canBumpCommit(3), true, 'what was sent may be lost with the appends')
})

test('reset: a new leader keeps only the learner flag', () => {
  const member = replicating({ entries: 2 })
  member.isLearner = true
  member.reset({ match: 0, next: 8 })
  assert.deepEqual([member.match, member.next, member.recentActive, member.isLearner], [0, 8, false, true])
  assert.deepEqual(member.state, { at: 'probe', paused: false })
  assert.equal(member.canBumpCommit(1), true)
})

test('match stays below next under any sequence of operations', () => {
  const index = fc.integer({ min: 0, max: 30 })
  const act: fc.Arbitrary<(member: Progress) => void> = fc.oneof(
    index.map((to) => (member: Progress) => void member.acknowledge(to)),
    fc.tuple(index, index).map(
      ([rejected, hint]) =>
        (member: Progress) =>
          void member.reject({ rejected, hint }),
    ),
    index.map((count) => (member: Progress) => {
      // Like the leader, send an empty append while the window is full.
      if (!member.paused) member.sentEntries(member.inflightFull ? 0 : count, count)
    }),
    index.map((to) => (member: Progress) => member.freeInflights(to)),
    index.map((ahead) => (member: Progress) => member.becomeSnapshot(member.match + ahead)),
    fc.constant((member: Progress) => member.becomeProbe()),
    fc.constant((member: Progress) => member.becomeReplicate()),
    fc.constant((member: Progress) => member.resume()),
  )
  fc.assert(
    fc.property(fc.array(act, { maxLength: 40 }), (acts) => {
      const member = progress()
      let match = member.match
      for (const each of acts) {
        each(member)
        assert.ok(member.match < member.next, `match ${member.match} next ${member.next}`)
        assert.ok(member.match >= match, 'what matches never falls within a term')
        match = member.match
      }
    }),
  )
})

test('a match index that is not below next fails an assertion', () => {
  assert.throws(() => progress({ match: 5, next: 5 }), BrokenInvariant)
  assert.throws(() => progress().reset({ match: 5, next: 5 }), BrokenInvariant)
})

for (const [at, next, index, want] of [
  ['probe', 6, 20, ['probe', 21]],
  ['probe', 30, 20, ['probe', 30]],
  ['replicate', 30, 20, ['probe', 21]],
  ['replicate', 30, 5, ['replicate', 30]],
] as const) {
  test(`a state at ${index} takes a follower from ${at} at ${next} to ${want.join(' at ')}, and acknowledges nothing`, () => {
    const progress = new Progress({ match: 5, next, limits, isLearner: false, recentActive: true })
    if (at === 'replicate') {
      progress.becomeReplicate()
      progress.sentEntries(next - progress.next, 0)
    }
    progress.skipTo(index)
    assert.deepEqual([progress.state.at, progress.next, progress.match], [...want, 5])
  })
}
