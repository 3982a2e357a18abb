import assert from 'node:assert/strict'
import test from 'node:test'
import {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  type RequestOpInit,
  TxnRequest,
} from '../../../generated/etcdserverpb/kv.ts'
import { Command, readCommand } from '../../../generated/keelson/raft.ts'
import { DecodeError } from '../../../generated/runtime/codec.ts'
import { Reader } from '../../../generated/runtime/reader.ts'
import type { Reason } from '../../../rules/errors.ts'
import { putCost, txnPutCost } from '../../../state/mvcc/types/backend-cost.ts'
import { routeTxn, TxnRoute } from '../calls/txn-route.ts'
import { checkDeleteRange, checkPut, checkRange, checkRangeStream, checkTxn } from './kv-check.ts'

const value = Buffer.from('v')
const opsMax = 128

type Init<C> = C extends { encode(message: infer I): unknown } ? I : never

const put = (key: string): RequestOpInit => ({ request: { case: 'requestPut', value: { key } } })
const get = (key: string): RequestOpInit => ({ request: { case: 'requestRange', value: { key } } })
const del = (key: string, rangeEnd = ''): RequestOpInit => ({
  request: { case: 'requestDeleteRange', value: { key, rangeEnd } },
})
const txn = (success: RequestOpInit[], failure: RequestOpInit[] = []): RequestOpInit => ({
  request: { case: 'requestTxn', value: { success, failure } },
})
const many = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i))

const rangeRows: readonly { name: string; request: Init<typeof RangeRequest>; want: Reason | undefined }[] = [
  { name: 'a key is enough', request: { key: 'a' }, want: undefined },
  { name: 'a zero byte is a valid key', request: { key: '\0', rangeEnd: '\0' }, want: undefined },
  { name: 'no key', request: {}, want: 'EmptyKey' },
  {
    name: 'a missing key is reported before an invalid sort order',
    request: { sortOrder: 9 as never },
    want: 'EmptyKey',
  },
  { name: 'an unknown order', request: { key: 'a', sortOrder: 3 as never }, want: 'InvalidSortOption' },
  { name: 'a negative order', request: { key: 'a', sortOrder: -1 as never }, want: 'InvalidSortOption' },
  { name: 'an unknown target', request: { key: 'a', sortTarget: 5 as never }, want: 'InvalidSortOption' },
  { name: 'negative limit and revision', request: { key: 'a', limit: -1, revision: -1 }, want: undefined },
]
for (const { name, request, want } of rangeRows) {
  test(`checkRange: ${name}`, () => assert.equal(checkRange(RangeRequest.create(request))?.reason, want))
}

const streamRows: readonly { name: string; request: Init<typeof RangeRequest>; want: Reason | undefined }[] = [
  { name: 'no order', request: { key: 'a' }, want: undefined },
  { name: 'no order with a target', request: { key: 'a', sortTarget: 3 }, want: undefined },
  { name: 'keys upwards', request: { key: 'a', sortOrder: 1 }, want: undefined },
  { name: 'keys downwards', request: { key: 'a', sortOrder: 2 }, want: 'RangeStreamSort' },
  { name: 'versions upwards', request: { key: 'a', sortOrder: 1, sortTarget: 1 }, want: 'RangeStreamSort' },
  { name: 'a filter', request: { key: 'a', maxCreateRevision: 1 }, want: 'RangeStreamFilter' },
  {
    name: 'a sort order is reported before a filter',
    request: { key: 'a', sortOrder: 2, minModRevision: 1 },
    want: 'RangeStreamSort',
  },
  { name: 'no key', request: {}, want: 'EmptyKey' },
]
for (const { name, request, want } of streamRows) {
  test(`checkRangeStream: ${name}`, () => assert.equal(checkRangeStream(RangeRequest.create(request))?.reason, want))
}

const putRows: readonly { name: string; request: Init<typeof PutRequest>; want: Reason | undefined }[] = [
  { name: 'an empty value', request: { key: 'a' }, want: undefined },
  { name: 'no key', request: { value }, want: 'EmptyKey' },
  { name: 'a value with ignoreValue', request: { key: 'a', value, ignoreValue: true }, want: 'ValueProvided' },
  { name: 'a lease with ignoreLease', request: { key: 'a', lease: 1n, ignoreLease: true }, want: 'LeaseProvided' },
  {
    name: 'the value is reported before the lease',
    request: { key: 'a', value, lease: 1n, ignoreValue: true, ignoreLease: true },
    want: 'ValueProvided',
  },
  {
    name: 'ignoreValue and ignoreLease together',
    request: { key: 'a', ignoreValue: true, ignoreLease: true },
    want: undefined,
  },
]
for (const { name, request, want } of putRows) {
  test(`checkPut: ${name}`, () => assert.equal(checkPut(PutRequest.create(request))?.reason, want))
}

