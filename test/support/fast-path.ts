/** Fast path queries shared by tests, chaos runs and benchmarks. */
import type { ClusterMember, TestCluster } from './cluster.ts'
import { eventually } from './eventually.ts'
import { parseMetricSamples, scrape } from './metrics-session.ts'

/** What the production guide recommends. The second flag keeps the fast path open on loopback. */
export const earlyCommitFlags = ['--enable-fast-path', '--fast-path-min-round-trip=0s']

/** Returns the number of entries that this process has committed early as a follower, or by fast votes as leader. */
export async function fastCommits({ endpoint }: ClusterMember): Promise<number> {
  return parseMetricSamples(await scrape(endpoint)).get('keelson_fast_commits_total') ?? 0
}

/** Returns the sum of `fastCommits` over the running members. */
export async function clusterFastCommits({ running }: TestCluster): Promise<number> {
  const counts = await Promise.all(running.map(fastCommits))
  return counts.reduce((total, count) => total + count, 0)
}

export async function waitForFastPathOpen(cluster: TestCluster): Promise<void> {
  await eventually('the fast path is open on all members', async () => {
    const statuses = await Promise.all(cluster.running.map((member) => member.status()))
    return statuses.every(({ fastPath }) => fastPath?.open) ? true : undefined
  })
}
