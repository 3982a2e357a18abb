import assert from 'node:assert/strict'
import test from 'node:test'
import { KvService, RangeRequest, TxnRequest, TxnResponse } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import { LockService, UnlockRequest } from '../../generated/v3lockpb/v3lock.ts'
import { Namespace } from './namespace.ts'

const rewrites = new Namespace('ns/').rewrites()

function there(method: MethodDefinition, request: unknown): unknown {
  return rewrites.get(method.path)?.request?.(request as never)
}

const rows = [
  { name: 'one key', given: ['k', ''], want: ['ns/k', ''] },
  { name: 'a range', given: ['a', 'b'], want: ['ns/a', 'ns/b'] },
  {
    name: 'an open-ended range stops at the end of the namespace',
    given: ['a', '\0'],
    want: ['ns/a', 'ns0'],
  },
  { name: 'everything', given: ['\0', '\0'], want: ['ns/\0', 'ns0'] },
  { name: 'an empty key is left for the member to reject', given: ['', ''], want: ['', ''] },
]
for (const { name, given, want } of rows) {
  test(`a range in a namespace: ${name}`, () => {
    const [key = '', rangeEnd = ''] = given
    const { range } = KvService.methods
    const asked = there(range, RangeRequest.create({ key, rangeEnd })) as RangeRequest
    assert.deepEqual([asked.key, asked.rangeEnd], want)
  })
}

test('the namespace applies to the compares, branches and nested transactions of a transaction', () => {
  const { txn } = KvService.methods
  const inner = {
    compare: [{ key: 'c' }],
    success: [{ request: { case: 'requestPut', value: { key: 'p' } } }],
    failure: [{ request: { case: 'requestDeleteRange', value: { key: 'd', rangeEnd: 'e' } } }],
  } as const
  const outer = TxnRequest.create({ success: [{ request: { case: 'requestTxn', value: inner } }] })
  const keys = JSON.stringify(TxnRequest.toJson(there(txn, outer) as TxnRequest)).match(/"(key|range_end)":"[^"]+"/g)
  const base64 = (text: string): string => Buffer.from(text).toString('base64')
  assert.deepEqual(keys, [
    `"key":"${base64('ns/c')}"`,
    `"key":"${base64('ns/p')}"`,
    `"key":"${base64('ns/d')}"`,
    `"range_end":"${base64('ns/e')}"`,
  ])
})

test('the namespace is stripped from keys in responses at any depth', () => {
  const kvs = [{ key: 'ns/k' }]
  const read = { response: { case: 'responseRange', value: { kvs } } } as const
  const nested = { response: { case: 'responseTxn', value: { responses: [read] } } } as const
  const answer = rewrites
    .get(KvService.methods.txn.path)
    ?.response?.(TxnResponse.create({ responses: [nested] }) as never)
  const shown = JSON.stringify(TxnResponse.toJson(answer as TxnResponse))
  assert.match(shown, new RegExp(`"key":"${Buffer.from('k').toString('base64')}"`))
})

test('a lock outside the namespace cannot be released', () => {
  const asked = there(LockService.methods.unlock, UnlockRequest.create({ key: 'theirs/1' })) as UnlockRequest
  assert.equal(asked.key, 'ns/theirs/1')
})

test('a lease reports only its keys in the namespace', () => {
  const rewrite = rewrites.get(LeaseService.methods.leaseTimeToLive.path)
  assert.deepEqual(rewrite?.response?.({ keys: ['n', 'ns/ours', 'other/theirs'] } as never), { keys: ['ours'] })
})

test('without a namespace nothing is rewritten', () => {
  assert.equal(new Namespace('').rewrites().size, 0)
})
