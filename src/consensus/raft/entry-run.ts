/** Consecutive entries in memory. They follow `base`, a truncated entry whose term is still known. */

import { assert } from '../../base/assert.ts'
import { lastOf } from '../../base/last-of.ts'
import { countFitting, type Entry, type EntryId, type Index, noEntries, type Term } from './entry.ts'

export class EntryRun {
  #base: EntryId
  /** Position 0 holds index `#origin`. Truncated positions are cleared at once, and reclaimed when they are the majority. */
  #items: (Entry | undefined)[] = []
  #origin: Index
  /** A leader passes the same entries to its disk and to each follower. */
  #lastRead: readonly Entry[] = noEntries

  constructor({ index, term }: EntryId) {
    this.#base = { index, term }
    this.#origin = index + 1
  }

  get base(): EntryId {
    return this.#base
  }

  /** That of `base` if there are no entries. */
  get lastIndex(): Index {
    return this.#origin + this.#items.length - 1
  }

  at(index: Index): Entry | undefined {
    return index > this.#base.index ? this.#items[index - this.#origin] : undefined
  }

  term(index: Index): Term | undefined {
    return index === this.#base.index ? this.#base.term : this.at(index)?.term
  }

  /** Returns the entries from `first` to `last` that fit in `bytesMax`, and at least one if the range has any. */
  read(first: Index, last: Index, bytesMax = Number.POSITIVE_INFINITY): readonly Entry[] {
    if (first > last) return noEntries
    assert(first > this.#base.index && last <= this.lastIndex, 'a read lies within the log', first, last)
    const items = this.#items as readonly Entry[]
    const start = first - this.#origin
    const count = countFitting(items, bytesMax, start, start + last - first + 1)
    if (this.#lastRead.length !== count || this.#lastRead[0]?.index !== first) {
      this.#lastRead = items.slice(start, start + count)
    }
    return this.#lastRead
  }

  /** Ends the run with `entries`, in place of whatever it has from their first index on. Those up to `base` are skipped. */
  put(entries: readonly Entry[]): void {
    const first = entries[0]?.index
    if (first === undefined) return
    const last = first + entries.length - 1
    assert(first <= this.lastIndex + 1, 'the log has no holes', first, this.lastIndex)
    assert(lastOf(entries)?.index === last, 'entries are consecutive', first, last)
    const from = Math.max(first, this.#base.index + 1)
    if (from > last) return
    if (from <= this.lastIndex) {
      this.#items.length = from - this.#origin
      this.#lastRead = noEntries
    }
    // Spreading the entries as arguments would overflow the stack at tens of thousands of entries.
    for (let i = from - first; i < entries.length; i++) this.#items.push(entries[i])
  }

  /** Puts equal copies in place of the entries that the run has. */
  swap(copies: readonly Entry[]): void {
    for (const copy of copies) {
      assert(this.at(copy.index)?.term === copy.term, 'an entry is swapped only for its copy', copy.index)
      this.#items[copy.index - this.#origin] = copy
    }
    this.#lastRead = noEntries
  }

  /** Makes the entry at `index` the base. No effect if it is truncated already. */
  dropThrough(index: Index): void {
    if (index <= this.#base.index) return
    const term = this.term(index)
    assert(term !== undefined, 'a log is truncated at one of its entries', index, this.lastIndex)
    const end = index + 1 - this.#origin
    if (2 * end > this.#items.length) {
      this.#items = this.#items.slice(end)
      this.#origin = index + 1
    } else this.#items.fill(undefined, this.#base.index + 1 - this.#origin, end)
    this.#base = { index, term }
    this.#lastRead = noEntries
  }
}
