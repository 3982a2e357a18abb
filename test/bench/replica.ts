/** Measures a live move between three etcd members and three Keelson members. Needs etcd and h2load. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Client } from '../../src/client/index.ts'
import { KvService } from '../../src/generated/etcdserverpb/kv.ts'
import { methods, StreamReader, TestClient } from '../support/client.ts'
import { EtcdCluster, startEtcdCluster } from '../support/etcd-cluster.ts'
import { eventually } from '../support/eventually.ts'
import { findLeaderEndpoint } from '../support/find-leader.ts'
import { demote, feedNewEtcd, promote } from '../support/move.ts'
import { replicaCalls, startReplica } from '../support/replica.ts'
import { SteadyWrites } from '../support/steady-writes.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, percentile, Table } from './figures.ts'
import { timedRun, writeBody } from './h2load.ts'
import { cpuSeconds } from './subjects.ts'

const putsPerSecond = 2_000
const connections = 10
const rounds = 3

await using directory = await temporaryDirectory()
const bodyFile = join(directory.path, 'put')
await writeBody(bodyFile, KvService.methods.put.request.encode({ key: 'load', value: Buffer.alloc(256, 'v') }))

/** Sends puts of 256 bytes at a fixed rate. */
function sendPuts([endpoint = '']: readonly string[], perSecond: number, seconds: number) {
  const load = { connections, streams: 100, perSecond: perSecond / connections }
  return timedRun({ endpoint, path: KvService.methods.put.path, bodyFile, load, seconds })
}

function createTable(heading: string, ...titles: readonly string[]): Table {
  return new Table(heading, [{ title: '', width: 24, align: 'left' }, ...titles.map((title) => ({ title, width: 14 }))])
}

async function readRevision(client: Client): Promise<number> {
  return (await client.kv.get('any')).header.revision
}

/** Alternates between two equal sources, of which only one has a replica. */
async function measureSourceCost(followed: EtcdCluster): Promise<void> {
  await using alone = await startEtcdCluster()
  const measure = async (source: EtcdCluster, seconds: number) => {
    // The cost of a put depends on whether its member leads.
    const endpoint = await findLeaderEndpoint(source.endpoints)
    const cpuBefore = cpuSeconds(source.pids)
    const result = await sendPuts([endpoint], putsPerSecond, seconds)
    return { ...result, cpuUs: (1e6 * (cpuSeconds(source.pids) - cpuBefore)) / (result.rate * seconds) }
  }
  const subjects = [alone, followed].map((source) => ({ source, runs: [] as Awaited<ReturnType<typeof measure>>[] }))
  for (const { source } of subjects) await measure(source, 3)
  for (let round = 0; round < rounds; round++) {
    for (const { source, runs } of subjects) runs.push(await measure(source, 4))
  }
  const table = createTable(`The source, median of ${rounds} runs`, 'puts/s', 'CPU a put, µs', 'p50, ms', 'p99, ms')
  for (const { source, runs } of subjects) {
    const middle = (field: keyof (typeof runs)[number]): number => median(runs.map((run) => run[field]))
    table.row([
      source === alone ? 'without a replica' : 'with a replica',
      ...[middle('rate'), middle('cpuUs')].map(formatInteger),
      ...[middle('p50Ms'), middle('p99Ms')].map((ms) => formatDecimal(ms)),
    ])
  }
}

/** Records when each change of the key `probe` reaches a watcher. */
async function watchProbe([endpoint = '']: readonly string[]) {
  const client = new TestClient(endpoint)
  const stream = client.stream(methods.watch)
  const arrivalsMs: number[] = []
  stream.on('data', ({ events }) => arrivalsMs.push(...events.map(() => performance.now())))
  stream.write({ requestUnion: { case: 'createRequest', value: { key: 'probe' } } })
  await new StreamReader(stream).next()
  return {
    arrivalsMs,
    [Symbol.dispose](): void {
      stream.cancel()
      client[Symbol.dispose]()
    },
  }
}

