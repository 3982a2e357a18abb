import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { flipBit } from '../../../../test/support/flip-bit.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { spaceKey } from '../keyspace.ts'
import { openRocksDb } from '../rocksdb/rocksdb.ts'
import type { Findings } from './source.ts'
import { readTableRows } from './table-rows.ts'

test('a damaged block yields its intact values but no deletion, which may now name another key', async (t) => {
  const directory = testDirectory(t)
  const engine = await openRocksDb(directory, { compression: 'none' })
  await engine.write([
    { key: spaceKey('engine', 'deleted'), value: undefined },
    { key: spaceKey('engine', 'present'), value: Buffer.from('value') },
  ])
  await engine.close()
  // Recovery turns the log into a table. A compaction would drop the deletion.
  await (await openRocksDb(directory, { compression: 'none' })).close()
  const name = (await realFiles.list(directory)).find((each) => each.endsWith('.sst')) ?? assert.fail('no table')
  const path = join(directory, name)
  const contents = await realFiles.readFile(path)
  const read = async () => {
    const findings: Findings = { faults: [], warnings: [], damagedValues: [] }
    const values: (string | undefined)[] = []
    const file = await realFiles.open(path, { mode: 'read' })
    for await (const rows of readTableRows({ name, file, bytes: contents.length }, findings))
      values.push(...rows.map(({ value }) => value?.toString()))
    await file.close()
    return {
      hasDeletion: values.includes(undefined),
      hasValue: values.includes('value'),
      faults: findings.faults.length,
    }
  }
  assert.deepEqual(await read(), { hasDeletion: true, hasValue: true, faults: 0 })
  await flipBit(path, contents.indexOf('deleted'))
  assert.deepEqual(await read(), { hasDeletion: false, hasValue: true, faults: 1 })
})
