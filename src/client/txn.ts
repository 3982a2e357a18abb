/**
 * Builds transactions as data: the comparisons, the operations on success, and the operations on failure.
 *
 *   await client.kv.txn({
 *     compare: [compare.version('lock', '=', 0)],
 *     success: [op.put('lock', 'mine')],
 *     failure: [op.get('lock')],
 *   })
 */

import { unreachable } from '../base/assert.ts'
import {
  type CompareInit,
  CompareResult,
  CompareTarget,
  type RequestOpInit,
  type ResponseOp,
  type TxnRequestInit,
  type TxnResponse,
} from '../generated/etcdserverpb/kv.ts'
import { checkArgument, checkOptions, must, type OptionRules, oneOf, type Rule } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import { type Bytes, type RangeOptions, rangeRules, wireId, wireRange, wireValue } from './keys.ts'
import {
  type DeleteOptions,
  type DeleteResult,
  deleteRequest,
  deleteResult,
  deleteRules,
  type GetOptions,
  type GetResult,
  getRequest,
  getResult,
  getRules,
  type PutOptions,
  type PutResult,
  putRequest,
  putResult,
  putRules,
} from './kv-messages.ts'

export type Comparison = '=' | '!=' | '<' | '>'

export interface Txn {
  /** All comparisons must be true. An empty list counts as true. */
  readonly compare?: readonly CompareInit[] | undefined
  /** Operations to apply if all comparisons are true. */
  readonly success?: readonly RequestOpInit[] | undefined
  /** Operations to apply otherwise. */
  readonly failure?: readonly RequestOpInit[] | undefined
}

/** The result of one operation in a transaction. Results are in the order of the operations. */
export type OpResult =
  | ({ readonly kind: 'put' } & PutResult)
  | ({ readonly kind: 'get' } & GetResult)
  | ({ readonly kind: 'delete' } & DeleteResult)
  | ({ readonly kind: 'txn' } & TxnResult)

export interface TxnResult {
  readonly header: Header
  /** True if all comparisons were true. */
  readonly succeeded: boolean
  readonly results: readonly OpResult[]
}

const comparisons = {
  '=': CompareResult.EQUAL,
  '!=': CompareResult.NOT_EQUAL,
  '<': CompareResult.LESS,
  '>': CompareResult.GREATER,
} as const

/** Also accepts integers above 2^53, because callers use them as upper bounds in comparisons. */
const int64Rule: Rule = {
  expected: 'an integer',
  accepts: (value) => Number.isInteger(value) && Math.abs(Number(value)) <= 2 ** 63,
}
const operatorRule = oneOf(...Object.keys(comparisons))

function startComparison(key: Bytes, is: Comparison, range: RangeOptions): CompareInit {
  return {
    ...wireRange(key, checkOptions('a comparison', range, rangeRules)),
    result: comparisons[checkArgument('a comparison operator', is, operatorRule)],
  }
}

/** Builds comparisons against stored keys. With a range option, the comparison must hold for every key in the range. */
export const compare = {
  value: (key: Bytes, is: Comparison, value: Bytes, range: RangeOptions = {}): CompareInit => ({
    ...startComparison(key, is, range),
    target: CompareTarget.VALUE,
    targetUnion: { case: 'value', value: wireValue(value) },
  }),
  /** A key that does not exist has version 0. */
  version: (key: Bytes, is: Comparison, version: number, range: RangeOptions = {}): CompareInit => ({
    ...startComparison(key, is, range),
    target: CompareTarget.VERSION,
    targetUnion: { case: 'version', value: checkArgument('version', version, int64Rule) },
  }),
  /** A key that does not exist has create revision 0. */
  createRevision: (key: Bytes, is: Comparison, revision: number, range: RangeOptions = {}): CompareInit => ({
    ...startComparison(key, is, range),
    target: CompareTarget.CREATE,
    targetUnion: { case: 'createRevision', value: checkArgument('revision', revision, int64Rule) },
  }),
  modRevision: (key: Bytes, is: Comparison, revision: number, range: RangeOptions = {}): CompareInit => ({
    ...startComparison(key, is, range),
    target: CompareTarget.MOD,
    targetUnion: { case: 'modRevision', value: checkArgument('revision', revision, int64Rule) },
  }),
  lease: (key: Bytes, is: Comparison, leaseId: bigint, range: RangeOptions = {}): CompareInit => ({
    ...startComparison(key, is, range),
    target: CompareTarget.LEASE,
    targetUnion: { case: 'lease', value: wireId('lease', leaseId) },
  }),
}

/** Builds the operations of a transaction. */
export const op = {
  put: (key: Bytes, value: Bytes, options: PutOptions = {}): RequestOpInit => ({
    request: { case: 'requestPut', value: putRequest(key, value, checkOptions('op.put', options, putRules)) },
  }),
  get: (key: Bytes, options: GetOptions = {}): RequestOpInit => ({
    request: { case: 'requestRange', value: getRequest(key, checkOptions('op.get', options, getRules)) },
  }),
  delete: (key: Bytes, options: DeleteOptions = {}): RequestOpInit => ({
    request: { case: 'requestDeleteRange', value: deleteRequest(key, checkOptions('op.delete', options, deleteRules)) },
  }),
  txn: (txn: Txn): RequestOpInit => ({ request: { case: 'requestTxn', value: txnRequest(txn) } }),
}

const txnRules: OptionRules<Txn> = { compare: must.list, success: must.list, failure: must.list }

function builtWith(builder: string, field: string): Rule {
  return {
    expected: `built with ${builder}`,
    accepts: (value) => typeof value === 'object' && value !== null && field in value,
  }
}

const comparisonRule = builtWith('compare.value(…), compare.version(…) or a similar function', 'key')
const operationRule = builtWith('op.put(…), op.get(…), op.delete(…) or op.txn(…)', 'request')

export function txnRequest(txn: Txn): TxnRequestInit {
  checkOptions('a transaction', txn, txnRules)
  for (const each of txn.compare ?? []) checkArgument('an entry of compare', each, comparisonRule)
  for (const each of txn.success ?? []) checkArgument('an entry of success', each, operationRule)
  for (const each of txn.failure ?? []) checkArgument('an entry of failure', each, operationRule)
  return { compare: txn.compare, success: txn.success, failure: txn.failure }
}

export function txnResult({ header, succeeded, responses }: TxnResponse): TxnResult {
  return { header: headerOrDefault(header), succeeded, results: responses.flatMap(opResults) }
}

/** Returns an empty list for a response of an unknown kind. */
function opResults({ response }: ResponseOp): OpResult[] {
  if (response === undefined) return []
  switch (response.case) {
    case 'responsePut':
      return [{ kind: 'put', ...putResult(response.value) }]
    case 'responseRange':
      return [{ kind: 'get', ...getResult(response.value) }]
    case 'responseDeleteRange':
      return [{ kind: 'delete', ...deleteResult(response.value) }]
    case 'responseTxn':
      return [{ kind: 'txn', ...txnResult(response.value) }]
    default:
      return unreachable(response)
  }
}
