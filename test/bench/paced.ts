/**
 * Sends puts at a fixed rate, regardless of response time, so that their latency reveals the server's other work. A
 * client that waited for each response would send fewer puts while the server is slow and miss the stalls (coordinated
 * omission).
 */
import type { TestClient } from '../support/client.ts'

export interface Latencies {
  readonly count: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
}

const turnMs = 5

/** @param until resolves when sending should stop; puts in flight are still awaited */
export async function pacedPuts(
  client: TestClient,
  { perSecond, until }: { readonly perSecond: number; readonly until: Promise<unknown> },
): Promise<Latencies> {
  const value = Buffer.alloc(256, 'p')
  const latencies: number[] = []
  const inProgress = new Set<Promise<void>>()
  let sent = 0
  const startMs = performance.now()
  const timer = setInterval(() => {
    const due = ((performance.now() - startMs) / 1000) * perSecond
    for (; sent < due; sent++) {
      const putMs = performance.now()
      const put = client.put(`paced/${sent % 1000}`, value).then(() => {
        latencies.push(performance.now() - putMs)
      })
      inProgress.add(put)
      put.finally(() => inProgress.delete(put)).catch(() => undefined) // awaited below
    }
  }, turnMs)
  await until
  clearInterval(timer)
  await Promise.all(inProgress)
  latencies.sort((a, b) => a - b)
  const at = (share: number): number => latencies[Math.floor(share * (latencies.length - 1))] ?? Number.NaN
  return { count: latencies.length, p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) }
}

export function showLatencies(what: string, { count, p50Ms, p99Ms, maxMs }: Latencies): void {
  const ms = (figure: number): string => figure.toFixed(1).padStart(7)
  console.log(
    what.padEnd(34),
    `${count.toLocaleString('en')} puts`.padStart(14),
    `p50 ${ms(p50Ms)}  p99 ${ms(p99Ms)}  max ${ms(maxMs)} ms`,
  )
}
