/**
 * Remembers how many keys some ranges had at a revision.
 *
 * Each page of a list reports the number of keys up to the end of its range. Counting them for every page would be
 * quadratic, so a page subtracts the keys that it has passed from the count of the page before it:
 *
 *   count [m, z) = count [k, z) - count [k, m)
 *
 * A committed revision never changes, so no count becomes stale.
 */
import type { KeySpan } from '../index/key-tree.ts'

export interface KnownCount extends KeySpan {
  readonly revision: number
  readonly count: number
}

/** The number of lists that can be in progress. The pages of further lists are counted in full. */
const countsMax = 256
/** Bounds the memory, because a client chooses the ends of a range. */
const keyBytesMax = 2048

export class RecentCounts {
  /** Oldest first. */
  readonly #counts = new Set<KnownCount>()

  /** Returns the smallest known range that contains `span` and shares one of its ends. */
  findEnclosing(span: KeySpan, revision: number): KnownCount | undefined {
    let best: KnownCount | undefined
    for (const known of this.#counts) {
      if (known.revision !== revision || (known.from !== span.from && known.to !== span.to)) continue
      if (contains(known, span) && (best === undefined || contains(best, known))) best = known
    }
    return best
  }

  /** @param replaced the count of the same list's previous page */
  add(known: KnownCount, replaced: KnownCount | undefined): void {
    if (known.from.length + (known.to?.length ?? 0) > keyBytesMax) return
    if (replaced !== undefined) this.#counts.delete(replaced)
    this.#counts.add(known)
    for (const oldest of this.#counts) {
      if (this.#counts.size <= countsMax) return
      this.#counts.delete(oldest)
    }
  }
}

function contains(outer: KeySpan, inner: KeySpan): boolean {
  return outer.from <= inner.from && (outer.to === undefined || (inner.to !== undefined && inner.to <= outer.to))
}
