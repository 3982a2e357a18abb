import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { BrokenInvariant } from '../../base/assert.ts'
import { type Entry, totalEntryBytes } from './entry.ts'
import { Log } from './log.ts'
import { emptyHardState, emptySnapshot, type LogWrite } from './storage.ts'

const unbounded = Number.POSITIVE_INFINITY

/** Creates entries with these terms, starting at index `first`. */
function entries(first: number, terms: readonly number[], bytes = 1): Entry[] {
  return terms.map((term, i) => ({ term, index: first + i, type: 'normal', data: Buffer.alloc(bytes, 'x') }))
}

/** Creates a log with these terms from index 1. The first `durable` entries come from the disk. */
function logOf(terms: readonly number[], durable = 0): Log {
  const stored = entries(1, terms.slice(0, durable))
  const log = new Log({ hardState: emptyHardState, snapshot: emptySnapshot, entries: stored })
  log.append(entries(durable + 1, terms.slice(durable)))
  return log
}

const takeWrite = (log: Log, term = 9): LogWrite => ({
  ...log.takeUnwritten(),
  slots: [],
  hardState: undefined,
  replies: [],
  term,
})
const indexes = (list: readonly Entry[]): number[] => list.map(({ index }) => index)

const upToDate = [
  { name: 'a later last term wins, however short the log', last: { term: 4, index: 1 }, want: true },
  { name: 'an earlier last term loses, however long the log', last: { term: 2, index: 9 }, want: false },
  { name: 'in the same term the longer log wins', last: { term: 3, index: 4 }, want: true },
  { name: 'an equal log is up to date', last: { term: 3, index: 3 }, want: true },
  { name: 'in the same term the shorter log loses', last: { term: 3, index: 2 }, want: false },
]
for (const { name, last, want } of upToDate) {
  test(`Raft paper 5.4.1: ${name}`, () => assert.equal(logOf([1, 2, 3]).isAheadOf(last), !want))
}

const appends = [
  { name: 'after the end', previous: { term: 3, index: 3 }, add: [4], want: [1, 2, 3, 4] },
  { name: 'that are all in the log already', previous: { term: 1, index: 1 }, add: [2, 3], want: [1, 2, 3] },
  { name: 'that are partly in the log already', previous: { term: 1, index: 1 }, add: [2, 3, 3], want: [1, 2, 3, 3] },
  { name: 'that conflict', previous: { term: 1, index: 1 }, add: [4], want: [1, 4] },
  { name: 'that conflict at the end', previous: { term: 2, index: 2 }, add: [4, 4], want: [1, 2, 4, 4] },
  { name: 'from the very start', previous: { term: 0, index: 0 }, add: [1, 2, 4], want: [1, 2, 4] },
  { name: 'none', previous: { term: 2, index: 2 }, add: [], want: [1, 2, 3] },
]
for (const { name, previous, add, want } of appends) {
  test(`Raft paper 5.3: of entries ${name}, only the missing ones are appended and written`, () => {
    const log = logOf([1, 2, 3], 3)
    log.append(log.missing(entries(previous.index + 1, add)))
    assert.deepEqual(log.read(1, log.lastIndex), entries(1, want))
    const changed = entries(1, want).filter(({ index, term }) => index > 3 || term !== index)
    assert.deepEqual([takeWrite(log).entries, log.durable], [changed, want.length - changed.length])
  })
}

test('committed entries are never replaced, and the commit index neither decreases nor exceeds the log', () => {
  const log = logOf([1, 2, 3])
  log.commitTo(2)
  log.commitTo(1)
  assert.equal(log.committed, 2)
  assert.throws(() => log.append(entries(2, [4])), BrokenInvariant)
  assert.throws(() => log.commitTo(4), BrokenInvariant)
})

test('Raft paper 5.4.2: an entry is committed by its id only if the log has it in that term', () => {
  const log = logOf([1, 2, 3])
  const results = [2, 3, 3].map((index) => log.tryCommit({ term: 3, index }))
  assert.deepEqual(results, [false, true, false])
})

const agreements = [
  // Logs in the style of Raft paper figure 7. `probe` is the position of the rejected append.
  { name: 'the given index if its term is not higher', log: [1, 1, 4], probe: { term: 4, index: 3 }, want: [3, 4] },
  {
    name: 'the end of the last term that is not higher',
    log: [1, 3, 3, 3, 5, 5],
    probe: { term: 2, index: 6 },
    want: [1, 1],
  },
  {
    name: 'the last entry of a run of a lower term',
    log: [1, 3, 3, 3, 5, 5],
    probe: { term: 4, index: 6 },
    want: [4, 3],
  },
  { name: 'index 0 if all terms are higher', log: [3, 3, 3], probe: { term: 2, index: 3 }, want: [0, 0] },
  { name: 'an unknown term past the end of the log', log: [1, 1], probe: { term: 4, index: 3 }, want: [3, 0] },
]
for (const { name, log, probe, want } of agreements) {
  test(`Raft paper 5.3, end: the logs may match at ${name}`, () => {
    const found = logOf(log, 2).lastPossiblyShared(probe)
    assert.deepEqual([found.index, found.term], want)
  })
}

