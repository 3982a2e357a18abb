/** Checks that a worker thread ends with `exitThread`, because the deadlock that this avoids is too rare to wait for. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { temporaryDirectory } from '../temporary-directory.ts'

const preload = fileURLToPath(new URL('./record-thread-end.ts', import.meta.url))

/** `run` must start one thread and await its exit. Node.js emits `beforeExit` right after the wait that can deadlock. */
export async function assertThreadExitsExplicitly(run: () => Promise<unknown>): Promise<void> {
  await using directory = await temporaryDirectory()
  const events = join(directory.path, 'events')
  const { NODE_OPTIONS: options = '' } = process.env
  process.env['NODE_OPTIONS'] = `--require ${JSON.stringify(preload)}`
  process.env['KEELSON_TEST_THREAD_END'] = events
  try {
    await run()
  } finally {
    process.env['NODE_OPTIONS'] = options
  }
  assert.equal(await readFile(events, 'utf8'), 'exit 0\n')
}
