/** Orders the transactions of a revert, so that a size quota does not block a result that fits. */
import { errorMessage } from '../../../base/error-message.ts'
import { errorTable } from '../../../base/errors.ts'
import { ChangeAction, type KeyChangeInit } from '../../../generated/keelson/explorer.ts'
import { type Quota, QuotasService } from '../../../generated/keelson/quota.ts'
import { createBulkWriter } from './bulk-writer.ts'
import type { Session } from './session.ts'

interface Batch {
  readonly changes: readonly KeyChangeInit[]
}

/**
 * Writes batches that are sorted by key. A batch that a size quota rejects waits for the later ones, if their deletes
 * make room for it. Otherwise the revert stops at once, instead of deleting keys whose predecessors it cannot restore.
 */
export async function writeBatches<B extends Batch>(
  session: Session,
  batches: readonly B[],
  send: (batch: B) => Promise<void>,
): Promise<void> {
  const write = createBulkWriter(session)
  const postponed: B[] = []
  for (const [i, batch] of batches.entries()) {
    try {
      await write(() => send(batch))
    } catch (error) {
      if (!errorMessage(error).startsWith(errorTable.QuotaExceeded.text)) throw error
      const { quotas } = await session.call(QuotasService.methods.quotaList, {})
      const fit = (pending: readonly B[]): boolean => quotas.every((quota) => hasRoom(quota, pending))
      // If the batch seems to fit, it was rejected by a quota that this user may not list.
      if (fit([batch]) || !fit([...postponed, ...batches.slice(i)])) throw error
      postponed.push(batch)
    }
  }
  // In reverse, because a member plans a batch again from its first key, and would add pending changes of later keys.
  for (const batch of postponed.reverse()) await write(() => send(batch))
}

function hasRoom({ prefix, limits, usedKeys, usedBytes }: Quota, batches: readonly Batch[]): boolean {
  const changes = batches.flatMap((batch) => batch.changes.filter(({ key }) => key?.startsWith(prefix)))
  if (changes.length === 0) return true
  let [keys, bytes] = [usedKeys, usedBytes]
  for (const { key = '', action, beforeBytes = 0, afterBytes = 0 } of changes) {
    if (action === ChangeAction.SKIP) continue
    const addedKeys = Number(action === ChangeAction.CREATE) - Number(action === ChangeAction.DELETE)
    keys += addedKeys
    bytes += addedKeys * key.length + afterBytes - beforeBytes
  }
  return keys <= (limits?.keys || keys) && bytes <= (limits?.bytes || bytes)
}
