/** Formats names and keys for log lines. The results are valid JSON, and are safe to print on a terminal. */
import { isUtf8 } from 'node:buffer'
import { keyToBytes } from '../../base/bytes.ts'
import type { KeyAccess } from './request-keys.ts'

/** Longer keys and names are cut. */
export const textLengthMax = 1024

const needsEscape = /[^ !#-[\]-~]/
/** Controls, line separators and direction overrides that `JSON.stringify` leaves as they are. */
const invisible = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g

export function quoteText(whole: string): string {
  const text = whole.length > textLengthMax ? `${whole.slice(0, textLengthMax)}…` : whole
  if (!needsEscape.test(text)) return `"${text}"`
  return JSON.stringify(text).replace(invisible, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Formats the members of a JSON object. A key that is not UTF-8 also gets a member with its exact bytes. */
function formatKey(name: 'key' | 'range_end', key: string): string {
  if (!needsEscape.test(key)) return `"${name}":${key.length > textLengthMax ? quoteText(key) : `"${key}"`}`
  const bytes = keyToBytes(key)
  const text = `"${name}":${quoteText(bytes.toString('utf8', 0, 4 * (textLengthMax + 1)))}`
  return isUtf8(bytes) ? text : `${text},"${name}_base64":"${bytes.toString('base64', 0, textLengthMax)}"`
}

/** Formats a key or range as a JSON object. */
export function formatKeyAccess({ op, key, rangeEnd = '', valueBytes }: KeyAccess): string {
  let text = op === undefined ? `{${formatKey('key', key)}` : `{"op":"${op}",${formatKey('key', key)}`
  if (rangeEnd !== '') text += `,${formatKey('range_end', rangeEnd)}`
  return valueBytes === undefined ? `${text}}` : `${text},"value_size":${valueBytes}}`
}
