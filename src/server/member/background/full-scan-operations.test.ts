import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  applyAndFlush,
  type Data,
  newState,
  openStateMachine,
} from '../../../../test/support/fixtures/state-machine.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { Command, type CommandInit } from '../../../generated/keelson/raft.ts'
import { createLogger, silentLogger } from '../../../platform/telemetry/log.ts'
import { BoltReader } from '../../../storage/engine/bolt/reader.ts'
import { openMemory } from '../../../storage/engine/memory.ts'
import { FullScanOperations } from './full-scan-operations.ts'

const revisions = 100

function entry(request: CommandInit['request']): Data {
  return { type: 'normal', data: Command.encode({ request }) }
}

async function revisionsIn(state: FullScanOperations): Promise<number> {
  const { bytes, chunks } = await state.snapshot('3.7.0')
  const parts: Buffer[] = []
  for await (const chunk of chunks) parts.push(chunk)
  const file = Buffer.concat(parts)
  assert.equal(file.length, bytes)
  const reader = await BoltReader.open({ read: async (into, at) => file.subarray(at).copy(into) }, bytes)
  let count = 0
  for await (const rows of reader.scan('key')) count += rows.length
  return count
}

test('a snapshot is complete even if a compaction drops its revisions right after its view is opened', async (t) => {
  const engine = await openMemory('/state', new SimulatedDisk(1).start())
  await newState(engine)
  const machine = await openStateMachine(engine)
  t.after(() => machine.close())
  const logger = createLogger({ level: 'error', format: 'json', outputs: [], caller: 'test' })
  const state = new FullScanOperations({ machine, clock: new SimulatedClock(), logger, observe: undefined })
  await applyAndFlush(
    machine,
    Array(revisions).fill(entry({ case: 'put', value: { key: 'k', value: Buffer.alloc(5_000) } })),
  )
  assert.equal(await revisionsIn(state), revisions)

  const view = engine.view()
  const get = view.get.bind(view)
  const compactFirst = async (key: Buffer): Promise<Buffer | undefined> => {
    await applyAndFlush(machine, [entry({ case: 'compaction', value: { revision: machine.store.revision } })])
    return get(key)
  }
  t.mock.method(view, 'get', compactFirst, { times: 1 })
  t.mock.method(engine, 'view', () => view, { times: 1 })
  assert.equal(await revisionsIn(state), revisions)
  assert.equal(await revisionsIn(state), 1)
})

test('after a failed write, every operation fails with the error that writes get', async (t) => {
  const engine = await openMemory('/state', new SimulatedDisk(1).start())
  await newState(engine)
  const machine = await openStateMachine(engine)
  t.after(() => machine.close())
  t.mock.method(machine, 'drain', () => Promise.reject(new Error('no space left on device')), { times: 4 })
  const scans = new FullScanOperations({
    machine,
    clock: new SimulatedClock(),
    logger: silentLogger,
    observe: undefined,
  })
  for (const run of [() => scans.hash(), () => scans.hashKv(0), () => scans.defragment(), () => scans.snapshot('')]) {
    await assert.rejects(run, { reason: 'DiskFailed' })
  }
})
