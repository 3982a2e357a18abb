import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { draftMessage } from '../../../consensus/raft/message.ts'
import { WorkScheduler } from '../../../resources/work-scheduler.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { appliedKey, encodeApplied, RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { sendStateSnapshot } from './snapshot-transfer.ts'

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

test("each chunk of a snapshot waits for the member's turn", async () => {
  await using engine = await engineAtNine()
  const iterations: (() => void)[] = []
  const scheduler = new WorkScheduler((next) => void iterations.push(next))
  const source = {
    engine,
    scheduler,
    appliedIndex: () => 9,
    drain: async () => undefined,
    pinLog: () => () => undefined,
  }
  let chunks = 0
  let isSent = false
  const sending = sendStateSnapshot(source, draftMessage('MsgSnap', 2n), async (_message, all) => {
    for await (const _ of all) chunks++
    isSent = true
  })
  let turns = 0
  while (!isSent) {
    await new Promise((resolve) => setImmediate(resolve))
    assert.ok(chunks <= turns + 1, `${chunks} chunks after ${turns} turns`)
    for (const iteration of iterations.splice(0)) {
      iteration()
      turns++
    }
  }
  await sending
  assert.ok(chunks > 3)
})

test('the log is pinned at the index that the core requested, even though a newer snapshot is sent', async () => {
  await using engine = await engineAtNine()
  const steps: string[] = []
  const source = {
    engine,
    scheduler: new WorkScheduler(setImmediate),
    appliedIndex: () => 9,
    drain: async () => void steps.push('drain'),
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
