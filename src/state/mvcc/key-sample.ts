/**
 * A bounded sample of keys, by which two stores can be compared without a full scan. Its hash covers only what a client
 * can read, so it depends on neither compaction nor the way in which a store received its rows.
 */
import { createHash } from 'node:crypto'
import { RequestError } from '../../base/errors.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { revisionKey, revisionRange } from '../../storage/engine/keyspace.ts'
import { notFound } from './key-index.ts'
import type { RowRef } from './requests.ts'
import { decodeRow } from './row.ts'
import { LoadedRows, type StoreState } from './state.ts'

const rowsPerScan = 64
const bytesPerScan = 256 * 1024
const keyBytesMax = 1024
/** Beyond this total, a key's revisions stand for its value. */
const valueBytesMax = 1024 * 1024

export interface KeySample {
  readonly keys: readonly string[]
  readonly withValues: boolean
}

/** Returns the keys of the rows just before and just after `revision`, and of the newest rows. */
export async function sampleKeys(engine: Pick<Engine, 'scan'>, revision: number): Promise<string[]> {
  const keys = new Set<string>()
  const later = revisionRange(revision + 1)
  for (const range of [{ ...revisionRange(0, revision + 1), reverse: true }, later, { ...later, reverse: true }]) {
    let rowCount = 0
    let bytes = 0
    for await (const rows of engine.scan({ ...range, chunkEntries: rowsPerScan })) {
      for (const { value } of rows) keys.add(decodeRow(value).key)
      rowCount += rows.length
      bytes += rows.reduce((sum, { value }) => sum + value.length, 0)
      if (rowCount >= rowsPerScan || bytes >= bytesPerScan) break
    }
  }
  return [...keys].filter((key) => key.length <= keyBytesMax)
}

/**
 * Hashes the sample as of `revision`, which the store must have reached. It bypasses the value cache.
 * @throws RequestError Compacted
 */
export async function hashSample(state: StoreState, sample: KeySample, revision: number): Promise<string> {
  if (revision < state.compactRevision) throw new RequestError('Compacted')
  const { index } = state
  const hash = createHash('sha256')
  const refs: RowRef[] = []
  let bytesLeft = sample.withValues ? valueBytesMax : 0
  for (const [position, key] of sample.keys.entries()) {
    const slot = index.find(key)
    const record = slot < 0 ? notFound : index.visibleRecordAt(slot, revision)
    if (record === notFound) continue
    const main = index.mainRevisionOf(slot, record)
    hash.update(`${position} ${main} ${index.createRevisionOf(slot, record)} ${index.versionOf(slot, record)};`)
    const bytes = index.rowBytesOf(slot, record)
    if (bytes > bytesLeft) continue
    bytesLeft -= bytes
    refs.push({ main, sub: index.subRevisionOf(slot, record) })
  }
  const unpin = state.pins.pin(revision)
  try {
    for (const { lease, value } of (await readRows(state, refs)).map(decodeRow))
      hash.update(`${lease} ${value.length};`).update(value)
  } finally {
    unpin()
  }
  return hash.digest('hex')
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
