/**
 * The keys that one user may access: the merged ranges of all permissions of all the user's roles.
 *
 *   granted    [a,c) [b,d) [d,f) x        merged   [a,f) x
 *   requested  [b,e)                      inside one merged range: allowed
 *
 * The single key `x` is stored as the range [x, x\0). That range covers only `x`, because `x\0` is the next possible
 * key. Like any adjacent ranges, it merges with a range that starts at `x\0`.
 */
import { openEnd } from '../../base/bytes.ts'
import { type Permission, PermissionType } from '../../generated/authpb/auth.ts'

export interface Range {
  readonly from: string
  /** Exclusive. Undefined means no upper bound. */
  readonly to: string | undefined
}

/** Sorted ranges that are neither overlapping nor adjacent. */
class RangeSet {
  readonly ranges: readonly Range[]

  constructor(ranges: Range[]) {
    const merged: Range[] = []
    for (const range of ranges.sort((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))) {
      const last = merged.at(-1)
      if (last === undefined || (last.to !== undefined && range.from > last.to)) merged.push(range)
      else merged[merged.length - 1] = { from: last.from, to: laterEnd(last.to, range.to) }
    }
    this.ranges = merged
  }

  /** Returns the range that contains `key`. */
  #findContaining(key: string): Range | undefined {
    let low = 0
    let high = this.ranges.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.ranges[middle]?.from ?? '') <= key) low = middle + 1
      else high = middle
    }
    const range = this.ranges[low - 1]
    return range !== undefined && (range.to === undefined || key < range.to) ? range : undefined
  }

  /**
   * True if the set covers (key, rangeEnd), interpreted as in a range request. For an inverted range, only the key is
   * checked.
   */
  covers(key: string, rangeEnd: string): boolean {
    const range = this.#findContaining(key)
    if (range === undefined) return false
    if (rangeEnd === '' || range.to === undefined) return true
    return rangeEnd !== openEnd && rangeEnd <= range.to
  }
}

function laterEnd(a: string | undefined, b: string | undefined): string | undefined {
  if (a === undefined || b === undefined) return undefined
  return a > b ? a : b
}

export class Grants {
  readonly #read: RangeSet
  readonly #write: RangeSet
  /** Created once per instance, because `LeaseKeys.every` caches results by function identity. */
  readonly allowsKey = {
    read: (key: string): boolean => this.#read.covers(key, ''),
    write: (key: string): boolean => this.#write.covers(key, ''),
  } as const

  constructor(permissions: Iterable<Permission>) {
    const read: Range[] = []
    const write: Range[] = []
    for (const { permType, key, rangeEnd } of permissions) {
      const to = rangeEnd === '' ? `${key}\0` : rangeEnd === openEnd ? undefined : rangeEnd
      // A permission type from a newer version grants nothing.
      if (permType === PermissionType.READ || permType === PermissionType.READWRITE) read.push({ from: key, to })
      if (permType === PermissionType.WRITE || permType === PermissionType.READWRITE) write.push({ from: key, to })
    }
    this.#read = new RangeSet(read)
    this.#write = new RangeSet(write)
  }

  get readable(): readonly Range[] {
    return this.#read.ranges
  }

  /** True if `access` is granted for every key in (key, rangeEnd). */
  allow(access: 'read' | 'write', key: string, rangeEnd: string): boolean {
    return (access === 'read' ? this.#read : this.#write).covers(key, rangeEnd)
  }
}

/** True if (key, rangeEnd) can be granted: a single key, a non-empty range, or an open-ended range. */
export function isGrantable({ key, rangeEnd }: Pick<Permission, 'key' | 'rangeEnd'>): boolean {
  return key !== '' && (rangeEnd === '' || rangeEnd === openEnd || key < rangeEnd)
}
