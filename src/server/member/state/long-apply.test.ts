import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openStateMachine } from '../../../../test/support/fixtures/state-machine.ts'
import { putOf, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { Command } from '../../../generated/keelson/raft.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { bootstrapEngine } from '../directory/bootstrap.ts'
import { DiskStallDetector } from '../loop/disk-stall-detector.ts'

test('a CPU-bound delete of many keys is not mistaken for a disk stall', async () => {
  const engine = await openEngine({ kind: 'memory', directory: '/state', files: new SimulatedDisk(1).start() })
  const initialCluster = [{ name: 'm', peerUrls: ['http://localhost:2380'] }]
  await bootstrapEngine({ engine, name: 'm', initialCluster, token: 't' })
  const machine = await openStateMachine(engine)
  const apply = (request: CommandRequest): Promise<void> | undefined => {
    const data = Command.encode({ id: 7n, term: 0n, header: undefined, request })
    return machine.apply([{ type: 'normal', index: machine.appliedIndex + 1, term: 1, data }])
  }
  const success = Array.from({ length: 10_000 }, (_, i) => {
    return { request: { case: 'requestPut' as const, value: putOf(`${i}`, '') } }
  })
  await apply({ case: 'txn', value: { compare: [], success, failure: [] } })

  const disk = new DiskStallDetector(3)
  const index = machine.appliedIndex
  disk.began('state')
  const deleted = apply({ case: 'deleteRange', value: { key: '\0', rangeEnd: '\0', prevKv: false } })
  let ticks = 0
  for (; machine.appliedIndex === index; ticks++) {
    disk.tick({ commit: index + 1, durable: index + 1, progress: machine.progress })
    assert.ok(!disk.isStalled)
    await yieldToLoop()
  }
  assert.ok(ticks > disk.thresholdTicks, `it was over after ${ticks} ticks`)
  await deleted
  await machine.close()
})
