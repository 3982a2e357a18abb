// A service that waits for its cluster, and reports that it is not ready while its configuration may be stale or its
// registration may be missing. An outage affects all instances at once, so do this only if stale data is worse than no service.
import { createServer } from 'node:http'
import { Client } from 'keelson-client'

await using client = new Client({ endpoints: ['127.0.0.1:2379'] })
await client.waitUntilReady({ timeoutMs: 60_000 })

const outages = new Map()
const track = (name) => ({
  onOutage: (error) => outages.set(name, `${name}: ${error.message}`),
  onRecovery: () => outages.delete(name),
})
await using _config = await client.cache('config/', track('config'))
await using _registration = await client.register('services/shop/instance-1', '10.0.0.7:8080', track('registration'))

await using probe = createServer((_, response) => {
  response.writeHead(outages.size === 0 ? 200 : 503).end([...outages.values()].join('\n'))
})
// A real service listens on a fixed port, and keeps running.
await new Promise((resolve) => probe.listen(0, '127.0.0.1', resolve))

const response = await fetch(`http://127.0.0.1:${probe.address().port}/`)
console.log(response.status) // => 200
