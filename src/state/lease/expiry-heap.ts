/**
 * A binary min-heap ordered by time. Each entry stores its position, so any entry can be removed.
 *
 * An entry may be queued earlier than its real deadline: `at` only says when to check it next, and the caller then
 * requeues it. Postponing a deadline is therefore free, because nothing moves until the old time is reached.
 */
import { assert } from '../../base/assert.ts'

export interface ExpiryHeapEntry {
  /** When to check this entry, in milliseconds. Only the heap may change it while the entry is queued. */
  at: number
  /** The entry's position in the heap, or -1 if it is not queued. */
  position: number
}

export class ExpiryHeap<T extends ExpiryHeapEntry> {
  readonly #entries: T[] = []

  get size(): number {
    return this.#entries.length
  }

  /** Returns the earliest entry without removing it. */
  first(): T | undefined {
    return this.#entries[0]
  }

  push(entry: T): void {
    assert(entry.position === -1, 'an entry is queued only once', entry.position)
    entry.position = this.#entries.length
    this.#entries.push(entry)
    this.#siftUp(entry)
  }

  remove(entry: T): void {
    const { position } = entry
    assert(this.#entries[position] === entry, 'the entry is at its recorded heap position', position)
    entry.position = -1
    const last = this.#entries.pop()
    if (last === undefined || last === entry) return
    this.#place(last, position)
    this.#siftUp(last)
    this.#siftDown(last)
  }

  /** Reschedules an entry that is already queued. */
  move(entry: T, at: number): void {
    assert(this.#entries[entry.position] === entry, 'the entry is at its recorded heap position', entry.position)
    entry.at = at
    this.#siftUp(entry)
    this.#siftDown(entry)
  }

  #siftUp(entry: T): void {
    while (entry.position > 0) {
      const parent = this.#entries[(entry.position - 1) >> 1]
      if (parent === undefined || parent.at <= entry.at) return
      this.#swap(entry, parent)
    }
  }

  #siftDown(entry: T): void {
    for (;;) {
      const left = this.#entries[2 * entry.position + 1]
      const right = this.#entries[2 * entry.position + 2]
      const child = right !== undefined && left !== undefined && right.at < left.at ? right : left
      if (child === undefined || child.at >= entry.at) return
      this.#swap(entry, child)
    }
  }

  #swap(a: T, b: T): void {
    const { position } = a
    this.#place(a, b.position)
    this.#place(b, position)
  }

  #place(entry: T, position: number): void {
    entry.position = position
    this.#entries[position] = entry
  }
}
