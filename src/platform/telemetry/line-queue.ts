/** Collects lines and writes them to an output in batches, one write at a time. A failed write is retried. */

import { assertQueue } from '../../base/bookkeeping.ts'
import { type Clock, sleep, type Timer } from '../io/clock.ts'
import type { LineOutput } from './line-output.ts'

/** A batch costs several system calls on other threads, whatever its size. */
export const flushDelayMs = 200
export const retryDelayMs = 1000
const closeTimeoutMs = 2000
/** Text is encoded in pieces of this length, so that its strings die young. */
const pieceLength = 4 * 1024
/** A buffer up to this size is reused, because fresh memory costs more in page faults than the lines cost to format. */
const reusedBytesMax = 2 * 1024 * 1024
const noBytes = Buffer.alloc(0)

export interface LineQueueListener {
  /** Called for the first of consecutive failures. */
  onFailed(error: unknown): void
  onRecovered(): void
  /** Called after a write that left nothing in the queue. */
  onEmpty(): void
}

export class LineQueue {
  /** True from a failed write until the next successful one. */
  isFailing = false
  writtenLines = 0
  readonly #output: LineOutput
  readonly #clock: Clock
  readonly #listener: LineQueueListener
  #text = ''
  /** Collects the next batch. */
  #buffer: Buffer = noBytes
  #bufferedBytes = 0
  /** The buffer of the last batch that was written. */
  #spare: Buffer = noBytes
  /** The batch that is being written, or that waits for a retry. */
  #batch: { readonly buffer: Buffer; readonly length: number; readonly lines: number } | undefined
  #encodedBytes = 0
  #pushedLines = 0
  #timer: Timer | undefined
  #flushing: Promise<void> | undefined
  #isClosed = false

  constructor(output: LineOutput, clock: Clock, listener: LineQueueListener) {
    this.#output = output
    this.#clock = clock
    this.#listener = listener
  }

  /** The approximate size of the unwritten lines. The owner must bound it. */
  get bytes(): number {
    return this.#encodedBytes + this.#text.length
  }

  /** @param line includes its newline */
  push(line: string): void {
    this.#text += line
    this.#pushedLines++
    if (this.#text.length >= pieceLength) this.#encode()
    if (this.#timer === undefined) this.#schedule()
  }

  /** Writes what it can within a time limit. Returns the number of lines that are lost. */
  async close(): Promise<number> {
    this.#isClosed = true
    this.#timer?.cancel()
    const written = new AbortController()
    const writeAll = async (): Promise<void> => {
      await this.#flushing
      do await this.#flush()
      while (this.bytes > 0 && !this.isFailing)
      written.abort()
    }
    await Promise.race([writeAll(), sleep(this.#clock, closeTimeoutMs, written.signal)])
    this.#output.close()
    return this.#pushedLines - this.writtenLines
  }

  #schedule(): void {
    if (this.#isClosed) return
    this.#timer = this.#clock.setTimer(this.isFailing ? retryDelayMs : flushDelayMs, () => {
      this.#flushing = this.#flush().then(() => {
        this.#timer = undefined
        if (this.bytes > 0) this.#schedule()
      })
    })
  }

  #encode(): void {
    // A UTF-16 code unit takes at most three bytes.
    const neededBytes = this.#bufferedBytes + 3 * this.#text.length
    if (neededBytes > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(Math.ceil(1.5 * neededBytes))
      this.#buffer.copy(larger, 0, 0, this.#bufferedBytes)
      this.#buffer = larger
    }
    const length = this.#buffer.write(this.#text, this.#bufferedBytes)
    this.#bufferedBytes += length
    this.#encodedBytes += length
    this.#text = ''
  }

  async #flush(): Promise<void> {
    if (this.bytes === 0) return
    if (this.#batch === undefined) {
      this.#encode()
      this.#batch = { buffer: this.#buffer, length: this.#bufferedBytes, lines: this.#pushedLines - this.writtenLines }
      this.#buffer = this.#spare
      this.#bufferedBytes = 0
      this.#spare = noBytes
    }
    const { buffer, length, lines } = this.#batch
    try {
      await this.#output.write(buffer.subarray(0, length))
    } catch (error) {
      if (!this.isFailing) this.#listener.onFailed(error)
      this.isFailing = true
      return
    }
    this.#batch = undefined
    if (buffer.length <= reusedBytesMax) this.#spare = buffer
    this.#encodedBytes -= length
    this.writtenLines += lines
    assertQueue('unwritten lines', this.#pushedLines - this.writtenLines, this.bytes)
    if (this.isFailing) this.#listener.onRecovered()
    this.isFailing = false
    if (this.bytes === 0) this.#listener.onEmpty()
  }
}
