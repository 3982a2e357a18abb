/** The workloads that run on both Keelson and etcd. */
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { methods, TestClient } from '../../support/client.ts'
import { type Flags, kubeload, large, startSteadyLoad } from '../../support/load-generators.ts'
import { anonymousBytes, cpuSeconds, residentBytes, type Subject } from '../subjects.ts'
import { startCounting } from './member-cost.ts'
import { type Figures, MiB, prepareCluster, type Run, scaled, startCluster } from './run.ts'
import { startTlsCluster, writeCertificates } from './tls-cluster.ts'

export const objectBytes = 5000

/** A range of a few long keys. A range of all keys would take long, because the response includes their count. */
const firstWorkload = {
  key: '/registry/pods/namespace-000/workload-00000',
  rangeEnd: '/registry/pods/namespace-000/workload-00001',
}

/** The rows of `keys` that are compared between key counts. */
export const growthRows = { fill: 'time to fill, s', restart: 'restart until a read is served, s' } as const

/** Renews node leases for 10 s on fresh members with mutual TLS, and for 10 s more after 12 s of load. */
export async function leases(run: Run, members: number, load: Flags = {}): Promise<Figures> {
  await writeCertificates(run.directory)
  await using cluster = await startTlsCluster(run, 'leases', members)
  const flags = { endpoints: cluster.endpoints.join(','), certs: run.directory, nodes: scaled(run, 5000), ...load }
  const renew = (seconds: number, objects = 0) =>
    kubeload({ ...flags, objects, seconds: seconds * run.scale }, run.signal)
  const cold = await renew(10, scaled(run, 50_000))
  const warmUp = await renew(2)
  const endCounting = await startCounting(run, cluster)
  const warm = await renew(10)
  const fill = defined(cold.fill, 'fresh members have no objects')
  return {
    'fill, objects/s': fill.perSecond,
    'cold renewals/s': cold.renewals.perSecond,
    'cold p99, ms': cold.renewals.p99Ms,
    'warm renewals/s': warm.renewals.perSecond,
    'warm p99, ms': warm.renewals.p99Ms,
    ...(await endCounting(warm.renewals.count)),
    'failed requests': fill.failed + cold.renewals.failed + warmUp.renewals.failed + warm.renewals.failed,
  }
}

/** Uses 1 GB of objects of this size. CPU times are those of all members. */
export async function objects(run: Run, size: number, members: number, load: Flags): Promise<Figures> {
  const { endpoint, endpoints, pids } = await startCluster(run, members)
  const flags = { endpoints: endpoints.join(','), objects: scaled(run, 1e9 / size), size, ...load }
  const cpuTimes: Record<string, number> = {}
  async function withCpuTime<Result>(name: string, step: () => Promise<Result>): Promise<Result> {
    const before = cpuSeconds(pids)
    const result = await step()
    cpuTimes[`CPU time of ${name}, ms`] = 1000 * (cpuSeconds(pids) - before)
    return result
  }
  const requests = (count: number) => ({ ...flags, requests: scaled(run, count) })
  const create = await withCpuTime('the creates', () => large('fill', flags, run.signal))
  const firstList = await withCpuTime('the first list', () => large('list', flags, run.signal))
  const secondList = await withCpuTime('the second list', () => large('list', flags, run.signal))
  const get = await withCpuTime('the gets', () => large('get', requests(40_000), run.signal))
  const update = await withCpuTime('the updates', () => large('update', requests(20_000), run.signal))
  const memoryMiB = anonymousBytes(pids) / members / MiB
  const backup = await withCpuTime('a backup', () => large('snapshot', { endpoints: endpoint }, run.signal))
  return {
    'creates/s': create.perSecond,
    'first list, objects/s': firstList.perSecond,
    'second list, objects/s': secondList.perSecond,
    'gets/s': get.perSecond,
    'updates/s': update.perSecond,
    'backup, s': backup.seconds,
    'create p99, ms': create.p99Ms,
    'get p99, ms': get.p99Ms,
    'update p99, ms': update.p99Ms,
    ...cpuTimes,
    'CPU time of all steps, ms': Object.values(cpuTimes).reduce((sum, ms) => sum + ms),
    'anonymous memory after the updates, MiB': memoryMiB,
  }
}

/** Fills one member with keys of 60 bytes and values of 32 bytes, puts at a fixed rate, and restarts the member twice. */
export async function keys(run: Run, count: number): Promise<Figures> {
  const start = await prepareCluster(run, 1)
  const member = await start()
  const flags = { endpoints: member.endpoint, objects: scaled(run, count), size: 32, 'long-keys': true }
  const fill = await large('bulk-fill', flags, run.signal)
  const residentFilled = residentBytes(member.pids)
  const heapFilled = await heapBytes(run, member.endpoint)
  const puts = await steadyPuts(run, flags)
  await run.pauses.collect()
  // The crash comes first, because a clean stop leaves a fresh index checkpoint.
  for (const pid of member.pids) process.kill(pid, 'SIGKILL')
  const crash = await timeRestart(member, start)
  const { restarted, stopSeconds, startSeconds } = await timeRestart(crash.restarted, start)
  return {
    [growthRows.fill]: fill.seconds,
    'V8 heap in use after the fill, MiB': heapFilled / MiB,
    'resident memory after the fill, MiB': residentFilled / MiB,
    'p99 of 1,000 puts/s, first 10 s, ms': puts.first.p99Ms,
    'p99 of 1,000 puts/s, next 20 s, ms': puts.next.p99Ms,
    'restart after kill -9, s': crash.startSeconds,
    'clean stop, s': stopSeconds,
    [growthRows.restart]: startSeconds,
    'resident memory after the restart, MiB': residentBytes(restarted.pids) / MiB,
    'V8 heap in use after the restart, MiB': (await heapBytes(run, restarted.endpoint)) / MiB,
    'failed requests': fill.failed + puts.first.failed + puts.next.failed,
  }
}

/** A start is timed until a read is served. */
async function timeRestart(member: Subject, start: () => Promise<Subject>) {
  const stopMs = performance.now()
  await member.stop()
  const startMs = performance.now()
  const restarted = await start()
  using client = new TestClient(restarted.endpoint)
  const { kvs } = await client.call(methods.range, { ...firstWorkload, limit: 1 })
  if (kvs.length === 0) throw new Error('keys are missing after the restart')
  return { restarted, stopSeconds: (startMs - stopMs) / 1000, startSeconds: (performance.now() - startMs) / 1000 }
}

/** The first interval includes the background work that the fill has left. */
async function steadyPuts(run: Run, flags: Flags) {
  await using load = await startSteadyLoad('steady-put', { ...flags, rate: 1000 }, run.signal)
  await pause(10_000 * run.scale, undefined, { signal: run.signal })
  const first = await load.endInterval()
  await pause(20_000 * run.scale, undefined, { signal: run.signal })
  return { first, next: await load.endInterval() }
}

/** Includes garbage that V8 has not collected yet. NaN for etcd. */
async function heapBytes({ server, pauses }: Run, endpoint: string): Promise<number> {
  if (server.build === undefined) return Number.NaN
  const value = (await pauses.scrape(endpoint)).get('nodejs_heap_size_used_bytes')
  if (value === undefined) throw new Error(`the metrics of ${endpoint} have no nodejs_heap_size_used_bytes`)
  return value
}
