import assert from 'node:assert/strict'
import { cp, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { openRocksDb } from './rocksdb.ts'
import { findOverriddenManifest } from './rocksdb-files.ts'

test('an older copy over a database is found, even if that database has not flushed since it was opened', async (t) => {
  const [directory, copy] = [testDirectory(t), testDirectory(t)]
  const open = async () => (await openRocksDb(directory)).close()
  const readCurrent = async () => (await readFile(join(directory, 'CURRENT'), 'utf8')).trim()
  await open()
  await cp(directory, copy, { recursive: true })
  await open()
  const newer = await readCurrent()
  assert.equal(findOverriddenManifest(await readdir(directory), newer), undefined)
  await cp(copy, directory, { recursive: true })
  assert.equal(findOverriddenManifest(await readdir(directory), await readCurrent()), newer)
})

for (const [engine, leftovers] of [
  ['6.17', '000013.sst MANIFEST-000014 000017.sst MANIFEST-000018'],
  ['9.10', '000014.sst 000015.log MANIFEST-000016 000019.sst 000020.log MANIFEST-000021'],
] as const) {
  test(`two interrupted opens of RocksDB ${engine} are not taken for another database`, () => {
    const names = `MANIFEST-000005 OPTIONS-000007 000010.log ${leftovers}`.split(' ')
    assert.equal(findOverriddenManifest(names, 'MANIFEST-000005'), undefined)
  })
}
