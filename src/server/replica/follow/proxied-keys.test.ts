import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall } from '../../../../test/support/fakes/api.ts'
import { TxnRequest, type TxnRequestInit, TxnResponse } from '../../../generated/etcdserverpb/kv.ts'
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
  const [remote, users] = [{ member: async () => source }, { requireUnchanged: async () => undefined }]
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
