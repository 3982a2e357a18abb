import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Entry, noData } from '../../src/consensus/raft/entry.ts'
import { TestMember } from './test-member.ts'

const logOf = (length: number, termAt: (index: number) => number): Entry[] =>
  Array.from({ length }, (_, i) => ({ index: i + 1, term: termAt(i + 1), type: 'normal', data: noData }))

test('a leader skips the divergent tail of a follower in one step, also if its own entries are on disk', () => {
  const termAt = (index: number): number => (index <= 10 ? 1 : 2)
  const onDisk = logOf(2_000, termAt)
  const leader = new TestMember({
    base: { index: 2_000, term: 2 },
    hardState: { term: 2, commit: 2_000 },
    readOldEntries: (from) => ({ previousTerm: termAt(from - 1), entries: onDisk.slice(from - 1) }),
    findOldConflict: ({ index, term }) => onDisk.findLastIndex((each) => each.index <= index && each.term <= term) + 1,
  })
  const follower = new TestMember({ id: 2n, entries: logOf(1_000, () => 1), hardState: { term: 1, commit: 10 } })
  let rejections = 0
  const queue = leader.lead([3n])
  for (const message of queue) {
    if (message.reject) rejections++
    if (message.to !== 3n) queue.push(...(message.to === 1n ? leader : follower).receive(message))
  }
  assert.equal(follower.disk.entries.lastIndex, 2_001)
  assert.equal(rejections, 1)
})

test('a leader sends no entry from its disk that it holds in memory, where the entry may have been overwritten', () => {
  const onDisk = logOf(20, () => 1)
  const leader = new TestMember({
    base: { index: 10, term: 1 },
    hardState: { term: 1, commit: 10 },
    readOldEntries: (from) => ({ previousTerm: 1, entries: onDisk.slice(from - 1) }),
  })
  const follower = new TestMember({ id: 2n, entries: onDisk.slice(0, 5), hardState: { term: 1, commit: 5 } })
  const sent: string[] = []
  const queue = leader.lead([3n])
  for (const message of queue) {
    if (message.to === 2n) sent.push(...message.entries.map(({ index, term }) => `${index}@${term}`))
    if (message.to !== 3n) queue.push(...(message.to === 1n ? leader : follower).receive(message))
  }
  assert.deepEqual(sent, ['11@2', '6@1', '7@1', '8@1', '9@1', '10@1', '11@2'])
})
