/** A sample of the keys that a client used recently. Keys are grouped into prefixes only when an operator asks. */

export const sampledKeys = 64
/** Longer keys are cut, which bounds the memory of a sample. */
const keyLengthMax = 96
const depthMax = 3
const prefixesMax = 5
/** A prefix below the top level is reported only if it has this share of the sample, and more than one key. */
const nestedShareMin = 0.1

export interface PrefixShare {
  readonly prefix: string
  /** From 0 to 1. */
  readonly share: number
}

export class KeySample {
  /** Undefined stands for a request without a key, such as a lease renewal. */
  readonly #keys: (string | undefined)[] = []
  #next = 0

  /** Replaces the oldest key once the sample is full. */
  add(key: string | undefined): void {
    // A slice would keep the whole key in memory.
    const kept =
      key !== undefined && key.length > keyLengthMax
        ? Buffer.from(key.slice(0, keyLengthMax), 'latin1').toString('latin1')
        : key
    this.#keys[this.#next] = kept
    this.#next = (this.#next + 1) % sampledKeys
  }

  clear(): void {
    this.#keys.length = 0
    this.#next = 0
  }

  /**
   * Returns the most used prefixes, the busiest first. Each key counts for its longest prefix that is common enough, so
   * keys such as `/jobs/ID/state` add up under `/jobs/`.
   */
  prefixes(): PrefixShare[] {
    const found = new Map<string, number>()
    let left = this.#keys.filter((key) => key !== undefined)
    for (let depth = depthMax; depth > 0; depth--) {
      const groups = new Map<string, string[]>()
      for (const key of left) {
        const prefix = prefixOf(key, depth)
        groups.set(prefix, [...(groups.get(prefix) ?? []), key])
      }
      left = []
      const keysMin = depth === 1 ? 1 : Math.max(Math.min(2, this.#keys.length), nestedShareMin * this.#keys.length)
      for (const [prefix, keys] of groups) {
        if (keys.length >= keysMin) found.set(prefix, (found.get(prefix) ?? 0) + keys.length)
        else left.push(...keys)
      }
    }
    return busiestPrefixes(found).map(([prefix, count]) => ({ prefix, share: count / this.#keys.length }))
  }
}

/** Returns the prefixes with the highest counts, in descending order. */
export function busiestPrefixes(counts: ReadonlyMap<string, number>): [prefix: string, count: number][] {
  return [...counts].sort((a, b) => b[1] - a[1]).slice(0, prefixesMax)
}

/** Returns at most `depth` segments with their closing "/". A leading "/" does not close a segment. */
function prefixOf(key: string, depth: number): string {
  let end = key.startsWith('/') ? 1 : 0
  for (let level = 0; level < depth; level++) {
    const slash = key.indexOf('/', end)
    if (slash < 0) break
    end = slash + 1
  }
  return key.slice(0, end)
}
