/** The Lock service (v3lockpb). The client at the head of the queue for a name holds the lock while its key exists. */

import { DeleteRangeRequest, type KvService } from '../../../generated/etcdserverpb/kv.ts'
import type { LockService } from '../../../generated/v3lockpb/v3lock.ts'
import { Code } from '../../../rules/errors.ts'
import { callHandler } from '../calls/inner-call.ts'
import { failure, type Handlers } from '../calls/service.ts'
import { respondAsync } from './concurrency-error.ts'
import type { LockQueue } from './lock-queue.ts'

export function lockHandlers(kv: Handlers<typeof KvService>, queue: LockQueue): Handlers<typeof LockService> {
  return {
    lock({ name, lease }, call) {
      respondAsync(call, async () => {
        const acquired = await queue.acquire({ name, lease }, call)
        if (acquired === undefined) throw failure(Code.Unknown, 'mutex: session is expired')
        return { header: acquired.firstHeader, key: acquired.position.key }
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
