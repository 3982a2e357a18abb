import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReadIndex } from './read-index.ts'

const three = [[1n, 2n, 3n]]

function read(context: string) {
  return { from: 1n, context }
}

function contexts(reads: readonly { readonly context: string }[]): string[] {
  return reads.map(({ context }) => context)
}

test('a round confirms the reads that arrived before it, oldest first', () => {
  const reads = new ReadIndex(1n)
  assert.equal(reads.wantsRound, false)
  reads.add(read('a'), 7)
  reads.add(read('b'), 8)
  assert.equal(reads.wantsRound, true)
  const round = reads.startRound()
  assert.equal(reads.wantsRound, false)
  reads.add(read('c'), 9)
  assert.deepEqual(reads.acknowledge(2n, round, three), [
    { from: 1n, context: 'a', index: 7, round: 1 },
    { from: 1n, context: 'b', index: 8, round: 1 },
  ])
  assert.deepEqual(reads.acknowledge(3n, round, three), [], 'nothing is confirmed twice')
  assert.deepEqual(contexts(reads.acknowledge(3n, reads.startRound(), three)), ['c'])
})

test('a later round also confirms the reads of an earlier round', () => {
  const reads = new ReadIndex(1n)
  reads.add(read('a'), 1)
  reads.startRound()
  assert.deepEqual(contexts(reads.acknowledge(2n, reads.startRound(), three)), ['a'])
})

test('in a joint configuration both halves must acknowledge', () => {
  const joint = [
    [1n, 2n, 3n],
    [4n, 5n, 6n],
  ]
  const reads = new ReadIndex(1n)
  reads.add(read('a'), 1)
  const round = reads.startRound()
  assert.deepEqual(reads.acknowledge(2n, round, joint), [])
  assert.deepEqual(reads.acknowledge(4n, round, joint), [])
  assert.deepEqual(contexts(reads.acknowledge(5n, round, joint)), ['a'])
})

const strangers = [
  { name: 'nothing', context: '' },
  { name: 'no number', context: 'x' },
  { name: 'a round that was never sent', context: '2' },
  { name: 'a fraction', context: '0.5' },
]
for (const { name, context } of strangers) {
  test(`a response that carries ${name} confirms nothing`, () => {
    const reads = new ReadIndex(1n)
    reads.add(read('a'), 1)
    reads.startRound()
    assert.deepEqual(reads.acknowledge(2n, context, three), [])
  })
}

test('heartbeats carry no round while no read is waiting', () => {
  assert.equal(new ReadIndex(1n).startRound(), '')
})