/** The lag is the time between an event's arrival from the source and from the replica. */
async function measureLag(source: readonly string[], replica: readonly string[]): Promise<void> {
  using original = await watchProbe(source)
  using copy = await watchProbe(replica)
  using client = new TestClient(source[0] ?? '')
  await using probes = new SteadyWrites({ writers: 2, gapMs: 10, write: () => client.put('probe', '') })
  const { rate } = await sendPuts(source, putsPerSecond, 15)
  await probes.stop()
  const count = probes.acknowledged.flat().length
  await eventually(
    'all probes arrive',
    () => Math.min(original.arrivalsMs.length, copy.arrivalsMs.length) >= count || undefined,
  )
  const lagsMs = original.arrivalsMs.map((ms, i) => (copy.arrivalsMs[i] ?? Number.NaN) - ms)
  const figures = [0.5, 0.99, 1].map((part) => formatDecimal(percentile(lagsMs, part), 1))
  const table = createTable("The replica's lag", 'puts/s', 'median, ms', 'p99, ms', 'max, ms')
  table.row([`${formatInteger(count)} probes`, formatInteger(rate), ...figures])
}

/** Bisects the put rate. A rate is sustained if the target catches up within a quarter of a second after the load. */
async function measureFeedRate(keelson: Client, endpoints: readonly string[], target: EtcdCluster): Promise<void> {
  await using etcd = new Client({ endpoints: target.endpoints })
  const table = createTable('Copying back to etcd, for 5 s at each rate', 'puts/s', 'copied/s', 'catch-up, ms')
  let sustained = 0
  let tooHigh = Number.POSITIVE_INFINITY
  for (let step = 0, offered = 500; step < 5; step++) {
    const startMs = performance.now()
    const first = await readRevision(keelson)
    const { rate } = await sendPuts(endpoints, offered, 5)
    const stopMs = performance.now()
    const last = await readRevision(keelson)
    await eventually('the target catches up', async () => (await readRevision(etcd)) >= last || undefined)
    const doneMs = performance.now()
    const isSustained = doneMs - stopMs < 250
    const fedPerSecond = (1000 * (last - first)) / (doneMs - startMs)
    table.row([
      isSustained ? 'sustained' : 'not sustained',
      ...[rate, fedPerSecond, doneMs - stopMs].map(formatInteger),
    ])
    if (isSustained) sustained = Math.max(sustained, rate)
    else tooHigh = offered
    offered = Math.min(2 * offered, (sustained + tooHigh) / 2)
  }
  table.row(['highest sustained', formatInteger(sustained)])
}

/** Returns the latency of the slowest put that clients of all members see around `change`. */
async function measureLongestPut(endpoints: readonly string[], change: () => Promise<unknown>): Promise<number> {
  const clients = endpoints.map((endpoint) => new TestClient(endpoint))
  const write = async (id: number) => clients[id % clients.length]?.put('steady', String(id))
  const writes = new SteadyWrites({ writers: clients.length, gapMs: 10, write })
  try {
    return await writes.assertUndisturbedBy(change)
  } finally {
    await writes.stop()
    for (const client of clients) client[Symbol.dispose]()
  }
}

/** Uses new clusters, because the time to compare hashes grows with the history that the other measurements leave. */
async function measurePauses(): Promise<void> {
  let etcd = await startEtcdCluster()
  try {
    await using cluster = await startReplica(etcd.urls, { members: 3 })
    await using keelson = new Client({ endpoints: cluster.endpoints })
    const changes = {
      'no change': () => delay(2_000),
      promotion: () => promote(keelson),
      demotion: () => demote(keelson),
    }
    const results = new Map<string, number[]>()
    const measure = async (name: keyof typeof changes): Promise<void> => {
      results.set(name, [...(results.get(name) ?? []), await measureLongestPut(cluster.endpoints, changes[name])])
    }
    for (let round = 0; round < rounds; round++) {
      await measure('no change')
      await measure('promotion')
      await replicaCalls(keelson).forget()
      await etcd[Symbol.asyncDispose]()
      etcd = await EtcdCluster.create()
      await feedNewEtcd(keelson, etcd)
      await measure('demotion')
    }
    const table = createTable(`The slowest put of each of ${rounds} rounds`, 'median, ms', 'max, ms')
    for (const [name, ms] of results) table.row([name, formatInteger(median(ms)), formatInteger(Math.max(...ms))])
  } finally {
    await etcd[Symbol.asyncDispose]()
  }
}

async function measureCopying(): Promise<void> {
  await using source = await startEtcdCluster()
  await using cluster = await startReplica(source.urls, { members: 3 })
  await using keelson = new Client({ endpoints: cluster.endpoints })
  await measureSourceCost(source)
  await measureLag([await findLeaderEndpoint(source.endpoints)], cluster.endpoints)

  await promote(keelson)
  await replicaCalls(keelson).forget()
  await source.kill()
  await using target = await EtcdCluster.create()
  await feedNewEtcd(keelson, target)
  await measureFeedRate(keelson, cluster.endpoints, target)
}

await measurePauses()
await measureCopying()
