/** `npm run bench -- go-client`: Kubernetes loads through the official Go client, which sends each request separately. */

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { defined } from '../../../src/base/assert.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { copyBuild, missingImageEngine } from '../../support/image-engine.ts'
import { buildGenerators, type Flags, type Overload } from '../../support/load-generators.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, ratioCells, ratioTitles, Table } from '../figures.ts'
import { apiServerWrites } from './api-server.ts'
import { apiServerPods } from './api-server-pods.ts'
import { apiServerReads } from './api-server-reads.ts'
import { ceiling } from './ceiling.ts'
import { everyday, everydayInCgroups } from './everyday.ts'
import { largeListSituations, largeLists } from './large-lists.ts'
import { sixGigabytes, twentyGigabytes, twentyGigabytesOnThree } from './large-stores.ts'
import { memoryLimit, memoryOverloads, neighborOverloads, noisyNeighbor } from './overload.ts'
import { repair } from './repair.ts'
import { type CostPlan, featureCosts, requestCost, tracingCost } from './request-cost.ts'
import { type Figures, type Run, runIsolated, type Server, scaled } from './run.ts'
import { acrossZones, acrossZonesAtOnce, fiveAcrossZones, onLoopback, type SteadyPlan, steady } from './steady.ts'
import { wholeStore } from './whole-store.ts'
import { growthRows, keys, leases, objectBytes, objects } from './workloads.ts'

const help = `npm run bench -- go-client [flags]

Runs Keelson and etcd in turn, each on fresh data in TMPDIR. Needs Linux and Go.

  steady     the everyday load's 100 requests a second on warm clusters whose members are 2 ms apart and are scraped every
             15 s. Each pair is a round of 32 s
  steady-5   the same on five members, by default and with the slots of --enable-fast-path, next to the other server's default
  steady-at-once
             steady with both servers under load at once, to compare two builds
  steady-loopback
             steady without the distance
  everyday   three members with mutual TLS, 12 MB of objects and 60 watchers: 100 requests a second for 40 s (cold),
             1,500 for 30 s (burst), 100 for 40 s (warm) and none for 15 s (idle); then new connections, and a follower
             that catches up on 50,000 puts
  everyday-128
             ten minutes of its 100 requests a second, with each member in a cgroup of 128 MiB; without etcd
  everyday-384
             its cold, burst and warm phases under the 384 MiB of the chart's small.yaml; without etcd
  leases-3   three members with mutual TLS: a fill with 50,000 objects of 1 KiB, then node lease renewals, cold and
             after 12 s, with the members' CPU time, fsyncs, system calls and wake-ups
  leases-1   the same on one member
  ceiling    the leader's main-thread time per renewal on three members, with 64 and 1,000 in flight
  api-server the same members under a real kube-apiserver (npm run tools -- kubernetes), whose 32 clients update
             Leases and 5 KB ConfigMaps
  api-server-reads
             its consistent reads: lists of 20 resources during 400 writes a second, and one client's gets
  api-server-pods
             8,000 pods of 30 KB through it: creates, updates, and its start on them
  cost       one member's CPU time per lease renewal: by default, with the audit log of writes, and with 1,000 quotas,
             each next to the other server's default
  tracing-1, tracing-3
             the same by default and with 1% of the requests traced, on one or three members, after a longer warm-up
  objects    1 GB of objects on one member: create, list twice, get, update, anonymous memory, backup
  pods       the same on three members, with values that resemble stored pods
  large-lists
             four situations of "bench -- compare" in which lists of over 1 MiB saturate the members; needs cgroups
  keys       many keys of 60 bytes on one member: fill, memory, latency of puts, restart after kill -9 and a clean stop
  1gb        1 GB of 7 KB objects on one member: backup, hash, adding a member, compacting all of it
  repair     1 GB on three members: the CPU time of a background scrub, then, under load, the repair of a damaged
             follower and adding a member; without etcd
  20gb       20 GB of 5 KB objects on one member: list, update, peak anonymous memory; without etcd
  6gb        6 GB on three members, under load: compaction, snapshot, member replacement, and a follower that is
             stopped for five minutes; without etcd
  20gb-3     20 GB on three members, under load: a rolling restart and a member replacement; without etcd
  neighbor-1, neighbor-3
             a well-behaved client alone and next to each overload, with mutual TLS, on one or three members
  apart-3    the same on three members, with each client on a different member
  control-1  the same with each client on a one-member cluster of its own, so that they share only the machine
  memory-512, memory-2048
             ten minutes of each overload and of all together, in a cgroup of that many MiB; without etcd

  --only LIST    workloads to run (leases-3,leases-1,objects)
  --pairs N      runs of each server (5; 1 for those without etcd)
  --beside DIR   compare with the build of Keelson in DIR/dist instead of etcd
  --engines      compare the image's RocksDB (npm run tools -- image-engine) with the npm package's, instead of etcd
  --no-etcd      measure only Keelson
  --keys LIST    key counts for keys (10000000); with several, also prints how the times grow
  --object-bytes LIST  object sizes for objects and pods (5000)
  --no-prev-kv   in leases-*, objects and pods, watch without previous values, as kube-apiserver 1.38 does
  --overloads LIST  of lists, replay, fanout, flood; for memory-*, also stalled and all (every one)
  --store-gb F   the size of the store of 20gb-3, at the same update rate (20)
  --scale F      multiplies all sizes and durations, and the update rate of 6gb (1)
  --help
`

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: 'leases-3,leases-1,objects' },
    pairs: { type: 'string' },
    beside: { type: 'string' },
    engines: { type: 'boolean', default: false },
    'no-etcd': { type: 'boolean', default: false },
    keys: { type: 'string', default: '10000000' },
    'object-bytes': { type: 'string', default: String(objectBytes) },
    'no-prev-kv': { type: 'boolean', default: false },
    overloads: { type: 'string' },
    'store-gb': { type: 'string', default: '20' },
    scale: { type: 'string', default: '1' },
    help: { type: 'boolean', default: false },
  },
})

