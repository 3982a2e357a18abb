/**
 * A set of key prefixes that finds all prefixes of a key in logarithmic time, without allocating.
 *
 * The entries are sorted, and each points to its parent: the longest other entry that is a prefix of it. Every prefix of
 * a key is either the last entry that does not sort after the key, or an ancestor of that entry. A lookup is therefore
 * one binary search and a walk up the parents.
 */
import { assert } from '../../../base/assert.ts'

export interface PrefixEntry<Self> {
  readonly prefix: string
  /** Maintained by the table. */
  parent: Self | undefined
}

export class PrefixTable<Entry extends PrefixEntry<Entry>> {
  readonly #sorted: Entry[] = []
  /** The last lookup. One write looks up its key several times in a row. */
  #lastKey: string | undefined = undefined
  #lastMatch: Entry | undefined = undefined

  get size(): number {
    return this.#sorted.length
  }

  get(prefix: string): Entry | undefined {
    const entry = this.firstFrom(prefix)
    return entry?.prefix === prefix ? entry : undefined
  }

  /** Returns the first entry that does not sort before `key`. */
  firstFrom(key: string): Entry | undefined {
    const at = this.#countUpTo(key)
    return this.#sorted[at > 0 && this.#sorted[at - 1]?.prefix === key ? at - 1 : at]
  }

  /** Returns the longest prefix of `key`. Follow `parent` for the shorter ones. */
  match(key: string): Entry | undefined {
    if (key === this.#lastKey) return this.#lastMatch
    const count = this.#countUpTo(key)
    let entry = count === 0 ? undefined : this.#sorted[count - 1]
    while (entry !== undefined && !key.startsWith(entry.prefix)) entry = entry.parent
    this.#lastKey = key
    this.#lastMatch = entry
    return entry
  }

  add(entry: Entry): void {
    const parent = this.match(entry.prefix)
    assert(parent?.prefix !== entry.prefix, 'a prefix is added once', entry.prefix)
    const at = this.#countUpTo(entry.prefix)
    entry.parent = parent
    this.#reparent(at, entry.prefix, parent, entry)
    this.#sorted.splice(at, 0, entry)
    this.#lastKey = this.#lastMatch = undefined
  }

  remove(entry: Entry): void {
    const at = this.#countUpTo(entry.prefix) - 1
    assert(this.#sorted[at] === entry, 'a removed prefix is in the table', entry.prefix)
    this.#sorted.splice(at, 1)
    this.#reparent(at, entry.prefix, entry, entry.parent)
    this.#lastKey = this.#lastMatch = undefined
  }

  /** Moves the entries under `prefix`, which begin at position `start`, from one parent to another. */
  #reparent(start: number, prefix: string, from: Entry | undefined, to: Entry | undefined): void {
    for (let at = start; at < this.#sorted.length; at++) {
      const entry = this.#sorted[at] as Entry
      if (!entry.prefix.startsWith(prefix)) return
      if (entry.parent === from) entry.parent = to
    }
  }

  /** The number of entries that do not sort after `key`. */
  #countUpTo(key: string): number {
    const sorted = this.#sorted
    let low = 0
    let high = sorted.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((sorted[middle] as Entry).prefix <= key) low = middle + 1
      else high = middle
    }
    return low
  }
}
