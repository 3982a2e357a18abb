/** Shared generators. They use few keys, leases and users, so that requests interact. */
import * as fc from 'fast-check'
import type { MethodDefinition } from '../../../../src/generated/runtime/service.ts'
import { GeneratedId, RelativeRevision, type Step } from '../step.ts'

/** Both servers run with these limits, so that small requests can reach them. */
export const limits = { requestBytes: 4096, txnOps: 12 }

export type Steps = fc.Arbitrary<readonly Step[]>

/** Picks one of the generators with a probability proportional to its weight. */
export function weighted<T>(
  ...rows: readonly (readonly [weight: number, arbitrary: fc.Arbitrary<T>])[]
): fc.Arbitrary<T> {
  return fc.oneof(...rows.map(([weight, arbitrary]) => ({ weight, arbitrary })))
}
export const seldom = fc.nat(9).map((n) => n === 0)

export const manyKeys = Array.from({ length: 30 }, (_, i) => `k${String(i).padStart(2, '0')}`)
export const key = weighted(
  [6, fc.constantFrom('a', 'b', 'c', 'd')],
  [4, fc.constantFrom(...manyKeys)],
  [1, fc.constantFrom('ab', 'b\0', '\xff', '\0')],
)
export const anyKey = weighted([30, key], [1, fc.constant('')])
export const rangeEnd = weighted(
  [3, fc.constant('')],
  [3, fc.constant('\0')],
  [3, fc.constantFrom('c', 'l', 'k15', 'b\0')],
  [1, key],
)
export const value = weighted(
  [20, fc.constantFrom('', '1', '2', '3').map((text) => Buffer.from(text))],
  [1, fc.integer({ min: limits.requestBytes - 60, max: limits.requestBytes }).map((bytes) => Buffer.alloc(bytes, 'x'))],
)
const ago = fc.integer({ min: 0, max: 20 }).map((revisions) => new RelativeRevision(revisions))
const oddRevision = fc.constantFrom<unknown>(new RelativeRevision(-1), new RelativeRevision(-3), -1, 1)
export const revision = weighted<unknown>([9, fc.constant(0)], [5, ago], [1, oddRevision])
export const filterRevision = weighted<unknown>([12, fc.constant(0)], [2, ago], [1, oddRevision])
export const lease = weighted<unknown>(
  [12, fc.constant(0n)],
  [6, fc.constantFrom(1n, 2n, 3n)],
  [1, fc.constantFrom<unknown>(77n, -1n, new GeneratedId(0))],
)

/** The calling user. Usually root, so that most requests are permitted when authentication is enabled. */
export const callingUser = weighted(
  [12, fc.constant('root')],
  [4, fc.constantFrom('u1', 'u2')],
  [2, fc.constantFrom('', 'forger')],
)

/** Generates a call. Some calls go through the JSON gateway. */
export function call(method: MethodDefinition, message: fc.Arbitrary<unknown> = fc.constant({})): Steps {
  const asJson = method.rest.length === 0 || method.responseStream ? fc.constant(false) : seldom
  return fc
    .tuple(message, callingUser, asJson)
    .map(([of, by, json]) => [{ does: 'call', method, message: of, user: chooseUser(of, by), json }])
}

/**
 * Inverted ranges are always requested as root, because etcd's permission check for them depends on the shape of its
 * interval tree.
 */
export function chooseUser(message: unknown, user: string): string {
  return hasInvertedRange(message) ? 'root' : user
}

function hasInvertedRange(message: unknown): boolean {
  if (typeof message !== 'object' || message === null || Buffer.isBuffer(message)) return false
  const { key, rangeEnd } = message as { readonly key?: unknown; readonly rangeEnd?: unknown }
  if (typeof key === 'string' && typeof rangeEnd === 'string' && rangeEnd > '\0' && rangeEnd <= key) return true
  return Object.values(message).some(hasInvertedRange)
}

/** A fixed sequence of requests by root. */
export function steps(...each: readonly (readonly [MethodDefinition, unknown])[]): Steps {
  return fc.constant(each.map(([method, message]) => ({ does: 'call', method, message, user: 'root', json: false })))
}
