/** Converts values to and from strings and JSON, and rejects a conversion that would lose data. */
import { isUtf8 } from 'node:buffer'
import { describeArgument } from './arguments.ts'
import type { Bytes } from './keys.ts'

/** Quotes a key for an error message. */
export function quoteKey(key: Bytes): string {
  return JSON.stringify(Buffer.from(key).toString())
}

/** @throws TypeError if the value is not UTF-8 */
export function decodeString({ key, value }: { readonly key: Bytes; readonly value: Buffer }): string {
  if (!isUtf8(value)) throw new TypeError(`the value of ${quoteKey(key)} is not UTF-8: read its bytes with kv.get`)
  return value.toString()
}

/** @throws SyntaxError that names the key */
export function decodeJson<T>(key: Bytes, value: string | undefined): T | undefined {
  if (value === undefined) return undefined
  try {
    return JSON.parse(value)
  } catch (cause) {
    throw new SyntaxError(`the value of ${quoteKey(key)} is not JSON: read it with get`, { cause })
  }
}

/**
 * Like `JSON.stringify`, but rejects the values that would be written as `null` or `{}`, or dropped. Properties that
 * are undefined are omitted as usual.
 * @throws TypeError
 */
export function encodeJson(value: unknown): string {
  if (value === undefined) throw new TypeError('cannot store undefined as JSON: use null, or delete the key')
  return JSON.stringify(value, function (this: unknown, property, each: unknown) {
    if (!isLostInJson(each) && !(each === undefined && Array.isArray(this))) return each
    const place = property === '' ? '' : ` (property ${property})`
    throw new TypeError(`cannot store ${describeArgument(each)} as JSON${place}: convert it first`)
  })
}

function isLostInJson(value: unknown): boolean {
  if (typeof value === 'number') return !Number.isFinite(value)
  if (typeof value === 'object') return [Map, Set, Promise, RegExp].some((type) => value instanceof type)
  return typeof value === 'function' || typeof value === 'symbol' || typeof value === 'bigint'
}
