/**
 * A test process that holds an engine open, so that tests can kill it, fail its disk or contend for its lock.
 *
 *   writer.fixture.ts <directory> hold        opens the engine, prints `open`, and waits
 *   writer.fixture.ts <directory> start       verifies all rows as startup does, and prints `whole`
 *   writer.fixture.ts <directory> write       writes continuously; prints the index of each acknowledged batch
 *   writer.fixture.ts <directory> fail        writes until a write fails; prints the error
 *   writer.fixture.ts <directory> sync        writes and syncs; prints the index of each durable batch; after a failure, prints
 *                                             the error and the results of the next sync, write and compaction
 *   writer.fixture.ts <directory> rush        writes without syncing, faster than RocksDB can flush, until a write fails; prints the error
 */

import type { Engine } from '../engine.ts'
import { batchOf, scanChecked, verifiedIndex } from '../rows.fixture.ts'
import { StorageError } from '../storage-error.ts'
import { openRocksDb } from './rocksdb.ts'

const [directory = '', task] = process.argv.slice(2)
const say = (line: string | number) => process.stdout.write(`${line}\n`)

try {
  await run()
} catch (error) {
  if (!(error instanceof StorageError)) throw error
  if (task === 'fail' || task === 'rush') say(error.message)
  say(error.failure)
  process.exit(0)
}

async function run(): Promise<void> {
  // The log must fail first, because a write that waits for a failed compaction hangs forever.
  const engine = await openRocksDb(directory, task === 'fail' ? {} : { writeBufferBytes: 256 << 10 })
  if (task === 'start') {
    await scanChecked(engine)
    await verifiedIndex(engine)
    say('whole')
    return
  }
  let index = await verifiedIndex(engine)
  say('open')
  // Poll for background failures as a member does, since a stalled write would not otherwise notice them.
  if (task === 'sync' || task === 'rush') setInterval(() => engine.failure, 100)
  if (task === 'sync') return syncUntilFailure(engine, index)
  if (task === 'hold') {
    setInterval(() => undefined, 1000)
    return
  }
  for (;;) {
    index++
    await engine.write(batchOf(index))
    if (task !== 'rush') say(index)
  }
}

async function syncUntilFailure(engine: Engine, from: number): Promise<void> {
  let index = from
  try {
    for (;;) {
      await engine.write(batchOf(index + 1))
      await engine.sync()
      say(++index)
    }
  } catch (error) {
    say(String(error))
  }
  for (const next of [engine.sync(), engine.write(batchOf(index + 1)), engine.compact()]) {
    say(
      await next.then(
        () => 'succeeded',
        (error: StorageError) => error.failure,
      ),
    )
  }
  process.exit(0)
}
