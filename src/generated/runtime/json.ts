// Copied by `npm run generate -- proto` from scripts/proto/runtime: edit it there.
/**
 * Converts field values to and from the JSON of etcd's gateway: protobuf's JSON mapping with proto field names,
 * ignoring unknown fields and unknown enum names. Each `from…` function returns the default value when given
 * `undefined` for a missing field.
 */
import { depthMax, JsonError, type JsonObject, type JsonValue } from './codec.ts'

/** The limit of etcd's JSON parser, which also applies inside unknown fields. */
const objectDepthMax = 10_000
/** At least the number of digits of the largest valid integer. */
const integerDigitsMax = 20
const int64Max = 2n ** 63n - 1n
const int64Min = -(2n ** 63n)
const uint64Max = 2n ** 64n - 1n

/** Property name of the wrapper for numbers that `JSON.parse` might round. No field has this name. */
const exactName = '\0exact'
/** Property that lists the names that occur more than once in an object. */
const repeatedName = '\0repeated'

/**
 * Like `JSON.parse`, but keeps what that function loses. A number with an exponent, a fraction, or 16 or more digits keeps
 * all its digits, in a wrapper that `fromJson` accepts only for integer fields. An object lists its repeated names.
 * @throws SyntaxError
 */
export function parseJson(text: string): unknown {
  return JSON.parse(annotate(text))
}

/** Adds `exactName` and `repeatedName` to the text, and leaves invalid syntax for `JSON.parse` to reject. */
function annotate(text: string): string {
  let annotated = ''
  let done = 0
  const insert = (at: number, addition: string): void => {
    annotated += text.slice(done, at) + addition
    done = at
  }
  const objects: { readonly names: Set<string>; repeated?: Set<string> }[] = []
  for (let at = 0; at < text.length; at++) {
    const from = at
    if (text[at] === '{') {
      if (objects.push({ names: new Set() }) > objectDepthMax)
        throw new SyntaxError(`objects are nested deeper than ${objectDepthMax}`)
    } else if (text[at] === '}') {
      const repeated = objects.pop()?.repeated
      if (repeated !== undefined) insert(at, `,${JSON.stringify(repeatedName)}:${JSON.stringify([...repeated])}`)
    } else if (text[at] === '"') {
      at = endOfString(text, at)
      const name = readName(text, from, at)
      const object = objects.at(-1)
      if (name === undefined || object === undefined) continue
      // The input must not imitate an annotation.
      if (name === exactName || name === repeatedName) insert(at, '?')
      if (object.names.has(name)) object.repeated = (object.repeated ?? new Set<string>()).add(name)
      else object.names.add(name)
    } else if (isNumberPart(text[at])) {
      while (isNumberPart(text[at + 1])) at++
      if (!mayBeRounded(text.slice(from, at + 1))) continue
      insert(from, `{${JSON.stringify(exactName)}:"`)
      insert(at + 1, '"}')
    }
  }
  return annotated + text.slice(done)
}

function mayBeRounded(number: string): boolean {
  return !/^-?\d{1,15}$/.test(number) && /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(number)
}

/** Returns the string between two quotes if a colon follows it. */
function readName(text: string, opening: number, closing: number): string | undefined {
  let next = closing + 1
  while (text.charCodeAt(next) <= 0x20) next++
  if (text[next] !== ':') return undefined
  const name = text.slice(opening + 1, closing)
  return name.includes('\\') ? JSON.parse(`"${name}"`) : name
}

/** Returns the digits of a wrapped number. */
function exactNumber(json: unknown): string | undefined {
  if (typeof json !== 'object' || json === null || !Object.hasOwn(json, exactName)) return undefined
  return String((json as Record<string, unknown>)[exactName])
}

/**
 * Returns the index of the closing quote of the string that starts at `at`, or the text length if it is unterminated.
 */
