/**
 * Finds the revisions that may be other transactions of the same large edit.
 *
 * The store does not record which revisions belong together, so this is a guess, and the user decides. The transactions of an
 * edit follow each other closely, change different keys of one top-level folder in the same way, and are full, except for the last one. Other clients
 * may write in between.
 */
import { batchChangesMax, txnKeysMax } from './model.ts'

export interface RevisionSummary {
  readonly revision: number
  /** The deepest folder that contains all changed keys. */
  readonly folder: string
  /** The first changed keys. */
  readonly keys: readonly string[]
  readonly count: number
  readonly deletedCount: number
  readonly bytes: number
  /** The period in which the revision was written, in Unix milliseconds. Unbounded if the time is unknown. */
  readonly fromMs: number
  readonly toMs: number
}

/** Longer than the retries of a transaction. */
const gapMsMax = 60_000

/**
 * Returns the revision with its likely other parts, in ascending order.
 * @param list returns the nearest revisions before or after one, the nearest first
 */
export async function findParts<R extends RevisionSummary>(
  own: R,
  requestBytesMax: number,
  list: (side: 'before' | 'after', revision: number) => Promise<readonly R[]>,
): Promise<R[]> {
  // An import fills half of a request, and the keys take more room there than in the store.
  const isFull = ({ count, bytes }: R): boolean =>
    count === txnKeysMax || count === batchChangesMax || bytes >= requestBytesMax / 8
  const mayContinue = (earlier: R, later: R): boolean =>
    isFull(earlier) &&
    (later.count > 1 || isFull(later)) &&
    (isWithinTopFolder(earlier, later) || isWithinTopFolder(later, earlier)) &&
    kindOf(earlier) === kindOf(later) &&
    later.fromMs - earlier.toMs <= gapMsMax &&
    !earlier.keys.some((key) => later.keys.includes(key))
  const parts = [own]
  if (own.count === 1 && !isFull(own)) return parts
  for (const side of ['before', 'after'] as const) {
    for (let end = own, start: R | undefined; end !== start;) {
      start = end
      for (const other of await list(side, start.revision)) {
        if (!(side === 'before' ? mayContinue(other, end) : mayContinue(end, other))) continue
        parts.push(other)
        end = other
      }
    }
  }
  return parts.sort((a, b) => a.revision - b.revision)
}

function isWithinTopFolder(inner: RevisionSummary, outer: RevisionSummary): boolean {
  return inner.folder.startsWith(/^\/?[^/]*/.exec(outer.folder)?.[0] ?? '')
}

function kindOf({ count, deletedCount }: RevisionSummary): 'puts' | 'deletes' | 'both' {
  if (deletedCount === 0) return 'puts'
  return deletedCount === count ? 'deletes' : 'both'
}
