/**
 * Log outputs. Writes are synchronous, but an output that cannot take a line never blocks or stops the member.
 *
 * When a write fails (a full pipe, a full disk, a closed reader), the unwritten bytes are buffered and retried. Once
 * the buffer is full, new lines are dropped and counted, and a later line reports the count.
 */
import { closeSync, constants, openSync, statSync, writeSync } from 'node:fs'
import { isatty } from 'node:tty'
import { assertCount } from '../../base/bookkeeping.ts'
import { errorCode } from '../io/files.ts'

export interface LogSink {
  /** Writes one line, which includes its newline. */
  write(line: string): void
  close(): void
}

const pendingBytesMax = 1024 * 1024
/** Retry delays for a full pipe and for other errors, respectively. */
const retryMs = 20
const retryAfterErrorMs = 1000
const closeMsMax = 1000

/** Writes some or all of `bytes` and returns the count. Throws like `fs.writeSync`. */
export type WriteBytes = (bytes: Uint8Array) => number

/** A single output. `write` is injected so that tests can simulate a pipe. */
export class DescriptorSink implements LogSink {
  readonly #write: WriteBytes
  readonly #onClose: () => void
  readonly #pending: Buffer[] = []
  #pendingBytes = 0
  #dropped = 0
  #closed = false
  /** True if the last write failed for a reason other than a full pipe. */
  #failing = false
  #timer: NodeJS.Timeout | undefined

  constructor(write: WriteBytes, onClose: () => void = () => {}) {
    this.#write = write
    this.#onClose = onClose
  }

  write(line: string): void {
    if (this.#closed) return
    const bytes = Buffer.from(line)
    if (this.#pendingBytes + bytes.length > pendingBytesMax) {
      this.#dropped++
      return
    }
    this.#enqueue(bytes)
    this.#drain()
  }

  close(): void {
    const deadlineMs = performance.now() + closeMsMax
    const sleeper = new Int32Array(new SharedArrayBuffer(4))
    this.#drain()
    while (this.#pending.length > 0 && !this.#failing && performance.now() < deadlineMs) {
      Atomics.wait(sleeper, 0, 0, retryMs)
      this.#drain()
    }
    clearTimeout(this.#timer)
    this.#closed = true
    this.#onClose()
  }

  #enqueue(bytes: Buffer): void {
    this.#pending.push(bytes)
    this.#pendingBytes += bytes.length
  }

  #drain(): void {
    for (let first = this.#pending[0]; first !== undefined; first = this.#pending[0]) {
      const written = this.#tryWrite(first)
      this.#pendingBytes -= written
      assertCount('unwritten log bytes', this.#pendingBytes)
      if (written < first.length) {
        this.#pending[0] = first.subarray(written)
        break
      }
      this.#pending.shift()
    }
    if (this.#pending.length > 0) this.#retryLater()
    else if (this.#dropped > 0) this.#reportDropped()
  }

  #tryWrite(bytes: Buffer): number {
    this.#failing = false
    try {
      return this.#write(bytes)
    } catch (error) {
      // There is nowhere to report this error. The lines stay buffered, and dropped ones are reported later.
      this.#failing = errorCode(error) !== 'EAGAIN'
      return 0
    }
  }

  #retryLater(): void {
    if (this.#timer !== undefined) return
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined
        this.#drain()
      },
      this.#failing ? retryAfterErrorMs : retryMs,
    )
    this.#timer.unref()
  }

  #reportDropped(): void {
    const lines = this.#dropped
    this.#dropped = 0
    const ts = new Date().toISOString()
    this.#enqueue(
      Buffer.from(
        `{"level":"warn","ts":"${ts}","caller":"platform/telemetry/log-sink.ts","msg":"dropped log lines: the output was not accepting writes","lines":${lines}}\n`,
      ),
    )
    this.#drain()
  }
}

/** Opens `stderr`, `stdout` or files. An empty list means stderr. */
export function openOutputs(outputs: readonly string[], openPath = openFile): LogSink {
  const sinks = (outputs.length === 0 ? ['stderr'] : [...new Set(outputs)]).map((output) =>
    openOutput(output, openPath),
  )
  return {
    write: (line) => {
      for (const sink of sinks) sink.write(line)
    },
    close: () => {
      for (const sink of sinks) sink.close()
    },
  }
}

function openOutput(output: string, openPath: (path: string) => LogSink): LogSink {
  switch (output) {
    case 'default':
    case 'stderr':
    case '/dev/stderr':
    case 'systemd/journal': // systemd reads stderr into its journal
      return openStandardStream('stderr')
    case 'stdout':
    case '/dev/stdout':
      return openStandardStream('stdout')
    default:
      try {
        return openPath(output)
      } catch (cause) {
        throw new Error(`open log output ${output} (see --log-outputs)`, { cause })
      }
  }
}

export function openStandardStream(name: 'stdout' | 'stderr'): LogSink {
  // Creating the stream puts a pipe or socket into non-blocking mode.
  const stream = process[name]
  // Node.js makes a terminal blocking, so Ctrl-S or a stalled SSH session would freeze the member.
  const terminal = isatty(stream.fd) ? reopenNonBlocking(stream.fd) : undefined
  return terminal === undefined
    ? new DescriptorSink((bytes) => writeSync(stream.fd, bytes))
    : createOwningSink(terminal)
}

/** Returns undefined if the terminal cannot be reopened: outside Linux, or when it belongs to another user. */
function reopenNonBlocking(descriptor: number): number | undefined {
  try {
    return openSync(`/proc/self/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    return undefined
  }
}

/** Opens a file, a device or a named pipe for appending. */
export function openFile(path: string): LogSink {
  const { O_RDWR, O_WRONLY, O_APPEND, O_CREAT, O_NONBLOCK } = constants
  // A named pipe without a reader can only be opened read-write. Readers may then attach and detach freely.
  const access = statSync(path, { throwIfNoEntry: false })?.isFIFO() ? O_RDWR : O_WRONLY
  return createOwningSink(openSync(path, access | O_APPEND | O_CREAT | O_NONBLOCK, 0o600))
}

function createOwningSink(descriptor: number): LogSink {
  return new DescriptorSink(
    (bytes) => writeSync(descriptor, bytes),
    () => closeSync(descriptor),
  )
}
