/**
 * Measures the benefit and cost of early commit, or of the fast path on top of it. Two clusters, one without the feature, alternate
 * under the same load while a proxy delays all peer traffic. Client traffic is not delayed.
 */

import { join } from 'node:path'
import { defined } from '../../src/base/assert.ts'
import { methods } from '../support/client.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startCluster } from '../support/cluster.ts'
import { type CommitKind, countCommits, waitForFastPathOpen } from '../support/fast-path.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { type Column, formatDecimal, formatInteger, median, ratio, Table } from './figures.ts'
import { timedRun, warmUp, writeBody } from './h2load.ts'
import { cpuSeconds, serverEnvironment } from './subjects.ts'

export interface FastPathBench {
  readonly kind: CommitKind
  readonly nodes: number
  readonly seconds: number
  readonly rounds: number
  /** One-way delays. */
  readonly delaysMs: readonly number[]
  readonly inFlight: readonly number[]
}

type Role = 'leader' | 'follower' | 'other follower'

/** One row of the table. */
interface Workload {
  readonly request: 'put' | 'get'
  readonly clientAt: Role
  readonly inFlight: number
  /** Meanwhile, a second client sends one put at a time to the first follower. */
  readonly duringPuts?: boolean
}

interface Run extends Workload {
  readonly kind: CommitKind
  readonly seconds: number
  readonly bodyFiles: Readonly<Record<Workload['request'], string>>
}

type Figures = Readonly<Record<'p50Ms' | 'perSecond' | 'cpuUs' | 'fastShare', number>>

const features = {
  early: { name: 'early commit', nodesMin: 2, off: ['--early-commit=false'], on: [] },
  fast: { name: 'the fast path', nodesMin: 4, off: [], on: ['--enable-fast-path', '--fast-path-min-round-trip=0'] },
}
const key = 'bench/key'
const paths = { put: methods.put.path, get: methods.range.path }
const columns: readonly Column[] = [
  { title: 'delay, ms', width: 9 },
  { title: 'request', width: 16, align: 'left' },
  { title: 'client at', width: 14, align: 'left' },
  ...['in flight', 'p50 off', 'p50 on', 'ratio', 'rate off', 'rate on', 'ratio', 'CPU ratio', 'used %'].map(
    (title) => ({
      title,
      width: 9,
    }),
  ),
]

function listWorkloads({ nodes, inFlight: loads }: FastPathBench): Workload[] {
  const writers: Role[] = ['follower', 'leader']
  const readers: Role[] = nodes > 2 ? [...writers, 'other follower'] : writers
  return [
    ...loads.flatMap((inFlight) => writers.map((clientAt): Workload => ({ request: 'put', clientAt, inFlight }))),
    ...writers.map((clientAt): Workload => ({ request: 'get', clientAt, inFlight: 1 })),
    // A read waits for the writes that a follower may have committed early, so this is its worst case.
    ...readers.map((clientAt): Workload => ({ request: 'get', clientAt, inFlight: 1, duringPuts: true })),
  ]
}

export async function fastPath(bench: FastPathBench): Promise<void> {
  const { kind, nodes, seconds, rounds, delaysMs } = bench
  const feature = features[kind]
  if (nodes < feature.nodesMin) throw new Error(`${feature.name} needs --nodes ${feature.nodesMin} or more`)
  await using directory = await temporaryDirectory()
  const bodyFiles = { put: join(directory.path, 'put'), get: join(directory.path, 'get') }
  await writeBody(bodyFiles.put, methods.put.request.encode({ key, value: Buffer.alloc(256, 'v') }))
  await writeBody(bodyFiles.get, methods.range.request.encode({ key }))
  await using off = await start(nodes, feature.off)
  await using on = await start(nodes, feature.on)
  for (const cluster of [off, on]) cluster.setLatency(1)
  for (const cluster of [off, on]) await warmUpCluster(cluster, kind, bodyFiles)
  const table = new Table(
    `Puts and linearizable gets with ${feature.name} off and on, with latencies in milliseconds and rates per second; ${nodes} members on this machine`,
    columns,
  )
  for (const delayMs of delaysMs) {
    for (const cluster of [off, on]) cluster.setLatency(delayMs)
    for (const workload of listWorkloads(bench)) {
      // The previous row may have closed the fast path for a few seconds.
      if (kind === 'fast') await waitForFastPathOpen(on)
      const { request, duringPuts, clientAt, inFlight } = workload
      const cells = await compare({ off, on }, { ...workload, kind, seconds, bodyFiles }, rounds)
      table.row([
        String(delayMs),
        duringPuts ? `${request} during puts` : request,
        clientAt,
        String(inFlight),
        ...cells,
      ])
    }
  }
}

