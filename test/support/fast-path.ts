/** Queries about early commit and the fast path, shared by tests, chaos runs and benchmarks. */
import type { ClusterMember, TestCluster } from './cluster.ts'
import { eventually } from './eventually.ts'
import { parseMetricSamples, scrape } from './metrics-session.ts'

const commitMetrics = { early: 'keelson_early_commits_total', fast: 'keelson_fast_commits_total' }

/** `early`: as a follower, before the leader reported the commit. `fast`: as the leader, by the votes of the fast path. */
export type CommitKind = keyof typeof commitMetrics

/** Returns the number of entries that the members' current processes have committed in that way. */
export async function countCommits(kind: CommitKind, members: readonly ClusterMember[]): Promise<number> {
  const pages = await Promise.all(members.map(({ endpoint }) => scrape(endpoint)))
  return pages.reduce((total, page) => total + (parseMetricSamples(page).get(commitMetrics[kind]) ?? 0), 0)
}

export async function waitForFastPathOpen(cluster: TestCluster): Promise<void> {
  await eventually('the fast path is open on all members', async () => {
    const statuses = await Promise.all(cluster.running.map((member) => member.status()))
    return statuses.every(({ fastPath }) => fastPath?.open) ? true : undefined
  })
}
