/** Orders the transactions of a large edit, so that a size quota does not block a result that fits. */
import { Action, type Change, failedWith, type SizeQuota } from './model.ts'

interface BatchWriter<B> {
  changesOf(batch: B): readonly Change[]
  listQuotas(): Promise<readonly SizeQuota[]>
  write(batch: B): Promise<unknown>
}

/**
 * Writes batches that are sorted by key. A batch that a size quota rejects waits for the later ones, if their deletes
 * make room for it. Otherwise the edit stops at once, instead of deleting keys whose predecessors it cannot restore.
 * Only the final usage is checked, so with several tight limits a postponed batch can be rejected again.
 */
export async function writeWithinQuotas<B>(batches: readonly B[], writer: BatchWriter<B>): Promise<void> {
  const postponed: B[] = []
  for (const [i, batch] of batches.entries()) {
    try {
      await writer.write(batch)
    } catch (error) {
      if (!failedWith(error, 'QuotaExceeded')) throw error
      const quotas = await writer.listQuotas()
      const fit = (pending: readonly B[]): boolean => {
        const changes = pending.flatMap((each) => writer.changesOf(each))
        return quotas.every((quota) => hasRoom(quota, changes))
      }
      // If the batch seems to fit, it was rejected by a quota that this user may not list.
      if (fit([batch]) || !fit([...postponed, ...batches.slice(i)])) throw error
      postponed.push(batch)
    }
  }
  // In reverse, because a member plans a batch again from its first key, and would add pending changes of later keys.
  for (const batch of postponed.reverse()) await writer.write(batch)
}

function hasRoom({ prefix, limits, usedKeys, usedBytes }: SizeQuota, allChanges: readonly Change[]): boolean {
  const changes = allChanges.filter(({ key }) => key.startsWith(prefix))
  if (changes.length === 0) return true
  let keys = usedKeys
  let bytes = usedBytes
  for (const { key, action, beforeBytes, afterBytes } of changes) {
    const addedKeys = Number(action === Action.Create) - Number(action === Action.Delete)
    keys += addedKeys
    bytes += addedKeys * key.length + afterBytes - beforeBytes
  }
  return keys <= (limits?.keys || keys) && bytes <= (limits?.bytes || bytes)
}
