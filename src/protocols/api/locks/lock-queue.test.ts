import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { FakeCall, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import type { KvService } from '../../../generated/etcdserverpb/kv.ts'
import type { WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import type { Handlers } from '../calls/service.ts'
import { kvHandlers } from '../services/kv.ts'
import { leaseHandlers } from '../services/lease.ts'
import { LockQueue } from './lock-queue.ts'

const holder = { key: 'job/1', createRevision: 5, modRevision: 5 }
const waiter = { key: 'job/2', createRevision: 7, modRevision: 7 }
const unlockRevision = 8

/** The waiter joins the queue behind the holder, at a member whose own state is at `localRevision`. */
function joinBehindHolder(localRevision: number) {
  const revisions = { cluster: waiter.createRevision, local: localRevision }
  const seen = { linearizableReads: 0, isAcquired: false }
  const keysAt = (revision: number) =>
    [holder, waiter].filter((kv) => kv.createRevision <= revision && (kv !== holder || revision < unlockRevision))
  let deliver: Parameters<typeof backend.keys.openWatch>[0]['send'] | undefined
  const backend = fakeMemberPort({
    openWatch: ({ send }) => {
      deliver = send
      return { create: () => undefined, close: () => undefined } as unknown as WatchStream
    },
  })
  const kv: Handlers<typeof KvService> = {
    ...kvHandlers(backend),
    txn: (_, call) => {
      const oldest = { response: { case: 'responseRange', value: { kvs: [holder] } } } as const
      call.reply({ header: { revision: revisions.cluster }, succeeded: true, responses: [{}, oldest] })
    },
    range: ({ key, serializable, maxCreateRevision }, call) => {
      if (!serializable) seen.linearizableReads++
      const revision = serializable ? revisions.local : revisions.cluster
      const kvs = keysAt(revision).filter((kv) => kv.key === key || kv.createRevision <= maxCreateRevision)
      call.reply({ header: { revision }, kvs })
    },
  }
  const timers = new FakeTimers()
  const queue = new LockQueue(backend, timers, kv, leaseHandlers(backend))
  const acquired = queue.acquire({ name: 'job', lease: 2n }, new FakeCall()).then((result) => {
    seen.isAcquired = result !== undefined
  })
  const unlock = (): Promise<void> => {
    revisions.cluster = revisions.local = unlockRevision
    assert.ok(deliver, 'the waiter watches the holder')
    deliver({ events: [{ type: 'delete', kv: holder }] } as never)
    return acquired
  }
  return { seen, unlock }
}

test('a waiter takes over a lock with one linearizable read, that of its own key', async () => {
  const { seen, unlock } = joinBehindHolder(waiter.createRevision)
  await settle()
  assert.deepEqual(seen, { linearizableReads: 0, isAcquired: false })
  await unlock()
  assert.deepEqual(seen, { linearizableReads: 1, isAcquired: true })
})

test("a waiter does not pass a holder whose key is missing from its member's older state", async () => {
  const { seen, unlock } = joinBehindHolder(holder.createRevision - 1)
  await settle()
  assert.equal(seen.isAcquired, false)
  await unlock()
  assert.equal(seen.isAcquired, true)
})
