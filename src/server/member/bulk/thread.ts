/** The script of the worker thread that `start-thread.ts` starts. It runs one job, then exits. */

import { parentPort, workerData } from 'node:worker_threads'
import { defined } from '../../../base/assert.ts'
import { setYoungCollector } from '../../../base/buffer-garbage.ts'
import { freeBuffer } from '../../../base/free-buffer.ts'
import { exitThread } from '../../../platform/io/exit-thread.ts'
import { enableHardwareCrc } from '../../../platform/io/hardware-crc.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { openRocksDbCopy } from '../../../storage/engine/rocksdb/rocksdb.ts'
import { type BulkJob, runJob } from './jobs.ts'
import type { FromThread, ToThread } from './start-thread.ts'

/** The size of a backup's messages, so the main thread sends each chunk without copying it first. */
const chunkBytes = 256 << 10
const unacknowledgedChunksMax = 8

const port = defined(parentPort ?? undefined, 'this script runs in a worker thread')
const stopped = new AbortController()
let unacknowledged = 0
let wake = (): void => undefined

async function send(chunk: Buffer): Promise<void> {
  while (unacknowledged >= unacknowledgedChunksMax && !stopped.signal.aborted) {
    await new Promise<void>((resolve) => {
      wake = resolve
    })
  }
  stopped.signal.throwIfAborted()
  unacknowledged++
  port.postMessage(chunk satisfies FromThread, [chunk.buffer as ArrayBuffer])
}

/** Sends the first part alone, and regroups the rest. Every chunk has its own memory, which moves to the main thread. */
async function sendOutput(output: AsyncGenerator<Buffer>): Promise<void> {
  const first = await output.next()
  if (first.done === true) return
  await send(Buffer.alloc(first.value.length, first.value))
  let chunk = Buffer.allocUnsafeSlow(chunkBytes)
  let filled = 0
  for await (const part of output) {
    for (let at = 0; at < part.length;) {
      const copied = part.copy(chunk, filled, at)
      at += copied
      filled += copied
      if (filled < chunkBytes) continue
      await send(chunk)
      chunk = Buffer.allocUnsafeSlow(chunkBytes)
      filled = 0
    }
    freeBuffer(part)
  }
  if (filled > 0) await send(chunk.subarray(0, filled))
}

async function run(job: BulkJob): Promise<void> {
  const { signal } = stopped
  // The main thread has already logged it if there are no hardware checksums.
  enableHardwareCrc({ info: () => undefined })
  // A server that is embedded in another program does not expose the collector.
  const { gc } = globalThis as { gc?: (options: { type: 'minor' }) => void }
  setYoungCollector(() => gc?.({ type: 'minor' }))
  const counts = job.task.kind === 'verify' ? new RowCounter() : undefined
  await using engine = await openRocksDbCopy(job.directory, { counts, signal })
  signal.throwIfAborted()
  // Closing interrupts a scan that has no output. `await using` waits for the same promise.
  signal.addEventListener('abort', () => void engine.close())
  await sendOutput(runJob(job, engine, counts))
}

port.on('message', (message: ToThread) => {
  if (message === 'stop') stopped.abort()
  else unacknowledged--
  wake()
})
await run(workerData as BulkJob)
port.postMessage('done' satisfies FromThread)
exitThread()
