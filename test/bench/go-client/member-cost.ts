/** What the members spend per write, from the kernel's counters and the members' metrics. */
import { readdirSync, readFileSync } from 'node:fs'
import { anonymousBytes, cpuSeconds } from '../subjects.ts'
import type { Pauses } from './pauses.ts'
import { type Figures, MiB, type Run } from './run.ts'
import type { TlsCluster } from './tls-cluster.ts'

const counters = ['fsyncs', 'read calls', 'write calls', 'wake-ups'] as const
type Counts = Readonly<Record<(typeof counters)[number], number>> & { readonly isLeader: boolean }

/** Starts counting. The returned function ends the count, and takes the number of writes since the start. */
export async function startCounting(
  { pauses }: Run,
  cluster: TlsCluster,
): Promise<(writes: number) => Promise<Figures>> {
  const pids = cluster.members.map(({ pid }) => pid)
  const readAll = () =>
    Promise.all(pids.map((pid, i) => readCounts(pauses, pid, cluster.metricsEndpoints[i] as string)))
  const before = await readAll()
  const cpuBefore = cpuSeconds(pids)
  return async (writes) => {
    const figures: Record<string, number> = {
      'CPU time per write, us': (1e6 * (cpuSeconds(pids) - cpuBefore)) / writes,
      'anonymous memory per member, MiB': anonymousBytes(pids) / pids.length / MiB,
    }
    const after = await readAll()
    for (const role of pids.length > 1 ? ['leader', 'follower'] : ['leader']) {
      const i = after.findIndex(({ isLeader }) => isLeader === (role === 'leader'))
      for (const name of counters) {
        const count = (after[i]?.[name] ?? Number.NaN) - (before[i]?.[name] ?? Number.NaN)
        figures[`${role}: ${name} per 100`] = (100 * count) / writes
      }
    }
    return figures
  }
}

async function readCounts(pauses: Pauses, pid: number, metricsEndpoint: string): Promise<Counts> {
  const metrics = await pauses.scrape(metricsEndpoint)
  const threads = readdirSync(`/proc/${pid}/task`)
  return {
    isLeader: metrics.get('etcd_server_is_leader') === 1,
    fsyncs: metrics.get('etcd_disk_wal_fsync_duration_seconds_count') ?? Number.NaN,
    'read calls': readField(`/proc/${pid}/io`, 'syscr'),
    'write calls': readField(`/proc/${pid}/io`, 'syscw'),
    'wake-ups': threads.reduce(
      (sum, id) => sum + readField(`/proc/${pid}/task/${id}/status`, 'voluntary_ctxt_switches'),
      0,
    ),
  }
}

function readField(path: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(readFileSync(path, 'utf8'))?.[1])
}
