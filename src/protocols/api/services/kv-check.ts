/** Validates KV requests before anything is read or written. Each function returns the first error, in etcd's order. */

import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from '../../../generated/etcdserverpb/kv.ts'
import { RequestError } from '../../../rules/errors.ts'
import { writesKeyTwice } from './txn-keys.ts'

export function checkRange(request: RangeRequest): RequestError | undefined {
  if (request.key.length === 0) return new RequestError('EmptyKey')
  if (!isSortOrder(request.sortOrder) || !isSortTarget(request.sortTarget)) return new RequestError('InvalidSortOption')
  return undefined
}

function isSortOrder(order: number): boolean {
  return order >= SortOrder.NONE && order <= SortOrder.DESCEND
}

function isSortTarget(target: number): boolean {
  return target >= SortTarget.KEY && target <= SortTarget.VALUE
}

/** Like etcd, rejects filters and explicit sort orders other than by ascending key. A sort target alone is accepted. */
export function checkRangeStream(request: RangeRequest): RequestError | undefined {
  const error = checkRange(request)
  if (error !== undefined) return error
  const keyOrder = request.sortOrder === SortOrder.ASCEND && request.sortTarget === SortTarget.KEY
  if (request.sortOrder !== SortOrder.NONE && !keyOrder) return new RequestError('RangeStreamSort')
  if (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  ) {
    return new RequestError('RangeStreamFilter')
  }
  return undefined
}

export function checkPut(request: PutRequest): RequestError | undefined {
  if (request.key.length === 0) return new RequestError('EmptyKey')
  if (request.ignoreValue && request.value.length !== 0) return new RequestError('ValueProvided')
  if (request.ignoreLease && request.lease !== 0n) return new RequestError('LeaseProvided')
  return undefined
}

export function checkDeleteRange(request: DeleteRangeRequest): RequestError | undefined {
  return request.key.length === 0 ? new RequestError('EmptyKey') : undefined
}

/**
 * The maximum nesting depth of transactions that have operations. etcd has no such limit, but a rolling upgrade
 * includes members of earlier releases, which crash on log entries nested more than 100 messages deep. Each nested
 * transaction adds two messages: a command is at depth 0, its transaction at 1, an operation at 2 and a nested
 * transaction at 3.
 */
const maxTxnDepth = 49

/**
 * The operation limit shrinks with nesting: a nested transaction's limit is its parent's limit minus the length of the
 * parent's longest list (compare, success or failure). Duplicate keys are checked last, in both branches.
 */
export function checkTxn(request: TxnRequest, opsMax: number): RequestError | undefined {
  const error = checkTxnOps(request, opsMax, maxTxnDepth)
  if (error !== undefined) return error
  return writesKeyTwice(request) ? new RequestError('DuplicateKey') : undefined
}

/** @param levels the remaining nesting levels that may have operations, including this one */
function checkTxnOps(request: TxnRequest, opsMax: number, levels: number): RequestError | undefined {
  const ops = Math.max(request.compare.length, request.success.length, request.failure.length)
  const tooDeep = levels === 0 && request.success.length + request.failure.length > 0
  if (ops > opsMax || tooDeep) return new RequestError('TooManyOps')
  for (const compare of request.compare) {
    if (compare.key.length === 0) return new RequestError('EmptyKey')
  }
  return checkOps(request.success, opsMax - ops, levels - 1) ?? checkOps(request.failure, opsMax - ops, levels - 1)
}

function checkOps(ops: readonly RequestOp[], opsMax: number, levels: number): RequestError | undefined {
  for (const op of ops) {
    const error = checkOp(op, opsMax, levels)
    if (error !== undefined) return error
  }
  return undefined
}

function checkOp({ request }: RequestOp, opsMax: number, levels: number): RequestError | undefined {
  switch (request?.case) {
    case 'requestRange':
      return checkRange(request.value)
    case 'requestPut':
      return checkPut(request.value)
    case 'requestDeleteRange':
      return checkDeleteRange(request.value)
    case 'requestTxn':
      return checkTxnOps(request.value, opsMax, levels)
    case undefined:
      return new RequestError('KeyNotFound')
  }
}
