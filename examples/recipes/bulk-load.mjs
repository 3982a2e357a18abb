// Writes many keys in batches, and reads them back in pages.
import { Client, op } from 'keelson-client'

await using client = new Client({ endpoints: ['127.0.0.1:2379'] })

// A transaction holds up to 128 operations and 1.5 MiB by default. All batches can start at once, because the client limits
// how many are in flight.
const puts = Array.from({ length: 1000 }, (_, id) => op.put(`users/${id}`, JSON.stringify({ id })))
const batches = []
for (let i = 0; i < puts.length; i += 128) batches.push(puts.slice(i, i + 128))
await Promise.all(batches.map((success) => client.kv.txn({ success })))

// All pages are read at one revision. If that revision is compacted before the last page, the loop throws `Compacted`.
const sizes = []
for await (const { kvs } of client.kv.pages('users/', { pageSize: 400 })) sizes.push(kvs.length)
console.log(sizes.join()) // => 400,400,200
