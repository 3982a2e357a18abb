import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyConfState } from './conf-state.ts'
import { type Entry, noData } from './entry.ts'
import { MemoryStorage } from './memory-storage.ts'
import { newMessage } from './message.ts'
import { RawNode } from './raw-node.ts'

const confState = { ...emptyConfState, voters: [1n, 2n, 3n] }
const settings = { electionTicks: 10, heartbeatTicks: 1, preVote: false, checkQuorum: false, random: () => 0 }
const logOf = (length: number, termAt: (index: number) => number): Entry[] =>
  Array.from({ length }, (_, i) => ({ index: i + 1, term: termAt(i + 1), type: 'normal', data: noData }))

test('a leader skips the divergent tail of a follower in one step, also if its own entries are on disk', () => {
  const termAt = (index: number): number => (index <= 10 ? 1 : 2)
  const onDisk = logOf(2_000, termAt)
  const [own, other] = [new MemoryStorage(), new MemoryStorage()]
  own.applySnapshot({ index: 2_000, term: 2, confState, data: noData })
  own.setHardState({ term: 2, vote: 0n, commit: 2_000 })
  other.bootstrap(confState)
  other.append(logOf(1_000, () => 1))
  other.setHardState({ term: 1, vote: 0n, commit: 10 })
  const leader = new RawNode({
    ...settings,
    id: 1n,
    storage: own,
    readOldEntries: (from) => ({ previousTerm: termAt(from - 1), entries: onDisk.slice(from - 1) }),
    findOldConflict: ({ index, term }) => onDisk.findLastIndex((each) => each.index <= index && each.term <= term) + 1,
  })
  const follower = new RawNode({ ...settings, id: 2n, storage: other })
  let rejections = 0
  const run = (node: RawNode, storage: MemoryStorage, peer: RawNode): void => {
    if (!node.hasReady()) return
    const ready = node.ready()
    storage.append(ready.entries)
    node.advance()
    for (const message of ready.messages) {
      if (message.reject) rejections++
      if (message.to !== 3n && message.type !== 'MsgVote') peer.step(message)
    }
  }
  leader.campaign()
  run(leader, own, follower)
  leader.step(newMessage({ type: 'MsgVoteResp', from: 3n, to: 1n, term: 3 }))
  while (leader.hasReady() || follower.hasReady()) {
    run(leader, own, follower)
    run(follower, other, leader)
  }
  assert.equal(other.lastIndex(), 2_001)
  assert.equal(rejections, 1)
})
