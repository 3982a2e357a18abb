/**
 * RangeStream: returns one range in chunks, so that neither side holds a large result in memory.
 *
 * The number of keys per chunk adapts to the size of the previous chunk. It doubles if that was below half the target,
 * and halves if it was above twice the target (as in etcd 3.7). Large values may follow small ones, so a chunk also ends
 * at a size that the index knows before any value is read.
 *
 * Each chunk is a plan of its own, with one batch. The revision is not pinned between them,
 * so a slow client cannot delay a compaction.
 */
import { RequestError } from '../../../rules/errors.ts'
import { LoadedRows, type StoreState } from '../state/state.ts'
import { placeholderKv } from '../types/key-value.ts'
import type { RangeResult, ReadControl } from '../types/requests.ts'
import { RowPlan } from '../types/row-plan.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'
import { runSteps } from './client-reads.ts'
import type { FoundKey } from './found-key.ts'
import type { RangeExecution } from './range.ts'
import { KeyBatch } from './range-plan.ts'
import { bareRowBytes } from './range-size.ts'

const firstKeys = 10
/** A chunk takes no further key once it needs this much memory. */
const chunkBytes = 256 * 1024

export interface StreamOptions {
  readonly targetBytes: number
  /** The caller releases its reservation when the stream closes. */
  readonly control?: ReadControl | undefined
}

export async function* streamRange(
  state: StoreState,
  run: RangeExecution,
  { targetBytes, control }: StreamOptions,
): AsyncGenerator<RangeResult, void, undefined> {
  const planner = new ChunkPlanner(state, run, control)
  if (run.needsSort) await whilePinned(state, run.at, () => planner.sort())
  for (let keysMax = firstKeys; !planner.isFinished;) {
    state.stats.ranges++
    const chunk = await whilePinned(state, run.at, () => planner.plan(keysMax))
    const { count = 0, encodedBytes: bytes = 0 } = chunk.deferred?.rows.lists[0] ?? {}
    if (bytes < targetBytes / 2 && count === keysMax) keysMax *= 2
    else if (bytes > targetBytes * 2) keysMax = Math.max(1, Math.floor(keysMax / 2))
    yield chunk
  }
}

async function whilePinned<T>(state: StoreState, revision: number, read: () => Promise<T>): Promise<T> {
  if (revision < state.compactRevision) throw new RequestError('Compacted')
  const unpin = state.pins.pin(revision)
  try {
    return await read()
  } finally {
    unpin()
  }
}

class ChunkPlanner {
  isFinished = false
  readonly #state: StoreState
  readonly #run: RangeExecution
  readonly #control: ReadControl | undefined
  readonly #loaded = new LoadedRows()
  readonly #keys: ReturnType<RangeExecution['keys']>
  /** The first key of the next chunk. */
  #nextKey: FoundKey | undefined
  #foundKeys = 0

  constructor(state: StoreState, run: RangeExecution, control: ReadControl | undefined) {
    this.#state = state
    this.#run = run
    this.#control = control
    this.#keys = run.keys()
  }

  /** The sorted keys stay in memory. A read that holds memory must not wait for more, so this reserves a chunk too. */
  async sort(): Promise<void> {
    const size = await this.#runSteps(this.#run.restart().measure())
    const sendingBytes = Math.min(size.memoryBytes, chunkBytes + size.largestBytes)
    await this.#control?.reserve(size.sortMemoryBytes + sendingBytes)
    const sorted = await this.#runSteps(this.#run.sortKeys(this.#loaded))
    this.#control?.hold(sorted.keysMemoryBytes + sendingBytes)
  }

  async plan(keysMax: number): Promise<RangeResult> {
    const run = this.#run
    const batch = await this.#runSteps(this.#findKeys(keysMax))
    if (run.keysOnly) await this.#runSteps(batch.fillLeases(this.#loaded))
    const { memoryBytes } = batch
    if (!run.needsSort) await this.#control?.reserve(memoryBytes, 'plan')
    const summary = this.isFinished
      ? { revision: run.current, more: this.#foundKeys > run.limit, count: run.count }
      : { revision: 0, more: false, count: 0 }
    if (batch.count === 0) return { ...summary, kvs: [] }
    const deferred = new RowPlan(this.#state.pins, run.at, { lists: [batch], memoryBytes, nextBatch: () => batch })
    return { ...summary, kvs: [placeholderKv], deferred }
  }

  /** The scan continues beyond the limit, because it may be counting the keys. */
  *#findKeys(keysMax: number): Steps<KeyBatch> {
    const batch = new KeyBatch(this.#state, this.#run.keysOnly, bareRowBytes)
    for (;;) {
      if (this.#nextKey !== undefined) {
        if (batch.count >= keysMax || batch.memoryBytes >= chunkBytes) return batch
        batch.add(this.#nextKey)
        this.#nextKey = undefined
      }
      const { value: key, done } = this.#keys.next()
      if (done === true) break
      if (key === undefined) yield yieldOnly
      else if (++this.#foundKeys <= this.#run.limit) this.#nextKey = key
    }
    this.isFinished = true
    return batch
  }

  #runSteps<T>(steps: Steps<T>): Promise<T> {
    return runSteps(this.#state, steps, this.#loaded, this.#control)
  }
}
