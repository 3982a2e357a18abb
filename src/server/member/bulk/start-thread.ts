/**
 * Runs a job in a worker thread of its own (`thread.ts`), which exits with the job and so returns all of its memory.
 *
 * The thread is asked to stop and is never terminated, so it closes its database and its files itself.
 */

import { on } from 'node:events'
import { Worker } from 'node:worker_threads'
import { noteBufferGarbage } from '../../../base/buffer-garbage.ts'
import { loadRocksDb } from '../../../storage/engine/rocksdb/loader.ts'
import type { BulkJob, RunningJob } from './jobs.ts'

/** `more` acknowledges a chunk of output. */
export type ToThread = 'more' | 'stop'
/** A job that fails throws in its thread instead of sending `done`. */
export type FromThread = Uint8Array | 'done'

/**
 * The bundled script, also when this module runs from source, because a worker thread has no TypeScript loader. RocksDB's
 * native module comes from `dist` as well.
 */
const script = new URL('../../../../dist/programs/bulk-thread.js', import.meta.url)

/** The Buffer of each row is freed by a collection of the young generation, so a small one bounds that garbage. */
const resourceLimits = { maxYoungGenerationSizeMb: 4 }

export function startThread(job: BulkJob): RunningJob {
  // The native module registers itself only once. If a worker loaded it first, no thread could load it after that worker.
  loadRocksDb()
  const thread = new Worker(script, { workerData: job, execArgv: [], resourceLimits })
  const send = (message: ToThread): void => thread.postMessage(message)
  const exited = new Promise<void>((resolve) => thread.once('exit', () => resolve()))
  const messages = on(thread, 'message', { close: ['exit'] }) as AsyncIterable<[FromThread]>
  // `messages` throws this error. Once nobody reads the output, the error no longer matters.
  thread.on('error', () => undefined)
  async function* readOutput(): AsyncGenerator<Buffer> {
    for await (const [message] of messages) {
      if (message === 'done') return
      send('more')
      noteBufferGarbage(message.length)
      yield Buffer.from(message.buffer, message.byteOffset, message.length)
    }
    throw new Error('the thread was stopped before it finished')
  }
  return {
    output: readOutput(),
    stop: () => {
      send('stop')
      return exited
    },
  }
}
