// A session holds several locks with one lease. It can also try a lock without waiting, and change a leader's published value.
import { Client } from 'keelson-client'

await using client = new Client({ endpoints: ['127.0.0.1:2379'] })

await using session = await client.session({ ttlSeconds: 10 })
await using lock = await session.mutex('jobs/nightly').tryLock()
console.log(lock !== undefined) // => true

const leadership = await session.election('shop').campaign('10.0.0.7:80') // This waits until the session is elected.
await leadership.proclaim('10.0.0.8:80')

for await (const { kv } of client.election('shop').observe()) {
  console.log(kv.value.toString()) // => 10.0.0.8:80
  break
}
await leadership.resign()
