/** Hard conditions that all members share, and in which none may be called sick. */
import { availableParallelism } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { type Flags, kubeload, neighbor } from '../../support/load-generators.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { neighborOverloads } from '../go-client/overload.ts'
import type { Run } from '../go-client/run.ts'
import { startTlsCluster, writeCertificates } from '../go-client/tls-cluster.ts'
import { FaultyCluster } from './faulty-cluster.ts'

export interface Reactions {
  /** Each member that was called sick, with the condition and when it was first seen. */
  readonly sick: readonly string[]
  /** Elections and transfers. */
  readonly leaderChanges: number
  readonly failed: number
}

/** Shorter than any stay in a sick condition. */
const scrapeIntervalMs = 3000
/** One way, by the sum of the two members' indexes. */
const siteDelaysMs = [0, 15, 35, 45]

const secondsOf = ({ scale }: Run): number => 600 * scale

export const healthySituations: Readonly<Record<string, (run: Run) => Promise<Reactions>>> = {
  saturation: (run) =>
    underOverload(run, async (flags) => {
      // A watcher that falls ten seconds behind would meet the compaction and end the run. `neighbors` has watchers.
      const { renewals } = await kubeload({ ...flags, nodes: 5000, workers: 512, watchers: 0 }, run.signal)
      return renewals.failed
    }),
  neighbors: (run) =>
    underOverload(run, async (flags) => {
      await neighbor('fill', flags, run.signal)
      const turn = { ...flags, seconds: secondsOf(run) / neighborOverloads.length }
      let failed = 0
      for (const overload of neighborOverloads) {
        const [quiet] = await Promise.all([neighbor('quiet', turn, run.signal), neighbor(overload, turn, run.signal)])
        failed += quiet.failed
      }
      return failed
    }),
  'slow-disks': async (run) => {
    await using cluster = await FaultyCluster.create(run)
    await cluster.start()
    for (const member of cluster.members) cluster.delaySyncs(member, 500)
    return await underLightLoad(run, cluster)
  },
  'busy-machine': async (run) => {
    await using cluster = await FaultyCluster.create(run)
    await cluster.start()
    const spin = ['sh', '-c', 'while kill -0 $PPID; do :; done']
    const spinners = Array.from({ length: 4 * availableParallelism() }, () => new LoggedProcess(spin))
    try {
      return await underLightLoad(run, cluster)
    } finally {
      await Promise.all(spinners.map((spinner) => spinner.kill()))
    }
  },
  'distant-sites': async (run) => {
    await using cluster = await FaultyCluster.create(run)
    cluster.linkDelayMs = (from, to) => siteDelaysMs[cluster.members.indexOf(from) + cluster.members.indexOf(to)] ?? 0
    await cluster.start()
    return await underLightLoad(run, cluster)
  },
}

/** @param load returns the number of failed requests */
async function underOverload(run: Run, load: (flags: Flags) => Promise<number>): Promise<Reactions> {
  await writeCertificates(run.directory)
  await using cluster = await startTlsCluster(run, 'overload', 3)
  const flags = { endpoints: cluster.endpoints.join(), certs: run.directory, seconds: secondsOf(run) }
  return await observe(cluster.metricsEndpoints, async () => {
    const [failed] = await Promise.all([load(flags), neighbor('compact', flags, run.signal)])
    return failed
  })
}

function underLightLoad(run: Run, { members }: FaultyCluster): Promise<Reactions> {
  const endpoints = members.map(({ endpoint }) => endpoint)
  const flags = { endpoints: endpoints.join(), nodes: 200, rate: 20, seconds: secondsOf(run) }
  return observe(endpoints, async () => (await kubeload(flags, run.signal)).renewals.failed)
}

async function observe(endpoints: readonly string[], load: () => Promise<number>): Promise<Reactions> {
  const startMs = Date.now()
  const firstSeenSeconds = new Map<string, number>()
  /** Notes whether the member is sick, and returns the leader changes that it has seen. */
  const sample = async (endpoint: string, index: number): Promise<number> => {
    const samples = parseMetricSamples(await scrape(endpoint))
    const series = [...samples].filter(([name]) => name.startsWith('keelson_member_sick_count{'))
    if (series.length === 0) throw new Error(`${endpoint} does not export keelson_member_sick_count`)
    for (const [name, value] of series) {
      const finding = `member ${index + 1} ${name}`
      if (value > 0 && !firstSeenSeconds.has(finding)) firstSeenSeconds.set(finding, (Date.now() - startMs) / 1000)
    }
    return defined(samples.get('etcd_server_leader_changes_seen_total'), 'a member counts leader changes')
  }
  const before = await Promise.all(endpoints.map(sample))
  const running = load()
  for (;;) {
    const failed = await Promise.race([running, pause(scrapeIntervalMs, undefined)])
    const seen = await Promise.all(endpoints.map(sample))
    if (failed === undefined) continue
    return {
      sick: [...firstSeenSeconds].map(([finding, seconds]) => `${finding} after ${Math.round(seconds)} s`),
      leaderChanges: Math.max(...seen.map((count, i) => count - (before[i] ?? 0))),
      failed,
    }
  }
}
