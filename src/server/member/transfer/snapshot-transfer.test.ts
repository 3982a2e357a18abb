import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { draftMessage } from '../../../consensus/raft/message.ts'
import { appliedKey, encodeApplied, RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { encodeConfState } from '../state/conf-state-record.ts'
import { sendStateSnapshot } from './snapshot-transfer.ts'

const workMs = 5

async function engineAtNine(): Promise<Engine> {
  const engine = await openEngine({
    kind: 'memory',
    directory: '/state',
    files: new SimulatedDisk(1).start(),
  })
  const rows = Array.from({ length: 5_000 }, (_, i) => ({ key: revisionKey(i + 2, 0), value: Buffer.from('v') }))
  const counts = new RowCounter()
  counts.add('revisions', rows.length)
  const applied = { index: 9, term: 1, confState: encodeConfState(emptyConfState), rows: counts.toRowCounts() }
  await engine.write([...rows, { key: appliedKey, value: encodeApplied(applied) }])
  return engine
}

/** Returns the duration and chunk count of a transfer in which each chunk takes `pieceMs`. */
async function sendingTime(
  appliedIndex: () => number,
  pieceMs = workMs,
  pinnedBytes = 0,
): Promise<{ tookMs: number; chunks: number }> {
  const clock = new SimulatedClock()
  await using engine = await engineAtNine()
  let chunks = 0
  let sent = false
  const source = {
    engine,
    clock,
    appliedIndex,
    drain: async () => undefined,
    pinLog: () => () => undefined,
    pinnedBytes: () => pinnedBytes,
  }
  const sending = sendStateSnapshot(source, draftMessage('MsgSnap', 2n), async (_message, all) => {
    for await (const _ of all) {
      chunks++
      clock.advance(pieceMs)
    }
  }).finally(() => {
    sent = true
  })
  const began = clock.monotonicMs()
  while (!sent) {
    await new Promise((resolve) => setImmediate(resolve))
    // Pauses only end when the clock advances here.
    clock.advance(1)
  }
  await sending
  return { tookMs: clock.monotonicMs() - began, chunks }
}

test('a snapshot is sent at full speed without writes, and at a quarter of that speed during writes', async () => {
  let index = 9
  const quiet = await sendingTime(() => index)
  const busy = await sendingTime(() => index++)
  assert.equal(busy.chunks, quiet.chunks)
  assert.ok(busy.chunks > 3)
  // Each chunk plus its pause. Event loop iterations add a millisecond each.
  assert.ok(busy.tookMs >= busy.chunks * workMs * 4, `${busy.tookMs} ms for ${busy.chunks} chunks`)
  assert.ok(quiet.tookMs < quiet.chunks * workMs * 4, `${quiet.tookMs} ms for ${quiet.chunks} chunks`)
})

test("a single write, such as the receiver's at startup, causes one pause", async () => {
  let asked = 0
  const pieceMs = 100
  const { tookMs, chunks } = await sendingTime(() => (++asked > 3 ? 10 : 9), pieceMs)
  assert.equal(Math.floor(tookMs / pieceMs), chunks + 3)
})

test('the pause after a stalled receiver is capped, so that the receiver does not time out', async () => {
  let index = 9
  const stillMs = 20_000
  const { tookMs, chunks } = await sendingTime(() => index++, stillMs)
  assert.ok(tookMs < chunks * (stillMs + 1_500), `${tookMs} ms for ${chunks} chunks`)
})

test('a transfer is not throttled once the pinned log is large', async () => {
  let applied = 9
  const { tookMs, chunks } = await sendingTime(() => applied++, workMs, 100 << 20)
  assert.ok(tookMs < chunks * workMs * 4, `${tookMs} ms for ${chunks} chunks`)
})

test('the log is pinned at the index that the core requested, even though a newer snapshot is sent', async () => {
  await using engine = await engineAtNine()
  const steps: string[] = []
  const source = {
    engine,
    clock: new SimulatedClock(),
    appliedIndex: () => 9,
    drain: async () => void steps.push('drain'),
    pinnedBytes: () => 0,
    pinLog: (index: number) => {
      steps.push(`pin ${index}`)
      return (arrived: boolean) => void steps.push(`arrived ${arrived}`)
    },
  }
  const snapshot = { index: 4, term: 1, confState: emptyConfState, data: Buffer.alloc(0) }
  await sendStateSnapshot(
    source,
    { ...draftMessage('MsgSnap', 2n), snapshot },
    async (sent) => void steps.push(`send ${sent.snapshot?.index}`),
  )
  assert.deepEqual(steps, ['pin 4', 'drain', 'send 9', 'arrived true'])
})
