/** Formats and parses strings exactly as Go does, because scripts written for etcdctl depend on the output. */

/** Quotes a string like Go's `%q`, escaping invalid UTF-8 and non-printing characters. */
export function quote(text: string | Uint8Array): string {
  const bytes = Buffer.from(text)
  let quoted = ''
  for (let at = 0; at < bytes.length;) {
    const length = runeLength(bytes, at)
    if (length === 0) {
      quoted += `\\x${hexByte(bytes[at] ?? 0)}`
      at++
    } else {
      quoted += escapeRune(bytes.toString('utf8', at, at + length))
      at += length
    }
  }
  return `"${quoted}"`
}

/** Escapes the characters of untrusted text that could move the cursor, change colours or reorder the line. */
export function escapeForTerminal(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern must match control characters
  const plain = text.replace(/[\0-\x1f\x7f-\x9f]/g, (control) => `\\x${hexByte(control.charCodeAt(0))}`)
  return plain.replace(/\p{Bidi_Control}/gu, escapeRune)
}

/** Like `escapeForTerminal`, for a message that has its own line breaks and tabs. */
export function escapeLines(message: string): string {
  return message.replace(/[^\n\t]+/g, escapeForTerminal)
}

const shortEscapes: { readonly [rune: string]: string } = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '"': '\\"',
  '\\': '\\\\',
}

function escapeRune(rune: string): string {
  const short = shortEscapes[rune]
  if (short !== undefined) return short
  // Every start quotes the flags' defaults, and compiling the Unicode classes takes milliseconds.
  if (rune >= ' ' && rune <= '~') return rune
  if (/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(rune)) return rune
  const code = rune.codePointAt(0) ?? 0
  if (code < 0x20 || code === 0x7f) return `\\x${hexByte(code)}`
  return code > 0xffff ? `\\U${code.toString(16).padStart(8, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`
}

/** The length of the UTF-8 character at `at`, or 0 if the bytes there are invalid. */
function runeLength(bytes: Buffer, at: number): number {
  const first = bytes[at] ?? 0
  const length = first < 0x80 ? 1 : first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc2 ? 2 : 0
  if (length === 0 || at + length > bytes.length) return 0
  const rune = bytes.toString('utf8', at, at + length)
  return Buffer.from(rune).equals(bytes.subarray(at, at + length)) ? length : 0
}

function hexByte(byte: number): string {
  return byte.toString(16).padStart(2, '0')
}

const unescapes: { readonly [letter: string]: number } = {
  a: 7,
  b: 8,
  f: 12,
  n: 10,
  r: 13,
  t: 9,
  v: 11,
  '"': 34,
  "'": 39,
  '\\': 92,
}

/** Decodes the contents of a Go string literal into bytes. Throws for an escape that Go does not support. */
export function unquote(inside: string): Buffer {
  const chunks: Buffer[] = []
  const pattern = /\\x([0-9a-fA-F]{2})|\\u([0-9a-fA-F]{4})|\\U([0-9a-fA-F]{8})|\\([0-7]{3})|\\(.)|([^\\]+)/gsu
  for (const [whole, byte, short, long, octal, letter, plain] of inside.matchAll(pattern)) {
    const code = letter === undefined ? undefined : unescapes[letter]
    if (plain !== undefined) chunks.push(Buffer.from(plain))
    else if (byte !== undefined) chunks.push(Buffer.of(Number.parseInt(byte, 16)))
    else if (octal !== undefined) chunks.push(Buffer.of(Number.parseInt(octal, 8)))
    else if (code !== undefined) chunks.push(Buffer.of(code))
    else if (short !== undefined || long !== undefined) {
      chunks.push(Buffer.from(String.fromCodePoint(Number.parseInt(short ?? long ?? '', 16))))
    } else throw new Error(`unknown escape ${whole}`)
  }
  return Buffer.concat(chunks)
}

/** Formats bytes as `\x66\x6f\x6f`. */
export function escapedHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => `\\x${hexByte(byte)}`).join('')
}

/** Parses a decimal int64. This function and the two id parsers below throw with Go's error messages. */
export function parseInt64(text: string): bigint {
  return parseNumber('ParseInt', text, 10, { min: -(2n ** 63n), max: 2n ** 63n - 1n })
}

/** Lease ids are signed, and written in hex. */
export function parseLeaseId(text: string): bigint {
  return parseNumber('ParseInt', text, 16, { min: -(2n ** 63n), max: 2n ** 63n - 1n })
}

/** Member ids are unsigned, and written in hex. */
export function parseMemberId(text: string): bigint {
  return parseNumber('ParseUint', text, 16, { min: 0n, max: 2n ** 64n - 1n })
}

function parseNumber(name: string, text: string, base: 10 | 16, { min, max }: { min: bigint; max: bigint }): bigint {
  const sign = min < 0n ? '[+-]?' : ''
  const digits = base === 16 ? '[0-9a-fA-F]' : '[0-9]'
  const match = new RegExp(`^(${sign})(${digits}+)$`).exec(text)
  if (match === null) throw new Error(`strconv.${name}: parsing ${quote(text)}: invalid syntax`)
  const size = BigInt(base === 16 ? `0x${match[2]}` : (match[2] ?? '0'))
  const value = match[1] === '-' ? -size : size
  if (value < min || value > max) throw new Error(`strconv.${name}: parsing ${quote(text)}: value out of range`)
  return value
}

/** Formats a lease id as 16 hex digits. */
export function formatLeaseId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0')
}
