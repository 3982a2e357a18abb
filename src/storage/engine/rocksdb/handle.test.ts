import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { RocksDbHandle } from './handle.ts'
import { loadRocksDb } from './loader.ts'

test('a failed database is closed once its last call has returned, so that this process can open it again', async (t) => {
  const directory = testDirectory(t)
  const sizes = { cacheSize: 0, writeBufferSize: 1 << 20, blockSize: 4096, maxOpenFiles: 100 }
  const options = { ...sizes, createIfMissing: true, errorIfExists: false, readOnly: false, compression: true }
  const open = () => RocksDbHandle.open(loadRocksDb(), directory, options)
  const handle = await open()
  const read = handle.getMany([Buffer.from('key')], { fillCache: false })
  await handle.close({ failed: true })
  assert.deepEqual(await read, [undefined])
  await (await open()).close()
})
