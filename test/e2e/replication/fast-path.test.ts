/**
 * Follows the fast path through one cluster's lifetime: enabled member by member, through faults, a membership change
 * and a downgrade, then disabled. All writes go to one key, whose version counts the writes that took effect.
 *
 * Early commit is off, because it would keep the fast path closed while there are three voters.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '../../../src/base/assert.ts'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { countCommits, waitForFastPathOpen } from '../../support/fast-path.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { joinNewMember, removeClusterMember, transferLeadershipTo } from '../../support/workloads/membership.ts'

const key = 'counted'

async function sample({ endpoint }: ClusterMember, name: string): Promise<number> {
  return defined(parseMetricSamples(await scrape(endpoint)).get(name), name)
}

async function restart(member: ClusterMember, enabled: boolean, ...more: string[]): Promise<void> {
  assert.deepEqual(await member.stop(), { code: 0, signal: null })
  await member.start([`--enable-fast-path=${enabled}`, ...more])
}

test('the fast path', async (t) => {
  // The short form starts with the flag, because it skips the restarts that enable it.
  const args = ['--early-commit=false', ...(isFullForm ? [] : ['--enable-fast-path'])]
  await using cluster = await startCluster({ proxied: true, args })
  // With this latency, fast votes arrive well before append responses.
  cluster.setLatency(10)
  const a = cluster.member(0)
  const b = cluster.member(1)
  const c = cluster.member(2)
  const writes = { sent: 0, acknowledged: 0 }
  const write = async ({ client }: ClusterMember): Promise<true> => {
    writes.sent++
    await client.put(key, '')
    writes.acknowledged++
    return true
  }
  const writeEverywhere = async (): Promise<void> => {
    for (const member of cluster.running) await eventually('a write', () => write(member))
  }
  /** Writes at `b` until a write is committed on the fast path under the leader `a`. */
  const writeFast = (): Promise<true> =>
    eventually('a fast commit', async () => {
      await transferLeadershipTo(cluster, a)
      const before = await countCommits('fast', cluster.running)
      await write(b)
      return (await countCommits('fast', cluster.running)) > before || undefined
    })
  const untilClosed = (reason: string): Promise<true> =>
    eventually(reason, async () => {
      await transferLeadershipTo(cluster, a)
      return (await a.status()).fastPath?.reason === reason || undefined
    })
  const ctl = async (...args: string[]): Promise<string> =>
    (await runKeelsonctl([`--endpoints=${cluster.endpoints.join()}`, ...args])).stdout

  await t.test(
    'stays closed while one member lacks the flag, and the log, status and doctor name that member',
    { skip: fullFormOnly },
    async () => {
      for (const member of [a, b]) await restart(member, true)
      for (const leader of [c, a]) {
        await eventually('the leader warns', async () => {
          await transferLeadershipTo(cluster, leader)
          return leader.running.lines.find((line) => line['not-enabled-on'] === c.idHex)
        })
        await writeEverywhere()
      }
      assert.equal(await sample(b, 'keelson_fast_votes_total{result="cast"}'), 0)
      await eventually('the table shows the reason', async () => {
        await transferLeadershipTo(cluster, a)
        const table = new RegExp(`FAST PATH.* closed: not enabled on ${c.idHex} .* off `, 's')
        assert.match(await ctl('endpoint', 'status', '-w', 'table'), table)
        return true
      })
      assert.match(await ctl('doctor'), /m3.*runs without --enable-fast-path/)
    },
  )

  await t.test('opens when the last member has the flag', async () => {
    if (isFullForm) await restart(c, true)
    await writeFast()
    assert.ok((await sample(b, 'keelson_fast_proposals_total{result="fast"}')) > 0)
    await eventually('the metric and the JSON status show it open', async () => {
      assert.equal(await sample(a, 'keelson_fast_open'), 1)
      assert.match(await ctl('endpoint', 'status', '-w', 'json'), /"fastPath":\{"open":true/)
      return true
    })
  })

  await t.test(
    "with four voters, recovers from the slots an entry that was only in the leader's log, after all members are killed",
    { skip: fullFormOnly },
    async () => {
      const d = await joinNewMember(cluster, ['--enable-fast-path'])
      const followers = [b, c, d]
      // The followers must not time out before the write is made, so a slow machine retries.
      const unacknowledged = await eventually('a fast commit that no follower learns of', async () => {
        cluster.heal()
        await writeFast()
        await waitForFastPathOpen(cluster)
        const before = await countCommits('fast', [a])
        for (const follower of followers) cluster.cut(a, follower)
        const tried = `unacknowledged/${writes.sent}`
        // This put never completes, because the leader cannot send the commit index.
        void Promise.allSettled([b.client.put(tried, '')])
        await eventually('votes', async () => (await countCommits('fast', [a])) > before || undefined, 1_000)
        const slots = await Promise.all(followers.map((follower) => sample(follower, 'keelson_fast_slots')))
        return slots.includes(0) ? undefined : tried
      })
      assert.ok((await sample(a, 'keelson_fast_commit_seconds_count')) > 0)
      await Promise.all([a, ...followers].map((member) => member.kill()))
      cluster.heal()
      // Recovery does not depend on the flag.
      await Promise.all([b.start(['--enable-fast-path']), c.start(), d.start()])
      const { kvs } = await eventually('a read', () => c.client.call(methods.range, { key: unacknowledged }))
      assert.equal(kvs[0]?.version, 1)
      await a.start(['--enable-fast-path'])
      await restart(c, true)
      await cluster.assertConsistent()
      await removeClusterMember(cluster, d, new SeededEntropy(1))
    },
  )

  await t.test(
    'closes for a new member without the flag, and opens when it has left',
    {
      skip: fullFormOnly,
    },
    async () => {
      await writeFast()
      const added = await joinNewMember(cluster)
      await untilClosed(`not enabled on ${added.idHex}`)
      await writeEverywhere()
      await removeClusterMember(cluster, added, new SeededEntropy(1))
      await writeFast()
    },
  )

  await t.test('stays open through a downgrade', { skip: fullFormOnly }, async () => {
    await ctl('downgrade', 'enable', '3.6')
    await a.running.waitForLine(({ msg }) => msg === 'The server is ready to downgrade')
    await writeFast()
    await ctl('downgrade', 'cancel')
  })

  await t.test(
    'stays closed when latency between members is low, and status and doctor report that',
    {
      skip: fullFormOnly,
    },
    async () => {
      await restart(a, true, '--fast-path-min-round-trip=1h')
      await eventually('doctor reports the reason', async () => {
        await untilClosed('the round trip between members is too short to benefit (--fast-path-min-round-trip)')
        assert.match(await ctl('doctor'), /closed: the round trip between members is too short/)
        return true
      })
    },
  )

  await t.test(
    'is disabled member by member, and every write has taken effect exactly once',
    {
      skip: fullFormOnly,
    },
    async () => {
      for (const member of [a, b, c]) {
        await restart(member, false)
        await writeEverywhere()
        assert.equal((await member.status()).fastPath, undefined)
      }
      await cluster.assertConsistent()
      const version = (await a.client.call(methods.range, { key })).kvs[0]?.version ?? 0
      assert.ok(writes.acknowledged <= version && version <= writes.sent, JSON.stringify({ ...writes, version }))
    },
  )
})
