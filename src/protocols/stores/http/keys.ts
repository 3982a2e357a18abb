/**
 * Key operations for the plain HTTP APIs: read one key, write several atomically, or delete one, subject to the
 * request's conditional headers.
 */
import { defined } from '../../../base/assert.ts'
import {
  type CompareInit,
  CompareResult,
  CompareTarget,
  KvService,
  type RequestOpInit,
} from '../../../generated/etcdserverpb/kv.ts'
import type { KeyValueInit } from '../../../generated/mvccpb/kv.ts'
import {
  absentRevision,
  type Conditions,
  findFalseCondition,
  findSatisfyingInterval,
  guessRevision,
  parseConditions,
  preconditionFailed,
} from './conditions.ts'
import { HttpError } from './http-error.ts'
import type { RequestContext } from './request-context.ts'

export interface Pair {
  readonly key: string
  readonly value: Buffer
}

/** Read consistency: served by this member alone, or confirmed with the cluster. */
export type ReadConsistency = 'local' | 'linearizable'

const { range, put, txn, deleteRange } = KvService.methods

export async function readKey(
  context: RequestContext,
  key: string,
  level: ReadConsistency,
): Promise<KeyValueInit | undefined> {
  rejectEmptyKey(key)
  const { kvs } = await context.invoke(range, { key, serializable: level === 'local' })
  return kvs?.[0]
}

/** Writes all pairs atomically and returns the revision of the write. Conditions apply only to a single pair. */
export async function writePairs(context: RequestContext, pairs: readonly Pair[]): Promise<number> {
  for (const { key } of pairs) rejectEmptyKey(key)
  const [first, ...others] = pairs
  const only = first !== undefined && others.length === 0 ? first : undefined
  const conditions = parseConditions(context.request.headers)
  if (conditions !== undefined && only !== undefined) {
    return writeConditionally(context, only.key, conditions, { case: 'requestPut', value: only })
  }
  const writes = pairs.map((value): RequestOpInit => ({ request: { case: 'requestPut', value } }))
  const { header } =
    only === undefined ? await context.invoke(txn, { success: writes }) : await context.invoke(put, only)
  return header?.revision ?? 0
}

/** @returns the revision after the delete */
export async function deleteKey(context: RequestContext, key: string): Promise<number> {
  rejectEmptyKey(key)
  const conditions = parseConditions(context.request.headers)
  if (conditions !== undefined) {
    return writeConditionally(context, key, conditions, { case: 'requestDeleteRange', value: { key } })
  }
  const { header } = await context.invoke(deleteRange, { key })
  return header?.revision ?? 0
}

function rejectEmptyKey(key: string): void {
  if (key === '') throw new HttpError(400, 'the key is empty')
}

/**
 * The conditions may hold for several intervals of mod revisions, but a transaction can test only one. So the first
 * attempt guesses the key's revision and tests the interval around it. If that fails although the key's actual revision
 * satisfies the conditions, the write is retried with the interval around the actual revision.
 * @throws `HttpError` 412 with the key's current ETag
 */
async function writeConditionally(
  context: RequestContext,
  key: string,
  conditions: Conditions,
  change: NonNullable<RequestOpInit['request']>,
): Promise<number> {
  const readCurrent: RequestOpInit = { request: { case: 'requestRange', value: { key, keysOnly: true } } }
  for (let revision = guessRevision(conditions); ;) {
    const { above, below } = findSatisfyingInterval(conditions, revision)
    const compare = [
      compareRevision(key, CompareResult.GREATER, above),
      compareRevision(key, CompareResult.LESS, below),
    ]
    const result = await context.invoke(txn, { compare, success: [{ request: change }], failure: [readCurrent] })
    if (result.succeeded === true) return result.header?.revision ?? 0
    const { response } = defined(result.responses?.[0], 'a transaction returns a response for each operation')
    revision = (response?.case === 'responseRange' ? response.value.kvs?.[0]?.modRevision : undefined) ?? absentRevision
    if (findFalseCondition(conditions, revision) !== undefined) throw preconditionFailed(key, revision)
  }
}

function compareRevision(key: string, result: CompareResult, value: number): CompareInit {
  return { key, result, target: CompareTarget.MOD, targetUnion: { case: 'modRevision', value } }
}
