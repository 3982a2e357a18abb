// A consumer that stores its next revision, so that it misses no event while its process restarts.
import { Client, WatchCanceled } from 'keelson-client'

await using client = new Client({ endpoints: ['127.0.0.1:2379'] })

const { header } = await client.put('orders/1', 'paid')
const startRevision = (await client.getJson('checkpoints/orders')) ?? header.revision

try {
  const watch = client.watch('orders/', { prefix: true, startRevision })
  for await (const { events } of watch) {
    for (const { kind, kv } of events) console.log(`${kind} ${kv.key} ${kv.value}`) // => put orders/1 paid
    await client.putJson('checkpoints/orders', watch.nextRevision)
    break // A real consumer keeps reading.
  }
} catch (error) {
  if (!(error instanceof WatchCanceled) || error.compactRevision === 0) throw error
  console.log('The events have been compacted. Read the prefix again, and watch from the revision after that read.')
}
