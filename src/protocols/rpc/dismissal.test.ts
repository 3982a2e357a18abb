import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postponesGoAway } from './dismissal.ts'

test('a GOAWAY waits for the calls that a grpc-js client would lose, if the member can complete them', () => {
  const findAwaited = (userAgent: string, isUrgent: boolean): string[] =>
    ['KV/Put', 'Maintenance/Snapshot', 'Watch/Watch', 'Lease/LeaseKeepAlive'].filter((method) =>
      postponesGoAway({ selects: () => true, isUrgent }, `/etcdserverpb.${method}`, userAgent),
    )
  assert.deepEqual(findAwaited('grpc-node-js/1.14.0', false), ['KV/Put', 'Maintenance/Snapshot'])
  assert.deepEqual(findAwaited('grpc-node-js/1.14.0', true), ['Maintenance/Snapshot'])
  assert.deepEqual(findAwaited('grpc-go/1.75.0', false), [])
  assert.ok(postponesGoAway({ selects: () => true, isUrgent: true }, '/v3lockpb.Lock/Lock', 'grpc-node-js/1.14.0'))
})
