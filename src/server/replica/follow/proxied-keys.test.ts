import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall } from '../../../../test/support/fakes/api.ts'
import { TxnRequest, type TxnRequestInit, TxnResponse } from '../../../generated/etcdserverpb/kv.ts'
import { WatchResponse, type WatchResponseInit } from '../../../generated/etcdserverpb/watch.ts'
import type { WatchMessage } from '../../../state/mvcc/watch/watch-stream.ts'
import type { WatchRequest } from '../../../state/mvcc/watch/watcher.ts'
import { ProxiedKeys } from './proxied-keys.ts'

async function callsFor(request: TxnRequestInit): Promise<string[]> {
  const calls: string[] = []
  const source = {
    readRevision: async () => calls.push('linearizable read'),
    call: async () => {
      calls.push('txn')
      return TxnResponse.create({ header: { revision: 5 } })
    },
  }
  const local = { member: { auth: { enabled: false } }, newDeadlineMs: () => 0 }
  const remote = { member: async () => source }
  const users = { requireUnchanged: async () => undefined }
  const keys = new ProxiedKeys(local as never, () => remote as never, users as never, assert.ifError)
  await keys.readTxn(TxnRequest.create(request), new FakeCall())
  return calls
}

test('a transaction that only compares first makes the member of the source catch up', async () => {
  const compare = [{ key: 'lock' }]
  assert.deepEqual(await callsFor({ compare }), ['linearizable read', 'txn'])
  const success = [{ request: { case: 'requestRange', value: { key: 'k', serializable: true } } }] as const
  assert.deepEqual(await callsFor({ compare, success }), ['txn'])
})

test('a revoked watch gets its cancellation, but not the events that the source sends before that', async () => {
  let next = Promise.withResolvers<WatchResponse>()
  const sourceWatch = { read: () => next.promise, write: () => undefined, [Symbol.dispose]: () => undefined }
  const respond = async (response: WatchResponseInit): Promise<void> => {
    await new Promise(setImmediate)
    const current = next
    next = Promise.withResolvers()
    current.resolve(WatchResponse.create({ header: { revision: 5 }, ...response }))
    await new Promise(setImmediate)
  }
  const local = { newDeadlineMs: () => 0 }
  const remote = { member: async () => ({ watch: async () => sourceWatch }) }
  const users = { requireUnchanged: async () => undefined }
  const keys = new ProxiedKeys(local as never, () => remote as never, users as never, assert.ifError)
  const sent: WatchMessage[] = []
  const watches = keys.openWatch({ send: (message) => sent.push(message) > 0, fail: assert.ifError })
  for (const watchId of [0, 1]) {
    watches.create({ key: 'k', rangeEnd: '' } as WatchRequest)
    await respond({ watchId, created: true })
  }
  watches.revoke(0, 'denied')
  for (const watchId of [0, 1]) await respond({ watchId, events: [{ kv: { key: 'k' } }] })
  await respond({ watchId: 0, canceled: true })
  assert.deepEqual(
    sent.slice(2).map(({ watchId, cancelReason }) => [watchId, cancelReason]),
    [
      [1, ''],
      [0, 'denied'],
    ],
  )
})
