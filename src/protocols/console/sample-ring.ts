/**
 * Keeps an hour of a member's statistics, for charts without Prometheus. It reads existing counters, so it adds no cost
 * to requests.
 */
import { histogramQuantile } from '../../base/quantile.ts'
import type { Clock } from '../../platform/io/clock.ts'
import type { Histogram } from '../../platform/telemetry/metric-cells.ts'
import type { Metrics } from '../../platform/telemetry/metrics.ts'
import { type RecentStatistics, type Replication, type Sample, sampleMs } from './messages.ts'

export const samplesKept = 3_600_000 / sampleMs
const recentMs = 60_000

/** The bucket counts of one or more histograms at one moment. The bucket bounds are in seconds. */
export interface HistogramCounts {
  readonly bounds: readonly number[]
  readonly counts: readonly number[]
}

/** The round trips to each peer, by its ID. A removed peer disappears. */
export type RoundTrips = ReadonlyMap<string, HistogramCounts>

/** All fields except `residentBytes`, `lag`, `commit` and `followers` are cumulative since the member started. */
export interface MetricsReading {
  readonly puts: number
  readonly reads: number
  readonly watchEvents: number
  readonly requests: HistogramCounts
  readonly disk: HistogramCounts
  readonly peers: RoundTrips
  readonly cpuMs: number
  readonly eventLoopActiveMs: number
  readonly residentBytes: number
  readonly lag: number
  readonly commit: number
  /** Empty unless the member is a leader. */
  readonly followers: Readonly<Record<string, Pick<Replication, 'lag'>>>
}

export function sumHistograms(histograms: readonly Histogram[]): HistogramCounts {
  const bounds = [...(histograms[0]?.bounds ?? []), Number.POSITIVE_INFINITY]
  return { bounds, counts: bounds.map((_, i) => histograms.reduce((sum, { counts }) => sum + (counts[i] ?? 0), 0)) }
}

export function p99Ms({ bounds, counts }: HistogramCounts, since?: HistogramCounts): number | null {
  let count = 0
  const buckets = bounds.map((bound, i) => {
    count += (counts[i] ?? 0) - (since?.counts[i] ?? 0)
    return { bound, count }
  })
  const seconds = histogramQuantile(buckets, 0.99)
  return seconds === undefined ? null : rounded(seconds * 1000)
}

export function readRoundTrips({ peerRoundTrip }: Pick<Metrics, 'peerRoundTrip'>): RoundTrips {
  return new Map([...peerRoundTrip.entries()].map(({ values: [id = ''], cell }) => [id, sumHistograms([cell])]))
}

/** Covers the peers that are in `now`, so that the removal of a peer subtracts nothing. */
function peersP99Ms(now: RoundTrips, since: RoundTrips | undefined): number | null {
  const [{ bounds } = { bounds: [] }] = now.values()
  const added = (i: number): number =>
    [...now].reduce((sum, [id, { counts }]) => sum + (counts[i] ?? 0) - (since?.get(id)?.counts[i] ?? 0), 0)
  return p99Ms({ bounds, counts: bounds.map((_, i) => added(i)) })
}

export class SampleRing {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly #samples: Sample[] = []
  /** The readings of the last minute and the one before them, oldest first. */
  readonly #readings: { readonly reading: MetricsReading; readonly ms: number }[] = []

  constructor(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>) {
    this.#clock = clock
  }

  add(reading: MetricsReading): void {
    const last = this.#readings.at(-1)
    const ms = this.#clock.monotonicMs()
    this.#readings.push({ reading, ms })
    while (ms - (this.#readings[1]?.ms ?? ms) >= recentMs) this.#readings.shift()
    if (last === undefined) return
    // Counters reset when a snapshot replaces the member's state.
    const rate = (name: 'puts' | 'reads' | 'watchEvents'): number =>
      rounded((Math.max(0, reading[name] - last.reading[name]) * 1000) / (ms - last.ms))
    const lags = Object.entries(reading.followers).flatMap(([id, { lag }]) =>
      lag === null ? [] : [[id, lag] as const],
    )
    this.#samples.push({
      atMs: this.#clock.wallMs(),
      puts: rate('puts'),
      reads: rate('reads'),
      watchEvents: rate('watchEvents'),
      p99Ms: p99Ms(reading.requests, last.reading.requests),
      diskP99Ms: p99Ms(reading.disk, last.reading.disk),
      peerP99Ms: peersP99Ms(reading.peers, last.reading.peers),
      cpuPercent: rounded((100 * (reading.cpuMs - last.reading.cpuMs)) / (ms - last.ms)),
      residentBytes: reading.residentBytes,
      lag: reading.lag,
      commit: reading.commit,
      ...(lags.length > 0 && { followerLag: Object.fromEntries(lags) }),
    })
    if (this.#samples.length > samplesKept) this.#samples.shift()
  }

  /** Covers the minute before the latest reading, or the time since the first. Undefined before the second reading. */
  get recent(): RecentStatistics | undefined {
    const first = this.#readings[0]
    const last = this.#readings.at(-1)
    if (first === undefined || last === undefined || first === last) return undefined
    const from = first.reading
    const to = last.reading
    const percentOf = (name: 'cpuMs' | 'eventLoopActiveMs') =>
      rounded((100 * (to[name] - from[name])) / (last.ms - first.ms))
    return {
      p99Ms: p99Ms(to.requests, from.requests),
      diskP99Ms: p99Ms(to.disk, from.disk),
      diskSyncs: to.disk.counts.reduce((sum, count, i) => sum + count - (from.disk.counts[i] ?? 0), 0),
      peerP99Ms: peersP99Ms(to.peers, from.peers),
      cpuPercent: percentOf('cpuMs'),
      eventLoopPercent: Math.min(100, percentOf('eventLoopActiveMs')),
    }
  }

  /** The p99 of the round trips to one peer, from the start of the last minute until the reading `now`. */
  recentRoundTripMs(id: string, now: RoundTrips): number | null {
    const counts = now.get(id)
    const [first] = this.#readings
    const isYoung = first === undefined || this.#clock.monotonicMs() - first.ms < recentMs
    return counts === undefined ? null : p99Ms(counts, isYoung ? undefined : first.reading.peers.get(id))
  }

  after(atMs: number): Sample[] {
    return this.#samples.filter((sample) => sample.atMs > atMs)
  }
}

/**
 * Increases each sample's `lag` by the number of entries that member `id` had not received at that time. The number
 * comes from the latest leader sample. If there is no recent leader sample, as under C-Raft, the highest commit index
 * that any member had sampled by then gives a lower bound.
 * @param all the samples of all members, oldest first
 */
export function addReplicationLag(id: string, samples: readonly Sample[], all: readonly Sample[]): Sample[] {
  let next = 0
  let commit = 0
  let report: Sample | undefined
  return samples.map((sample) => {
    for (let other = all[next]; other !== undefined && other.atMs <= sample.atMs; other = all[++next]) {
      commit = Math.max(commit, other.commit ?? 0)
      if (other.followerLag !== undefined) report = other
    }
    const reported = sample.atMs - (report?.atMs ?? 0) <= 2 * sampleMs ? report?.followerLag?.[id] : undefined
    return { ...sample, lag: sample.lag + (reported ?? Math.max(0, commit - (sample.commit ?? commit))) }
  })
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100
}
