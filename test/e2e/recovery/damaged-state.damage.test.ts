import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { openEtcdSnapshot } from '../../../src/state/etcd-database/snapshot.ts'
import { checkpointFileName } from '../../../src/storage/engine/checkpoint-file.ts'
import { revisionKey } from '../../../src/storage/engine/keyspace.ts'
import { openRocksDb } from '../../../src/storage/engine/rocksdb/rocksdb.ts'
import { eventually } from '../../support/eventually.ts'
import { openLargeState } from '../../support/fixtures/large-state.ts'
import { openStateMachine } from '../../support/fixtures/state-machine.ts'
import { flipBit } from '../../support/flip-bit.ts'

test('a state with an index checkpoint opens despite a damaged block, and reports the damage', async () => {
  await using state = await openLargeState()
  const { directory } = state.engine
  const put = (i: number) => ({ case: 'put', value: { key: `${i}` } }) as const
  await state.apply(Array.from({ length: 50_000 }, (_, i) => put(i)))
  await eventually('there is a checkpoint', async () => {
    await state.apply([put(0)])
    return (await readdir(directory)).includes(checkpointFileName) || undefined
  })
  const { revision } = state.machine.store
  await state.machine.close()
  await state.engine.close()
  for (const name of (await readdir(directory)).filter((file) => file.endsWith('.sst'))) {
    const at = (await readFile(join(directory, name))).indexOf('large/450')
    if (at >= 0) await flipBit(join(directory, name), at + 1_000)
  }
  await using engine = await openRocksDb(directory)
  const machine = await openStateMachine(engine)
  await machine.close()
  assert.equal(machine.store.revision, revision)
  assert.match(engine.damage.first?.message ?? '', /\.sst/)
})

test('a backup of a state that has lost a revision fails', async () => {
  await using state = await openLargeState()
  await state.engine.write([{ key: revisionKey(400, 0), value: undefined }])
  const { chunks } = await openEtcdSnapshot(state.engine, '')
  await assert.rejects(async () => {
    for await (const chunk of chunks) assert.ok(chunk.length > 0)
  }, /a backup found 949 of 950 revisions/)
})
