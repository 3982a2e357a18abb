import assert from 'node:assert/strict'
import { test } from 'node:test'
import { newMessage } from '../../consensus/raft/message.ts'
import { FirstSnapshot } from './first-snapshot.ts'
import type { Packet } from './tiers/ports.ts'

const fromNeighbor: Packet = { case: 'local', value: newMessage({ type: 'MsgHeartbeat', to: 1n }) }

function fromRegion(region: bigint): Packet {
  return {
    case: 'announcement',
    value: { region, localTerm: 1, commit: 1, initialTopology: '', stalled: false, oneWay: false },
  }
}

/** Delivers the packets, given as time, sender and content, and returns the members that get a request. */
function chooseSources(received: readonly (readonly [number, bigint, Packet])[]): bigint[] {
  let nowMs = 0
  const first = new FirstSnapshot({ monotonicMs: () => nowMs }, 1_000)
  return received.flatMap(([atMs, from, packet]) => {
    nowMs = atMs
    return first.chooseSource(from, packet) ?? []
  })
}

test('a joining member prefers a neighbor to another region', () => {
  const sources = chooseSources([
    [0, 11n, fromRegion(10n)],
    [500, 2n, fromNeighbor],
    [2_500, 11n, fromRegion(10n)],
  ])
  assert.deepEqual(sources, [2n])
})

test('without a neighbor, it picks the lowest region that has announced itself since the last request', () => {
  const sources = chooseSources([
    [0, 11n, fromRegion(10n)],
    [2_000, 21n, fromRegion(20n)],
    [5_000, 21n, fromRegion(20n)],
  ])
  assert.deepEqual(sources, [11n, 21n])
})
