/**
 * The write-behind buffer. Entries are applied in memory first. Their writes reach the storage engine later, in order,
 * and the backlog is bounded in bytes.
 *
 * One write is in flight at a time, and batches pushed in the meantime are merged into the next. A small write is
 * delayed briefly to collect more ops, because no request waits for it and every write costs two thread handoffs
 * regardless of size. Each write carries the applied record of its last batch, so state and record agree after a crash
 * at any point.
 *
 * The caller provides backpressure: it checks `full` before applying more, and waits for `onCapacity`.
 *
 *   pushed ... | in flight | ... flushedIndex (in the engine) ... syncedIndex (on disk)
 */
import { assert } from '../../base/assert.ts'
import { assertQueue } from '../../base/bookkeeping.ts'
import { toError } from '../../base/error-message.ts'
import { assertNotFreed } from '../../base/free-buffer.ts'
import { type Applied, appliedKey, encodeApplied } from './applied.ts'
import type { Engine, EngineWrite } from './engine.ts'
import { noteBytesMax } from './row-envelope.ts'

export interface AppliedBatch {
  /** Excludes the applied record, which the buffer adds. */
  readonly ops: readonly EngineWrite[]
  /** The applied record after `ops`. */
  readonly applied: Applied
}

/** Statistics for one write to the engine. */
export interface EngineFlush {
  readonly bytes: number
  /** Bytes still waiting for later writes. */
  readonly backlogBytes: number
  readonly seconds: number
}

export interface WriteBehindOptions {
  /** The buffer is `full` at this many pending bytes. Defaults to 64 MiB. A function is called each time. */
  readonly maxPendingBytes?: number | (() => number)
  /**
   * Batches are merged up to this many ops, but a batch is never split. Defaults to 2000: each op takes one to two
   * microseconds on the event loop, so a write blocks it for a few milliseconds at most.
   */
  readonly maxOpsPerWrite?: number
  readonly onFlushed?: (index: number, flush: EngineFlush) => void
  /** Called with the duration of each write to the engine. */
  readonly onWrite?: (seconds: number) => void
  /** Called on the first failure. Nothing is written afterwards. */
  readonly onError?: (error: Error) => void
  /** Monotonic milliseconds. */
  readonly now?: () => number
  /**
   * Awaited before each write. Submitting a write takes a millisecond of event loop time per thousand ops, which should
   * not delay requests that are waiting for the WAL. By default the buffer does not yield.
   */
  readonly yieldToLoop?: () => Promise<void>
  /**
   * Called for each small write. Must call `start` once the write has waited long enough for more ops. The write starts
   * earlier if enough ops accumulate, the buffer is full, or a caller is waiting for it. By default writes are not
   * delayed.
   */
  readonly scheduleWrite?: (start: () => void) => { cancel(): void }
}

/** A write with this many ops or bytes starts without delay. */
const immediateWriteOps = 256
const immediateWriteBytes = 1 << 20

interface Pending extends AppliedBatch {
  readonly bytes: number
}

