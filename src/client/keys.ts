/**
 * Converts keys and ranges between the client API and the wire types.
 *
 * A key is a byte string. Callers pass a string, which is encoded as UTF-8, or a Buffer. Results always contain
 * Buffers. The wire types hold keys as latin-1 strings, with one character per byte.
 */

import { keyFromBytes, keyToBytes, openEnd, prefixEnd } from '../base/bytes.ts'
import type { KeyValue as WireKeyValue } from '../generated/mvccpb/kv.ts'
import { checkArgument, describeArgument, must, type OptionRules } from './arguments.ts'

/** A key or a value. A string is encoded as UTF-8. */
export type Bytes = string | Uint8Array

/** Extends `key` to a range. At most one option may be set. */
export interface RangeOptions {
  /** All keys that start with `key`. An empty key selects all keys. */
  readonly prefix?: boolean | undefined
  /** All keys greater than or equal to `key`. An empty key selects all keys. */
  readonly fromKey?: boolean | undefined
  /** All keys from `key` (inclusive) to this key (exclusive). */
  readonly rangeEnd?: Bytes | undefined
}

export const rangeRules: OptionRules<RangeOptions> = {
  prefix: must.boolean,
  fromKey: must.boolean,
  rangeEnd: must.bytes,
}

/** A key and its value at some revision. The buffers are views of the response, so copy any that you keep for long. */
export interface KeyValue {
  readonly key: Buffer
  readonly value: Buffer
  /** Revision of the put that created the key. */
  readonly createRevision: number
  /** Revision of the latest put. */
  readonly modRevision: number
  /** Number of puts since the key was created. */
  readonly version: number
  /** The lease that the key is attached to, or 0n for none. */
  readonly leaseId: bigint
}

/**
 * Converts a key to its wire type.
 * @throws TypeError unless the key is a string or bytes
 */
export function wireKey(key: Bytes): string {
  return keyFromBytes(toBytes('key', key))
}

/**
 * Converts a value to its wire type.
 * @throws TypeError unless the value is a string or bytes
 */
export function wireValue(value: Bytes): Uint8Array {
  return toBytes('value', value)
}

/**
 * Validates a 64-bit id. Untyped callers may pass a safe integer instead of a bigint.
 * @throws TypeError for any other value
 */
export function wireId(kind: 'lease' | 'member', id: bigint): bigint {
  const given: unknown = id
  if (Number.isSafeInteger(given)) return BigInt(given as number)
  if (typeof given === 'bigint' && given >= -(2n ** 63n) && given < 2n ** 64n) return given
  throw new TypeError(`a ${kind} id must be a bigint of at most 64 bits, got ${describeArgument(given)}`)
}

/** Like `wireId`, for an optional lease id. */
export function wireLease(id: bigint | undefined): bigint | undefined {
  return id === undefined ? undefined : wireId('lease', id)
}

/**
 * Validates named optional numbers and returns them unchanged.
 * @throws TypeError if a value is not a safe integer
 */
export function wireNumbers<T extends Readonly<Record<string, number | undefined>>>(numbers: T): T {
  for (const name in numbers) if (numbers[name] !== undefined) checkArgument(name, numbers[name], must.integer)
  return numbers
}

/**
 * Accepts only strings and bytes, because any other type would be sent as empty bytes. The caller must decide how to
 * serialize a number or an object.
 */
function toBytes(what: 'key' | 'value', given: unknown): Uint8Array {
  if (typeof given === 'string') return encodeString(what, given)
  if (given instanceof Uint8Array) return given
  if (given instanceof ArrayBuffer) return new Uint8Array(given)
  throw new TypeError(
    `a ${what} must be a string or bytes, got ${describeArgument(given)}: use String(…), JSON.stringify(…) or Buffer.from(…)`,
  )
}

/** Encodes as UTF-8. Rejects a lone surrogate, which UTF-8 cannot represent and `Buffer.from` would replace. */
function encodeString(what: 'key' | 'value', text: string): Buffer {
  if (text.isWellFormed()) return Buffer.from(text)
  const index = text.search(/\p{Surrogate}/u)
  throw new TypeError(`a ${what} must be valid Unicode, got a lone surrogate at index ${index}: pass bytes instead`)
}

/** Returns the `(key, rangeEnd)` of a request. */
export function wireRange(key: Bytes, options: RangeOptions): { key: string; rangeEnd: string } {
  const given = [options.prefix === true, options.fromKey === true, options.rangeEnd !== undefined]
  if (given.filter(Boolean).length > 1) throw new TypeError('a range takes one of prefix, fromKey and rangeEnd')
  const from = wireKey(key)
  if (options.rangeEnd !== undefined) return { key: from, rangeEnd: wireKey(options.rangeEnd) }
  if (options.prefix !== true && options.fromKey !== true) return { key: from, rangeEnd: '' }
  // The empty key is invalid, so start at the zero byte, which is the smallest key.
  if (from === '') return { key: openEnd, rangeEnd: openEnd }
  return { key: from, rangeEnd: options.prefix === true ? prefixEnd(from) : openEnd }
}

export function toKeyValue(kv: WireKeyValue): KeyValue {
  return {
    key: keyToBytes(kv.key),
    value: kv.value,
    createRevision: kv.createRevision,
    modRevision: kv.modRevision,
    version: kv.version,
    leaseId: kv.lease,
  }
}
