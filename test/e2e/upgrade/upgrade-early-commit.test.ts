/** Early commit among members of this build and of the previous release. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { countCommits } from '../../support/fast-path.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease, previousRelease } from '../../support/releases.ts'
import { transferLeadershipTo } from '../../support/workloads/membership.ts'

const { version } = previousRelease
const program = builtRelease(version)
const fastPathFlags = ['--enable-fast-path', '--fast-path-min-round-trip=0s']

/** Each member writes in turn, and all members must then read that write. */
async function writeAndReadEverywhere(members: readonly ClusterMember[]): Promise<void> {
  for (const writer of members) {
    const { header } = await eventually('a write', () => writer.client.put('k', writer.name))
    const reads = members.map(async ({ name, client }) => {
      const { kvs } = await eventually('a read', () => client.call(methods.range, { key: 'k' }))
      const isFresh = (kvs[0]?.modRevision ?? 0) >= (header?.revision ?? 1)
      assert.ok(isFresh, `${name} misses the write at ${writer.name}`)
    })
    await Promise.all(reads)
  }
}

for (const [members, args] of [
  [5, []],
  [3, []],
  [3, fastPathFlags],
  [5, fastPathFlags],
] as const) {
  const flags = args.length > 0 ? 'with the fast path' : 'with default flags'
  test(`${members} members of this build and ${version} serve no stale read under a leader of each, ${flags}`, {
    skip: fullFormOnly || (program === undefined && missingRelease(version)),
  }, async () => {
    const oldCount = Math.floor(members / 2)
    await using cluster = await startCluster({
      members,
      args,
      proxied: true,
      prepare: (prepared) => {
        for (const member of prepared.members.slice(0, oldCount)) member.program = program
      },
    })
    // A read can then overtake the acknowledgement of an earlier write.
    cluster.setLatency(5)
    const oldLeader = cluster.member(0)
    const newLeader = cluster.member(oldCount)

    await transferLeadershipTo(cluster, oldLeader)
    await writeAndReadEverywhere(cluster.members)

    await transferLeadershipTo(cluster, newLeader)
    await writeAndReadEverywhere(cluster.members)
    const follower = cluster.member(members - 1)
    await eventually('a follower commits early', async () => {
      await transferLeadershipTo(cluster, newLeader)
      const before = await countCommits('early', [follower])
      // The value is too large for a slot.
      await follower.client.put('large', 'v'.repeat(20_000))
      return (await countCommits('early', [follower])) > before
    })

    await newLeader.kill()
    await writeAndReadEverywhere(cluster.running)
    // The previous release opens the log of a member that has made offers.
    newLeader.program = program
    await newLeader.start()
    await writeAndReadEverywhere(cluster.members)
    await cluster.assertConsistent()
  })
}
