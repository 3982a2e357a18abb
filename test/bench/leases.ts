/**
 * Benchmarks large numbers of leases: `npm run bench -- --only leases`. With `--nodes 3`, renewals go through the
 * followers.
 *
 * Measures grants per second, memory per lease, renewals per second over client streams, and put latency while 50,000
 * leases expire together.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { methods, TestClient } from '../support/client.ts'
import { longLimitMs } from '../support/deadline.ts'
import { pollUntil } from '../support/eventually.ts'
import { formatInteger } from './figures.ts'
import { pacedPuts, showLatencies } from './paced.ts'
import { residentBytes, type Subject } from './subjects.ts'

const grantsInFlight = 64
const streams = 20
const renewalsInFlight = 50
const perSecond = 500

interface Numbers {
  readonly leases: number
  readonly expiring: number
  readonly seconds: number
}

export async function leases(subject: Subject, { leases, expiring, seconds }: Numbers): Promise<void> {
  using leader = new TestClient(subject.endpoint)
  const before = residentBytes(subject.pids)
  const grantMs = await grantAll(leader, { first: 1, count: leases, ttl: 3600 })
  const perLease = (residentBytes(subject.pids) - before) / leases / subject.pids.length
  console.log(
    `${formatInteger(leases)} leases granted, ${formatInteger((leases / grantMs) * 1000)}/s, ` +
      `${formatInteger(perLease)} bytes of memory each`,
  )
  const others = subject.endpoints.filter((endpoint) => endpoint !== subject.endpoint)
  for (const [where, endpoint] of [['leader', subject.endpoint] as const, ['a follower', others[0]] as const]) {
    if (endpoint === undefined) continue
    const renewed = await renew(endpoint, { leases, seconds })
    console.log(`${formatInteger(renewed / seconds)} renewals/s through ${where}`)
  }
  await grantAll(leader, { first: leases + 1, count: expiring, ttl: 60 })
  showLatencies('before', await pacedPuts(leader, { perSecond, until: pause(seconds * 1000) }))
  const count = async () => (await leader.call(methods.leaseLeases, {})).leases.length
  await pollUntil('a lease expires', async () => (await count()) < leases + expiring, { intervalMs: 100 })
  const startMs = performance.now()
  const slowly = { intervalMs: 500, limitMs: longLimitMs }
  const gone = pollUntil('the leases expire', async () => (await count()) <= leases, slowly)
  showLatencies(`${formatInteger(expiring)} run out`, await pacedPuts(leader, { perSecond, until: gone }))
  console.log(`all gone after ${formatInteger((performance.now() - startMs) / 1000)} s`)
}

/** Returns the elapsed time in milliseconds. */
async function grantAll(
  client: TestClient,
  { first, count, ttl }: { readonly first: number; readonly count: number; readonly ttl: number },
): Promise<number> {
  const startMs = performance.now()
  let next = first
  const work = async (): Promise<void> => {
    while (next < first + count) await client.call(methods.leaseGrant, { id: BigInt(next++), ttl })
  }
  await Promise.all(Array.from({ length: grantsInFlight }, work))
  return performance.now() - startMs
}

/** Returns the number of renewals completed within `seconds`. */
async function renew(
  endpoint: string,
  { leases, seconds }: { readonly leases: number; readonly seconds: number },
): Promise<number> {
  using client = new TestClient(endpoint)
  let answered = 0
  let next = 0
  const open = Array.from({ length: streams }, () => {
    const stream = client.stream(methods.leaseKeepAlive)
    const more = () => stream.write({ id: BigInt((next++ % leases) + 1) })
    stream.on('data', ({ ttl }) => {
      if (ttl <= 0) throw new Error('a lease that lives was not renewed')
      answered++
      more()
    })
    stream.on('error', () => undefined) // canceled below
    for (let i = 0; i < renewalsInFlight; i++) more()
    return stream
  })
  await pause(seconds * 1000)
  for (const stream of open) stream.cancel()
  return answered
}
