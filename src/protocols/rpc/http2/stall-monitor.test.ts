import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stallTimeoutsMs } from '../../api/calls/service.ts'
import { StallMonitor } from './stall-monitor.ts'
import type { Stream } from './stream.ts'

const limitMs = stallTimeoutsMs.requests

/** By default, a response that waits for its own window while memory is short. */
function scene(fields: Partial<Stream> = {}) {
  const stream = { isSending: true, sendWindow: 0, transferredBytes: 0, ...fields }
  const state = { probes: 0, sentBytes: 0, isMemoryShort: true }
  const monitor = new StallMonitor(() => state.probes++)
  const firstStall = (...timesMs: number[]): number | undefined =>
    timesMs.find((nowMs) => {
      monitor.checkConnection(state.sentBytes, nowMs)
      return monitor.findStalled([stream as Stream], state.isMemoryShort, nowMs).length > 0
    })
  return { stream, state, monitor, firstStall }
}

test('the timeout counts from the last progress, and applies only while other work waits', () => {
  const { stream, state, firstStall } = scene()
  firstStall(0)
  stream.transferredBytes++
  assert.equal(firstStall(100, limitMs + 99, limitMs + 100), limitMs + 100)
  state.isMemoryShort = false
  assert.equal(firstStall(100 * limitMs), undefined)
})

test('a stream with an open window is stalled only if its connection is', () => {
  const { state, firstStall } = scene({ sendWindow: 1 })
  firstStall(0)
  state.sentBytes++
  assert.equal(firstStall(limitMs, 2 * limitMs), 2 * limitMs)
})

test('only the pauses since the last progress extend the timeout, and an upload is not probed', () => {
  const { monitor, state, firstStall } = scene({ isSending: false, isUploading: true, blocks: 'requests' })
  monitor.onPaused(0)
  firstStall(500)
  monitor.onPaused(600)
  monitor.onResumed(700)
  assert.deepEqual([firstStall(limitMs + 699, limitMs + 700), state.probes], [limitMs + 700, 0])
})

test('on a paused connection, each stall needs the acknowledgement of a new probe', () => {
  const { stream, monitor, state, firstStall } = scene()
  monitor.onPaused(0)
  for (const probes of [1, 2]) {
    const dueMs = 2 * probes * limitMs
    stream.transferredBytes++
    assert.deepEqual([firstStall(dueMs - limitMs, dueMs, dueMs + 1), state.probes], [undefined, probes])
    monitor.onProbeAcknowledged()
    assert.equal(firstStall(dueMs + 2), dueMs + 2)
  }
})
