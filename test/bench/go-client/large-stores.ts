/** The workloads beyond etcd's advised size, which run only on Keelson. */
import { statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { formatDecimal } from '../figures.ts'
import { anonymousBytes, type Subject, serverEnvironment } from '../subjects.ts'
import { large, startSteadyLoad } from './generators.ts'
import { type Figures, type Run, scaled, startCluster } from './run.ts'
import { MiB, objectBytes } from './workloads.ts'

const GB = 1e9
const quotaFlag = `--quota-backend-bytes=${64 * GB}`
/** Disk space per byte of values, with room for the log, for RocksDB's compactions and for a snapshot. */
const diskPerValueByte = 1.5
const sampleIntervalMs = 50
/** Long enough that the polling takes little CPU time from the members. */
const catchUpPollMs = 200
const stepTimeoutMs = 30 * 60_000
const updatesPerSecond = 500
/** The share of the objects that is overwritten before the compaction. */
const overwrittenShare = 0.25

/** Lists and updates 20 GB on one member, and samples the member's anonymous memory. */
export async function twentyGigabytes(run: Run): Promise<Figures> {
  const objects = scaled(run, (20 * GB) / objectBytes)
  await requireDiskSpace(run, objects * objectBytes)
  const { endpoint, pids } = await startCluster(run, 1, [quotaFlag])
  const flags = { endpoints: endpoint, objects, size: objectBytes }
  const fill = await withPeakMemory('fill', pids, large('bulk-fill', flags, run.signal))
  const list = await withPeakMemory('list', pids, large('list', flags, run.signal))
  const updates = { ...flags, requests: scaled(run, 100_000) }
  const update = await withPeakMemory('update', pids, large('update', updates, run.signal))
  return {
    'fill: duration, s': fill.seconds,
    'fill: failed requests': fill.failed,
    'fill: peak anonymous memory, MiB': fill.peakMiB,
    'list: duration, s': list.seconds,
    'list: objects/s': list.perSecond,
    'list: peak anonymous memory, MiB': list.peakMiB,
    'update: updates/s': update.perSecond,
    'update: p99, ms': update.p99Ms,
    'update: peak anonymous memory, MiB': update.peakMiB,
    'whole run: peak anonymous memory, MiB': Math.max(fill.peakMiB, list.peakMiB, update.peakMiB),
  }
}

async function withPeakMemory<Result extends { readonly seconds: number }>(
  phase: string,
  pids: readonly number[],
  work: Promise<Result>,
): Promise<Result & { readonly peakMiB: number }> {
  let peakMiB = 0
  let result: Result | undefined
  while (result === undefined) {
    result = await Promise.race([work, pause(sampleIntervalMs, undefined)])
    peakMiB = Math.max(peakMiB, anonymousBytes(pids) / MiB)
  }
  console.log(`  ${phase}: ${formatDecimal(result.seconds)} s, peak anonymous memory ${Math.round(peakMiB)} MiB`)
  return { ...result, peakMiB }
}

/** Runs maintenance on three members with 6 GB, under a steady update load, and counts the elections. */
export async function sixGigabytes(run: Run): Promise<Figures> {
  const objects = scaled(run, (6 * GB) / objectBytes)
  await requireDiskSpace(run, 3 * (1 + overwrittenShare) * objects * objectBytes)
  const cluster = await startCluster(run, 3, [quotaFlag])
  const flags = { endpoints: cluster.endpoint, objects, size: objectBytes }
  using client = new TestClient(cluster.endpoint)
  const figures: Record<string, number> = {}
  let { raftTerm } = await client.call(methods.status, {})

  async function record(name: string, stepFigures: Figures): Promise<void> {
    const previousTerm = raftTerm
    raftTerm = (await client.call(methods.status, {})).raftTerm
    const rows = Object.entries({ ...stepFigures, elections: Number(raftTerm) - Number(previousTerm) })
    for (const [row, figure] of rows) figures[`${name}: ${row}`] = figure
    console.log(`  ${name}: ${rows.map(([row, figure]) => `${row} ${Number(figure.toFixed(2))}`).join('; ')}`)
  }

  const overwrite = { ...flags, requests: Math.ceil(overwrittenShare * objects), seed: 2 }
  for (const [name, fillFlags] of Object.entries({ fill: flags, overwrite })) {
    const { seconds, failed } = await large('bulk-fill', fillFlags, run.signal)
    await record(name, { 'duration, s': seconds, 'failed requests': failed })
  }

  // The load avoids the follower that is replaced, so that a failed request always indicates a loss of availability.
  const follower = await findFollower(cluster)
  const remaining = cluster.endpoints.filter((endpoint) => endpoint !== follower.endpoint)
  const loadFlags = { ...flags, endpoints: remaining.join(','), rate: scaled(run, updatesPerSecond) }
  await using load = await startSteadyLoad('steady-update', loadFlags, run.signal)
  const steps = {
    'load alone': () => pause(10_000 * run.scale, undefined, { signal: run.signal }),
    compaction: () => compact(client),
    snapshot: () => large('snapshot', flags, run.signal),
    replacement: () => replaceFollower(run, client, follower),
  }
  for (const [name, step] of Object.entries(steps)) {
    const startMs = performance.now()
    await step()
    const seconds = (performance.now() - startMs) / 1000
    const { p99Ms, maxMs, failed } = await load.endInterval()
    await record(name, { 'duration, s': seconds, 'p99, ms': p99Ms, 'max, ms': maxMs, 'failed requests': failed })
  }
  return figures
}

async function compact(client: TestClient): Promise<void> {
  const { header } = await client.call(methods.status, {})
  const { revision } = defined(header, 'a response has a header')
  await client.call(methods.compact, { revision, physical: true }, { deadlineMs: stepTimeoutMs })
}

interface Follower {
  readonly id: bigint
  readonly endpoint: string
}

/** Returns a current follower other than the first leader, which serves the benchmark's own requests. */
async function findFollower(cluster: Subject): Promise<Follower> {
  for (const endpoint of cluster.endpoints) {
    using client = new TestClient(endpoint)
    const { header, leader } = await client.call(methods.status, {})
    const id = defined(header, 'a response has a header').memberId
    if (endpoint === cluster.endpoint || id === leader) continue
    return { id, endpoint }
  }
  throw new Error('all other members claim to be the leader')
}

/** Returns when the new member serves a linearizable read, for which it must have applied all committed entries. */
async function replaceFollower(run: Run, client: TestClient, follower: Follower): Promise<void> {
  // A cluster rejects membership changes until its members have been connected for a few seconds.
  // A change that timed out may still have been applied, so each attempt lists the members first.
  await eventually('the follower is removed', async () => {
    const list = await client.call(methods.memberList, {})
    return list.members.some(({ id }) => id === follower.id)
      ? client.call(methods.memberRemove, { id: follower.id })
      : list
  })
  const [peerPort, port = 0] = await freePorts(2)
  const peerUrl = `http://127.0.0.1:${peerPort}`
  const { members } = await eventually('a member is added', async () => {
    const list = await client.call(methods.memberList, {})
    const added = list.members.some(({ peerUrls }) => peerUrls.includes(peerUrl))
    return added ? list : client.call(methods.memberAdd, { peerUrls: [peerUrl] })
  })
  const name = 'replacement'
  const initialCluster = members.map((member) => `${member.name || name}=${member.peerUrls[0]}`)
  run.signal.throwIfAborted()
  // `KeelsonProcess.start` would time out during the transfer of a large snapshot.
  const replacement = KeelsonProcess.spawn({
    ...run.server.build,
    dataDir: join(run.directory, name),
    port,
    env: serverEnvironment,
    args: [
      `--name=${name}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${initialCluster.join(',')}`,
      '--initial-cluster-state=existing',
      quotaFlag,
    ],
  })
  const read = async () => {
    await pause(catchUpPollMs)
    // A new client for each attempt avoids gRPC's reconnection back-off.
    using reader = new TestClient(`127.0.0.1:${port}`)
    return await reader.call(methods.range, { key: 'none' })
  }
  let exited = false
  void replacement.exited.then(() => {
    exited = true
  })
  await eventually('the new member catches up', () => (exited ? null : read()), stepTimeoutMs)
  if (exited) throw new Error(`the new member exited:\n${replacement.transcript()}`)
}

async function requireDiskSpace({ directory }: Run, valueBytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(directory)
  const [freeGb, neededGb] = [(bavail * bsize) / GB, (diskPerValueByte * valueBytes) / GB]
  if (freeGb >= neededGb) return
  throw new Error(
    `${directory} has ${Math.floor(freeGb)} GB free, and the run needs ${Math.ceil(neededGb)} GB: set TMPDIR or lower --scale`,
  )
}
