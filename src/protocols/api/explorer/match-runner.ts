/**
 * Runs a pattern in a worker thread, or in a child process if it may be slow to compile.
 *
 * V8 can terminate a thread during matching but not during compilation, and a 100-character pattern can take hours to
 * compile. A process can always be killed, but forking pauses a large member for tens of milliseconds.
 */
import { fork } from 'node:child_process'
import { Worker } from 'node:worker_threads'
import type { SearchMatchInit } from '../../../generated/keelson/explorer.ts'
import type { KeyValueBatch } from '../../../state/mvcc/explore/batch.ts'

export interface MatchResult extends Pick<SearchMatchInit, 'inKey' | 'inValue' | 'before' | 'match' | 'after'> {
  /** The index within the batch. */
  readonly at: number
}

interface Pattern {
  readonly source: string
  readonly flags: string
  /** True if `source` is an escaped literal. */
  readonly literal: boolean
  readonly keys: boolean
  readonly values: boolean
  /** The number of leading bytes of each key to ignore. */
  readonly namespaceBytes: number
}

interface Listeners {
  readonly onHits: (hits: readonly MatchResult[]) => void
  readonly onError: (error: Error) => void
}

export interface MatchRunner {
  /** Must not be called again until `onHits` has been called. */
  send(content: KeyValueBatch['content']): void
  stop(): Promise<unknown>
}

const choicesMax = 8
const lengthMax = 200

/**
 * True if the pattern certainly compiles quickly. Compile time grows with the number of paths through a pattern: each
 * alternative or quantifier multiplies them, and V8 duplicates repeated groups. Metacharacters that are escaped or
 * inside a class are counted too, which errs on the safe side.
 */
export function compilesQuickly(source: string): boolean {
  if (source.length > lengthMax) return false
  return !/\)[*+{]/.test(source) && (source.match(/[|?*+{]/g)?.length ?? 0) <= choicesMax
}

export function startThreadRunner(workerData: Pattern, { onHits, onError }: Listeners): MatchRunner {
  const thread = new Worker(new URL('./match-thread.mjs', import.meta.url), { execArgv: [], workerData })
  thread.on('message', onHits).on('error', onError)
  // Use shared memory instead of transferring the buffer. After the first transfer, V8 recompiles all code that uses a
  // Buffer, and adds a check for detached buffers to every access.
  let shared = new Uint8Array(new SharedArrayBuffer(0))
  return {
    send({ bytes, ends }) {
      if (bytes.length > shared.length) shared = new Uint8Array(new SharedArrayBuffer(2 * bytes.length))
      shared.set(bytes)
      thread.postMessage({ bytes: shared.subarray(0, bytes.length), ends })
    },
    stop: () => thread.terminate(),
  }
}

export function startProcessRunner(pattern: Pattern, { onHits, onError }: Listeners): MatchRunner {
  const child = fork(new URL('./match-process.mjs', import.meta.url), {
    execArgv: [],
    env: { ...process.env, NODE_OPTIONS: '' },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  })
  const closed = new Promise((resolve) => child.once('close', resolve))
  // A process that failed to start has no channel. Its `error` event reports the cause.
  const send = (message: object): boolean => child.connected && child.send(message)
  child.on('error', onError)
  child.on('exit', (code, signal) => onError(new Error(`the search process exited: ${signal ?? code}`)))
  child.on('message', (message) =>
    Array.isArray(message) ? onHits(message) : onError(Object.assign(new Error(), message)),
  )
  send(pattern)
  return {
    send,
    async stop() {
      if (child.pid === undefined) return
      child.kill('SIGKILL')
      await closed
    },
  }
}
