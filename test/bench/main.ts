/**
 * `npm run bench`: measures Keelson's throughput and latency, compared with etcd if one is on the PATH.
 *
 * The two servers alternate within one run, so machine noise affects both. The ratio is the meaningful result.
 */

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { KvService, RangeRequest } from '../../src/generated/etcdserverpb/kv.ts'
import { TestClient } from '../support/client.ts'
import { etcdMissing } from '../support/etcd-process.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { failover } from './failover.ts'
import { fastPath } from './fast-path.ts'
import { formatDecimal, formatInteger, median, ratio, Table } from './figures.ts'
import { growth } from './growth.ts'
import { h2load, type LoadResult, warmUp, writeBody } from './h2load.ts'
import { interfaces } from './interfaces/interfaces.ts'
import { compareCpuTime } from './interfaces/run.ts'
import { unrelatedData } from './interfaces/unrelated-data.ts'
import { largeStore } from './large-store.ts'
import { overheads } from './overheads.ts'
import { regions } from './regions.ts'
import { type Subject, startEtcd, startKeelson } from './subjects.ts'

const help = `npm run bench -- [flags]

Default workloads. Each is compared with etcd if etcd 3.7 is on the PATH or in the ETCD variable:

  put, range, txn   throughput, p50 and p99 latency, and server CPU time per request,
                    at 1x1, 10x10 and 50x20 connections x streams, using h2load (Debian: nghttp2-client)
  failover          time from kill -9 of the leader to the next write; with --nodes 3 or more

Workloads that run only on request (--only growth, --only regions and so on):

  overheads         start, login, get, scrape, memory, snapshot, connections, events, catch-up: a member's costs apart from requests;
                    overheads:start,memory runs only those. image-start and image-get run start and get as the image does
  growth            CPU time of single operations with many keys, revisions, watchers, leases, clients or users,
                    and with ten times as many; without etcd
  unrelated         CPU time of requests next to data that they do not need: resumed watches, the first key behind deleted
                    ones, a list in pages, and a delete under a watcher with prev_kv
  interfaces        CPU time of less common requests: ranges, transactions, leases, watchers, maintenance, auth, elections;
                    interfaces:leases,auth runs only those
  large-store       start, kill, compaction, receiver, probes: the costs that could grow with the store; without etcd;
                    large-store:start,kill runs only those
  early-commit      puts and gets at each member, with early commit off and on, over delayed links; with --nodes 3 or more,
                    without etcd
  fast-path         the same by default and with --enable-fast-path; with --nodes 5, without etcd
  regions           nine members in three regions 40 ms apart, as a plain cluster and with C-Raft; without etcd

  --nodes N         cluster size; the load goes to the leader (1)
  --only WORD       tables and rows whose name contains the word; put:1x1 runs only that row
  --seconds N       duration of each run (3)
  --rounds N        runs per row; the median is reported (3)
  --keys LIST       store sizes, for unrelated (100000) and interfaces (7000,60000)
  --starts N        number of failovers (20)
  --delays LIST     milliseconds between members, one way, for early-commit and fast-path (10)
  --in-flight LIST  puts in flight, for early-commit and fast-path (1,512)
  --beside FOLDER   another build of Keelson, measured too; for overheads, large-store, unrelated and interfaces
  --profile         leave a CPU profile of Keelson in the current folder
  --help

Three members on two cores leave little for the load itself: compare ratios, and figures of the same machine.
`

