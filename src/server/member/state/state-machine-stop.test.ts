import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openStateMachine } from '../../../../test/support/fixtures/state-machine.ts'
import { TestCheckpoint } from '../../../../test/support/fixtures/store.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { PutRequest } from '../../../generated/etcdserverpb/kv.ts'
import { Command } from '../../../generated/keelson/raft.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { bootstrapEngine } from '../directory/bootstrap.ts'

for (const { name, blockMs, willReopen, isWritten, failures } of [
  { name: 'writes an index checkpoint', blockMs: 1_000, willReopen: true, isWritten: true, failures: [] },
  {
    name: 'abandons the index checkpoint after 8 s',
    blockMs: 5_000,
    willReopen: true,
    isWritten: false,
    failures: ['it was not finished in time'],
  },
  {
    name: 'that will not be reopened writes no index checkpoint',
    blockMs: 0,
    willReopen: false,
    isWritten: false,
    failures: [],
  },
]) {
  test(`closing a state machine ${name}`, async () => {
    const memory = await openEngine({ kind: 'memory', directory: '/state', files: new SimulatedDisk(1).start() })
    const initialCluster = [{ name: 'm', peerUrls: ['http://localhost:2380'] }]
    await bootstrapEngine({ engine: memory, name: 'm', initialCluster, token: 't' })
    const copy = new TestCheckpoint()
    let nowMs = 0
    copy.onBlock = () => {
      nowMs += blockMs
    }
    const reported: string[] = []
    const machine = await openStateMachine(
      Object.assign(memory, { checkpointStorage: copy }),
      (event) => {
        if (event.type === 'checkpointFailed') reported.push(event.error.message)
      },
      () => nowMs,
    )
    const request = { case: 'put' as const, value: PutRequest.create({ key: 'a' }) }
    const data = Command.encode({ id: 7n, term: 0n, header: undefined, request })
    await machine.apply([{ type: 'normal', index: machine.appliedIndex + 1, term: 1, data }])
    await machine.close({ willReopen })
    assert.equal(copy.blocks.length > 0, isWritten)
    assert.deepEqual(reported, failures)
  })
}