function endOfString(text: string, at: number): number {
  for (let end = text.indexOf('"', at + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let backslashes = 0
    while (text[end - backslashes - 1] === '\\') backslashes++
    if (backslashes % 2 === 0) return end
  }
  return text.length
}

function isNumberPart(character: string | undefined): boolean {
  return character !== undefined && '0123456789+-.eE'.includes(character)
}

/** Checks that `json` is an object within the depth limit, and returns it for field lookup. */
export function fromObject(json: unknown, typeName: string, depth: number): Readonly<Record<string, unknown>> {
  if (depth > depthMax) throw new JsonError(`messages are nested deeper than ${depthMax}`)
  const isObject = typeof json === 'object' && json !== null && !Array.isArray(json)
  if (!isObject || exactNumber(json) !== undefined) throw typeMismatch(typeName, 'an object', json)
  return json as Record<string, unknown>
}

/** Looks up a field by its proto name or its lowerCamelCase name. `null` counts as missing, and a duplicate is rejected. */
export function pick(from: Readonly<Record<string, unknown>>, name: string, camelName: string): unknown {
  const used = Object.hasOwn(from, name) ? name : camelName
  if (!Object.hasOwn(from, used)) return undefined
  const hasBothNames = used !== camelName && Object.hasOwn(from, camelName)
  if (hasBothNames || (from[repeatedName] as string[] | undefined)?.includes(used))
    throw new JsonError(`duplicate field "${name}"`)
  return from[used] ?? undefined
}

export function optional<T>(json: unknown, parse: (json: unknown) => T): T | undefined {
  return json === undefined ? undefined : parse(json)
}

/** Rejects a second member of the same oneof, because the intended one is ambiguous. */
export function refuseSecond(first: unknown, where: string): void {
  if (first !== undefined) throw new JsonError(`${where}: another field of the same oneof is set`)
}

export function fromList<T>(json: unknown, where: string, one: (json: unknown, where: string) => T): T[] {
  if (json === undefined) return []
  if (!Array.isArray(json)) throw typeMismatch(where, 'a list', json)
  return json.map((item) => one(item, where))
}

/** Parses a list of enum values and drops unknown names. */
export function fromEnumList(json: unknown, where: string, values: Readonly<Record<string, number>>): number[] {
  const numbers = fromList(json, where, (item) => enumNumber(item, where, values))
  return numbers.filter((number) => number !== undefined)
}

/** Parses a JSON object as the entries of a protobuf map. */
export function fromMap<T>(json: unknown, where: string, one: (key: string, json: unknown) => T): T[] {
  if (json === undefined) return []
  return Object.entries(fromObject(json, where, 0)).map(([key, value]) => one(key, value))
}

export function fromBool(json: unknown, where: string): boolean {
  if (json === undefined) return false
  if (typeof json !== 'boolean') throw typeMismatch(where, 'true or false', json)
  return json
}

export function fromText(json: unknown, where: string): string {
  if (json === undefined) return ''
  if (typeof json !== 'string') throw typeMismatch(where, 'a string', json)
  // A lone surrogate such as `\\ud83d` cannot be encoded in UTF-8.
  if (/\p{Surrogate}/u.test(json)) throw typeMismatch(where, 'whole characters', json)
  return json
}

/** Accepts either base64 alphabet, with or without padding. */
export function fromBase64(json: unknown, where: string): Buffer {
  if (json === undefined) return Buffer.alloc(0)
  if (typeof json !== 'string' || !isBase64(json)) throw typeMismatch(where, 'base64', json)
  return Buffer.from(json, 'base64')
}

/**
 * `Buffer.from` silently drops whatever it cannot decode. As in etcd, line breaks are skipped, but count toward the length
 * that decides whether the text must be padded.
 */
function isBase64(text: string): boolean {
  const joined = text.includes('\n') || text.includes('\r') ? text.replace(/[\r\n]+/g, '') : text
  if (!/^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)={0,2}$/.test(joined)) return false
  if (text.length % 4 === 0) return joined.length % 4 === 0
  return joined.length % 4 !== 1 && !joined.endsWith('=')
}

