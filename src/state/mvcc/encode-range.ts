/**
 * Encodes the keys of a range as the `kvs` field of a RangeResponse. A row is stored in the encoding of a KeyValue, so a
 * row from the storage engine, which has verified its checksum, is copied without being decoded.
 *
 *   | 0x12 | length varint | row |   for each key
 */
import type { FoundKey } from './found-key.ts'
import { encodedKeyValueBytes } from './range-size.ts'
import type { RowRef } from './requests.ts'
import { writeRow } from './row.ts'
import { LoadedRows, type StoreState } from './state.ts'
import { writeVarint } from './varint.ts'

const tagKvs = 0x12
const noRows = new LoadedRows()

interface MissingRow extends RowRef {
  /** The row's position in the output. */
  readonly start: number
  readonly end: number
}

/**
 * Writes the keys to the start of `into`, and keeps no reference to a value. The caller must have pinned their revision.
 * @returns undefined if all values were in memory, or else the read of the others, which may fail with a StorageError
 */
export function encodeRange(
  state: StoreState,
  keys: readonly FoundKey[],
  keysOnly: boolean,
  into: Buffer,
): Promise<void> | undefined {
  const missing = writeKeysInMemory(state, keys, keysOnly, into)
  return missing.length === 0 ? undefined : writeStoredRows(state, missing, into)
}

async function writeStoredRows(state: StoreState, missing: readonly MissingRow[], into: Buffer): Promise<void> {
  const rows = await state.readRows(missing, true)
  for (let i = 0; i < missing.length; i++) {
    const { main, start, end } = missing[i] as MissingRow
    const row = rows[i] as Buffer
    if (row.length !== end - start)
      throw new Error(`a row of revision ${main} has ${row.length} bytes, but the key index expects ${end - start}`)
    into.set(row, start)
  }
}

/** Leaves a gap for each row that must be read from the storage engine. */
function writeKeysInMemory(
  state: StoreState,
  keys: readonly FoundKey[],
  keysOnly: boolean,
  into: Buffer,
): readonly MissingRow[] {
  const missing: MissingRow[] = []
  let end = 0
  for (const key of keys) {
    const bytes = encodedKeyValueBytes(key, keysOnly)
    into[end] = tagKvs
    const start = writeVarint(into, end + 1, bytes)
    end = start + bytes
    const isInMemory = keysOnly || key.fill(state, noRows) === undefined
    // A row from a restored snapshot may be longer than its shortest encoding, for example with an empty value field.
    if (!isInMemory || writeKey(into, start, key) !== end)
      missing.push({ main: key.modRevision, sub: key.sub, start, end })
    key.dropValue()
  }
  return missing
}

function writeKey(into: Buffer, start: number, found: FoundKey): number {
  const { key, createRevision, modRevision, version, value, lease } = found
  return writeRow(into, start, key, createRevision, modRevision, version, value, lease)
}
