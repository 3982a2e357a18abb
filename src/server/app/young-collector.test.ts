import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GCProfiler } from 'node:v8'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { setYoungCollector } from '../../base/buffer-garbage.ts'
import { exposeYoungCollector } from '../../platform/io/young-collector.ts'
import { openEngine } from '../../storage/engine/open.ts'

test('reading or scanning large rows from RocksDB runs a young collection for every 8 MiB', async (t) => {
  const collections: string[] = []
  const collectYoungGeneration = exposeYoungCollector()
  setYoungCollector(() => {
    const profiler = new GCProfiler()
    profiler.start()
    collectYoungGeneration()
    const { statistics } = profiler.stop()
    collections.push(statistics.map(({ gcType }) => gcType).join())
  })
  await using engine = await openEngine({ kind: 'rocksdb', directory: testDirectory(t) })
  const key = Buffer.from('key')
  await engine.write([{ key, value: Buffer.alloc(1 << 20) }])
  for (let i = 0; i < 25; i++) await engine.get(key)
  assert.equal(collections.length, 3)
  // V8 may replace one of them with a full collection that is due.
  assert.match(collections.join(), /Scavenge|Minor/)

  for (let i = 0; i < 16; i++) await engine.write([{ key: Buffer.from(`row ${i}`), value: Buffer.alloc(1 << 20) }])
  for await (const rows of engine.scan({ from: Buffer.from('row'), to: Buffer.from('s') })) assert.ok(rows.length > 0)
  assert.equal(collections.length, 5)
})
