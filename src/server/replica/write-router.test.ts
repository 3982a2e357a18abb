import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { PutRequest, PutResponse } from '../../generated/etcdserverpb/kv.ts'
import { ReplicaPhase, ReplicaState } from '../../generated/keelson/replica.ts'
import type { RemoteCluster } from '../../operations/follower/remote-cluster.ts'
import type { WriteOrigin } from '../member/replica-port.ts'
import type { SourceUsers } from './follow/source-users.ts'
import type { LocalCluster } from './local-cluster.ts'
import { WriteRouter } from './write-router.ts'

test("a forwarded write gets this member's request timeout, which grows with the election timeout", async () => {
  const requestTimeoutMs = 15_000
  const local = {
    state: ReplicaState.create({ phase: ReplicaPhase.FOLLOWING, endpoints: ['unused'] }),
    member: {
      limits: { requestTimeoutMs },
      consensus: { proposer: { isTooLarge: () => false } },
      checkAlarms: () => undefined,
      auth: { enabled: false },
    },
    clock: { monotonicMs: () => 0 },
    newDeadlineMs: () => requestTimeoutMs,
    waitWithDeadline: async () => undefined,
    linearize: async () => undefined,
    whileState: (_holds: unknown, work: Promise<unknown>) => work,
  }
  const call = mock.fn(async (..._args: unknown[]) => PutResponse.create({ header: { revision: 2 } }))
  const remote = { member: async () => ({ call }) }
  const router = new WriteRouter(
    local as unknown as LocalCluster,
    () => remote as unknown as RemoteCluster,
    {} as SourceUsers,
  )
  await router.write({ case: 'put', value: PutRequest.create({ key: 'k' }) }, {} as WriteOrigin)
  assert.deepEqual(call.mock.calls[0]?.arguments[2], { timeoutMs: requestTimeoutMs })
})
