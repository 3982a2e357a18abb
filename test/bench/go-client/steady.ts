/**
 * The everyday load on clusters as they run in production: in three zones, warm, and scraped by Prometheus. Costs are means
 * per member.
 *
 * All clusters stay up and take turns under the load, so that a drift in the machine's speed affects each of them. Turns still
 * differ by a tenth or more. To resolve a few percent between two builds, both are loaded at once.
 */
import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { everydayLoad } from '../../support/load-generators.ts'
import { anonymousBytes, cpuSeconds, residentBytes } from '../subjects.ts'
import { type Figures, MiB, type Run, type Server, scaled } from './run.ts'
import { startTlsCluster, type TlsCluster, writeCertificates } from './tls-cluster.ts'

const usualRate = 100
/** As many requests as 15 usual minutes. The usual load that follows compacts them. */
const warmUp = { rate: 1500, seconds: 60 }
const settleSeconds = 40
/** At scale 1, each round includes one compaction, because the load compacts after 30 s at any scale. */
const roundSeconds = 32
const scrapeSeconds = 15
const prometheusHeaders = { accept: 'application/openmetrics-text;version=1.0.0', 'accept-encoding': 'gzip' }

export interface SteadyPlan {
  readonly members: number
  /** The latency in each direction between members. */
  readonly delayMs: number
  /** Keelson's flags in each setting. The other server runs with its defaults. */
  readonly settings: Readonly<Record<string, readonly string[]>>
  /** The clusters then compete for the machine, so only their ratios mean anything. */
  readonly isSimultaneous?: true
}

export const acrossZones: SteadyPlan = { members: 3, delayMs: 1, settings: { default: [] } }
export const fiveAcrossZones: SteadyPlan = {
  ...acrossZones,
  members: 5,
  settings: { default: [], 'fast path': ['--enable-fast-path'] },
}
export const acrossZonesAtOnce: SteadyPlan = { ...acrossZones, isSimultaneous: true }
export const onLoopback: SteadyPlan = { ...acrossZones, delayMs: 0 }

interface Side {
  readonly cluster: TlsCluster
  load(command: 'fill' | 'run', rate?: number, seconds?: number): ReturnType<typeof everydayLoad>
}

/** Returns the figures of each round: those of `run.server`, then those of `other`, which are the same for each setting. */
export async function steady(
  run: Run,
  other: Server | undefined,
  plan: SteadyPlan,
  rounds: number,
): Promise<Figures[][]> {
  const { settings, isSimultaneous } = plan
  const names = Object.keys(settings)
  const plans = Object.values(settings).map((args) => ({ server: run.server, args }))
  if (other !== undefined) plans.push({ server: other, args: [] })
  const sides: Side[] = []
  const scraping = new AbortController()
  let scraped: Promise<unknown> = Promise.resolve()
  try {
    for (const [i, { server, args }] of plans.entries())
      sides.push(await startSide({ ...run, server, directory: join(run.directory, String(i)) }, plan, args))
    scraped = scrapeInTurn(run, sides, scraping.signal)
    const measured = (isSimultaneous ? measureAtOnce : measureRounds)(sides, rounds)
    await Promise.race([scraped, measured])
    return (await measured).map((figures) => {
      const theirs = figures[names.length]
      const ours = withSettingNames(names, (i) => figures[i])
      return theirs === undefined ? [ours] : [ours, withSettingNames(names, () => theirs)]
    })
  } finally {
    scraping.abort()
    // A failure of the scrapes has been thrown above.
    await Promise.allSettled([scraped])
    for (const { cluster } of sides) await cluster[Symbol.asyncDispose]()
  }
}

async function startSide(run: Run, { members, delayMs }: SteadyPlan, args: readonly string[]): Promise<Side> {
  await mkdir(run.directory)
  await writeCertificates(run.directory)
  const cluster = await startTlsCluster(run, 'steady', members, { args, delayMs })
  const flags = { endpoints: cluster.endpoints.join(','), certs: run.directory, objects: scaled(run, 3000) }
  return {
    cluster,
    load: (command, rate = usualRate, seconds = 0) =>
      everydayLoad(command, { ...flags, rate, seconds: seconds * run.scale }, run.signal),
  }
}

/** Returns the figures by round and side. */
async function measureRounds(sides: readonly Side[], rounds: number): Promise<Figures[][]> {
  await Promise.all(sides.map((side) => side.load('fill')))
  for (const side of sides) await side.load('run', warmUp.rate, warmUp.seconds)
  await Promise.all(sides.map((side) => side.load('run', usualRate, settleSeconds)))
  const results: Figures[][] = []
  for (let round = 0; round < rounds; round++) {
    const figures: Figures[] = []
    const order = [...sides.entries()]
    for (const [i, side] of round % 2 === 0 ? order : order.toReversed()) figures[i] = await measureRound(side)
    results.push(figures)
  }
  return results
}

async function measureAtOnce(sides: readonly Side[], rounds: number): Promise<Figures[][]> {
  await Promise.all(sides.map((side) => side.load('fill')))
  await Promise.all(sides.map((side) => side.load('run', warmUp.rate / sides.length, warmUp.seconds)))
  await Promise.all(sides.map((side) => side.load('run', usualRate, settleSeconds)))
  const results: Figures[][] = []
  for (let round = 0; round < rounds; round++) results.push(await Promise.all(sides.map(measureRound)))
  return results
}

async function measureRound({ cluster, load }: Side): Promise<Figures> {
  const pids = cluster.members.map(({ pid }) => pid)
  const start = { cpu: cpuSeconds(pids), ms: performance.now() }
  const { write, get, failed } = await load('run', usualRate, roundSeconds)
  const memberSeconds = (pids.length * (performance.now() - start.ms)) / 1000
  return {
    'write p50, ms': write.p50Ms,
    'write p99, ms': write.p99Ms,
    'get p50, ms': get.p50Ms,
    'get p99, ms': get.p99Ms,
    'CPU time, millicores': (1000 * (cpuSeconds(pids) - start.cpu)) / memberSeconds,
    'anonymous memory, MiB': anonymousBytes(pids) / pids.length / MiB,
    'resident memory, MiB': residentBytes(pids) / pids.length / MiB,
    'failed requests': failed,
  }
}

function withSettingNames(names: readonly string[], figuresOf: (setting: number) => Figures | undefined): Figures {
  const rows = names.flatMap((name, i) =>
    Object.entries(figuresOf(i) ?? {}).map(
      ([row, figure]) => [names.length > 1 ? `${name}: ${row}` : row, figure] as const,
    ),
  )
  return Object.fromEntries(rows)
}

/** Spreads the scrapes over their interval, as Prometheus does. */
async function scrapeInTurn({ scale }: Run, sides: readonly Side[], signal: AbortSignal): Promise<never> {
  const endpoints = sides.flatMap(({ cluster }) => cluster.metricsEndpoints)
  const gapMs = (1000 * scrapeSeconds * scale) / endpoints.length
  for (let i = 0; ; i++) {
    const url = `http://${endpoints[i % endpoints.length]}/metrics`
    const scrape = async (): Promise<void> => {
      const response = await fetch(url, { headers: prometheusHeaders, signal })
      await response.arrayBuffer()
      assert.ok(response.ok, `${url} responded with status ${response.status}`)
    }
    await Promise.all([scrape(), pause(gapMs, undefined, { signal })])
  }
}
