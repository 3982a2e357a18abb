/** The driver of Keelson's own client. */
import { once } from 'node:events'
import { Client } from '../../../../../src/client/index.ts'
import { serve } from './serve.ts'

serve(({ endpoints, deadlineMs: timeoutMs }) => {
  const client = new Client({ endpoints })
  return {
    put: ({ key }) => client.kv.put(key, 'value', { timeoutMs }),
    get: ({ key }) => client.kv.get(key, { timeoutMs }),
    'serializable-get': ({ key }) => client.kv.get(key, { timeoutMs, serializable: true }),
    watch: async ({ key }, send) => {
      for await (const { events } of client.watch(key)) {
        if (events.length === 0) send('unrequested', '')
        for (const { kv } of events) send('event', kv.value.toString())
      }
    },
    lease: async ({ key, ttlSeconds }) => {
      const { id } = await client.leases.grant(ttlSeconds)
      const { lost } = client.leases.keepAlive(id)
      await Promise.all([once(lost, 'abort'), client.put(key, 'value', { leaseId: id })])
      lost.throwIfAborted()
    },
    lock: async ({ key, ttlSeconds }) => (await client.session({ ttlSeconds })).mutex(key).lock(),
    election: async ({ key, ttlSeconds }) => (await client.session({ ttlSeconds })).election(key).campaign('value'),
  }
})
