/** Backups and hashes from the worker thread, compared with those from the main thread. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { createBulkParts, openLargeState } from '../../../../test/support/fixtures/large-state.ts'
import { assertThreadExitsExplicitly } from '../../../../test/support/preload/thread-end.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { FullScanOperations } from '../background/full-scan-operations.ts'
import { startThread } from './start-thread.ts'

const source = await openLargeState()
after(() => source[Symbol.asyncDispose]())
const base = { machine: source.machine, clock: new SimulatedClock(), logger: silentLogger, observe: undefined }
const inline = new FullScanOperations(base)

function withThread(options?: Parameters<typeof createBulkParts>[1]) {
  const parts = createBulkParts(source.directory, options)
  const assertReleased = async (): Promise<void> => {
    assert.deepEqual([await readdir(source.directory), parts.memory.usedBytes], [['state'], 0])
  }
  return { ...parts, assertReleased, scans: new FullScanOperations({ ...base, bulkJobs: parts.bulkJobs }) }
}

async function download({ bytes, chunks }: Awaited<ReturnType<FullScanOperations['snapshot']>>): Promise<Buffer> {
  const parts: Buffer[] = []
  for await (const chunk of chunks) parts.push(chunk)
  const file = Buffer.concat(parts)
  assert.equal(file.length, bytes)
  return file
}

test('a backup and a hash make no copy on a stalled disk', async (t) => {
  const { bulkJobs, copies } = withThread()
  t.mock.method(copies, 'copy', () => assert.fail('a copy would wait for the disk'))
  const scans = new FullScanOperations({ ...base, bulkJobs, isDiskStalled: () => true })
  await download(await scans.snapshot(''))
  assert.equal(await scans.hash(), await inline.hash())
})

test('a backup from the thread has the same bytes, whatever is written while it is read', async () => {
  const { scans, started, lines, assertReleased } = withThread()
  const expected = await download(await inline.snapshot('3.7.0'))
  const backup = await scans.snapshot('3.7.0')
  await source.apply([{ case: 'put', value: { key: 'later', value: Buffer.from('v') } }])
  await source.engine.compact()
  assert.ok((await download(backup)).equals(expected))
  assert.deepEqual([started, lines], [['backup'], []])
  await assertReleased()
})

test('the hash from the thread is the same', async () => {
  const { scans, started, lines, assertReleased } = withThread()
  assert.equal(await scans.hash(), await inline.hash())
  assert.deepEqual([started, lines], [['hash'], []])
  await assertReleased()
})

test('the thread exits without waiting for the background tasks of V8', async () => {
  await assertThreadExitsExplicitly(() => withThread().scans.hash())
})

test('HashKV from the thread is the same, before and after a compaction', async () => {
  const { scans, started, lines, assertReleased } = withThread()
  const { store } = source.machine
  assert.deepEqual(await scans.hashKv(0), await inline.hashKv(0))
  await source.apply([
    { case: 'compaction', value: { revision: store.revision - 10 } },
    { case: 'deleteRange', value: { key: 'large/10', rangeEnd: 'large/11' } },
  ])
  for (const revision of [0, store.revision - 5])
    assert.deepEqual(await scans.hashKv(revision), await inline.hashKv(revision))
  assert.deepEqual([started, lines], [['hashKv', 'hashKv', 'hashKv'], []])
  await assertReleased()
})

test('a stalled backup does not block other scans, and releases everything when its client leaves', async () => {
  const { scans, started, memory, assertReleased } = withThread()
  const chunks = (await scans.snapshot('')).chunks[Symbol.asyncIterator]()
  await chunks.next()
  assert.ok(memory.usedBytes > 0)
  assert.equal(await scans.hash(), await inline.hash())
  assert.deepEqual(started, ['backup'])
  await chunks.return?.()
  await assertReleased()
})

test('stopping the member ends the thread of a stalled backup, and fails the backup', async () => {
  const { scans, bulkJobs, copies, assertReleased } = withThread()
  const backup = await scans.snapshot('')
  await bulkJobs.close()
  await copies.close()
  await assertReleased()
  await assert.rejects(download(backup), /server stopped/)
})

test('a verification that the shutdown interrupts does not report damage', async () => {
  const { bulkJobs, copies, assertReleased } = withThread()
  const { directory, applied } = (await copies.copy(source.engine)) ?? assert.fail()
  await Promise.all([assert.rejects(bulkJobs.verify(directory, applied), /server stopped/), bulkJobs.close()])
  await copies.close()
  await assertReleased()
})

test('a scan runs on the main thread if memory is short', async () => {
  const { scans, started, memory } = withThread()
  memory.limitBytes = 64 << 20
  assert.equal(await scans.hash(), await inline.hash())
  assert.deepEqual(started, [])
})

test('a scan runs on the main thread if its thread fails', async () => {
  const { scans, lines, assertReleased } = withThread({
    start: (job) => startThread({ ...job, directory: '/missing' }),
  })
  assert.equal(await scans.hash(), await inline.hash())
  assert.match(lines.join(), /cannot scan a copy of the state.*CURRENT is missing/)
  await assertReleased()
})

test('a scan runs on the main thread if no thread can be created', async () => {
  const { scans, lines, assertReleased } = withThread({
    start: () => {
      throw Object.assign(new Error('EAGAIN'), { code: 'ERR_WORKER_INIT_FAILED' })
    },
  })
  assert.equal(await scans.hash(), await inline.hash())
  assert.match(lines.join(), /cannot scan a copy of the state.*EAGAIN/)
  await assertReleased()
})

test('a backup that finds damage names the state, not its temporary copy, and makes the next start count the rows', async () => {
  await using damaged = await openLargeState()
  const { directory } = damaged.engine
  for (const name of (await readdir(directory)).filter((file) => file.endsWith('.sst'))) {
    const bytes = await readFile(join(directory, name))
    const at = bytes.indexOf('large/450')
    // The value follows the key, so this changes the row but not the structure of its block.
    if (at >= 0) await writeFile(join(directory, name), bytes.fill(0, at + 1_000, at + 1_008), { flag: 'r+' })
  }
  const { bulkJobs, started } = createBulkParts(damaged.directory)
  const backup = await new FullScanOperations({ ...base, machine: damaged.machine, bulkJobs }).snapshot('')
  await assert.rejects(download(backup), /the state in \S+\/state is damaged: /)
  assert.match(damaged.engine.damage.first?.message ?? '', /state is damaged/)
  assert.deepEqual([started, await readdir(damaged.directory)], [['backup'], ['state']])
  assert.match(
    (await damaged.engine.recordStopAndClose?.(damaged.machine.appliedIndex)) ?? 'a clean stop',
    /is damaged/,
  )
})
