/** Prefix operations on keys, which are Latin-1 strings. */

/** Packs four characters starting at `skip` into a number. Short keys are padded with zeros, which sort first. */
export function packKeyHead(key: string, skip: number): number {
  const length = key.length - skip
  if (length >= 4) {
    return (
      ((key.charCodeAt(skip) << 24) |
        (key.charCodeAt(skip + 1) << 16) |
        (key.charCodeAt(skip + 2) << 8) |
        key.charCodeAt(skip + 3)) >>>
      0
    )
  }
  let head = 0
  for (let i = 0; i < 4; i++) head = (head << 8) | (i < length ? key.charCodeAt(skip + i) : 0)
  return head >>> 0
}

/** The length of the common prefix of two keys, up to `maxLength`. The first `from` characters are known to match. */
export function commonPrefixLength(a: string, b: string, from = 0, maxLength = a.length): number {
  const length = Math.min(maxLength, b.length)
  let i = from
  while (i < length && a.charCodeAt(i) === b.charCodeAt(i)) i++
  return i
}
