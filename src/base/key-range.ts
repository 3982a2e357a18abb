/** Ranges of keys, which are latin-1 strings. The console's page imports this file, so it cannot use `Buffer`. */

/** The zero byte. As a range end it means "to the end of the key space". */
export const openEnd = '\0'

/**
 * The keys that a request's `(key, rangeEnd)` selects, with etcd's semantics. If `isSingleKey` is set, the range is the
 * single key `from`. Otherwise an undefined `to` means no upper bound.
 */
export type KeyRange = { readonly from: string; readonly to: string | undefined; readonly isSingleKey: boolean }

/**
 * Interprets `(key, rangeEnd)`: '' selects one key, the zero byte selects every key from `key`, and any other value
 * gives a half-open range.
 */
export function keyRange(key: string, rangeEnd: string): KeyRange {
  if (rangeEnd === '') return { from: key, to: undefined, isSingleKey: true }
  return { from: key, to: rangeEnd === openEnd ? undefined : rangeEnd, isSingleKey: false }
}

/** True if `key` is in the range. */
export function inRange(range: KeyRange, key: string): boolean {
  if (range.isSingleKey) return key === range.from
  return key >= range.from && (range.to === undefined || key < range.to)
}

/** The range end for all keys with `prefix`: increments the last byte below 0xff and drops the bytes after it. */
export function prefixEnd(prefix: string): string {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const byte = prefix.charCodeAt(i)
    if (byte < 0xff) return prefix.slice(0, i) + String.fromCharCode(byte + 1)
  }
  return openEnd
}
