/** Verifies files in a worker thread (`thread.ts`), which exits with the scrub and so returns all of its memory. */
import { on } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { WrittenSegment } from '../../../storage/wal/verify-segment.ts'
import type { Wal } from '../../../storage/wal/wal.ts'

export type ScrubbedLog = Pick<Wal, 'directory' | 'segments' | 'holds' | 'retire' | 'hasRetiredSegments' | 'release'>

export type ScrubbedFile =
  | { readonly kind: 'table'; readonly path: string; readonly bytes: number }
  | ({ readonly kind: 'segment' } & WrittenSegment)

export interface ScrubJob {
  readonly files: readonly ScrubbedFile[]
  readonly bytesPerSecond: number
}

export interface VerifiedFile {
  readonly file: ScrubbedFile
  /** Undefined if the file is intact. */
  readonly fault: string | undefined
  /** True if the fault is a read error. */
  readonly isUnreadable: boolean
}

/**
 * Yields the result for each file, in order.
 * @throws the file system's error if it is not damage; an `AbortError`
 */
export type VerifyFiles = (job: ScrubJob, signal: AbortSignal) => AsyncIterable<VerifiedFile>

/** The compiled script, also when this module runs from source, because a worker thread has no TypeScript loader. */
const script = new URL('../../../../dist/server/member/scrub/thread.js', import.meta.url)

/** Implements `VerifyFiles`. */
export async function* verifyInThread(job: ScrubJob, signal: AbortSignal): AsyncGenerator<VerifiedFile> {
  signal.throwIfAborted()
  const thread = new Worker(script, { workerData: job, execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 4 } })
  const exited = new Promise((resolve) => thread.once('exit', resolve))
  // The loop below throws this error. After the loop, the error no longer matters.
  thread.on('error', () => undefined)
  try {
    for await (const [result] of on(thread, 'message', { close: ['exit'], signal })) yield result
  } finally {
    // The thread is not terminated, so that it closes its file.
    thread.postMessage('stop')
    await exited
  }
}
