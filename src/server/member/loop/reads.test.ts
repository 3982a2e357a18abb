import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isQuorumCheck } from '../../../consensus/raft/read-index.ts'
import { LinearizableReads } from './reads.ts'

interface Heard {
  readonly name: string
  readonly reason: string | undefined
}

function setUp({ overlapsRounds = false } = {}) {
  const later: (() => void)[] = []
  const reads = new LinearizableReads({
    timeoutMs: 7_000,
    contextPrefix: 'm',
    soon: (next) => later.push(next),
    overlapsRounds,
  })
  const finished: Heard[] = []
  const add = (name: string, nowMs = 0) => reads.add((error) => finished.push({ name, reason: error?.reason }), nowMs)
  const startRound = (nowMs = 0): string => {
    const context = reads.nextRound(nowMs)
    assert.ok(context !== undefined)
    return context
  }
  return { reads, finished, add, startRound, later }
}

test('without overlap, reads that arrive while a round is in flight share the next round', () => {
  const { reads, finished, add, startRound } = setUp()
  add('a')
  const first = startRound()
  add('b')
  add('c')
  assert.equal(reads.nextRound(0), undefined, 'one round at a time')
  reads.onReadState({ context: first, index: 5 })
  reads.release(5)
  assert.deepEqual(finished, [{ name: 'a', reason: undefined }])
  const second = startRound()
  assert.notEqual(second, first)
  reads.onReadState({ context: second, index: 5 })
  reads.release(5)
  assert.deepEqual(
    finished.map(({ name }) => name),
    ['a', 'b', 'c'],
  )
})

test('up to four rounds are in flight, and a response serves its own round and the earlier ones', () => {
  const { reads, finished, add, startRound } = setUp({ overlapsRounds: true })
  const [first = '', second = '', third = ''] = ['a', 'b', 'c', 'd'].map((name) => {
    add(name)
    return startRound()
  })
  add('e')
  assert.deepEqual([reads.needsRound, reads.count], [false, 5])
  const respond = (context: string, index: number): string[] => {
    reads.onReadState({ context, index })
    reads.release(5)
    return finished.splice(0).map(({ name }) => name)
  }
  assert.deepEqual(respond(second, 5), ['a', 'b'])
  assert.deepEqual(respond(first, 4), [])
  assert.deepEqual(respond(third, 4), ['c'])
  assert.equal(reads.needsRound, true)
})

test('when several rounds are lost, only the newest is sent again', () => {
  const { reads, finished, add, startRound } = setUp({ overlapsRounds: true })
  add('a')
  startRound(0)
  add('b')
  const context = startRound(100)
  assert.deepEqual([reads.onTick(499), reads.onTick(500), reads.onTick(600)], [undefined, context, undefined])
  reads.onReadState({ context, index: 1 })
  reads.release(1)
  assert.equal(finished.length, 2)
})

test('a read waits until its index is applied', () => {
  const { reads, finished, add, startRound } = setUp()
  add('a')
  reads.onReadState({ context: startRound(), index: 8 })
  reads.release(7)
  assert.equal(finished.length, 0)
  reads.release(8)
  assert.equal(finished.length, 1)
})

test('reads in flight at a leader change are sent to the next leader, and a late response is ignored', () => {
  const { reads, finished, add, startRound } = setUp()
  add('a')
  const context = startRound()
  add('b')
  reads.onLeaderLost()
  reads.onReadState({ context, index: 1 })
  reads.release(1)
  assert.deepEqual(finished, [])
  reads.onReadState({ context: startRound(), index: 2 })
  reads.release(2)
  assert.deepEqual(
    finished.map(({ name }) => name),
    ['a', 'b'],
  )
})

test("a read fails at its caller's deadline if that is before the timeout", () => {
  const { reads, finished } = setUp()
  reads.add((error) => finished.push({ name: 'short', reason: error?.reason }), 0, { deadlineMs: 1_000 })
  reads.onTick(1_000)
  assert.deepEqual(finished, [])
  reads.onTick(1_001)
  assert.deepEqual(finished, [{ name: 'short', reason: 'DeadlineExceeded' }])
})

test('a round without a response is retried after half a second with the same context', () => {
  const { reads, add, startRound } = setUp()
  add('a')
  const context = startRound(0)
  assert.equal(reads.onTick(499), undefined)
  assert.equal(reads.onTick(500), context)
  assert.equal(reads.onTick(900), undefined)
  assert.equal(reads.slow, 1)
})

test('a read fails after the timeout at any stage', () => {
  const { reads, finished, add, startRound } = setUp()
  add('confirmed')
  reads.onReadState({ context: startRound(), index: 9 })
  add('requested')
  startRound()
  add('queued')
  add('young', 5_000)
  reads.onTick(7_001)
  assert.deepEqual(finished.map(({ name }) => name).sort(), ['confirmed', 'queued', 'requested'])
  assert.ok(finished.every(({ reason }) => reason === 'Timeout'))
  assert.equal(reads.count, 1)
})

test('a read index that was already received stays valid after a leader change', () => {
  const { reads, finished, add, startRound } = setUp()
  add('confirmed')
  reads.onReadState({ context: startRound(), index: 9 })
  reads.onLeaderLost()
  assert.equal(finished.length, 0)
  reads.release(9)
  assert.deepEqual(finished, [{ name: 'confirmed', reason: undefined }])
})

test('250,000 pending reads survive a leader change and complete over many event loop iterations', () => {
  const { reads, finished, add, startRound, later } = setUp()
  const count = 250_000
  for (let i = 0; i < count; i++) add('one')
  startRound()
  reads.onTick(1)
  reads.onLeaderLost()
  reads.onReadState({ context: startRound(), index: 3 })
  reads.onTick(2)
  reads.release(3)
  const atOnce = finished.length
  assert.ok(atOnce < count / 10, `${atOnce} were confirmed at once`)
  reads.release(4)
  assert.equal(finished.length, atOnce, 'the others have their turn')
  for (let next = later.shift(); next !== undefined; next = later.shift()) next()
  assert.equal(finished.length, count)
  assert.equal(reads.count, 0)
})

test('a read that needs only the quorum waits neither for a round of other reads nor for its index to be applied', () => {
  const { reads, finished, add, startRound } = setUp()
  let confirmations = 0
  add('a')
  const held = startRound()
  reads.add(() => confirmations++, 0, { quorumOnly: true })
  const check = startRound()
  assert.deepEqual([held, check].map(isQuorumCheck), [false, true])
  reads.onReadState({ context: check, index: 5 })
  assert.deepEqual([confirmations, finished.length], [1, 0])
  reads.release(5)
  assert.equal(finished.length, 0, 'a quorum check serves no read')
  reads.onReadState({ context: held, index: 5 })
  reads.release(5)
  assert.deepEqual([confirmations, finished.length], [1, 1])
})
