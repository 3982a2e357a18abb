/** The script of the worker thread that `verify-files.ts` starts. */
import { setTimeout as pause } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'
import { defined } from '../../../base/assert.ts'
import { deviceReader } from '../../../platform/io/device-reader.ts'
import { exitThread } from '../../../platform/io/exit-thread.ts'
import { enableHardwareCrc } from '../../../platform/io/hardware-crc.ts'
import { findFaultError, isReadError } from '../../../storage/engine/damage.ts'
import { verifyTable } from '../../../storage/engine/rocksdb/files/table.ts'
import { verifySegment } from '../../../storage/wal/verify-segment.ts'
import type { ScrubJob, VerifiedFile } from './verify-files.ts'

const port = defined(parentPort ?? undefined, 'this script runs in a worker thread')
const { files, bytesPerSecond } = workerData as ScrubJob
const stopped = new AbortController()
const pace = (bytes: number): Promise<void> =>
  pause((1000 * bytes) / bytesPerSecond, undefined, { signal: stopped.signal })

port.on('message', () => stopped.abort())
// The main thread has already logged it if there are no hardware checksums.
enableHardwareCrc({ info: () => undefined })
for (const file of files) {
  const fault = await findFaultError(() =>
    file.kind === 'table'
      ? verifyTable(file.path, file.bytes, pace, deviceReader)
      : verifySegment(deviceReader, file, pace),
  )
  port.postMessage({ file, fault: fault?.message, isUnreadable: isReadError(fault) } satisfies VerifiedFile)
}
exitThread()
