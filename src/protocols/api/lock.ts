/** The Lock service (v3lockpb). The client at the head of the queue for a name holds the lock while its key exists. */
import { Code } from '../../base/errors.ts'
import { DeleteRangeRequest, type KvService } from '../../generated/etcdserverpb/kv.ts'
import type { LockService } from '../../generated/v3lockpb/v3lock.ts'
import { respondAsync } from './concurrency-error.ts'
import { callHandler } from './inner-call.ts'
import type { LockQueue } from './lock-queue.ts'
import { failure, type Handlers } from './service.ts'

const noValue = Buffer.alloc(0)

export function lockHandlers(kv: Handlers<typeof KvService>, queue: LockQueue): Handlers<typeof LockService> {
  return {
    lock({ name, lease }, call) {
      respondAsync(call, async () => {
        const leaseId = await queue.ensureLease(lease, call)
        const { position, isOldest, header } = await queue.enqueue(name, leaseId, noValue, call)
        if (isOldest) return { header, key: position.key }
        const firstHeader = await queue.waitUntilFirst(name, position, call)
        if (firstHeader === undefined) throw failure(Code.Unknown, 'mutex: session is expired')
        return { header: firstHeader, key: position.key }
      })
    },

    unlock({ key }, call) {
      respondAsync(call, async () => {
        const { header } = await callHandler(kv.deleteRange, DeleteRangeRequest.create({ key }), call)
        return { header }
      })
    },
  }
}