interface Waiter {
  /** The waiter resolves once this many batches have been written since startup. */
  readonly batches: number
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class WriteBehind implements AsyncDisposable {
  /** Engine writes, ops and bytes since startup, including applied records. */
  readonly totals = { writes: 0, ops: 0, bytes: 0, lastWriteSeconds: 0, lastWriteBytes: 0 }

  readonly #engine: Engine
  readonly #options: WriteBehindOptions
  readonly #maxPendingBytes: () => number
  readonly #maxOps: number
  readonly #now: () => number
  #queue: Pending[] = []
  #queuedOps = 0
  #running = false
  /** Ends the delay in which a small write collects ops. */
  #endPause: (() => void) | undefined
  #writeStarted: number | undefined
  #pushedBatches = 0
  #flushedBatches = 0
  #pushedIndex: number
  #flushedIndex: number
  #syncedIndex: number
  /**
   * The applied record is stored either in its own row or as a note on a revision row. This is an upper bound on the
   * index in its own row. A note is used only for a higher index, because on a tie `readApplied` ignores the note.
   */
  #appliedRowIndex: number
  #pendingBytes = 0
  #failed: Error | undefined
  #waiters: Waiter[] = []
  #capacityCallbacks: (() => void)[] = []

  /** @param flushedIndex the engine's applied index when it was opened, or 0 if it is empty */
  constructor(engine: Engine, flushedIndex: number, options: WriteBehindOptions = {}) {
    this.#engine = engine
    this.#options = options
    const { maxPendingBytes = 64 << 20 } = options
    this.#maxPendingBytes = typeof maxPendingBytes === 'number' ? () => maxPendingBytes : maxPendingBytes
    this.#maxOps = options.maxOpsPerWrite ?? 2000
    this.#now = options.now ?? (() => performance.now())
    this.#pushedIndex = flushedIndex
    this.#flushedIndex = flushedIndex
    this.#syncedIndex = 0
    this.#appliedRowIndex = flushedIndex
  }

  /** Bytes of keys and values not yet in the engine, including the write in flight. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  get pendingBatches(): number {
    return this.#pushedBatches - this.#flushedBatches
  }

  get full(): boolean {
    return this.#pendingBytes >= this.#maxPendingBytes()
  }

  /** The applied index of the data in the engine. */
  get flushedIndex(): number {
    return this.#flushedIndex
  }

  /** The highest applied index known to be durable. 0 until the first `sync`. */
  get syncedIndex(): number {
    return this.#syncedIndex
  }

  get failed(): Error | undefined {
    return this.#failed ?? this.#engine.failure
  }

  /**
   * The elapsed time of the write in flight, or 0 if there is none. This exposes write stalls: RocksDB blocks writes
   * indefinitely when it cannot compact, for example on a full disk.
   */
  get secondsInFlight(): number {
    return this.#writeStarted === undefined ? 0 : (this.#now() - this.#writeStarted) / 1000
  }

  /**
   * Queues a batch. Batches must arrive in applied index order. After a failure they are dropped, because the member is
   * stopping.
   */
  push({ ops, applied }: AppliedBatch): void {
    assert(applied.index >= this.#pushedIndex, 'batches come in order', applied.index, this.#pushedIndex)
    if (this.#failed !== undefined) return
    const bytes = totalOpBytes(ops)
    this.#queue.push({ ops, applied, bytes })
    this.#queuedOps += ops.length
    this.#pushedIndex = applied.index
    this.#pushedBatches++
    this.#pendingBytes += bytes
    if (this.#endPause !== undefined && !this.#mayWait) this.#endPause()
    if (this.#running) return
    this.#running = true
    // Never rejects: failures are reported through `onError`, `failed` and `drain`.
    void this.#writeAll()
  }

  /**
   * Calls `callback` once, as soon as the buffer is not full, or in a microtask if it is not full now. Waiting
   * callbacks are dropped on failure.
   */
  onCapacity(callback: () => void): void {
    if (this.full) this.#capacityCallbacks.push(callback)
    else queueMicrotask(callback)
  }

  /** Resolves when everything pushed so far is in the engine. Rejects if a write fails. */
  drain(): Promise<void> {
    if (this.#failed !== undefined) return Promise.reject(this.#failed)
    if (this.pendingBatches === 0) return Promise.resolve()
    return new Promise((resolve, reject) => {
      this.#waiters.push({ batches: this.#pushedBatches, resolve, reject })
      this.#endPause?.()
    })
  }

  /**
   * Makes the engine's current contents durable and returns their applied index.
   * Like a failed write, a failed sync is permanent.
   */
  async sync(): Promise<number> {
    const index = this.#flushedIndex
    try {
      await this.#engine.sync()
    } catch (error) {
      this.#fail(toError(error))
      throw error
    }
    this.#syncedIndex = Math.max(this.#syncedIndex, index)
    return this.#syncedIndex
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.drain()
  }

  /** True if the queued ops may wait for more. */
  get #mayWait(): boolean {
    const isSmall = this.#queuedOps < immediateWriteOps && this.#pendingBytes < immediateWriteBytes
    return isSmall && this.#waiters.length === 0 && !this.full
  }

  async #pause(scheduleWrite: NonNullable<WriteBehindOptions['scheduleWrite']>): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = scheduleWrite(resolve)
      this.#endPause = () => {
        timer.cancel()
        resolve()
      }
    })
    this.#endPause = undefined
  }

  async #writeAll(): Promise<void> {
    const { scheduleWrite, yieldToLoop } = this.#options
    while (this.#queue.length > 0) {
      if (scheduleWrite !== undefined && this.#mayWait) await this.#pause(scheduleWrite)
      else if (yieldToLoop !== undefined) await yieldToLoop()
      const batches = this.#take()
      try {
        await this.#write(batches)
      } catch (error) {
        this.#fail(toError(error))
        return
      }
      this.#written(batches)
    }
    this.#running = false
  }

  /** Dequeues the batches for the next write: at least one, and more while they fit. */
  #take(): readonly Pending[] {
    let ops = 0
    let count = 0
    for (const batch of this.#queue) {
      ops += batch.ops.length
      if (count > 0 && ops > this.#maxOps) break
      this.#queuedOps -= batch.ops.length
      count++
      assertQueue('write-behind ops', this.#queue.length - count, this.#queuedOps)
    }
    return this.#queue.splice(0, count)
  }

  async #write(batches: readonly Pending[]): Promise<void> {
    const applied = lastOf(batches).applied
    const record = encodeApplied(applied)
    const ops: EngineWrite[] = []
    for (const batch of batches) for (const op of batch.ops) ops.push(op)
    for (const { packed, key, value } of ops) assertNotFreed(packed ?? value ?? key)
    const last = ops.at(-1)
    const fitsNote = this.#engine.readRowNote !== undefined && record.length <= noteBytesMax
    if (fitsNote && last?.packed !== undefined && applied.index > this.#appliedRowIndex) {
      ops[ops.length - 1] = { packed: last.packed, note: record }
    } else {
      ops.push({ key: appliedKey, value: record })
      this.#appliedRowIndex = applied.index
    }
    this.#writeStarted = this.#now()
    await this.#engine.write(ops)
    const seconds = this.secondsInFlight
    this.#writeStarted = undefined
    this.totals.writes++
    this.totals.ops += ops.length
    const bytes = batches.reduce((sum, batch) => sum + batch.bytes, appliedKey.length + record.length)
    this.totals.bytes += bytes
    this.totals.lastWriteBytes = bytes
    this.totals.lastWriteSeconds = seconds
    this.#options.onWrite?.(seconds)
  }

  #written(batches: readonly Pending[]): void {
    for (const { bytes } of batches) this.#pendingBytes -= bytes
    this.#flushedBatches += batches.length
    assertQueue('write-behind bytes', this.pendingBatches, this.#pendingBytes)
    this.#flushedIndex = lastOf(batches).applied.index
    const { lastWriteBytes, lastWriteSeconds } = this.totals
    this.#options.onFlushed?.(this.#flushedIndex, {
      bytes: lastWriteBytes,
      backlogBytes: this.#pendingBytes,
      seconds: lastWriteSeconds,
    })
    const done = this.#waiters.filter((waiter) => waiter.batches <= this.#flushedBatches)
    this.#waiters = this.#waiters.slice(done.length) // waiters are in order
    for (const { resolve } of done) resolve()
    if (this.full) return
    const callbacks = this.#capacityCallbacks
    this.#capacityCallbacks = []
    for (const callback of callbacks) callback()
  }

  #fail(error: Error): void {
    if (this.#failed !== undefined) return
    this.#failed = error
    this.#queue = []
    this.#capacityCallbacks = []
    const waiters = this.#waiters
    this.#waiters = []
    for (const { reject } of waiters) reject(error)
    this.#options.onError?.(error)
  }
}

function totalOpBytes(ops: readonly EngineWrite[]): number {
  let bytes = 0
  for (const { packed, key, value } of ops)
    bytes += packed === undefined ? key.length + (value?.length ?? 0) : packed.length
  return bytes
}

function lastOf(batches: readonly Pending[]): Pending {
  const last = batches.at(-1)
  assert(last !== undefined, 'a write has at least one batch')
  return last
}