/** The figures of each pair, in the order of the servers: Keelson first. */
type Results = readonly (readonly Figures[])[]

interface Plan {
  readonly servers: readonly Server[]
  readonly pairs: number
}

interface Workload {
  /** Too large or impossible for etcd, and slow enough to run only once by default. */
  readonly huge?: true
  readonly run: (name: string, plan: Plan) => Promise<unknown>
}

const workloads: Readonly<Record<string, Workload>> = {
  steady: { run: (name, plan) => compareSteady(name, plan, acrossZones) },
  'steady-5': { run: (name, plan) => compareSteady(name, plan, fiveAcrossZones) },
  'steady-at-once': { run: (name, plan) => compareSteady(name, plan, acrossZonesAtOnce) },
  'steady-loopback': { run: (name, plan) => compareSteady(name, plan, onLoopback) },
  everyday: { run: (name, plan) => compare(name, plan, everyday) },
  'everyday-128': { huge: true, run: (name, plan) => compare(name, plan, (run) => everydayInCgroups(run, 128)) },
  'everyday-384': {
    huge: true,
    run: (name, plan) => compare(name, plan, (run) => everydayInCgroups(run, 384, { hasBurst: true })),
  },
  'leases-3': { run: (name, plan) => compare(name, plan, (run) => leases(run, 3, watchFlags)) },
  'leases-1': { run: (name, plan) => compare(name, plan, (run) => leases(run, 1, watchFlags)) },
  ceiling: { run: (name, plan) => compare(name, plan, ceiling) },
  'api-server': { run: (name, plan) => compare(name, plan, apiServerWrites) },
  'api-server-reads': { run: (name, plan) => compare(name, plan, apiServerReads) },
  'api-server-pods': { run: (name, plan) => compare(name, plan, apiServerPods) },
  cost: { run: (name, plan) => compareRequestCost(name, plan, featureCosts) },
  'tracing-1': { run: (name, plan) => compareRequestCost(name, plan, tracingCost(1)) },
  'tracing-3': { run: (name, plan) => compareRequestCost(name, plan, tracingCost(3)) },
  objects: { run: (name, plan) => compareObjectSizes(name, plan, 1, watchFlags) },
  pods: { run: (name, plan) => compareObjectSizes(name, plan, 3, { ...watchFlags, pods: true }) },
  'large-lists': { run: compareLargeLists },
  keys: { run: compareKeyCounts },
  '1gb': { run: (name, plan) => compare(name, plan, wholeStore) },
  repair: { huge: true, run: (name, plan) => compare(name, plan, repair) },
  '20gb-3': {
    huge: true,
    run: (name, plan) => compare(name, plan, (run) => twentyGigabytesOnThree(run, storeGigabytes)),
  },
  '20gb': { huge: true, run: (name, plan) => compare(name, plan, twentyGigabytes) },
  '6gb': { huge: true, run: (name, plan) => compare(name, plan, sixGigabytes) },
  'neighbor-1': { run: (name, plan) => compare(name, plan, (run) => noisyNeighbor(run, 1, choose(neighborOverloads))) },
  'neighbor-3': { run: (name, plan) => compare(name, plan, (run) => noisyNeighbor(run, 3, choose(neighborOverloads))) },
  'apart-3': {
    run: (name, plan) => compare(name, plan, (run) => noisyNeighbor(run, 3, choose(neighborOverloads), 'cluster')),
  },
  'control-1': {
    run: (name, plan) => compare(name, plan, (run) => noisyNeighbor(run, 1, choose(neighborOverloads), 'machine')),
  },
  'memory-512': {
    huge: true,
    run: (name, plan) => compare(name, plan, (run) => memoryLimit(run, 512, overloadGroups())),
  },
  'memory-2048': {
    huge: true,
    run: (name, plan) => compare(name, plan, (run) => memoryLimit(run, 2048, overloadGroups())),
  },
}

