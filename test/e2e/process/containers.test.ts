/**
 * Two containers on one volume, in separate PID namespaces. The second must be locked out before it changes anything,
 * whatever it finds there, and the first must lose nothing.
 */

import assert from 'node:assert/strict'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { appliedKey, encodeApplied, RowCounter } from '../../../src/storage/engine/applied.ts'
import { openEngine } from '../../../src/storage/engine/open.ts'
import { methods, TestClient } from '../../support/client.ts'
import { defaultLimitMs } from '../../support/deadline.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { container, pauseContainer, lacksPidNamespaces as skip } from '../../support/pid-namespace.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** Lists a directory recursively, with enough metadata to detect any change. */
async function contentOf(folder: string): Promise<readonly string[]> {
  const names = (await readdir(folder, { recursive: true })).sort()
  return Promise.all(
    names.map(async (name) => {
      const { ino, size, mtimeNs } = await stat(join(folder, name), { bigint: true })
      return `${name} ${ino} ${size} ${mtimeNs}`
    }),
  )
}

for (const engine of ['memory', 'rocksdb'] as const) {
  test(`${engine}: a second container on the same volume changes nothing, and the first loses nothing`, {
    skip: (engine === 'memory' && fullFormOnly) || skip,
  }, async () => {
    await using volume = await temporaryDirectory()
    const dataDir = join(volume.path, 'data')
    const args = [`--storage-engine=${engine}`, `--wal-dir=${join(volume.path, 'wal')}`]
    await using first = await KeelsonProcess.start({ dataDir, args, wrapper: container })
    using client = new TestClient(first.endpoint)
    const put = (key: string) =>
      client.call(methods.put, { key, value: Buffer.from('acknowledged') }, { deadlineMs: defaultLimitMs })
    for (let i = 0; i < 20; i++) await put(`before${i}`)

    // Simulate a snapshot that was received but not yet installed. Startup has to inspect it and the WAL.
    const next = await openEngine({ kind: engine, directory: join(dataDir, 'member', 'state.next') })
    const applied = { index: 2, term: 1, confState: Buffer.from('{}'), rows: new RowCounter().toRowCounts() }
    await next.write([{ key: appliedKey, value: encodeApplied(applied) }], { sync: true })
    await next.close()

    // Stop the first server, so that any change must come from the second.
    const resume = await pauseContainer(first)
    const before = await contentOf(volume.path)
    // If the first server were still running, this write would change its files in every run.
    const waiting = put('between')
    const seconds = [
      { dataDir, args },
      // A different data directory with the same WAL.
      { dataDir: join(volume.path, 'other'), args },
    ]
    for (const options of seconds) {
      await using second = KeelsonProcess.spawn({ ...options, wrapper: container })
      assert.equal((await second.ended()).code, 1)
      assert.match(second.transcript(), /is in use by a process in another container/)
    }
    const after = await contentOf(volume.path)
    assert.deepEqual(
      after.filter((line) => !line.startsWith('other')),
      before,
    )
    resume()
    await waiting

    for (let i = 0; i < 20; i++) await put(`after${i}`)
    await first.kill()
    await using again = await KeelsonProcess.start({ dataDir, args, wrapper: container })
    using reader = new TestClient(again.endpoint)
    const { count } = await reader.call(methods.range, { key: 'a', rangeEnd: 'c', countOnly: true })
    assert.equal(count, 41)
  })
}
