/**
 * Converts between the bytes of keys and values and readable text. Invalid UTF-8, invisible characters and characters
 * that reorder text are shown as `\xNN`. Input fields accept the same notation, so any key can be copied from the
 * screen and entered again.
 */

/** A latin-1 string with one character per byte, like keys in the server. */
export type Bytes = string

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
/** Matches a well-formed multi-byte sequence (RFC 3629, section 4) or a single invalid byte. */
const beyondAscii =
  /(?:[\xc2-\xdf]|\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf])[\x80-\xbf]|[\x80-\xff]/g
const invisible = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\ufffe\uffff]/gu
const outerSpaces = /^\p{Zs}+|(?<!\p{Zs})\p{Zs}+$/gu
/** The zero-width joiners are needed by emoji and by Persian and Indic scripts. */
const allowedInText = '\n\t\u200c\u200d'

export function toUint8Array(bytes: Bytes): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes.length).map((_, i) => bytes.charCodeAt(i))
}

/** Encodes a string as UTF-8. */
export function encodeText(text: string): Bytes {
  return text.replace(/\P{ASCII}{1,1024}/gu, (run) => String.fromCharCode(...new TextEncoder().encode(run)))
}

export function byteToHex(byte: Bytes): string {
  return byte.charCodeAt(0).toString(16).padStart(2, '0')
}

function escapeAll(bytes: Bytes): string {
  return bytes.replace(/./gs, (byte) => `\\x${byteToHex(byte)}`)
}

function escapeUnprintable(bytes: Bytes, kept: string): string {
  return bytes
    .replace(beyondAscii, (run) => (run.length === 1 ? escapeAll(run) : decoder.decode(toUint8Array(run))))
    .replace(invisible, (character) => (kept.includes(character) ? character : escapeAll(encodeText(character))))
}

/**
 * Escapes bytes so that `parseEscaped` restores them. Unless `multiline` is set, the result is a single line, in which
 * the spaces at either end are escaped too.
 */
export function escapeBytes(bytes: Bytes, { multiline = false } = {}): string {
  const text = escapeUnprintable(bytes.replace(/\\(?=x[0-9a-fA-F]{2})/g, escapeAll), multiline ? allowedInText : '')
  return multiline ? text : text.replace(outerSpaces, (spaces) => escapeAll(encodeText(spaces)))
}

/** Escapes a string that is already text, such as a user name. */
export function escapeName(name: string): string {
  return escapeBytes(encodeText(name))
}

export function parseEscaped(text: string): Bytes {
  return encodeText(text).replace(/\\x([0-9a-fA-F]{2})/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
}

/** Formats a value for display only. Backslashes are not escaped, so the result may not round-trip. */
export function displayText(bytes: Bytes): string {
  return escapeUnprintable(bytes, allowedInText)
}

/** Returns the text if the bytes are valid UTF-8 with no invisible characters. */
export function tryDecodePrintable(bytes: Bytes): string | undefined {
  const text = displayText(bytes)
  return encodeText(text) === bytes ? text : undefined
}

/** Each line has an offset, sixteen bytes and their ASCII form. */
export function hexDump(bytes: Bytes): string {
  const lines = (bytes.match(/.{1,16}/gs) ?? []).map((row, i) => {
    const offset = (i * 16).toString(16).padStart(8, '0')
    return `${offset}  ${[...row].map(byteToHex).join(' ').padEnd(47)}  ${row.replace(/[^ -~]/g, '.')}`
  })
  return lines.join('\n')
}

/** Builds a file name for a download from a key, without characters that are special to file systems or shells. */
export function downloadFileName(key: Bytes, extension: string): string {
  const words = key.slice(-80).match(/[A-Za-z0-9]+/g) ?? []
  return `${['keelson', ...words].join('-')}.${extension}`
}