test('checkDeleteRange: requires a key', () => {
  assert.equal(checkDeleteRange(DeleteRangeRequest.create({}))?.reason, 'EmptyKey')
  assert.equal(checkDeleteRange(DeleteRangeRequest.create({ key: 'a' }))?.reason, undefined)
})

const txnRows: readonly { name: string; request: Init<typeof TxnRequest>; want: Reason | undefined }[] = [
  { name: 'an empty transaction', request: {}, want: undefined },
  { name: 'the maximum number of operations', request: { success: many(128, (i) => put(`k${i}`)) }, want: undefined },
  { name: 'one more', request: { success: many(129, (i) => put(`k${i}`)) }, want: 'TooManyOps' },
  { name: 'too many compares', request: { compare: many(129, () => ({ key: 'a' })) }, want: 'TooManyOps' },
  {
    name: 'too many operations in the failure branch',
    request: { failure: many(129, () => get('a')) },
    want: 'TooManyOps',
  },
  { name: 'a compare without a key', request: { compare: [{}] }, want: 'EmptyKey' },
  { name: 'a put without a key', request: { success: [put('')] }, want: 'EmptyKey' },
  { name: 'an empty operation', request: { success: [{}] }, want: 'KeyNotFound' },
  { name: 'an empty operation in a nested transaction', request: { failure: [txn([{}])] }, want: 'KeyNotFound' },
  {
    name: 'the success branch is checked before the failure branch',
    request: { success: [{}], failure: [put('')] },
    want: 'KeyNotFound',
  },
  { name: 'compares are checked before operations', request: { compare: [{}], success: [{}] }, want: 'EmptyKey' },
  {
    name: 'the operation count is checked first',
    request: { compare: [{}], success: many(129, () => ({})) },
    want: 'TooManyOps',
  },
  {
    name: 'invalid operations are reported before duplicate keys',
    request: { success: [put('a'), put('a')], failure: [{}] },
    want: 'KeyNotFound',
  },
  {
    name: 'a full parent leaves no operations for a nested transaction',
    request: { success: [...many(127, (i) => put(`k${i}`)), txn([get('a')])] },
    want: 'TooManyOps',
  },
  {
    name: 'an empty nested transaction fits in a full parent',
    request: { success: [...many(127, (i) => put(`k${i}`)), txn([])] },
    want: undefined,
  },
  { name: 'an operation nested 49 transactions deep', request: { success: [nested(48)] }, want: undefined },
  { name: 'an operation nested 50 transactions deep', request: { success: [nested(49)] }, want: 'TooManyOps' },

  { name: 'two puts of the same key', request: { success: [put('a'), put('a')] }, want: 'DuplicateKey' },
  {
    name: 'two puts of the same key in the failure branch',
    request: { failure: [put('a'), put('a')] },
    want: 'DuplicateKey',
  },
  {
    name: 'one put of the same key in each branch',
    request: { success: [put('a')], failure: [put('a')] },
    want: undefined,
  },
  { name: 'a put after its delete', request: { success: [del('a'), put('a')] }, want: 'DuplicateKey' },
  { name: 'a put before its delete', request: { success: [put('a'), del('a')] }, want: 'DuplicateKey' },
  { name: 'a put inside a deleted range', request: { success: [del('a', 'c'), put('b')] }, want: 'DuplicateKey' },
  { name: 'a put at the end of a deleted range', request: { success: [del('a', 'c'), put('c')] }, want: undefined },
  { name: 'a put next to a deleted key', request: { success: [del('a'), put('a\0')] }, want: undefined },
  { name: 'overlapping deletes', request: { success: [del('a', 'c'), del('b', 'd'), del('b')] }, want: undefined },
  {
    name: 'a put inside the wider of two overlapping deletes',
    request: { success: [del('a', 'z'), del('b', 'c'), put('d')] },
    want: 'DuplicateKey',
  },
  {
    name: 'an open-ended delete is treated as empty',
    request: { success: [del('a', '\0'), put('zzz')] },
    want: undefined,
  },
  { name: 'a reversed range is empty', request: { success: [del('c', 'a'), put('b')] }, want: undefined },
  { name: 'reads and a put of the same key', request: { success: [get('a'), put('a'), get('a')] }, want: undefined },

  {
    name: 'the same put in the parent and a nested transaction',
    request: { success: [put('a'), txn([put('a')])] },
    want: 'DuplicateKey',
  },
  {
    name: 'the same put in two nested transactions',
    request: { success: [txn([put('a')]), txn([], [put('a')])] },
    want: 'DuplicateKey',
  },
  {
    name: 'the same put in both branches of a nested transaction',
    request: { success: [txn([put('a')], [put('a')])] },
    want: undefined,
  },
  {
    name: 'the same put in both nested branches and in another nested transaction',
    request: { success: [txn([put('a')], [put('a')]), txn([put('a')])] },
    want: 'DuplicateKey',
  },
  {
    name: 'the same put twice in one nested branch',
    request: { success: [txn([], [put('a'), put('a')])] },
    want: 'DuplicateKey',
  },
  {
    name: 'a nested put, then a delete in the parent',
    request: { success: [txn([put('a')]), del('a')] },
    want: 'DuplicateKey',
  },
  {
    name: 'a nested delete, then a put in the parent',
    request: { success: [txn([del('a')]), put('a')] },
    want: 'DuplicateKey',
  },
  {
    name: 'a nested delete, then a put in a later nested transaction',
    request: { success: [txn([del('a')]), txn([put('a')])] },
    want: 'DuplicateKey',
  },
  {
    name: 'a nested put, then a delete in a later nested transaction, is not detected',
    request: { success: [txn([put('a')]), txn([del('a')])] },
    want: undefined,
  },
]
for (const { name, request, want } of txnRows) {
  test(`checkTxn: ${name}`, () => assert.equal(checkTxn(TxnRequest.create(request), opsMax)?.reason, want))
}

