/** Formats keys for error messages and metric labels, which must be printable text whatever bytes the key has. */
import { keyFromBytes, keyToBytes } from './bytes.ts'

const unprintableByte = /[^ -~]|["\\]/g
/** Controls, format characters such as direction overrides, and every separator but the space. */
const unprintableCharacter = /(?! )[\p{C}\p{Z}"\\]/gu

/**
 * Escapes the bytes of the backslash, the double quote and unprintable characters as `\xNN`. In a key that is not UTF-8,
 * only ASCII is printable. Different keys give different results.
 */
export function escapeKey(key: string): string {
  const bytes = keyToBytes(key)
  const text = bytes.toString()
  if (!bytes.equals(Buffer.from(text))) return escapeBytes(key)
  return text.replace(unprintableCharacter, (char) => escapeBytes(keyFromBytes(Buffer.from(char))))
}

/** Reverses `escapeKey`. Returns undefined if a backslash does not start a `\xNN`. */
export function unescapeKey(text: string): string | undefined {
  if (/\\(?!x[\da-fA-F]{2})/.test(text)) return undefined
  return keyFromBytes(Buffer.from(text)).replace(/\\x(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
}

/** Like `escapeKey`, in double quotes. */
export function formatKey(key: string): string {
  return `"${escapeKey(key)}"`
}

/** Formats a name for a sentence. A name that could hide text, or pass for several words, is quoted like a key. */
export function formatName(name: string): string {
  return /^[^\p{C}\p{Z}"]+$/u.test(name) ? name : formatKey(keyFromBytes(Buffer.from(name)))
}

function escapeBytes(key: string): string {
  return key.replace(unprintableByte, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
}
