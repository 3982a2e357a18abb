import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TransferHistory } from './transfer-history.ts'

const waitsSeconds = [
  ['slow', [15, 30, 60, 120, 240, 480, 480]],
  ['overloaded', [900, 1_800, 3_600, 7_200, 14_400, 14_400]],
  ['preference', [30, 60, 120, 240, 480, 960, 1_920, 3_600, 3_600]],
  ['failed', [5, 10, 20, 40, 80, 160, 300, 300]],
] as const

for (const [kind, waits] of waitsSeconds) {
  test(`transfers of the kind "${kind}" back off from ${waits[0]} to ${waits.at(-1)} s, and delay no other kind`, () => {
    const history = new TransferHistory()
    const blocked = (atMs: number) =>
      waitsSeconds.map(([each]) => each).filter((each) => history.isBackingOff(each, atMs))
    let nowMs = 0
    for (const seconds of waits) {
      history.record(kind, nowMs)
      nowMs += seconds * 1000
      assert.deepEqual([blocked(nowMs - 1), blocked(nowMs)], [[kind], []])
    }
  })
}

test('a back-off starts over once it has been over for its own length, and for at least ten minutes', () => {
  for (const [kind, afterMs, count] of [
    ['slow', 614_999, 2],
    ['slow', 615_000, 1],
    ['overloaded', 1_799_999, 2],
    ['overloaded', 1_800_000, 1],
  ] as const) {
    const history = new TransferHistory()
    history.record(kind, 50)
    history.record(kind, 50 + afterMs)
    assert.deepEqual(history.share(57.2 + afterMs).transfers, [{ kind, count, version: 2, ageMs: 7 }])
  }
})

test('a peer with another clock adopts a back-off and its clearing, but no outdated record', () => {
  const own = new TransferHistory()
  const peer = new TransferHistory()
  own.record('slow', 0)
  const shared = own.share(5_000)
  peer.merge(shared, 100_000)
  peer.merge(shared, 105_000)
  assert.deepEqual([peer.isBackingOff('slow', 109_999), peer.isBackingOff('slow', 110_000)], [true, false])
  own.clear('slow', 11_000)
  peer.merge(own.share(11_000), 106_000)
  peer.merge(shared, 106_000)
  assert.equal(peer.isBackingOff('slow', 106_000), false)
})

test('a kind of a later release is ignored', () => {
  const history = new TransferHistory()
  history.merge({ transfers: [{ kind: 'novel', version: 1, count: 1, ageMs: 0 }], chosenTerm: 0 }, 0)
  assert.deepEqual(history.share(0), { transfers: [], chosenTerm: 0 })
})

test("only the term of the operator's latest choice is chosen", () => {
  const history = new TransferHistory()
  for (const chosenTerm of [5, 4]) history.merge({ transfers: [], chosenTerm }, 0)
  assert.deepEqual(
    [4, 5, 6].filter((term) => history.isChosen(term)),
    [5],
  )
})