/** Single requests run different code than batches, so both are warmed up. */
async function warmUpCluster(cluster: TestCluster, kind: CommitKind, bodyFiles: Run['bodyFiles']): Promise<void> {
  for (const endpoint of cluster.endpoints) await warmUp({ endpoint, path: paths.put, bodyFile: bodyFiles.put })
  for (const clientAt of ['follower', 'leader'] as const) {
    await measure(cluster, { kind, request: 'get', clientAt, inFlight: 1, duringPuts: true, seconds: 3, bodyFiles })
  }
}

function start(members: number, flags: readonly string[]): Promise<TestCluster> {
  const args = [...flags, '--quota-backend-bytes=16000000000']
  return startCluster({ members, proxied: true, args, env: serverEnvironment })
}

async function compare(clusters: Record<'off' | 'on', TestCluster>, run: Run, rounds: number): Promise<string[]> {
  const runs: Record<'off' | 'on', Figures[]> = { off: [], on: [] }
  for (let round = 0; round < rounds; round++) {
    // Alternate the order, because the second cluster competes with the first one's background storage work.
    const order = round % 2 === 0 ? (['off', 'on'] as const) : (['on', 'off'] as const)
    for (const side of order) runs[side].push(await measure(clusters[side], run))
  }
  const off = (name: keyof Figures): number[] => runs.off.map((figures) => figures[name])
  const on = (name: keyof Figures): number[] => runs.on.map((figures) => figures[name])
  const onToOff = (name: keyof Figures): string => formatDecimal(ratio(on(name), off(name)))
  return [
    ...[formatDecimal(median(off('p50Ms'))), formatDecimal(median(on('p50Ms'))), onToOff('p50Ms')],
    ...[formatInteger(median(off('perSecond'))), formatInteger(median(on('perSecond'))), onToOff('perSecond')],
    ...[onToOff('cpuUs'), formatInteger(100 * median(on('fastShare')))],
  ]
}

async function measure(cluster: TestCluster, run: Run): Promise<Figures> {
  const { request, clientAt, inFlight, duringPuts, seconds, bodyFiles } = run
  const leader = await cluster.leader()
  const [follower, other] = await cluster.followers()
  const members = { leader, follower, 'other follower': other }
  const load = (name: Workload['request'], at: Role, streams: number): ReturnType<typeof timedRun> => {
    const { endpoint } = defined(members[at], 'the cluster has a member in this role', at)
    return timedRun({
      endpoint,
      path: paths[name],
      bodyFile: bodyFiles[name],
      seconds,
      load: { connections: 1, streams },
    })
  }
  const pids = cluster.running.map(({ running }) => running.pid)
  const counters = async (): Promise<Record<'entries' | 'fast' | 'cpu', number>> => ({
    entries: Math.max(...(await Promise.all(cluster.running.map(async (each) => (await each.status()).raftIndex)))),
    fast: await countCommits(run.kind, run.kind === 'fast' ? [leader] : [members[clientAt] ?? leader]),
    cpu: cpuSeconds(pids),
  })
  const before = await counters()
  const [{ rate, p50Ms }] = await Promise.all([
    load(request, clientAt, inFlight),
    duringPuts && load('put', 'follower', 1),
  ])
  const after = await counters()
  return {
    perSecond: rate,
    p50Ms,
    cpuUs: ((after.cpu - before.cpu) * 1e6) / (rate * seconds),
    fastShare: (after.fast - before.fast) / (after.entries - before.entries),
  }
}
