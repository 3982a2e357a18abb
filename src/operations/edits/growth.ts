/** Measures what the transactions of a revert add to the store. */
import { ChangeAction, EditGrowth, type Revert } from '../../generated/keelson/explorer.ts'
import { type KeyspaceReader, newestRecord, notFound, sliceKeys } from '../../state/mvcc/explore/keyspace-reader.ts'
import { measureNextRecord } from '../../state/mvcc/read/history-survey.ts'
import { txnPutCost } from '../../state/mvcc/types/backend-cost.ts'
import type { EditPlan } from './plan.ts'

/** A tombstone's row besides its key. */
const tombstoneBytes = 24
/** A restored row has higher revisions than the old one, which may take more bytes. */
const revisionGrowthBytes = 8

/** Returns the growth by the earlier batches of the revert, and by the one in `plan`. */
export async function measureGrowth(reader: KeyspaceReader, revert: Revert, plan: EditPlan): Promise<EditGrowth> {
  const { index } = reader
  const sum = { ...(revert.earlierGrowth ?? EditGrowth.create()) }
  sum.costBytesMax = Math.max(sum.costBytesMax, txnPutCost(plan.txn))
  for (const [i, { key, action }] of plan.changes.entries()) {
    if (i % sliceKeys === 0) await reader.pause()
    if (action === ChangeAction.SKIP) continue
    const slot = index.find(key)
    const old = index.visibleRecordAt(slot, revert.revision)
    const restoredBytes = old === notFound ? 0 : index.rowBytesOf(slot, old)
    const { memoryBytes, keptMemoryBytes } = measureNextRecord(index, slot, revert.revision)
    sum.rowBytes += old === notFound ? key.length + tombstoneBytes : restoredBytes + revisionGrowthBytes
    sum.currentBytes += restoredBytes - (index.isLive(slot) ? index.rowBytesOf(slot, newestRecord) : 0)
    sum.keys += Number(action === ChangeAction.CREATE) - Number(action === ChangeAction.DELETE)
    sum.changedKeys++
    sum.memoryBytes += memoryBytes
    sum.keptMemoryBytes += keptMemoryBytes
  }
  return sum
}