const { values: options } = parseArgs({
  options: {
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    nodes: { type: 'string', default: '1' },
    starts: { type: 'string', default: '20' },
    only: { type: 'string', default: '' },
    delays: { type: 'string', default: '10' },
    'in-flight': { type: 'string', default: '1,512' },
    keys: { type: 'string' },
    beside: { type: 'string' },
    profile: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
const seconds = number(options.seconds)
const rounds = number(options.rounds)
const nodes = number(options.nodes)
const starts = number(options.starts)
const profile = options.profile ? ['--cpu-prof', '--cpu-prof-dir=.'] : []

function number(text: string): number {
  const value = Number(text)
  if (!Number.isInteger(value) || value < 1) throw new Error(`${text} is no whole number above 0; see --help`)
  return value
}

const { put, range, txn } = KvService.methods
const value = Buffer.alloc(256, 'v')
const key = 'bench/key'

const works = [
  { name: 'put', method: put, message: put.request.encode({ key, value }) },
  { name: 'range, linearizable', method: range, message: range.request.encode({ key }) },
  { name: 'range, serializable', method: range, message: RangeRequest.encode({ key, serializable: true }) },
  {
    name: 'txn, compare and put',
    method: txn,
    message: txn.request.encode({
      compare: [{ key, result: 3, target: 0, targetUnion: { case: 'version', value: 0 } }],
      success: [{ request: { case: 'requestPut', value: { key, value } } }],
    }),
  },
]

const loads = [
  { connections: 1, streams: 1 },
  { connections: 10, streams: 10 },
  { connections: 50, streams: 20 },
]

/** Both servers, running and populated with the key that is read. */
interface Subjects {
  readonly keelson: Subject
  readonly etcd: Subject | undefined
  readonly directory: string
}

/** `--only NAME:PART,PART` selects parts of the workload with exactly that name. */
const [onlyName = '', onlyParts] = options.only.split(':')

function isAsked(name: string): boolean {
  return onlyParts === undefined ? name.includes(onlyName) : name === onlyName
}

function findLoad(name: string): (typeof loads)[number] {
  const names = loads.map(({ connections, streams }) => `${connections}x${streams}`)
  const load = loads[names.indexOf(name)]
  if (load === undefined) throw new Error(`${onlyName} has no load "${name}", only ${names.join(', ')}`)
  return load
}

const askedWorks = works.filter(({ name }) => isAsked(name))
const askedLoads =
  (works.some(({ name }) => name === onlyName) ? onlyParts?.split(',').map(findLoad) : undefined) ?? loads

async function requests({ keelson, etcd, directory }: Subjects): Promise<void> {
  const table = new Table(`Requests a second, and latencies in milliseconds; ${nodesText()}`, [
    { title: 'work', width: 22, align: 'left' },
    { title: 'load', width: 6, align: 'left' },
    { title: 'keelson/s', width: 10 },
    { title: 'etcd/s', width: 10 },
    { title: 'ratio', width: 6 },
    { title: 'p50', width: 8 },
    { title: 'etcd', width: 8 },
    { title: 'p99', width: 8 },
    { title: 'etcd', width: 8 },
    { title: 'ratio', width: 6 },
    { title: 'CPU us', width: 8 },
    { title: 'etcd', width: 8 },
    { title: 'ratio', width: 6 },
  ])
  for (const work of askedWorks) {
    const bodyFile = join(directory, work.name.replaceAll(/\W+/g, '-'))
    await writeBody(bodyFile, work.message)
    for (const subject of [keelson, etcd]) {
      if (subject !== undefined) await warmUp({ endpoint: subject.endpoint, path: work.method.path, bodyFile })
    }
    for (const load of askedLoads) {
      const run = ({ endpoint, pids }: Subject) =>
        h2load({ endpoint, path: work.method.path, bodyFile, load, seconds }, pids)
      const ours: LoadResult[] = []
      const theirs: LoadResult[] = []
      for (let round = 0; round < rounds; round++) {
        ours.push(await run(keelson))
        if (etcd !== undefined) theirs.push(await run(etcd))
      }
      const column = (runs: readonly LoadResult[], name: keyof LoadResult): number[] => runs.map((ran) => ran[name])
      const rate = column(ours, 'rate')
      const rateTheirs = column(theirs, 'rate')
      const cpu = column(ours, 'cpuUs')
      const cpuTheirs = column(theirs, 'cpuUs')
      const p99 = column(ours, 'p99Ms')
      const p99Theirs = column(theirs, 'p99Ms')
      table.row([
        work.name,
        `${load.connections}x${load.streams}`,
        formatInteger(median(rate)),
        formatInteger(median(rateTheirs)),
        formatDecimal(ratio(rate, rateTheirs)),
        formatDecimal(median(column(ours, 'p50Ms'))),
        formatDecimal(median(column(theirs, 'p50Ms'))),
        formatDecimal(median(p99)),
        formatDecimal(median(p99Theirs)),
        formatDecimal(ratio(p99, p99Theirs)),
        formatDecimal(median(cpu)),
        formatDecimal(median(cpuTheirs)),
        formatDecimal(ratio(cpu, cpuTheirs)),
      ])
    }
  }
}

async function running(): Promise<void> {
  if (askedWorks.length === 0) return
  await using data = await temporaryDirectory()
  const keelson = await startKeelson(nodes, join(data.path, 'keelson'), { nodeArgs: profile })
  const etcd = etcdMissing() === undefined ? await startEtcd(nodes, join(data.path, 'etcd')) : undefined
  for (const endpoint of [keelson.endpoint, etcd?.endpoint]) {
    if (endpoint === undefined) continue
    using client = new TestClient(endpoint)
    await client.put(key, value)
  }
  const directory = join(data.path, 'load')
  await mkdir(directory)
  await requests({ keelson, etcd, directory })
  await keelson.stop()
  await etcd?.stop()
}

function nodesText(): string {
  return nodes === 1 ? 'one member' : `${nodes} members on this machine, load on the leader`
}

async function bench(): Promise<void> {
  if (onlyName === 'overheads') {
    await overheads({ rounds, parts: onlyParts?.split(','), beside: options.beside })
    return
  }
  if (onlyName === 'large-store') {
    await largeStore({ rounds, parts: onlyParts?.split(','), beside: options.beside })
    return
  }
  if (onlyName === 'unrelated' || onlyName === 'interfaces') {
    const [groups, keys] = onlyName === 'unrelated' ? [unrelatedData, '100000'] : [interfaces, '7000,60000']
    const sizes = (options.keys ?? keys).split(',').map(number)
    await compareCpuTime(groups, {
      rounds,
      sizes,
      parts: onlyParts?.split(','),
      beside: options.beside,
      nodeArgs: profile,
    })
    return
  }
  if (options.only === 'early-commit' || options.only === 'fast-path') {
    const kind = options.only === 'fast-path' ? 'fast' : 'early'
    const delaysMs = options.delays.split(',').map((text) => (text === '0' ? 0 : number(text)))
    await fastPath({ kind, nodes, seconds, rounds, delaysMs, inFlight: options['in-flight'].split(',').map(number) })
    return
  }
  if (options.only === 'regions') {
    await regions(seconds)
    return
  }
  if (options.only === 'growth') {
    await growth()
    return
  }
  const isKnown = askedWorks.length > 0 || isAsked('failover')
  if (!isKnown) throw new Error(`no workload matches "${options.only}"; see --help`)
  const missing = etcdMissing()
  if (missing !== undefined) console.log(`${missing}; only Keelson is measured`)
  await running()
  if (nodes >= 3 && isAsked('failover')) await failover(starts)
}

if (options.help) console.log(help)
else await bench()
