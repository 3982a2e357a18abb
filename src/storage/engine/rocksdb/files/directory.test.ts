import assert from 'node:assert/strict'
import { cp, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../../../test/support/temporary-directory.ts'
import { recoverDatabase } from '../recovery.ts'
import { openRocksDb } from '../rocksdb.ts'
import { findOverriddenManifest } from './directory.ts'
import { readManifestName } from './manifest.ts'

test('an older copy over a database is found, even if that database has not flushed since it was opened', async (t) => {
  const directory = testDirectory(t)
  const copy = testDirectory(t)
  const open = async () => (await openRocksDb(directory)).close()
  await open()
  await cp(directory, copy, { recursive: true })
  await open()
  const newer = await readManifestName(directory)
  assert.equal(findOverriddenManifest(await readdir(directory), newer), undefined)
  await cp(copy, directory, { recursive: true })
  // The evidence must outlast the preparation of an open.
  await recoverDatabase(directory)
  assert.equal(findOverriddenManifest(await readdir(directory), await readManifestName(directory)), newer)
})

test('two interrupted opens are not taken for another database', async (t) => {
  const directory = testDirectory(t)
  await (await openRocksDb(directory)).close()
  const current = await readManifestName(directory)
  for (const name of ['000020.log', 'MANIFEST-000021']) await writeFile(join(directory, name), '')
  assert.equal(findOverriddenManifest(await readdir(directory), current), undefined)
  await recoverDatabase(directory)
  await writeFile(join(directory, '000023.log'), '')
  assert.equal(findOverriddenManifest(await readdir(directory), current), undefined)
  await (await openRocksDb(directory)).close()
})
