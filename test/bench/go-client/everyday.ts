/** The latency and the cost of a small, lightly loaded cluster. Costs are means per member. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'
import { defined } from '../../../src/base/assert.ts'
import { everydayLoad } from '../../support/load-generators.ts'
import { MemoryCgroup } from '../../support/memory-cgroup.ts'
import { commandOutput } from '../../support/run-command.ts'
import { median } from '../figures.ts'
import { catchUpMs, connectionUs } from '../overhead-workloads.ts'
import { anonymousBytes, cpuSeconds, createCluster } from '../subjects.ts'
import { type Figures, MiB, type Run, scaled } from './run.ts'
import { startTlsCluster, type TlsCluster, writeCertificates } from './tls-cluster.ts'

const members = 3
const requestsPerSecond = { usual: 100, burst: 1500 }
/** The cold and warm phases include a compaction at 30 s. The burst has as many requests as seven usual minutes. */
const phaseSeconds = { cold: 40, burst: 30, warm: 40, idle: 15, limited: 600 }
const sectorKiB = 0.5
const sampleMs = 500

export async function everyday(run: Run): Promise<Figures> {
  const figures = await measurePhases(run)
  await using cluster = await createCluster(run.server.build, members, join(run.directory, 'catch-up'))
  run.signal.throwIfAborted()
  return { ...figures, 'a follower starts and catches up, ms': await catchUpMs(cluster, scaled(run, 50_000)) }
}

/** Runs the usual load, optionally around the burst, with each member under a memory limit. Fails if a member is killed, because its cost is then unreadable. */
export async function everydayInCgroups(run: Run, limitMiB: number, { hasBurst = false } = {}): Promise<Figures> {
  await writeCertificates(run.directory)
  await using first = MemoryCgroup.require(limitMiB * MiB)
  await using second = MemoryCgroup.require(limitMiB * MiB)
  await using third = MemoryCgroup.require(limitMiB * MiB)
  const cgroups = [first, second, third]
  await using cluster = await startTlsCluster(run, 'everyday', members, { wrapper: (i) => cgroups[i]?.wrapper ?? [] })
  let peakBytes = 0
  const sampler = setInterval(() => {
    peakBytes = Math.max(peakBytes, ...cgroups.map(({ anonymousBytes }) => anonymousBytes))
  }, sampleMs)
  try {
    const { fill, load } = await fillStore(run, cluster)
    const earlier = hasBurst
      ? [
          await load(requestsPerSecond.usual, phaseSeconds.cold),
          await load(requestsPerSecond.burst, phaseSeconds.burst),
        ]
      : []
    const { memoryMiB, failed } = await load(
      requestsPerSecond.usual,
      hasBurst ? phaseSeconds.warm : phaseSeconds.limited,
    )
    return {
      'peak anonymous memory, MiB': peakBytes / MiB,
      'anonymous memory at the end, MiB': memoryMiB,
      'failed requests': earlier.reduce((sum, phase) => sum + phase.failed, fill.failed + failed),
    }
  } finally {
    clearInterval(sampler)
  }
}

/** Creates the objects. `load` then runs one phase. */
async function fillStore(run: Run, cluster: TlsCluster) {
  const { directory, scale, signal } = run
  const flags = { endpoints: cluster.endpoints.join(','), certs: directory, objects: scaled(run, 3000) }
  const load = (rate: number, seconds: number) =>
    withCost(run, cluster, () => everydayLoad('run', { ...flags, rate, seconds: seconds * scale }, signal))
  return { fill: await everydayLoad('fill', flags, signal), load }
}

async function measurePhases(run: Run): Promise<Figures> {
  const { directory, scale, signal } = run
  await writeCertificates(directory)
  await using cluster = await startTlsCluster(run, 'everyday', members)
  const { fill, load } = await fillStore(run, cluster)
  const cold = await load(requestsPerSecond.usual, phaseSeconds.cold)
  const burst = await load(requestsPerSecond.burst, phaseSeconds.burst)
  const warm = await load(requestsPerSecond.usual, phaseSeconds.warm)
  const idle = await withCost(run, cluster, () => pause(1000 * phaseSeconds.idle * scale, {}, { signal }))
  const figures: Record<string, number> = {}
  for (const [name, phase] of Object.entries({ cold, burst, warm })) {
    figures[`${name}: write p50, ms`] = phase.write.p50Ms
    figures[`${name}: write p99, ms`] = phase.write.p99Ms
    figures[`${name}: get p50, ms`] = phase.get.p50Ms
    figures[`${name}: get p99, ms`] = phase.get.p99Ms
    figures[`${name}: CPU time, millicores`] = phase.millicores
    figures[`${name}: anonymous memory, MiB`] = phase.memoryMiB
    figures[`${name}: disk writes, KiB/s`] = phase.diskKiBPerSecond
  }
  return {
    ...figures,
    'idle: CPU time, millicores': idle.millicores,
    'idle: anonymous memory, MiB': idle.memoryMiB,
    'CPU time of a new connection, us': await newConnectionUs(run, cluster),
    'failed requests': fill.failed + cold.failed + burst.failed + warm.failed,
  }
}

/** Memory is read at the end of the phase. */
async function withCost<Result extends object>({ directory }: Run, cluster: TlsCluster, phase: () => Promise<Result>) {
  const pids = cluster.members.map(({ pid }) => pid)
  const readCounters = async () => ({ disk: await writtenKiB(directory), cpu: cpuSeconds(pids), ms: performance.now() })
  const before = await readCounters()
  const result = await phase()
  const after = await readCounters()
  const memberSeconds = (members * (after.ms - before.ms)) / 1000
  return {
    ...result,
    millicores: (1000 * (after.cpu - before.cpu)) / memberSeconds,
    memoryMiB: anonymousBytes(pids) / members / MiB,
    diskKiBPerSecond: (after.disk - before.disk) / memberSeconds,
  }
}

/** Counts all writes to the directory's block device, including the file system's journal. NaN without such a device. */
async function writtenKiB(directory: string): Promise<number> {
  await commandOutput('sync', ['-f', directory])
  const path = `/sys/dev/block/${(await commandOutput('stat', ['-c', '%Hd:%Ld', directory])).trim()}/stat`
  return existsSync(path) ? sectorKiB * Number(readFileSync(path, 'utf8').trim().split(/\s+/)[6]) : Number.NaN
}

async function newConnectionUs(run: Run, cluster: TlsCluster): Promise<number> {
  const [ca, cert, key] = ['ca.crt', 'quiet.crt', 'quiet.key'].map((name) => readFileSync(join(run.directory, name)))
  const context = createSecureContext({ ecdhCurve: 'X25519', ca, cert, key })
  const { pid } = defined(cluster.members[0], 'the cluster has a member')
  const { host } = new URL(defined(cluster.endpoints[0], 'the cluster has an endpoint'))
  const measure = () => connectionUs(pid, host, scaled(run, 300), context)
  return median([await measure(), await measure(), await measure()])
}
