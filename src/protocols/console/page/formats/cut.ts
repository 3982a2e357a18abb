/** Shortens UTF-8 between its characters. The rest of a split character would be shown as `\xNN`. */
import type { Bytes } from '../../../../operations/key-files/bytes.ts'

/** Removes the first bytes of a character at the end of text that was cut. */
export function trimSplitEnd(bytes: Bytes): Bytes {
  return bytes.replace(/(?:[\xc2-\xf4]|[\xe0-\xf4][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})$/, '')
}

/** Removes the last bytes of a character at the start of text that was cut. */
export function trimSplitStart(bytes: Bytes): Bytes {
  return bytes.replace(/^[\x80-\xbf]{1,3}/, '')
}

export function takeStart(bytes: Bytes, bytesMax: number): Bytes {
  return bytes.length > bytesMax ? trimSplitEnd(bytes.slice(0, bytesMax)) : bytes
}

export function takeEnd(bytes: Bytes, bytesMax: number): Bytes {
  return bytes.length > bytesMax ? trimSplitStart(bytes.slice(-bytesMax)) : bytes
}
