import { LargeSet } from '../../base/large-set.ts'
import { stringHeapBytes } from '../../base/string-size.ts'

/** A test on keys that always gives the same result for the same key. */
export type KeyPredicate = (key: string) => boolean

/** A lease with at most this many keys is scanned on every check, without caching. */
const scannedKeysMax = 16
/** Capacity of the LRU cache of predicates. Each cached predicate is called on every attach and detach. */
const predicatesMax = 64
const emptySetHeapBytes = 300
const setEntryHeapBytes = 40

/**
 * The keys attached to one lease.
 *
 * Authorization checks, for every put and renewal, whether the user may write all of these keys. To avoid scanning a
 * large lease each time, this class maintains the number of keys that fail each recently used predicate.
 */
export class LeaseKeys implements Iterable<string> {
  /** The estimated heap size of the set and its keys. */
  heapBytes = emptySetHeapBytes
  readonly #keys = new LargeSet<string>()
  #failures: Map<KeyPredicate, { count: number }> | undefined

  constructor(keys: Iterable<string>) {
    for (const key of keys) this.add(key)
  }

  get size(): number {
    return this.#keys.size
  }

  add(key: string): void {
    if (this.#keys.add(key)) this.#onChange(key, 1)
  }

  delete(key: string): void {
    if (this.#keys.delete(key)) this.#onChange(key, -1)
  }

  /** Pass the same function object each time: results are remembered by its identity. */
  every(predicate: KeyPredicate): boolean {
    if (this.size <= scannedKeysMax) return this.#scan(predicate) === 0
    this.#failures ??= new Map()
    const failures = this.#failures.get(predicate) ?? { count: this.#scan(predicate) }
    this.#failures.delete(predicate)
    this.#failures.set(predicate, failures)
    const [oldest = predicate] = this.#failures.keys()
    if (this.#failures.size > predicatesMax) this.#failures.delete(oldest)
    return failures.count === 0
  }

  [Symbol.iterator](): Iterator<string> {
    return this.#keys[Symbol.iterator]()
  }

  #scan(predicate: KeyPredicate): number {
    let count = 0
    for (const key of this.#keys) if (!predicate(key)) count++
    return count
  }

  #onChange(key: string, change: 1 | -1): void {
    this.heapBytes += change * (setEntryHeapBytes + stringHeapBytes(key.length))
    if (this.#failures === undefined) return
    for (const [predicate, failures] of this.#failures) if (!predicate(key)) failures.count += change
  }
}
