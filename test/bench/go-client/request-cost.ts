/**
 * The server's CPU time per lease renewal in several settings, next to another server in its default setting.
 *
 * The differences are a few percent, which is less than a machine drifts within seconds. All servers therefore stay up
 * together, and their loads take turns ten times a second.
 */
import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Client } from '../../../src/client/index.ts'
import { startCollector } from '../../support/fakes/collector.ts'
import { type KubeloadResult, kubeloadsInTurns } from '../../support/load-generators.ts'
import { cpuSeconds, type Subject } from '../subjects.ts'
import { type Figures, type Run, type Server, scaled, startCluster } from './run.ts'

/** The load that each server gets. */
const measuredSeconds = 8
const quotaCount = 1000
const renewalSpan = 'etcdserverpb.KV/Txn'

interface Setting {
  readonly args?: (directory: string, collectorPort: number) => readonly string[]
  readonly prepare?: (subject: Subject) => Promise<void>
}

export interface CostPlan {
  readonly members: number
  readonly warmUpSeconds: number
  readonly settings: Readonly<Record<string, Setting>>
}

export const featureCosts: CostPlan = {
  members: 1,
  warmUpSeconds: 8,
  settings: {
    default: {},
    'audit log': { args: (directory) => [`--audit-log=${join(directory, 'audit.log')}`, '--audit-log-level=writes'] },
    '1,000 quotas': { prepare: setQuotas },
  },
}

/** Code that runs for one request in a hundred takes longer to be compiled. */
export const tracingCost = (members: number): CostPlan => ({
  members,
  warmUpSeconds: 45,
  settings: { default: {}, tracing: { args: (_, collectorPort) => chartTracingFlags(collectorPort) } },
})

function chartTracingFlags(collectorPort: number): string[] {
  return [
    '--enable-distributed-tracing',
    `--distributed-tracing-address=127.0.0.1:${collectorPort}`,
    '--distributed-tracing-sampling-rate=10000',
  ]
}

/** Returns the figures of `run.server`, then those of `other`, which has the same figure in each row. */
export async function requestCost(run: Run, other: Server | undefined, plan: CostPlan): Promise<Figures[]> {
  const collector = await startCollector()
  try {
    const figures = await measureSettings(run, other, plan, collector.port)
    if ('tracing' in plan.settings) {
      const isExported = collector.exported.some((batch) => batch.includes(renewalSpan))
      assert.ok(isExported, `no span ${renewalSpan} was exported: if the run was short, raise --scale`)
    }
    return figures
  } finally {
    collector.close()
  }
}

async function measureSettings(
  run: Run,
  other: Server | undefined,
  { members, settings, warmUpSeconds }: CostPlan,
  collectorPort: number,
): Promise<Figures[]> {
  const ours = Object.values(settings).map((setting) => ({ server: run.server, setting }))
  const plans = other === undefined ? ours : [...ours, { server: other, setting: {} }]
  const subjects = await Promise.all(
    plans.map(({ server, setting }, i) =>
      startSubject({ ...run, server, directory: join(run.directory, String(i)) }, members, setting, collectorPort),
    ),
  )
  const renew = (secondsEach: number): Promise<KubeloadResult[]> => {
    const flags = { nodes: scaled(run, 5000), seconds: secondsEach * subjects.length * run.scale }
    return kubeloadsInTurns(
      subjects.map(({ endpoint }) => ({ ...flags, endpoints: endpoint })),
      run.signal,
    )
  }
  await renew(warmUpSeconds)
  const startSeconds = subjects.map(({ pids }) => cpuSeconds(pids))
  const results = await renew(measuredSeconds)
  const costs = subjects.map(({ pids }, i) => {
    const { count, failed } = (results[i] as KubeloadResult).renewals
    return { microseconds: (1e6 * (cpuSeconds(pids) - (startSeconds[i] as number))) / count, count, failed }
  })
  const groups = [costs.slice(0, ours.length), costs.slice(ours.length)].filter((group) => group.length > 0)
  return groups.map((group) => ({
    ...Object.fromEntries(
      Object.keys(settings).map((name, i) => [
        `${name}: CPU time per request, us`,
        (group[i] ?? group[0])?.microseconds ?? Number.NaN,
      ]),
    ),
    'default: requests': group[0]?.count ?? Number.NaN,
    'failed requests': group.reduce((sum, { failed }) => sum + failed, 0),
  }))
}

async function startSubject(
  run: Run,
  members: number,
  { args, prepare }: Setting,
  collectorPort: number,
): Promise<Subject> {
  await mkdir(run.directory)
  const subject = await startCluster(run, members, args?.(run.directory, collectorPort))
  await prepare?.(subject)
  return subject
}

/** Every renewal matches three nested quotas. Each quota has all three limits, which the load never reaches. */
async function setQuotas({ endpoint }: Subject): Promise<void> {
  await using client = new Client({ endpoints: [endpoint], dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  const tenNodes = (i: number): string => `/registry/leases/kube-node-lease/${String(i).padStart(6, '0')}`
  const prefixes = ['/registry/', '/registry/leases/', ...Array.from({ length: quotaCount - 2 }, (_, i) => tenNodes(i))]
  const limits = { bytes: 2 ** 34, keys: 10_000_000, writeBytesPerSecond: 2 ** 30 }
  await Promise.all(prefixes.map((prefix) => client.quotas.set(prefix, limits)))
}
