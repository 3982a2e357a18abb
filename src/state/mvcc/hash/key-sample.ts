/**
 * A bounded sample of keys, by which two stores can be compared without a full scan. Its hash covers only what a client
 * can read, so it depends on neither compaction nor the way in which a store received its rows.
 */
import { createHash, type Hash } from 'node:crypto'
import { RequestError } from '../../../rules/errors.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import type { Engine, Row, ScanOptions } from '../../../storage/engine/engine.ts'
import { parseRevisionKey, revisionKey, revisionRange } from '../../../storage/engine/keyspace.ts'
import { notFound } from '../index/key-index.ts'
import { LoadedRows, type StoreState } from '../state/state.ts'
import type { RowRef } from '../types/requests.ts'
import { decodeRow } from '../types/row.ts'

const rowsPerScan = 64
const bytesPerScan = 256 * 1024
const keyBytesMax = 1024
/** Beyond this total, a key's revisions stand for its value. */
const valueBytesMax = 1024 * 1024
/** The same for `readSample`. It covers a page of the scrub, which can end with one large row. */
const rowValueBytesMax = 4 * 1024 * 1024

export interface KeySample {
  readonly keys: readonly string[]
  readonly withValues: boolean
}

/** A key as of some revision. The numbers are 0 if the key did not exist. */
export interface SampledRow {
  readonly key: string
  readonly modRevision: number
  readonly createRevision: number
  readonly version: number
  /** Covers the lease too. Absent if the value was not requested, is beyond the byte limit, or is damaged. */
  readonly valueHash?: string | undefined
}

export interface SampledRows {
  readonly readRevision: number
  readonly rows: readonly SampledRow[]
}

/** Returns the keys of the rows just before and just after `revision`, and of the newest rows. Each scan stops at damage. */
export async function sampleKeys(engine: Pick<Engine, 'scan'>, revision: number): Promise<string[]> {
  const keys = new Set<string>()
  const scan = async (range: ScanOptions): Promise<void> => {
    let rowCount = 0
    let bytes = 0
    for await (const rows of engine.scan({ ...range, chunkEntries: rowsPerScan })) {
      for (const { value } of rows) keys.add(decodeRow(value).key)
      rowCount += rows.length
      bytes += rows.reduce((sum, { value }) => sum + value.length, 0)
      if (rowCount >= rowsPerScan || bytes >= bytesPerScan) break
    }
  }
  const later = revisionRange(revision + 1)
  for (const range of [{ ...revisionRange(0, revision + 1), reverse: true }, later, { ...later, reverse: true }])
    await scan(range).catch(skipDamage)
  return [...keys].filter((key) => key.length <= keyBytesMax)
}

/** Returns the keys of rows around `revision` that `sampleKeys` misses, because they have not reached the engine. */
export function sampleUnflushedKeys(state: StoreState, revision: number): string[] {
  const keys: string[] = []
  const from = Math.min(revision, state.revision) - rowsPerScan
  state.log.unflushed.visitFrom(from, (_, row) => keys.push(decodeRow(row).key) < 2 * rowsPerScan)
  return keys.filter((key) => key.length <= keyBytesMax)
}

/**
 * Hashes the sample as of `revision`, which the store must have reached. It bypasses the value cache.
 * @throws RequestError Compacted
 */
export async function hashSample(state: StoreState, sample: KeySample, revision: number): Promise<string> {
  if (revision < state.compactRevision) throw new RequestError('Compacted')
  const hash = createHash('sha256')
  const { rows, refs } = lookUp(state, sample, revision, valueBytesMax)
  for (const [position, { modRevision, createRevision, version }] of rows.entries())
    if (version > 0) hash.update(`${position} ${modRevision} ${createRevision} ${version};`)
  const unpin = state.pins.pin(revision)
  for (const row of await readRows(state, [...refs.values()]).finally(unpin)) addValue(hash, row)
  return hash.digest('hex')
}

/** Reads the sample at the readable revision that is nearest to `revision`. It bypasses the value cache. */
export async function readSample(state: StoreState, sample: KeySample, revision: number): Promise<SampledRows> {
  const readRevision = Math.max(state.compactRevision, Math.min(revision, state.revision))
  const { rows, refs } = lookUp(state, sample, readRevision, rowValueBytesMax)
  const unpin = state.pins.pin(readRevision)
  const stored = await readIntactRows(state, [...refs.values()]).finally(unpin)
  const hashes = stored.map((row) => row && hashValue(row))
  const hashOf = new Map([...refs.keys()].map((row, i) => [row, hashes[i]]))
  return { readRevision, rows: rows.map((row) => ({ ...row, valueHash: hashOf.get(row) })) }
}

