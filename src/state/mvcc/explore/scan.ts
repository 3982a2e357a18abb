/**
 * Scans every key under a prefix, with its value, exactly once and in the cheapest order: values in memory first, then
 * values on disk. The storage engine orders rows by revision, so a large set is read with one full scan and a small set
 * with point lookups.
 */
import type { Row } from '../../../storage/engine/engine.ts'
import { parseRevisionKey, revisionRange } from '../../../storage/engine/keyspace.ts'
import { newestRecord, notFound } from '../index/key-index.ts'
import { emptyValue, type KeyValue } from '../types/key-value.ts'
import { decodeRow } from '../types/row.ts'
import { KeyValueBatch } from './batch.ts'
import { type KeyspaceReader, listBytesMax, prefixSpan, sliceKeys } from './keyspace-reader.ts'
import { RevisionSet } from './revision-set.ts'

export interface ScanQuery {
  readonly prefix: string
  /** If false, every value is empty. */
  readonly values: boolean
  readonly deleted: boolean
}

/** One point lookup costs about as much as scanning this many rows. */
const scannedRowsPerLookup = 4
/** About 0.25 ms of work with small rows. Chunks this small delay writes so little that the scan needs no backoff. */
const chunkBytes = 16 * 1024
/** Yielding matters only for the memory engine: each RocksDB chunk already arrives in its own event loop iteration. */
const chunksPerYield = 4

/** Batches are double-buffered: batch N stays valid until the caller requests batch N + 2. */
export function scan(reader: KeyspaceReader, query: ScanQuery): AsyncGenerator<KeyValueBatch> {
  return new Scan(reader, query).batches()
}

class Scan {
  readonly #reader: KeyspaceReader
  readonly #query: ScanQuery
  /** Indexed by key slot: 1 if the key's value is not in memory. */
  readonly #onDisk: Uint8Array
  readonly #rowsOnDisk = new RevisionSet()
  #onDiskBytes = 0
  #batch = new KeyValueBatch()
  #spare = new KeyValueBatch()

  constructor(reader: KeyspaceReader, query: ScanQuery) {
    this.#reader = reader
    this.#query = query
    this.#onDisk = new Uint8Array(reader.index.slots.highWaterMark)
  }

  async *batches(): AsyncGenerator<KeyValueBatch> {
    const reader = this.#reader
    yield* this.#fill(reader.slicesInAnyOrder(prefixSpan(this.#query.prefix)), (slot) => this.#addSlot(slot))
    if (this.#onDiskBytes * scannedRowsPerLookup > reader.index.rowBytes) {
      yield* this.#fill(allRows(reader), (row) => this.#addRow(row))
    } else {
      yield* this.#fill(readByPointLookup(reader, this.#onDisk), (kv) =>
        this.#batch.add(kv.key, kv.value, kv.modRevision, false),
      )
    }
    if (this.#batch.count > 0) yield this.#batch
  }

  async *#fill<T>(slices: AsyncIterable<readonly T[]>, add: (item: T) => void): AsyncGenerator<KeyValueBatch> {
    for await (const slice of slices) {
      for (let i = 0; i < slice.length; i++) {
        add(slice[i] as T)
        if (!this.#batch.isFull) continue
        const full = this.#batch
        yield full
        await this.#reader.yieldOneIteration()
        this.#batch = this.#spare
        this.#batch.clear()
        this.#spare = full
      }
    }
  }

  #addSlot(slot: number): void {
    const reader = this.#reader
    const { index } = reader
    const record = reader.recordAt(slot, reader.revision)
    if (record === notFound) return
    const deleted = index.versionOf(slot, record) === 0
    if (deleted && !this.#query.deleted) return
    const value = !deleted && this.#query.values ? valueInMemory(reader, slot, record) : emptyValue
    if (value === undefined) {
      this.#onDisk[slot] = 1
      this.#rowsOnDisk.add(index.mainRevisionOf(slot, record), index.subRevisionOf(slot, record))
      this.#onDiskBytes += index.rowBytesOf(slot, record)
    } else this.#batch.add(index.slots.keyOf(slot), value, index.mainRevisionOf(slot, record), deleted)
  }

  #addRow({ key, value }: Row): void {
    const { main, sub } = parseRevisionKey(key)
    if (this.#rowsOnDisk.has(main, sub)) this.#batch.addRow(value)
  }
}

function valueInMemory({ index, state }: KeyspaceReader, slot: number, record: number): Buffer | undefined {
  const cached = record === newestRecord ? state.cache.peek(slot) : undefined
  const main = index.mainRevisionOf(slot, record)
  if (cached !== undefined || main <= state.log.flushedRevision) return cached
  const row = state.log.unflushed.get(main, index.subRevisionOf(slot, record))
  return row && decodeRow(row).value
}

async function* allRows(reader: KeyspaceReader): AsyncGenerator<readonly Row[]> {
  const range = revisionRange(0, reader.revision + 1)
  await reader.pause()
  let chunks = 0
  for await (const rows of reader.state.engine.scan({ ...range, chunkEntries: sliceKeys, chunkBytes })) {
    if (++chunks % chunksPerYield === 0) await reader.yieldOneIteration()
    else reader.throwIfCancelledOrCompacted()
    yield rows
  }
  reader.throwIfCancelledOrCompacted()
}

async function* readByPointLookup(reader: KeyspaceReader, marks: Uint8Array): AsyncGenerator<readonly KeyValue[]> {
  const { index, revision } = reader
  for (let slot = marks.indexOf(1); slot >= 0;) {
    await reader.pause()
    const keys: string[] = []
    for (let bytes = 0; slot >= 0 && bytes < listBytesMax && keys.length < sliceKeys / scannedRowsPerLookup;) {
      keys.push(index.slots.keyOf(slot))
      bytes += index.rowBytesOf(slot, index.recordAt(slot, revision))
      slot = marks.indexOf(1, slot + 1)
    }
    yield (await Promise.all(keys.map((key) => reader.get(key)))).filter((kv) => kv !== undefined)
  }
}
