/** The workloads beyond etcd's advised size, which run only on Keelson. */
import { setTimeout as pause } from 'node:timers/promises'
import type { ClusterMember } from '../../support/cluster.ts'
import { requireDiskSpace } from '../../support/disk-space.ts'
import { large } from '../../support/load-generators.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { formatDecimal } from '../figures.ts'
import { anonymousBytes } from '../subjects.ts'
import { OperatedCluster } from './operated-cluster.ts'
import { type Figures, type Run, scaled, startCluster } from './run.ts'
import { Steps, withPeak } from './steps.ts'
import { compactAll } from './whole-store.ts'
import { objectBytes } from './workloads.ts'

const GB = 1e9
const quotaFlag = `--quota-backend-bytes=${64 * GB}`
/** Disk space per byte of values. They compress to 0.6, and a snapshot or a replaced member adds one copy to three. */
const diskPerValueByte = 0.9
const stoppedMs = 5 * 60_000
/** The share of the objects that is overwritten before the compaction. */
const overwrittenShare = 0.25

/** Lists and updates 20 GB on one member, and samples the member's anonymous memory. */
export async function twentyGigabytes(run: Run): Promise<Figures> {
  const objects = scaled(run, (20 * GB) / objectBytes)
  checkDiskSpace(run, objects * objectBytes)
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
  const { result, peakMiB } = await withPeak(() => anonymousBytes(pids), work)
  console.log(`  ${phase}: ${formatDecimal(result.seconds)} s, peak anonymous memory ${Math.round(peakMiB)} MiB`)
  return { ...result, peakMiB }
}

/** Runs maintenance on three members with 6 GB, under a steady update load. */
export async function sixGigabytes(run: Run): Promise<Figures> {
  const objects = scaled(run, (6 * GB) / objectBytes)
  checkDiskSpace(run, 3 * (1 + overwrittenShare) * objects * objectBytes)
  const cluster = await OperatedCluster.start(run, [quotaFlag])
  const steps = await Steps.start(run, cluster, objects)
  await steps.fill('fill')
  await steps.fill('overwrite', { requests: Math.ceil(overwrittenShare * objects), seed: 2 })

  const follower = await cluster.follower()
  await using load = await steps.startLoad({ avoiding: follower })
  using client = await cluster.connectToLeader()
  await steps.underLoad('load alone', load, () => pause(10_000 * run.scale, undefined, { signal: run.signal }))
  await steps.underLoad('compaction', load, () => compactAll(client))
  await steps.underLoad('snapshot', load, async () => large('snapshot', await steps.leaderFlags(), run.signal))
  await steps.underLoad('replacement', load, () => cluster.replace(follower))
  // The load does not use the new member either.
  const newest = cluster.members.at(-1) as ClusterMember
  await steps.underLoad('follower stopped', load, async () => {
    await newest.stop()
    await pause(stoppedMs * run.scale, undefined, { signal: run.signal })
  })
  await steps.underLoad('follower returns', load, () => cluster.start(newest))
  return { ...steps.figures, 'follower returns: snapshots received': await snapshotsReceivedBy(newest) }
}

/** Restarts three members with a large store in turn, and then replaces one, under a steady update load. */
export async function twentyGigabytesOnThree(run: Run, gigabytes: number): Promise<Figures> {
  const objects = scaled(run, (gigabytes * GB) / objectBytes)
  checkDiskSpace(run, 3 * objects * objectBytes)
  const cluster = await OperatedCluster.start(run, [quotaFlag])
  const steps = await Steps.start(run, cluster, objects)
  await steps.fill('fill')
  {
    await using load = await steps.startLoad({})
    await steps.underLoad('load alone', load, () => pause(10_000 * run.scale, undefined, { signal: run.signal }))
    // As in the upgrade guide, the leader goes last. Its handover is the one planned election.
    const leader = await cluster.leader()
    await steps.underLoad('rolling restart', load, async () => {
      for (const member of [...cluster.members.filter((other) => other !== leader), leader]) {
        await member.stop()
        await cluster.start(member)
      }
    })
  }
  const follower = await cluster.follower()
  await using load = await steps.startLoad({ avoiding: follower })
  await steps.underLoad('load alone on two members', load, () =>
    pause(20_000 * run.scale, undefined, { signal: run.signal }),
  )
  const preparing = cluster.prepareReplacement(follower)
  await steps.underLoad('membership change', load, () => preparing)
  await steps.joinUnderLoad('replacement', load, await preparing)
  return steps.figures
}

async function snapshotsReceivedBy(member: ClusterMember): Promise<number> {
  const samples = [...parseMetricSamples(await scrape(member.endpoint))]
  const received = samples.filter(([name]) => name.startsWith('etcd_network_snapshot_receive_success'))
  return received.reduce((sum, [, count]) => sum + count, 0)
}

function checkDiskSpace({ directory }: Run, valueBytes: number): void {
  requireDiskSpace(directory, diskPerValueByte * valueBytes, '--scale')
}
