/** The driver of npm's etcd3. Its lock does not wait, so only its election is used. */
import { once } from 'node:events'
import { Etcd3 } from 'etcd3'
import { ConnectionPool } from 'etcd3/lib/connection-pool.js'
import { keyPrefix } from '../protocol.ts'
import { serve } from './serve.ts'

// The library picks a random host for each call and stream. Until the first call, it picks the last host, which is the sick member.
ConnectionPool.deterministicOrder = true

serve(({ endpoints }) => {
  const client = new Etcd3({ hosts: endpoints.toReversed() })
  // A call has no deadline, as by default. The library would repeat an expired call at the healthy members, and then avoid them too.
  const call = (request: { exec(): Promise<unknown> }) => {
    ConnectionPool.deterministicOrder = false
    return request.exec()
  }
  return {
    put: ({ key }) => call(client.put(key).value('value')),
    get: ({ key }) => call(client.get(key)),
    'serializable-get': ({ key }) => call(client.get(key).serializable(true)),
    watch: ({ key }, send) => {
      const watcher = client.watch().key(key).watcher()
      watcher.on('put', ({ value }) => send('event', value.toString()))
      watcher.on('data', ({ events }) => events.length === 0 && send('unrequested', ''))
      watcher.on('disconnected', ({ message }) => send('warning', message))
      return once(watcher, 'end')
    },
    lease: async ({ key, ttlSeconds }) => {
      const lease = client.lease(ttlSeconds)
      const [[error]] = await Promise.all([once(lease, 'lost'), lease.put(key).value('value').exec()])
      throw error
    },
    election: ({ key, ttlSeconds }) =>
      client.election(key.slice(keyPrefix.length), ttlSeconds).campaign('value').wait(),
  }
})