const storeGigabytes = Number(options['store-gb'])
if (!(storeGigabytes > 0 && Number.isFinite(storeGigabytes)))
  exitWithUsageError(`--store-gb must be above 0, not "${options['store-gb']}"`)
const scale = Number(options.scale)
if (!(scale > 0 && Number.isFinite(scale))) exitWithUsageError(`--scale must be above 0, not "${options.scale}"`)
const keyCounts = options.keys.split(',').map((text) => parseCount('--keys', text))
const objectSizes = options['object-bytes'].split(',').map((text) => parseCount('--object-bytes', text))
const watchFlags = { 'prev-kv': !options['no-prev-kv'] }
const interruption = new AbortController()
const titleColumn = { title: '', width: 40, align: 'left' } as const

function exitWithUsageError(message: string): never {
  console.error(`${message}; see --help`)
  process.exit(2)
}

function parseCount(flag: string, text: string): number {
  const count = Number(text)
  if (!Number.isInteger(count) || count < 1) exitWithUsageError(`${flag} must be an integer above 0, not "${text}"`)
  return count
}

/** Returns the overloads that `--overloads` names. */
function choose<Name extends string>(known: readonly Name[]): Name[] {
  const names = options.overloads?.split(',') ?? known
  const unknown = names.find((name) => !known.includes(name as Name))
  if (unknown !== undefined) exitWithUsageError(`--overloads takes ${known.join(', ')} here, not "${unknown}"`)
  return names as Name[]
}

function overloadGroups(): (readonly Overload[])[] {
  return choose([...memoryOverloads, 'all']).map((name) => (name === 'all' ? memoryOverloads : [name]))
}

/** Copies the build into `directory`, once for each engine. */
function copyEngines(directory: string): Server[] {
  if (missingImageEngine) exitWithUsageError(missingImageEngine)
  return (['image', 'package'] as const).map((name) => ({
    name,
    build: { program: copyBuild(join(directory, name), name) },
  }))
}

function chooseServers({ huge }: Workload): Server[] {
  const keelson = { name: 'keelson', build: {} }
  if (options.beside !== undefined) {
    const program = resolve(options.beside, 'dist/cli/keelson.js')
    if (!existsSync(program)) exitWithUsageError(`--beside needs a build, but ${program} does not exist`)
    return [keelson, { name: 'beside', build: { program } }]
  }
  if (huge || options['no-etcd']) return [keelson]
  const missing = etcdMissing()
  if (missing !== undefined) exitWithUsageError(`${missing}; --no-etcd measures only Keelson`)
  return [keelson, { name: 'etcd', build: undefined }]
}

/** Runs the pairs, alternating which server goes first, and prints each pair and then the medians. */
async function compare(name: string, { servers, pairs }: Plan, measure: (run: Run) => Promise<Figures>) {
  const results: Figures[][] = []
  for (let pair = 1; pair <= pairs; pair++) {
    const startMs = performance.now()
    const figures: Figures[] = []
    const order = [...servers.entries()]
    for (const [i, server] of pair % 2 === 1 ? order : order.toReversed()) {
      figures[i] = await runIsolated((run) => withPauses(run, measure), { server, scale, signal: interruption.signal })
    }
    results.push(figures)
    const seconds = formatInteger((performance.now() - startMs) / 1000)
    if (pairs > 1) printPair(`${name}: pair ${pair} of ${pairs}, in ${seconds} s`, servers, figures)
  }
  printResults(name, servers, results)
  return results
}

async function withPauses(run: Run, measure: (run: Run) => Promise<Figures>): Promise<Figures> {
  const figures = await measure(run)
  await run.pauses.collect()
  return { ...figures, ...run.pauses.figures }
}

async function compareRequestCost(name: string, { servers, pairs }: Plan, costs: CostPlan): Promise<void> {
  const server = defined(servers[0], 'Keelson is measured')
  const results: Figures[][] = []
  for (let pair = 1; pair <= pairs; pair++) {
    const measure = (run: Run) => requestCost(run, servers[1], costs)
    const figures = await runIsolated(measure, { server, scale, signal: interruption.signal })
    results.push(figures)
    if (pairs > 1) printPair(`${name}: pair ${pair} of ${pairs}`, servers, figures)
  }
  printResults(name, servers, results)
}

