import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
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
import { openMemory } from '../../../storage/engine/memory/memory.ts'
import { BoltReader } from '../../../storage/etcd-files/bolt/reader.ts'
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

async function openScans(t: TestContext) {
  const engine = await openMemory('/state', new SimulatedDisk(1).start())
  await newState(engine)
  const machine = await openStateMachine(engine)
  t.after(() => machine.close())
  await applyAndFlush(machine, Array(3).fill(entry({ case: 'put', value: { key: 'k', value: Buffer.alloc(5_000) } })))
  const clock = new SimulatedClock()
  const warnings: string[] = []
  const logger = createLogger({ level: 'error', format: 'json', outputs: [], caller: 'test' })
  t.mock.method(logger, 'warn', (...line: unknown[]) => void warnings.push(JSON.stringify(line)))
  const scans = new FullScanOperations({ machine, clock, logger, observe: undefined })
  return { engine, machine, clock, warnings, scans }
}

test('repeated defragmentation calls share one run, and a newer compaction adds one more after it', async (t) => {
  const { engine, machine, scans } = await openScans(t)
  const runs: (() => void)[] = []
  t.mock.method(engine, 'compact', () => new Promise<void>((resolve) => runs.push(resolve)))
  const early = [scans.defragment(), scans.defragment()]
  await eventually('the first run has started', () => runs.length === 1 || undefined)
  early.push(scans.defragment())
  await applyAndFlush(machine, [entry({ case: 'compaction', value: { revision: 3 } })])
  await eventually('the compaction has finished', () => machine.store.finishedCompactRevision === 3 || undefined)
  const late = [scans.defragment(), scans.defragment()]
  assert.equal(scans.inProgress.defragment, 1)
  runs[0]?.()
  await Promise.all(early)
  await eventually('the second run has started', () => runs.length === 2 || undefined)
  runs[1]?.()
  await Promise.all(late)
  assert.equal(runs.length, 2)
})

test('a backup is logged every 30 seconds while its client does not read it', async (t) => {
  const { clock, warnings, scans } = await openScans(t)
  const reader = (await scans.snapshot('3.7.0')).chunks[Symbol.asyncIterator]()
  await reader.next()
  clock.advance(20_000)
  await reader.next()
  clock.advance(20_000)
  assert.equal(warnings.length, 0)
  clock.advance(45_000)
  assert.equal(warnings.length, 2)
  assert.match(warnings[0] ?? '', /stop that client/)
  await reader.return?.()
  clock.advance(100_000)
  assert.equal(warnings.length, 2)
})
