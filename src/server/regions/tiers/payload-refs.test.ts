import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Message, newMessage } from '../../../consensus/raft/message.ts'
import { PayloadRefs } from './payload-refs.ts'
import { bounds } from './ports.ts'

/** Region 2 forwards `data` to the leading region 1. Returns the append that replicates it back. */
function propose(regionLeader: PayloadRefs, leader: PayloadRefs, data: Buffer): Message {
  const entries = [{ term: 1, index: 5, type: 'normal', data }] as const
  leader.unpack(regionLeader.pack(newMessage({ type: 'MsgProp', from: 2n, to: 1n, entries })))
  return newMessage({ type: 'MsgApp', from: 1n, to: 2n, entries })
}

test("a region leader ignores its predecessor's references, and gets the data with the next attempt", () => {
  const leader = new PayloadRefs(1)
  const successor = new PayloadRefs(4)
  const append = propose(new PayloadRefs(3), leader, Buffer.from('old'))
  const late = leader.pack(append)
  const own = propose(successor, leader, Buffer.from('new'))
  assert.equal(successor.unpack(late), undefined)
  assert.deepEqual(successor.unpack(leader.pack(append)), append)
  assert.deepEqual(successor.unpack(leader.pack(own)), own)
})

test('a region leader keeps a bounded amount of payloads, and dropped ones are resent in full', () => {
  const leader = new PayloadRefs(1)
  const regionLeader = new PayloadRefs(3)
  const append = propose(regionLeader, leader, Buffer.alloc(bounds.uncommittedBytes + 1))
  propose(regionLeader, leader, Buffer.from('next'))
  assert.ok(regionLeader.unpack(leader.pack(append)) === undefined)
  assert.equal(regionLeader.unpack(leader.pack(append))?.entries[0]?.data.length, bounds.uncommittedBytes + 1)
})