async function compareSteady(name: string, { servers, pairs }: Plan, plan: SteadyPlan): Promise<void> {
  const server = defined(servers[0], 'Keelson is measured')
  const measure = (run: Run) => steady(run, servers[1], plan, pairs)
  const results = await runIsolated(measure, { server, scale, signal: interruption.signal })
  if (pairs > 1)
    for (const [i, figures] of results.entries()) printPair(`${name}: pair ${i + 1} of ${pairs}`, servers, figures)
  printResults(name, servers, results)
}

async function compareObjectSizes(name: string, plan: Plan, members: number, load: Flags): Promise<void> {
  for (const size of objectSizes)
    await compare(`${name} (${formatInteger(size)} bytes)`, plan, (run) => objects(run, size, members, load))
}

async function compareLargeLists(name: string, plan: Plan): Promise<void> {
  for (const { title, situation } of largeListSituations())
    await compare(`${name} (${title})`, plan, (run) => largeLists(run, situation))
}

async function compareKeyCounts(name: string, plan: Plan): Promise<void> {
  let previous: { readonly title: string; readonly results: Results } | undefined
  for (const count of keyCounts) {
    const title = formatInteger(scaled({ scale }, count))
    const results = await compare(`${name} (${title})`, plan, (run) => keys(run, count))
    if (previous !== undefined) {
      const columns = plan.servers.map((server) => ({ title: server.name, width: 10 }))
      const table = new Table(`${name}: growth factor from ${previous.title} to ${title}`, [titleColumn, ...columns])
      const before = previous.results
      for (const row of Object.values(growthRows)) {
        const factors = plan.servers.map((_, i) => median(column(results, i, row)) / median(column(before, i, row)))
        table.row([row, ...factors.map((factor) => formatDecimal(factor))])
      }
    }
    previous = { title, results }
  }
}

function column(results: Results, server: number, row: string): number[] {
  return results.map((pair) => pair[server]?.[row] ?? Number.NaN)
}

function printPair(heading: string, servers: readonly Server[], figures: readonly Figures[]): void {
  printTable(heading, servers, [figures], { isInterim: true })
}

function printResults(name: string, servers: readonly Server[], results: Results): void {
  const runs = results.length > 1 ? `Medians of ${results.length} ${servers.length > 1 ? 'pairs' : 'runs'}` : 'One run'
  printTable(`${runs} of the workload ${name}`, servers, results, { isInterim: false })
}

function printTable(heading: string, servers: readonly Server[], results: Results, kind: { isInterim: boolean }): void {
  const comparisons = results.length === 1 ? ['ratio'] : ratioTitles
  const titles = [...servers.map(({ name }) => name), ...(servers.length > 1 ? comparisons : [])]
  const table = new Table(heading, [titleColumn, ...titles.map((title) => ({ title, width: 10 }))], kind)
  for (const row of Object.keys(results[0]?.[0] ?? {})) {
    const columns = servers.map((_, i) => column(results, i, row))
    const [ours = [], theirs = []] = columns
    // A median would hide failures and elections that occur in only a few runs.
    const isEventCount = /(failed requests|elections|runs with a crash)$/.test(row)
    if (isEventCount) {
      const totals = columns.map((counts) => formatInteger(counts.reduce((sum, count) => sum + count)))
      table.row([results.length > 1 ? `${row}, total` : row, ...totals])
    } else {
      table.row([row, ...columns.map(median).map(formatFigure), ...ratioCells(ours, theirs)])
    }
  }
}

function formatFigure(figure: number): string {
  return figure >= 100 || Number.isInteger(figure) ? formatInteger(figure) : formatDecimal(figure)
}

async function bench(): Promise<void> {
  await using copies = options.engines ? await temporaryDirectory() : undefined
  const engines = copies && copyEngines(copies.path)
  const selected = options.only.split(',').map((name) => {
    const workload = Object.hasOwn(workloads, name) ? workloads[name] : undefined
    if (workload === undefined) exitWithUsageError(`unknown workload "${name}"`)
    const pairs = parseCount('--pairs', options.pairs ?? (workload.huge ? '1' : '5'))
    return { name, workload, plan: { pairs, servers: engines ?? chooseServers(workload) } }
  })
  buildGenerators()
  // npm forwards a signal that the terminal has already delivered, so the handlers must survive the first one.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  console.log(`Node.js ${process.version}, scale ${scale}`)
  try {
    for (const { name, workload, plan } of selected) await workload.run(name, plan)
  } catch (error) {
    if (!interruption.signal.aborted) throw error
    console.error('interrupted')
    process.exit(130)
  }
}

if (options.help) console.log(help)
else await bench()
