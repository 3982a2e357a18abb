/** Plans the key-values of ranges, and reads them batch by batch. */
import { assert, defined } from '../../../base/assert.ts'
import { LoadedRows, type StoreState } from '../state/state.ts'
import type { KeyValue } from '../types/key-value.ts'
import type { ItemBytes, KeyRow, RowRef } from '../types/requests.ts'
import { keyRowBytes } from '../types/row.ts'
import { type RowBatch, RowPlan } from '../types/row-plan.ts'
import type { Steps } from '../types/steps.ts'
import type { FoundKey } from './found-key.ts'
import { fillLeases } from './past-leases.ts'
import type { RangeExecution } from './range.ts'
import { type RangeSize, resultKeyHeapBytes, returnedRowBytes } from './range-size.ts'

const noRows = new LoadedRows()

/** A range whose `keys` have not been taken yet. */
export interface MeasuredRange {
  readonly run: RangeExecution
  readonly size: RangeSize
}

export function oldestRevision(runs: readonly RangeExecution[]): number {
  return runs.reduce((oldest, run) => Math.min(oldest, run.revisionToPin), Number.MAX_SAFE_INTEGER)
}

/** @param ranges each returns at least one key, at a revision that the caller still has pinned */
export function planRanges(state: StoreState, ranges: readonly MeasuredRange[], itemBytes: ItemBytes): RowPlan<KeyRow> {
  const cursors = ranges.map(({ run, size }) => ({ keys: run.keys(), keysOnly: run.keysOnly, left: size.returned }))
  let unfinished: KeyBatch | undefined
  return new RowPlan(state.pins, oldestRevision(ranges.map(({ run }) => run)), {
    lists: ranges.map(({ size }) => ({ count: size.returned, encodedBytes: size.encodedBytes })),
    memoryBytes: ranges.reduce((sum, { size }) => sum + size.memoryBytes, 0),
    nextBatch(memoryBytes) {
      const cursor = defined(cursors[0], 'a plan has another batch')
      const batch = unfinished ?? new KeyBatch(state, cursor.keysOnly, itemBytes)
      unfinished = batch
      for (; cursor.left > 0 && batch.memoryBytes < memoryBytes; cursor.left--) {
        const { value: key, done } = cursor.keys.next()
        assert(done !== true, 'a pinned revision keeps its keys', cursor.left)
        if (key === undefined) return undefined
        batch.add(key)
      }
      if (cursor.left === 0) cursors.shift()
      unfinished = undefined
      return batch
    },
  })
}

export class KeyBatch implements RowBatch<KeyRow> {
  encodedBytes = 0
  memoryBytes = 0
  readonly #keys: FoundKey[] = []
  readonly #state: StoreState
  readonly #keysOnly: boolean
  readonly #itemBytes: ItemBytes

  constructor(state: StoreState, keysOnly: boolean, itemBytes: ItemBytes) {
    this.#state = state
    this.#keysOnly = keysOnly
    this.#itemBytes = itemBytes
  }

  get count(): number {
    return this.#keys.length
  }

  add(key: FoundKey): void {
    this.#keys.push(key)
    const bytes = this.#itemBytes(returnedRowBytes(key, this.#keysOnly))
    this.encodedBytes += bytes
    this.memoryBytes += bytes + resultKeyHeapBytes
  }

  read(): readonly KeyRow[] | Promise<readonly KeyRow[]> {
    if (this.#keysOnly) return this.#lacksLeases ? this.#readLeases() : this.#keys
    const missing: RowRef[] = []
    const inMemory = this.#keys.map((key) => {
      const kv = this.#readFromMemory(key)
      if (kv === undefined) missing.push({ main: key.modRevision, sub: key.sub })
      return kv
    })
    return missing.length === 0 ? (inMemory as KeyValue[]) : this.#addStoredRows(inMemory, missing)
  }

  /** Makes `encodedBytes` final. */
  *fillLeases(loaded: LoadedRows): Steps<void> {
    if (!this.#lacksLeases) return
    yield* fillLeases(this.#keys, this.count, this.#state, loaded)
    this.encodedBytes = this.#keys.reduce((sum, key) => sum + this.#itemBytes(returnedRowBytes(key, true)), 0)
  }

  get #lacksLeases(): boolean {
    return this.#keysOnly && this.#keys.some((key) => key.lacksLease)
  }

  async #readLeases(): Promise<readonly KeyRow[]> {
    const loaded = new LoadedRows()
    for (const missing of this.fillLeases(loaded)) await this.#state.load(missing, loaded)
    return this.#keys
  }

  /** The key may outlive the batch, so it must not keep its value. */
  #readFromMemory(found: FoundKey): KeyValue | undefined {
    if (found.fill(this.#state, noRows) !== undefined) return undefined
    const { key, createRevision, modRevision, version, value, lease } = found
    const kv = { key, createRevision, modRevision, version, value, lease }
    found.dropValue()
    // A row from a restored snapshot may be longer than its shortest encoding, for example with an empty value field.
    return keyRowBytes(kv) === returnedRowBytes(found, false) ? kv : undefined
  }

  async #addStoredRows(inMemory: readonly (KeyValue | undefined)[], missing: readonly RowRef[]): Promise<KeyRow[]> {
    const stored = await this.#state.readRows(missing, true)
    let next = 0
    return this.#keys.map((key, i) => {
      const kv = inMemory[i]
      if (kv !== undefined) return kv
      const row = stored[next++] as Buffer
      const bytes = returnedRowBytes(key, false)
      if (row.length === bytes) return row
      throw new Error(
        `a row of revision ${key.modRevision} has ${row.length} bytes, but the key index expects ${bytes}`,
      )
    })
  }
}
