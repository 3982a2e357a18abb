/**
 * RangeStream: returns one range in chunks, so that neither side holds a large result in memory.
 *
 * The number of keys per chunk adapts to the size of the previous chunk. It doubles if that was below half the target,
 * and halves if it was above twice the target (as in etcd 3.7). Large values may follow small ones, so a chunk also ends
 * at a size that the index knows before any value is read.
 *
 * The revision is pinned only while a chunk is read, so a slow client cannot delay a compaction.
 */
import { RequestError } from '../../base/errors.ts'
import { runSteps } from './client-reads.ts'
import { type FoundKey, fillValues } from './found-key.ts'
import { detachKv, type KeyValue } from './key-value.ts'
import type { RangeExecution } from './range.ts'
import { encodedKeyValueBytes, resultKeyHeapBytes } from './range-size.ts'
import type { RangeResult, ReadControl } from './requests.ts'
import { sumKvBytes } from './result-size.ts'
import { LoadedRows, type StoreState } from './state.ts'
import { type Steps, yieldOnly } from './steps.ts'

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
  const reader = new ChunkReader(state, run, control)
  if (run.needsSort) await whilePinned(state, run.at, () => reader.sort())
  for (let keysMax = firstKeys; !reader.isFinished; ) {
    state.stats.ranges++
    const chunk = await whilePinned(state, run.at, () => reader.read(keysMax))
    const bytes = sumKvBytes(chunk.kvs)
    if (bytes < targetBytes / 2 && chunk.kvs.length === keysMax) keysMax *= 2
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

class ChunkReader {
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

  async read(keysMax: number): Promise<RangeResult> {
    const run = this.#run
    const { keys, bytes } = await this.#runSteps(this.#findKeys(keysMax))
    if (!run.needsSort) await this.#control?.reserve(bytes)
    const kvs = run.keysOnly ? keys : await this.#runSteps(this.#readValues(keys))
    if (!this.isFinished) return { revision: 0, kvs, more: false, count: 0 }
    return { revision: run.current, kvs, more: this.#foundKeys > run.limit, count: run.count }
  }

  /** The scan continues beyond the limit, because it may be counting the keys. */
  *#findKeys(keysMax: number): Steps<{ readonly keys: readonly FoundKey[]; readonly bytes: number }> {
    const keys: FoundKey[] = []
    let bytes = 0
    for (;;) {
      if (this.#nextKey !== undefined) {
        if (keys.length >= keysMax || bytes >= chunkBytes) return { keys, bytes }
        keys.push(this.#nextKey)
        bytes += resultKeyHeapBytes + encodedKeyValueBytes(this.#nextKey, this.#run.keysOnly)
        this.#nextKey = undefined
      }
      const { value: key, done } = this.#keys.next()
      if (done === true) break
      if (key === undefined) yield yieldOnly
      else if (++this.#foundKeys <= this.#run.limit) this.#nextKey = key
    }
    this.isFinished = true
    return { keys, bytes }
  }

  *#readValues(keys: readonly FoundKey[]): Steps<readonly KeyValue[]> {
    const fill = () => fillValues(keys, this.#state, this.#loaded)
    for (let missing = fill(); missing.length > 0; missing = fill()) yield missing
    this.#loaded.clear()
    const kvs = keys.map(detachKv)
    for (const key of keys) key.dropValue()
    return kvs
  }

  #runSteps<T>(steps: Steps<T>): Promise<T> {
    return runSteps(this.#state, steps, this.#loaded, this.#control)
  }
}
