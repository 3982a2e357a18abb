/**
 * The server's CPU time per lease renewal in several settings, next to another server in its default setting.
 *
 * The differences are a few percent, which is less than a machine drifts between runs. All servers therefore stay up
 * together, and take the load in turn, in short rounds.
 */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Client } from '../../../src/client/index.ts'
import { cpuSeconds, type Subject } from '../subjects.ts'
import { kubeload } from './generators.ts'
import { type Figures, type Run, type Server, scaled, startCluster } from './run.ts'

const warmUpSeconds = 3.5
const roundSeconds = 1.75
const rounds = 4
const quotaCount = 1000

interface Setting {
  readonly args?: (directory: string) => readonly string[]
  readonly prepare?: (subject: Subject) => Promise<void>
}

const settings: Readonly<Record<string, Setting>> = {
  default: {},
  'audit log': { args: (directory) => [`--audit-log=${join(directory, 'audit.log')}`, '--audit-log-level=writes'] },
  '1,000 quotas': { prepare: setQuotas },
}

/**
 * Returns the figures of `run.server`, then those of `other`, which has the same figure in each row.
 * @param turn rotates the order in which the servers take the load
 */
export async function requestCost(run: Run, other: Server | undefined, turn: number): Promise<Figures[]> {
  const ours = Object.values(settings).map((setting) => ({ server: run.server, setting }))
  const plans = other === undefined ? ours : [...ours, { server: other, setting: {} }]
  const members = await Promise.all(
    plans.map(async ({ server, setting }, i) => {
      const subject = await startMember({ ...run, server, directory: join(run.directory, String(i)) }, setting)
      return { subject, startSeconds: 0, requests: 0, failed: 0 }
    }),
  )
  const renew = async (member: (typeof members)[number], seconds: number): Promise<void> => {
    const flags = { endpoints: member.subject.endpoint, nodes: scaled(run, 5000), seconds: seconds * run.scale }
    const { renewals } = await kubeload(flags, run.signal)
    member.requests += renewals.count
    member.failed += renewals.failed
  }
  const order = [...members.slice(turn % members.length), ...members.slice(0, turn % members.length)]
  for (const member of order) await renew(member, warmUpSeconds)
  for (const member of members) Object.assign(member, { startSeconds: cpuSeconds(member.subject.pids), requests: 0 })
  for (let round = 0; round < rounds; round++)
    for (const member of round % 2 === 0 ? order : order.toReversed()) await renew(member, roundSeconds)
  // The total includes the work that a server finishes between its rounds, such as writing its log files.
  const costs = members.map(({ subject, startSeconds, requests, failed }) => ({
    microseconds: (1e6 * (cpuSeconds(subject.pids) - startSeconds)) / requests,
    failed,
  }))
  const groups = [costs.slice(0, ours.length), costs.slice(ours.length)].filter((group) => group.length > 0)
  return groups.map((group) => ({
    ...Object.fromEntries(
      Object.keys(settings).map((name, i) => [
        `${name}: CPU time per request, us`,
        (group[i] ?? group[0])?.microseconds ?? Number.NaN,
      ]),
    ),
    'failed requests': group.reduce((sum, { failed }) => sum + failed, 0),
  }))
}

async function startMember(run: Run, { args, prepare }: Setting): Promise<Subject> {
  await mkdir(run.directory)
  const subject = await startCluster(run, 1, args?.(run.directory))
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