/** A read nested in `depth` transactions, each the only operation of its parent. */
function nested(depth: number): RequestOpInit {
  return depth === 0 ? get('a') : txn([nested(depth - 1)])
}

test('earlier builds can decode the deepest transaction that checkTxn accepts', () => {
  class OldReader extends Reader {
    override enter(): number {
      const outer = super.enter()
      if (this.depth > 100) throw new DecodeError('messages are nested deeper than 100')
      return outer
    }
  }
  const isRead = (txn: Init<typeof TxnRequest>): boolean => {
    const bytes = Command.encode({ id: 1n, term: 1n, request: { case: 'txn', value: txn } })
    try {
      readCommand(new OldReader(bytes, 0, bytes.length))
      return true
    } catch (error) {
      if (error instanceof DecodeError) return false
      throw error
    }
  }
  const leaves = [put('a'), txn([]), { request: { case: 'requestTxn', value: { compare: [{ key: 'a' }] } } } as const]
  for (const leaf of leaves) {
    for (let levels = 45; levels < 55; levels++) {
      let op: RequestOpInit = leaf
      for (let i = 0; i < levels; i++) op = txn([], [op])
      const accepted = checkTxn(TxnRequest.create({ success: [op] }), opsMax) === undefined
      assert.equal(accepted, isRead({ success: [op] }), `${levels} transactions around ${leaf.request?.case}`)
    }
  }
})

test('checkTxn: tens of thousands of nested operations do not take quadratic time', { timeout: 10_000 }, () => {
  const leaf = (i: number): RequestOpInit => txn(many(40, (j) => (j % 2 === 0 ? put(`p${i}-${j}`) : del(`d${i}-${j}`))))
  const request = TxnRequest.create({ success: many(40, (i) => txn(many(40, (j) => leaf(i * 40 + j)))) })
  assert.equal(checkTxn(request, opsMax), undefined)
})

test('a read-only transaction has only ranges, and is serializable if all of them are', () => {
  const local: RequestOpInit = { request: { case: 'requestRange', value: { key: 'a', serializable: true } } }
  const rows = [
    { request: {}, route: TxnRoute.Local },
    { request: { compare: [{ key: 'a' }] }, route: TxnRoute.Linearized },
    { request: { compare: [{ key: 'a' }], success: [local] }, route: TxnRoute.Local },
    { request: { compare: [{ key: 'a' }], failure: [local] }, route: TxnRoute.Local },
    {
      request: { success: [{ request: { case: 'requestTxn' as const, value: { compare: [{ key: 'a' }] } } }] },
      route: TxnRoute.Replicated,
    },
    { request: { success: [local], failure: [local] }, route: TxnRoute.Local },
    { request: { success: [local], failure: [get('a')] }, route: TxnRoute.Linearized },
    { request: { success: [get('a'), del('b')] }, route: TxnRoute.Replicated },
    { request: { success: [del('b')], failure: [get('a'), local] }, route: TxnRoute.Replicated },
    { request: { success: [txn([local])] }, route: TxnRoute.Replicated },
  ]
  for (const { request, route } of rows)
    assert.equal(routeTxn(TxnRequest.create(request)), route, JSON.stringify(request))
})

test('a put costs its size plus 256, and a transaction costs the puts of its larger branch', () => {
  assert.equal(putCost(PutRequest.create({ key: 'ab', value })), 259)
  const request = TxnRequest.create({
    success: [put('a'), get('b')],
    failure: [del('a'), txn([put('abc')], [put('abcdef')])],
  })
  assert.equal(txnPutCost(request), 262)
  assert.equal(txnPutCost(TxnRequest.create({ success: [del('a')] })), 0)
})
