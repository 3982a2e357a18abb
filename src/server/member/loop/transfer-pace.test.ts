import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TransferPace } from './transfer-pace.ts'

const MiB = 1 << 20

/** Commits take 10 ms before the transfer. `send` returns the last pause, and a chunk takes 20 ms. */
function startTransfer(roomBytes = Number.POSITIVE_INFINITY) {
  let nowMs = 0
  let logBytes = 0
  const pace = new TransferPace(
    () => nowMs,
    () => logBytes,
  )
  pace.onCommitted(10)
  const transfer = pace.begin(() => roomBytes)
  return (chunks: number, latencyMs: number | undefined, writtenBytes = 0): number => {
    let pauseMs = 0
    for (let i = 0; i < chunks; i++) {
      nowMs += 20 + pauseMs
      logBytes += writtenBytes
      if (latencyMs !== undefined) pace.onCommitted(latencyMs)
      pauseMs = transfer.onSent(MiB)
    }
    return pauseMs
  }
}

test('a transfer runs at full speed without commits, and while they are about as fast as before', () => {
  assert.deepEqual([startTransfer()(100, undefined), startTransfer()(100, 24)], [0, 0])
})

test('a transfer slows to its minimum speed while commits are delayed, and recovers with them or without them', () => {
  const send = startTransfer()
  assert.deepEqual([send(1000, 100), send(100, 10), send(100, 100), send(10, undefined)], [200, 0, 200, 0])
})

test('a transfer does not pause unless it is twice as fast as the log grows', () => {
  assert.deepEqual([startTransfer()(100, 100, 0.4 * MiB), startTransfer()(100, 100, 0.6 * MiB)], [200, 0])
})

test('a transfer stops pausing before the log outgrows its room, and never pauses without room', () => {
  const send = startTransfer(128 * MiB)
  assert.deepEqual([send(100, 100, 0.2 * MiB), send(100, 100, 0.2 * MiB), startTransfer(0)(100, 100)], [200, 0, 0])
})

test('reads of the log wait in turn while commits are delayed, and a later catch-up starts from the new usual latency', () => {
  let nowMs = 0
  const pace = new TransferPace(
    () => nowMs,
    () => 0,
  )
  const commitFor = (ms: number, latencyMs: number): void => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 10) pace.onCommitted(latencyMs)
  }
  const catchUp = (latencyMs: number): number[] => {
    for (let i = 0; i < 200; i++) commitFor(Math.max(10, pace.beforeLogRead(MiB)), latencyMs)
    return [pace.beforeLogRead(MiB), pace.beforeLogRead(MiB)]
  }
  commitFor(1_000, 10)
  assert.deepEqual(catchUp(10), [0, 0])
  assert.deepEqual(catchUp(100), [200, 400])
  commitFor(60_000, 100)
  assert.deepEqual(catchUp(100), [0, 0])
})
