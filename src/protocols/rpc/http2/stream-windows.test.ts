import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Sender } from './sender.ts'
import type { Stream } from './stream.ts'
import type { StreamTable } from './stream-table.ts'
import { narrowWindowBytes, StreamWindows } from './stream-windows.ts'

test('a window narrows when its own SETTINGS frame is acknowledged, and widens at once', () => {
  const normalBytes = 65_536
  const usedBytes = 2_000
  const announced: number[] = []
  let notifications = 0
  const stream = { receiveWindow: normalBytes - usedBytes, onWindowNarrowed: () => notifications++ }
  const sender: Pick<Sender, 'settings'> = {
    settings: (pairs) => void announced.push(...pairs.map(([, bytes]) => bytes)),
  }
  const windows = new StreamWindows(normalBytes, sender as Sender, new Set([stream]) as unknown as StreamTable<Stream>)
  const check = (bytes: number): void =>
    assert.deepEqual([windows.initialBytes, stream.receiveWindow], [bytes, bytes - usedBytes])
  for (let round = 1; round <= 2; round++) {
    windows.narrow()
    windows.narrow()
    // This acknowledges the connection's first frame, or the widening of the previous round.
    windows.onSettingsAcknowledged()
    check(normalBytes)
    for (const _ of ['expected', 'unsolicited']) {
      windows.onSettingsAcknowledged()
      check(narrowWindowBytes)
    }
    windows.widen()
    windows.widen()
    check(normalBytes)
    assert.deepEqual([announced.splice(0), notifications], [[narrowWindowBytes, normalBytes], round])
  }
})
