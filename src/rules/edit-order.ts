/** Orders the transactions of a large edit, so that a size quota does not block a result that fits. */
import { errorMessage } from '../base/error-message.ts'
import { errorTable } from './errors.ts'

export interface SizeChange {
  readonly key: string
  /** The name of a `ChangeAction`. */
  readonly action: string | undefined
  readonly beforeBytes: number
  readonly afterBytes: number
}

export interface SizeQuota {
  readonly prefix: string
  /** A limit of 0 means no limit. */
  readonly limits?: { readonly keys: number; readonly bytes: number } | undefined
  readonly usedKeys: number
  readonly usedBytes: number
}

export interface BatchWriter<B> {
  changesOf(batch: B): readonly SizeChange[]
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
      if (!isQuotaExceeded(error)) throw error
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

/** True if a size quota has rejected a write. The console has only the error's text. */
export function isQuotaExceeded(error: unknown): boolean {
  return errorMessage(error).startsWith(errorTable.QuotaExceeded.text)
}

function hasRoom({ prefix, limits, usedKeys, usedBytes }: SizeQuota, allChanges: readonly SizeChange[]): boolean {
  const changes = allChanges.filter(({ key }) => key.startsWith(prefix))
  if (changes.length === 0) return true
  let keys = usedKeys
  let bytes = usedBytes
  for (const { key, action, beforeBytes, afterBytes } of changes) {
    if (action === 'SKIP') continue
    const addedKeys = Number(action === 'CREATE') - Number(action === 'DELETE')
    keys += addedKeys
    bytes += addedKeys * key.length + afterBytes - beforeBytes
  }
  return keys <= (limits?.keys || keys) && bytes <= (limits?.bytes || bytes)
}
