/** A test state whose rows and row count are fully determined by its applied index. */
import assert from 'node:assert/strict'
import { appliedKey, countRows, encodeApplied, RowCounter, readApplied, verifyRowCounts } from './applied.ts'
import type { Engine, WriteOp } from './engine.ts'
import { parseRevisionKey, revisionKey, revisionRange } from './keyspace.ts'

export const rowsPerBatch = 50

/** Builds the batch for one entry: new rows and the applied record that counts them. */
export function batchOf(index: number): WriteOp[] {
  const first = (index - 1) * rowsPerBatch + 1
  const rows = Array.from({ length: rowsPerBatch }, (_, i) => ({
    key: revisionKey(first + i, 0),
    value: rowValue(first + i),
  }))
  const counts = new RowCounter()
  counts.add('revisions', index * rowsPerBatch)
  const applied = { index, term: 1, confState: Buffer.alloc(0), rows: counts.toRowCounts() }
  return [...rows, { key: appliedKey, value: encodeApplied(applied) }]
}

function rowValue(revision: number): Buffer {
  return Buffer.alloc(100, `value of ${revision} `)
}

/**
 * Verifies the row counts against the applied record, as startup does. Returns the applied index, or 0 for an empty
 * engine.
 */
export async function verifiedIndex(engine: Engine): Promise<number> {
  const applied = await readApplied(engine)
  verifyRowCounts(applied?.rows ?? [], await countRows(engine), engine.directory)
  return applied?.index ?? 0
}

/** Scans all rows and checks their content and order. Returns the number of rows. */
export async function scanChecked(engine: Engine): Promise<number> {
  let rows = 0
  let last = 0
  for await (const chunk of engine.scan(revisionRange(1))) {
    for (const { key, value } of chunk) {
      const { main } = parseRevisionKey(key)
      assert.ok(value.equals(rowValue(main)), `revision ${main}`)
      assert.ok(main > last, `revision ${main} after ${last}`)
      last = main
      rows++
    }
  }
  return rows
}
