import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import {
  type Applied,
  appliedKey,
  countRows,
  decodeApplied,
  encodeApplied,
  RowCounter,
  readApplied,
  stateTooOldError,
  verifyRowCounts,
} from './applied.ts'
import { countedSpaces, idKey, revisionKey, spaceKey } from './keyspace.ts'
import { openMemory } from './memory/memory.ts'

const counts = new RowCounter()
counts.add('revisions', 2 ** 40)
counts.add('users', 3)
counts.add('users', -1)
const applied: Applied = { index: 2 ** 50, term: 7, confState: Buffer.from('voters'), rows: counts.toRowCounts() }

test('the applied record round-trips', () => {
  assert.deepEqual(decodeApplied(encodeApplied(applied)), applied)
  const empty: Applied = { index: 0, term: 0, confState: Buffer.alloc(0), rows: new RowCounter().toRowCounts() }
  assert.deepEqual(decodeApplied(encodeApplied(empty)), empty)
})

test('a key space missing from an older record is read as empty', () => {
  const record = encodeApplied(applied)
  const countAt = 21 + applied.confState.length
  record.writeUInt8(countedSpaces.length - 1, countAt)
  const decoded = decodeApplied(record.subarray(0, record.length - 9))
  assert.equal(decoded.rows.length, countedSpaces.length)
  assert.equal(decoded.rows.at(-1), 0)
  assert.equal(new RowCounter(decoded.rows).of('users'), 2)
})

test('a record with another format version is rejected', () => {
  const record = encodeApplied(applied)
  record.writeUInt8(3, 0)
  assert.throws(() => decodeApplied(record, '/state'), {
    failure: 'Unsupported',
    message: /written by a newer version/,
  })
  record.writeUInt8(1, 0)
  assert.throws(() => decodeApplied(record, '/state'), {
    failure: 'Unsupported',
    message: /written by a pre-release build/,
  })
})

test('an engine without a record holds no state yet', async (t) => {
  await using engine = await openMemory(testDirectory(t), realFiles)
  assert.equal(await readApplied(engine), undefined)
  await engine.write([{ key: appliedKey, value: encodeApplied(applied) }])
  assert.deepEqual(await readApplied(engine), applied)
})

test('only rows in replicated key spaces are counted', async (t) => {
  await using engine = await openMemory(testDirectory(t), realFiles)
  const value = Buffer.from('x')
  const keys = [revisionKey(1, 0), revisionKey(1, 1), idKey('leases', 5n), spaceKey('engine', 'mark'), appliedKey]
  await engine.write(keys.map((key) => ({ key, value })))
  const found = await countRows(engine)
  assert.deepEqual([found.of('revisions'), found.of('leases'), found.of('users')], [2, 1, 0])
})

test('a count mismatch reports the key space, both numbers and the remedy', () => {
  const found = new RowCounter(counts.toRowCounts())
  verifyRowCounts(counts.toRowCounts(), found, '/state')
  found.add('users', 1)
  found.add('revisions', -5)
  assert.throws(() => verifyRowCounts(counts.toRowCounts(), found, '/state'), {
    name: 'StorageError',
    failure: 'RowsLost',
    message: /users: 2 rows written, 3 found; revisions: 1099511627776 rows written, 1099511627771 found/,
  })
})

test('a count cannot go below zero, and only replicated key spaces have one', () => {
  assert.throws(() => new RowCounter().add('leases', -1), /the row count of leases is not negative/)
  assert.throws(() => new RowCounter().of('engine'), /only replicated spaces are counted/)
})

test('the error for a state older than the log names the missing entries', () => {
  const error = stateTooOldError({ appliedIndex: 10, firstLogIndex: 20, directory: '/state' })
  assert.equal(error.failure, 'TooOld')
  assert.match(error.message, /ends at entry 10, but the log begins at entry 20/)
})
