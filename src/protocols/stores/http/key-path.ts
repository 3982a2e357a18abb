/** Keys in URL paths. A key is a byte string, and each byte that is not URL-safe is percent-encoded as %XX. */

/** Decodes part of a path into a key. A percent sign that does not start a valid escape is kept as is. */
export function decodeKeyPath(path: string): string {
  return path.replace(/%([0-9a-f]{2})/gi, (_code, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)))
}

/** Decodes a key as UTF-8 for display. */
export function decodeKeyForDisplay(key: string): string {
  return Buffer.from(key, 'latin1').toString('utf8')
}