test('lastPossiblyShared returns term 0 for a compacted index', () => {
  const log = logOf([1, 2, 3, 4], 4)
  log.dropThrough(3)
  assert.deepEqual(log.lastPossiblyShared({ term: 9, index: 2 }), { term: 0, index: 2 })
  assert.deepEqual(log.lastPossiblyShared({ term: 2, index: 4 }), { term: 0, index: 2 })
  assert.deepEqual(log.lastPossiblyShared({ term: 3, index: 4 }), { term: 3, index: 3 })
})

/** The terms of a log, which never decrease. */
const growing = fc.array(fc.integer({ min: 1, max: 12 }), { maxLength: 30 }).map((list) => list.sort((a, b) => a - b))

test('lastPossiblyShared matches a linear search from the end', async () => {
  await fc.assert(
    fc.property(growing, fc.nat(40), fc.nat(40), fc.nat(30), (list, index, term, stable) => {
      const log = logOf(list, Math.min(stable, list.length))
      let want = { term: 0, index }
      if (index <= list.length) {
        let at = index
        while (at > 0 && (list[at - 1] ?? 0) > term) at--
        want = { term: at === 0 ? 0 : (list[at - 1] ?? 0), index: at }
      }
      assert.deepEqual(log.lastPossiblyShared({ term, index }), want)
    }),
  )
})

test('each entry is written once, and is durable when its write is', () => {
  const log = logOf([1, 1], 1)
  const first = takeWrite(log)
  log.append(entries(3, [1]))
  const second = takeWrite(log)
  assert.deepEqual([indexes(first.entries), indexes(second.entries), log.hasUnwritten], [[2], [3], false])
  log.onDurable(first, 9)
  assert.equal(log.durable, 2)
  assert.throws(() => log.dropThrough(3), BrokenInvariant)
  log.onDurable(second, 9)
  assert.deepEqual([log.durable, takeWrite(log).last], [3, undefined])
})

test('a write counts for nothing if its last entry was replaced or its term is over, but its hard state is durable', () => {
  const log = logOf([1, 1])
  const replaced = takeWrite(log)
  log.append(entries(2, [2]))
  const hardState = { term: 9, vote: 2n, commit: 0 }
  const outdated = { ...takeWrite(log), hardState }
  log.onDurable(replaced, 9)
  log.onDurable(outdated, 10)
  assert.deepEqual([log.durable, log.durableState], [0, hardState])
})

test('only entries that are both committed and durable are delivered', () => {
  const log = logOf([1, 1, 1], 1)
  log.commitTo(2)
  assert.deepEqual([indexes(log.deliver(unbounded)), log.canDeliver(unbounded)], [[1], false])
  log.onDurable(takeWrite(log), 9)
  assert.deepEqual(indexes(log.deliver(unbounded)), [2])
})

test('delivery stops at the limit in bytes, and resumes when entries are applied', () => {
  const log = logOf([1, 1, 1, 1], 4)
  log.commitTo(4)
  const bytesMax = totalEntryBytes(entries(1, [1, 1])) + 1
  const first = log.deliver(bytesMax)
  assert.deepEqual([indexes(first), log.canDeliver(bytesMax)], [[1, 2], false])
  log.onApplied(2, first)
  assert.deepEqual([log.deliveredBytes, indexes(log.deliver(1)), log.canDeliver(1)], [0, [3], false])
})

test('a snapshot replaces the log, and is installed before the entries that follow it are delivered', () => {
  const log = logOf([1, 1], 2)
  log.replaceWith({ ...emptySnapshot, index: 5, term: 2 })
  const outdated = takeWrite(log)
  log.replaceWith({ ...emptySnapshot, index: 7, term: 2 })
  log.append(entries(8, [2]))
  log.commitTo(8)
  const write = takeWrite(log)
  assert.deepEqual([log.firstIndex, write.snapshot?.index, takeWrite(log).snapshot], [8, 7, undefined])
  log.onDurable(outdated, 9)
  assert.equal(log.isInstallingSnapshot, true)
  log.onDurable(write, 9)
  log.onApplied(7)
  assert.deepEqual(indexes(log.deliver(unbounded)), [8])
})

test('after a restart, truncated entries count as committed even if the stored commit index is older', () => {
  const log = new Log({ hardState: emptyHardState, snapshot: { ...emptySnapshot, index: 5, term: 1 }, entries: [] })
  assert.deepEqual([log.committed, log.applied, log.lastId], [5, 5, { term: 1, index: 5 }])
})
