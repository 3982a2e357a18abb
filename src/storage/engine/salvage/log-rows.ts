/**
 * Reads the writes in RocksDB's logs (`rocksdb/files/log.ts`), also those after damage.
 *
 *   batch    | sequence number u64le | number of changes u32le | change ... |
 *   change   | type u8: 0 deletion, 1 value | length, key | length, sealed row, unless it is a deletion |
 */
import { FieldReader } from '../rocksdb/files/coding.ts'
import { readLog } from '../rocksdb/files/log.ts'
import type { RowVersion } from './source.ts'
import { openRow } from './table-rows.ts'

const batchHeaderBytes = 12

export interface LogRows {
  /** Sorted by key, then newest first. */
  readonly rows: readonly RowVersion[]
  /** The sequence numbers [from, to) that are missing before an intact batch. The first gap starts at 0. */
  readonly gaps: readonly { readonly from: number; readonly to: number; readonly what: string }[]
  readonly warnings: readonly string[]
}

/** @param logs the contents by name, oldest first */
export function readLogRows(logs: ReadonlyMap<string, Buffer>): LogRows {
  const rows: RowVersion[] = []
  const gaps: LogRows['gaps'][number][] = []
  const warnings: string[] = []
  let next = 0
  for (const [name, bytes] of logs) {
    let intactEnd = 0
    for (let at = 0; at < bytes.length;) {
      const { records, end } = readLog(bytes, at)
      for (const { offset, data } of records) {
        const batch = decodeBatch(data)
        const first = batch?.[0]?.sequence
        if (batch === undefined || first === undefined || first < next) continue
        if (first > next) gaps.push({ from: next, to: first, what: `${name} lacks writes before byte ${offset}` })
        for (const row of batch) rows.push(row)
        next = first + batch.length
        intactEnd = end
      }
      at = end + 1
    }
    if (intactEnd < bytes.length) warnings.push(`${name} is damaged or incomplete from byte ${intactEnd} on`)
  }
  return { rows: rows.sort(compareVersions), gaps, warnings }
}

export function compareVersions(a: RowVersion, b: RowVersion): number {
  return a.key.compare(b.key) || b.sequence - a.sequence
}

/** Returns undefined if a row fails its checksum. */
function decodeBatch(batch: Buffer): RowVersion[] | undefined {
  const rows: RowVersion[] = []
  for (const fields = new FieldReader(batch.subarray(batchHeaderBytes)); fields.bytesLeft > 0;) {
    const sequence = batch.readUIntLE(0, 6) + rows.length
    const type = fields.byte()
    const key = fields.lengthPrefixed()
    const row = type === 0 ? { key, value: undefined, sequence } : openRow(fields.lengthPrefixed(), sequence)
    if (row === undefined) return undefined
    rows.push(row)
  }
  return rows
}
