/**
 * Decides how much of the memory budget `--compact-to-fit` lets history use once it is no longer recent.
 * Requests get the memory that the data leaves free, so history that filled the budget would block a large list or delete for good.
 *
 * The reserve follows the largest requests over the current keys, and so a small store keeps all the history that fits. Of the
 * budget that the current keys leave free, history gives up at most:
 *
 *   a half           for a request that holds all keys with their values: a list in one piece, or a delete that returns them
 *   three quarters   for a delete of all keys, if that is enough for it
 */
import { deleteHeapBytes } from '../state/request-memory.ts'
import type { Footprint, MemoryBudget } from './memory-budget.ts'

/** A store without its history. */
export interface CurrentData {
  readonly footprint: Footprint
  readonly rowBytes: number
  /** The most heap that a copy of one key takes. */
  readonly keyBytes: number
  readonly watcherBytes: number
}

/** Returns the usage of the memory budget up to which history may grow. */
export function findMemoryCapacity(budget: MemoryBudget, data: CurrentData): number {
  const { footprint, rowBytes, keyBytes, watcherBytes } = data
  const current = budget.usage(footprint)
  if (current >= 1) return 1
  const usageWith = (historyShare: number): number => current + historyShare * (1 - current)
  const deleteBytes = (prevKv: boolean): number =>
    Math.min(
      deleteHeapBytes({ key: '\0', rangeEnd: '\0', prevKv }, () => footprint.keys, keyBytes),
      budget.requestHeapBytes(footprint, watcherBytes),
    )
  const forValues = budget.usageThatLeaves(deleteBytes(true) + rowBytes + watcherBytes)
  const forDelete = budget.usageThatLeaves(deleteBytes(false) + watcherBytes)
  return Math.min(1, Math.max(forValues, usageWith(1 / 2)), forDelete >= usageWith(1 / 4) ? forDelete : 1)
}
