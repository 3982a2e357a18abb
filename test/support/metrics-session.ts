/** A short session that exercises everything a member has metrics for, and helpers to read the metrics page. */
import type { WatchResponse } from '../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, type TestClient } from './client.ts'
import { withDeadline } from './deadline.ts'

/** Parses a metrics page into a map from sample name, including labels, to value. */
export function parseMetricSamples(page: string): Map<string, number> {
  const found = new Map<string, number>()
  for (const line of page.split('\n')) {
    if (line === '' || line.startsWith('#')) continue
    const space = line.lastIndexOf(' ')
    found.set(line.slice(0, space), Number(line.slice(space + 1)))
  }
  return found
}

export function scrape(endpoint: string): Promise<string> {
  return fetchText(`http://${endpoint}/metrics`)
}

function fetchText(url: string): Promise<string> {
  const page = fetch(url).then((response) => response.text())
  return withDeadline(`${url} responds`, page)
}

/** Puts, reads, transactions, deletes, leases, watches, compaction, hashes, a backup, a defragmentation, health checks. */
export async function smallSession(client: TestClient, endpoint: string): Promise<void> {
  const watch = client.stream(methods.watch)
  const events = new StreamReader<WatchResponse>(watch)
  watch.write({ requestUnion: { case: 'createRequest', value: { key: 'k', rangeEnd: 'l' } } })
  await events.next()
  const value = Buffer.alloc(1000, 'v')
  for (let i = 0; i < 5; i++) await Promise.all(Array.from({ length: 20 }, (_, j) => client.put(`k${j}`, value)))
  await events.next()
  // A cache hit: the value written last is always cached.
  await client.put('k2', value)
  await client.get('k2')
  await client.call(methods.txn, {
    compare: [],
    success: ['a', 'b'].map((key) => ({ request: { case: 'requestPut' as const, value: { key, value } } })),
    failure: [],
  })
  await client.call(methods.deleteRange, { key: 'k0' })
  const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
  const renewals = client.stream(methods.leaseKeepAlive)
  const renewed = new StreamReader(renewals)
  renewals.write({ id })
  await renewed.next()
  renewals.end()
  await client.call(methods.leaseRevoke, { id })
  await client.call(methods.compact, { revision: 60, physical: true })
  // A cache miss: k1 has a newer value, and the physical compaction has flushed this one from the write-behind buffer.
  await client.get('k1', 60)
  await client.call(methods.hash, {})
  await client.call(methods.hashKv, {})
  await client.call(methods.defragment, {})
  const backup = client.serverStream(methods.snapshot, {})
  await withDeadline('the backup arrives', backup.toArray())
  for (const path of ['health', 'readyz', 'livez']) await fetchText(`http://${endpoint}/${path}`)
  watch.cancel()
}