/**
 * Samples a store at its current revision without an index. A backward scan meets each key's current row first, so the
 * result is exact for the keys that it lists. The scan stops at damage.
 * @throws the damage if it leaves nothing to compare
 */
export async function readNewestRows(engine: Pick<Engine, 'scan'>, withValues: boolean): Promise<SampledRow[]> {
  const newest = new Map<string, SampledRow>()
  let rowCount = 0
  let bytes = 0
  try {
    // Damage fails a whole chunk, so each row is read on its own.
    for await (const rows of engine.scan({ ...revisionRange(0), reverse: true, chunkEntries: 1, chunkBytes: 1 })) {
      for (const stored of rows) {
        const row = toSampledRow(stored, withValues)
        if (!newest.has(row.key) && row.key.length <= keyBytesMax) newest.set(row.key, row)
        bytes += stored.value.length
      }
      rowCount += rows.length
      if (rowCount >= 2 * rowsPerScan || bytes >= rowValueBytesMax) break
    }
  } catch (error) {
    if (rowCount === 0 || !isStateDamage(error)) throw error
  }
  return [...newest.values()]
}

function toSampledRow(row: Row, withValue: boolean): SampledRow {
  const { main, tombstone } = parseRevisionKey(row.key)
  const { key, createRevision, version } = decodeRow(row.value)
  if (tombstone) return { key, modRevision: 0, createRevision: 0, version: 0, valueHash: undefined }
  return { key, modRevision: main, createRevision, version, valueHash: withValue ? hashValue(row.value) : undefined }
}

function hashValue(row: Buffer): string {
  return addValue(createHash('sha256'), row).digest('base64')
}

/** Finds the keys in the index. `refs` locates the rows whose values fit into `bytesMax`. */
function lookUp({ index }: StoreState, sample: KeySample, revision: number, bytesMax: number) {
  const refs = new Map<SampledRow, RowRef>()
  let bytesLeft = sample.withValues ? bytesMax : 0
  const rows = sample.keys.map((key): SampledRow => {
    const slot = index.find(key)
    const record = slot < 0 ? notFound : index.visibleRecordAt(slot, revision)
    if (record === notFound) return { key, modRevision: 0, createRevision: 0, version: 0 }
    const row = {
      key,
      modRevision: index.mainRevisionOf(slot, record),
      createRevision: index.createRevisionOf(slot, record),
      version: index.versionOf(slot, record),
    }
    const bytes = index.rowBytesOf(slot, record)
    if (bytes > bytesLeft) return row
    bytesLeft -= bytes
    refs.set(row, { main: row.modRevision, sub: index.subRevisionOf(slot, record) })
    return row
  })
  return { rows, refs }
}

function addValue(hash: Hash, row: Buffer): Hash {
  const { lease, value } = decodeRow(row)
  return hash.update(`${lease} ${value.length};`).update(value)
}

/** The failed read has already reported the damage. @throws any other error */
function skipDamage(error: unknown): undefined {
  if (!isStateDamage(error)) throw error
}

/** One damaged row fails a whole batch, so the rows are then read one by one. */
async function readIntactRows(state: StoreState, refs: readonly RowRef[]): Promise<(Buffer | undefined)[]> {
  const all = await readRows(state, refs).catch(skipDamage)
  if (all !== undefined) return all
  const rows: (Buffer | undefined)[] = []
  for (const ref of refs) rows.push(await readRows(state, [ref]).then(([row]) => row, skipDamage))
  return rows
}

async function readRows(state: StoreState, refs: readonly RowRef[]): Promise<Buffer[]> {
  if (refs.length === 0) return []
  const none = new LoadedRows()
  const unflushed = refs.map(({ main, sub }) => state.rowInMemory(main, sub, none))
  const stored = await state.engine.getMany(refs.map(({ main, sub }) => revisionKey(main, sub)))
  return refs.map((ref, i) => {
    const row = unflushed[i] ?? stored[i]
    if (row === undefined) throw state.reportLostRow(ref)
    return row
  })
}
