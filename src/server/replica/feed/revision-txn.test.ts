import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RequestOp, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { checkTxn } from '../../../protocols/api/services/kv-check.ts'
import type { Event } from '../../../state/mvcc/types/key-value.ts'
import { buildRevisionTxn } from './revision-txn.ts'

const event = (type: Event['type'], key: string): Event => ({
  type,
  kv: { key, value: Buffer.alloc(0), createRevision: 5, modRevision: 5, version: 1, lease: 0n },
  prevKv: undefined,
})
const puts = (count: number): Event[] => Array.from({ length: count }, (_, i) => event('put', `k${i}`))

function flatten(ops: readonly RequestOp[]): string[] {
  return ops.flatMap(({ request }) => {
    if (request?.case === 'requestTxn') return flatten(request.value.success)
    return [`${request?.case === 'requestPut' ? 'put' : 'delete'} ${request?.value.key}`]
  })
}

const revisions: Readonly<Record<string, readonly Event[]>> = {
  'one put': puts(1),
  '128 puts': puts(128),
  '129 puts': puts(129),
  '40,000 puts': puts(40_000),
  'a put and a delete of the same key': [event('put', 'a'), event('delete', 'a')],
  'many puts that are deleted again': [...puts(2000), ...puts(2000).map(({ kv }) => event('delete', kv.key))],
  'alternating puts and deletes': puts(200).flatMap((put) => [put, event('delete', put.kv.key)]),
}
for (const [name, events] of Object.entries(revisions)) {
  test(`a revision with ${name} becomes a transaction that passes etcd's checks, in the same order`, () => {
    const txn = TxnRequest.create(buildRevisionTxn(events, false))
    assert.equal(checkTxn(txn, 128), undefined)
    assert.deepEqual(
      flatten(txn.success),
      events.map(({ type, kv }) => `${type} ${kv.key}`),
    )
  })
}

test('a delete followed by a put of the same key cannot be fed', () => {
  assert.throws(() => buildRevisionTxn([event('delete', 'a'), event('put', 'a')], false), /revision 5 puts a key/)
})