export function fromBase64Latin1(json: unknown, where: string): string {
  return fromBase64(json, where).toString('latin1')
}

/** Returns the enum value's number, or 0 for an unknown name. */
export function fromEnum(json: unknown, where: string, values: Readonly<Record<string, number>>): number {
  return json === undefined ? 0 : (enumNumber(json, where, values) ?? 0)
}

function enumNumber(json: unknown, where: string, values: Readonly<Record<string, number>>): number | undefined {
  if (typeof json === 'string') return Object.hasOwn(values, fromText(json, where)) ? values[json] : undefined
  return Number(integer(json, where, -(2n ** 31n), 2n ** 31n - 1n))
}

export function fromInt32(json: unknown, where: string): number {
  return Number(integer(json, where, -(2n ** 31n), 2n ** 31n - 1n))
}

export function fromUint32(json: unknown, where: string): number {
  return Number(integer(json, where, 0n, 2n ** 32n - 1n))
}

export function fromInt64(json: unknown, where: string): bigint {
  return integer(json, where, int64Min, int64Max)
}

export function fromUint64(json: unknown, where: string): bigint {
  return integer(json, where, 0n, uint64Max)
}

/** Clamps to the range of safe integers, as the binary decoder does. */
export function fromInt64Number(json: unknown, where: string): number {
  return safe(fromInt64(json, where))
}

export function fromUint64Number(json: unknown, where: string): number {
  return safe(fromUint64(json, where))
}

function safe(value: bigint): number {
  return Math.min(Math.max(Number(value), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER)
}

function integer(json: unknown, where: string, min: bigint, max: bigint): bigint {
  if (json === undefined) return 0n
  const value = parseInteger(json)
  if (value === undefined) throw typeMismatch(where, 'an integer', json)
  if (value < min || value > max) throw typeMismatch(where, `an integer from ${min} to ${max}`, json)
  return value
}

/** etcd ignores what follows a separator, and so reads "1,000" as 1. Here the whole text must be a number. */
const numberPattern = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/

function parseInteger(json: unknown): bigint | undefined {
  if (typeof json === 'number') return Number.isInteger(json) ? BigInt(json) : undefined
  const text = exactNumber(json) ?? json
  if (typeof text !== 'string') return undefined
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = numberPattern.exec(text) ?? []
  if (whole === '') return undefined
  const digits = (whole + fraction).replace(/^0+/, '')
  if (/[1-9]/.test(digits.slice(integerDigitsMax))) return undefined
  const significant = digits.slice(0, integerDigitsMax).replace(/0+$/, '')
  if (significant === '') return 0n
  // Position of the decimal point, in digits after the last non-zero digit.
  const zeros = Number(exponent) - fraction.length + digits.length - significant.length
  if (zeros < 0) return undefined
  // Cap the number of zeros: beyond the cap the value is out of range anyway.
  return BigInt(`${sign}${significant}${'0'.repeat(Math.min(zeros, integerDigitsMax))}`)
}

export function toBase64(value: Uint8Array): string {
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')
}

export function latin1ToBase64(value: string): string {
  return Buffer.from(value, 'latin1').toString('base64')
}

/** Returns the enum value's name, or its number if it has no name. */
export function toEnum(value: number, names: Readonly<Record<number, string>>): JsonValue {
  return names[value] ?? value
}

/** Converts map entries to a JSON object. */
export function toMap<T>(entries: readonly T[], one: (entry: T) => [string, JsonValue]): JsonObject {
  return Object.fromEntries(entries.map(one))
}

function typeMismatch(where: string, want: string, got: unknown): JsonError {
  // Printing a deeply nested value would overflow the stack.
  const omitNested = (_: string, value: unknown): unknown =>
    value === got || value === null || typeof value !== 'object' ? value : '...'
  const shown = exactNumber(got) ?? JSON.stringify(got, omitNested) ?? String(got)
  return new JsonError(`${where}: want ${want}, got ${shown.length > 80 ? `${shown.slice(0, 80)}...` : shown}`)
}
