/** Restarts of a state machine on RocksDB. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import {
  applyAndFlush,
  type Data,
  newState,
  openStateMachine,
} from '../../../../test/support/fixtures/state-machine.ts'
import { rangeOf } from '../../../../test/support/fixtures/store.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { Command } from '../../../generated/keelson/raft.ts'
import { checkpointFileName } from '../../../storage/engine/checkpoint-file.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { openRocksDb } from '../../../storage/engine/rocksdb/rocksdb.ts'

/** Returns transactions of 100 puts each. */
function puts(count: number): Data[] {
  return Array.from({ length: count }, (_, txn) => {
    const success = Array.from({ length: 100 }, (_, i) => ({
      request: { case: 'requestPut' as const, value: { key: `key ${txn} ${i}` } },
    }))
    const request = { case: 'txn' as const, value: TxnRequest.create({ success }) }
    return { type: 'normal', data: Command.encode({ id: 7n, term: 0n, header: undefined, request }) }
  })
}

async function startNew(t: TestContext) {
  const engine = await openRocksDb(testDirectory(t))
  await newState(engine)
  return openStateMachine(engine)
}

async function stoppedDirectory(t: TestContext): Promise<string> {
  const machine = await startNew(t)
  await applyAndFlush(machine, puts(10))
  await machine.close({ willReopen: true })
  return machine.engine.directory
}

/** Starts and stops, and reports what the start did. */
async function restart(directory: string, { willReopen = true } = {}) {
  await using engine = await openRocksDb(directory)
  const count = engine.count.bind(engine)
  let countedRows = 0
  engine.count = async (range) => {
    const rows = await count(range)
    countedRows += rows
    return rows
  }
  const machine = await openStateMachine(engine)
  await machine.close({ willReopen })
  return { keys: machine.store.keyCount, countedRows }
}

test('a start counts no rows after a clean stop, and all rows after any other stop', async (t) => {
  const directory = await stoppedDirectory(t)
  assert.deepEqual(await restart(directory, { willReopen: false }), { keys: 1000, countedRows: 0 })
  assert.deepEqual(await restart(directory), { keys: 1000, countedRows: 1000 })
  assert.deepEqual(await restart(directory), { keys: 1000, countedRows: 0 })
})

test('a start counts the rows of a copied directory', async (t) => {
  const copy = testDirectory(t)
  await cp(await stoppedDirectory(t), copy, { recursive: true, preserveTimestamps: true })
  assert.deepEqual(await restart(copy), { keys: 1000, countedRows: 1000 })
})

test('a row that is lost after a clean stop fails every later start', async (t) => {
  const directory = await stoppedDirectory(t)
  {
    await using engine = await openRocksDb(directory)
    await engine.write([{ key: revisionKey(5, 5), value: undefined }])
  }
  for (let i = 0; i < 2; i++) await assert.rejects(restart(directory), { failure: 'RowsLost' })
})

test('a row that a read finds missing makes the next start count, although the stop is clean', async (t) => {
  const directory = await stoppedDirectory(t)
  {
    await using engine = await openRocksDb(directory)
    const machine = await openStateMachine(engine)
    // Stands for damage that changes no file's size or times, such as a flipped bit in a key.
    await engine.write([{ key: revisionKey(5, 5), value: undefined }])
    await assert.rejects(async () => machine.store.range(rangeOf()), /revision 5\/5 is in the key index but missing/)
    await machine.close({ willReopen: true })
  }
  await assert.rejects(restart(directory), { failure: 'RowsLost' })
})

test('an index checkpoint starts as soon as it is due, without waiting for a truncation of the log', async (t) => {
  const machine = await startNew(t)
  await applyAndFlush(machine, puts(500))
  await eventually('the checkpoint', () => existsSync(join(machine.engine.directory, checkpointFileName)) || undefined)
  await machine.close()
})
