/** The longest pauses of any member during a run, which explain an unusual tail latency. */
import { errorCode } from '../../../src/platform/io/files.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'

type Samples = ReadonlyMap<string, number>

const readSeconds: Readonly<Record<string, (samples: Samples) => number | undefined>> = {
  'longest sync, at most, ms': (samples) => highestBucket(samples, 'etcd_disk_wal_fsync_duration_seconds'),
  'longest garbage collection, at most, ms': (samples) =>
    highestBucket(samples, 'nodejs_gc_duration_seconds') ?? samples.get('go_gc_duration_seconds{quantile="1"}'),
  'longest event loop delay, ms': (samples) => samples.get('nodejs_eventloop_lag_max_seconds'),
}

export class Pauses {
  readonly figures: Record<string, number> = {}
  readonly #endpoints = new Set<string>()

  /** @param endpoints `host:port` of metrics pages without TLS */
  watch(endpoints: readonly string[]): void {
    for (const endpoint of endpoints) this.#endpoints.add(endpoint)
  }

  /** A scrape resets the longest event loop delay, so use this method to read metrics during a measurement. */
  async scrape(endpoint: string): Promise<Samples> {
    const samples = parseMetricSamples(await scrape(endpoint))
    for (const [row, read] of Object.entries(readSeconds)) {
      const seconds = read(samples)
      if (seconds !== undefined) this.figures[row] = Math.max(this.figures[row] ?? 0, 1000 * seconds)
    }
    return samples
  }

  /** Scrapes the watched members that still run. Call it before stopping members, whose pauses are otherwise lost. */
  async collect(): Promise<void> {
    for (const endpoint of this.#endpoints) {
      await this.scrape(endpoint).catch((error: Error) => {
        if (errorCode(error.cause) !== 'ECONNREFUSED')
          console.error(`cannot read the pauses of ${endpoint}: ${error.message}`)
        this.#endpoints.delete(endpoint)
      })
    }
  }
}

/** The upper bound of the highest bucket that has a sample, over all series of a histogram. */
function highestBucket(samples: Samples, histogram: string): number | undefined {
  const counts = new Map<number, number>()
  for (const [name, count] of samples) {
    if (!name.startsWith(`${histogram}_bucket{`)) continue
    const bound = Number(/\ble="([^"]+)"/.exec(name)?.[1]?.replace('Inf', 'Infinity'))
    counts.set(bound, (counts.get(bound) ?? 0) + count)
  }
  return [...counts].find(([, count]) => count === counts.get(Number.POSITIVE_INFINITY))?.[0]
}
