/** What an operator sees of early commit: by default, with the command lines of release 0.8, and turned off. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { countCommits } from '../../support/fast-path.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { transferLeadershipTo } from '../../support/workloads/membership.ts'

test('early commit', async (t) => {
  await using cluster = await startCluster({ proxied: true })
  cluster.setLatency(5)
  const a = cluster.member(0)
  const b = cluster.member(1)
  const c = cluster.member(2)
  const ctl = async (...args: string[]): Promise<string> =>
    (await runKeelsonctl([`--endpoints=${cluster.endpoints.join()}`, ...args])).stdout
  const sample = async (name: string) => parseMetricSamples(await scrape(b.endpoint)).get(name)
  const restartAll = async (...flags: string[]): Promise<void> => {
    for (const member of [a, b, c]) {
      await member.stop()
      await member.start(flags)
    }
  }
  /** Repeats the steps until the follower `b` has committed that many of their writes early. */
  const commitEarly = <T>(writes: number, steps: () => Promise<T>): Promise<T> =>
    eventually('the writes are committed early', async () => {
      await transferLeadershipTo(cluster, a)
      const before = await countCommits('early', [b])
      const result = await steps()
      return (await countCommits('early', [b])) >= before + writes ? result : undefined
    })

  await t.test('is on by default, and the other members serve nothing stale', async () => {
    const observed = await commitEarly(4, async () => {
      const { id } = await b.client.call(methods.leaseGrant, { ttl: 600 })
      await b.client.call(methods.leaseRevoke, { id })
      const { ttl } = await a.client.call(methods.leaseTimeToLive, { id })
      const values: string[] = []
      for (const [i, reader] of [a, c].entries()) {
        await b.client.put('early', String(i))
        values.push(String((await reader.client.call(methods.range, { key: 'early' })).kvs[0]?.value))
      }
      return { ttl, values }
    })
    assert.deepEqual(observed, { ttl: -1, values: ['0', '1'] })
    await eventually('the follower confirms a read', async () => {
      await b.client.call(methods.range, { key: 'early' })
      return await sample('keelson_direct_read_rounds_total')
    })
    assert.equal(await sample('keelson_early_commit_enabled'), 1)
  })

  await t.test("is reported by doctor, while the default status stays etcd's", async () => {
    assert.match(await ctl('doctor'), /early commit is on/)
    assert.equal((await b.status()).earlyCommit, undefined)
    assert.doesNotMatch(await ctl('endpoint', 'status', '-w', 'table'), /EARLY COMMIT/)
  })

  await t.test(
    "stays on with the two flags of release 0.8's guides, and the fast path stays closed",
    {
      skip: fullFormOnly,
    },
    async () => {
      await restartAll('--enable-fast-path', '--fast-path-max-entry-bytes=1')
      await commitEarly(1, () => b.client.put('early', ''))
      const table = await ctl('endpoint', 'status', '-w', 'table')
      assert.match(table, /FAST PATH +│ EARLY COMMIT.* closed: early commit is faster [^│]+│ +on /s)
      assert.equal(await countCommits('fast', cluster.running), 0)
    },
  )

  await t.test('is turned off by an explicit --enable-fast-path=false', { skip: fullFormOnly }, async () => {
    await restartAll('--enable-fast-path=false')
    await transferLeadershipTo(cluster, a)
    // The leader's setting decides, so members may have committed early during the restarts.
    const before = await countCommits('early', cluster.running)
    for (let i = 0; i < 10; i++) await b.client.put('early', '')
    assert.equal(await countCommits('early', cluster.running), before)
    assert.equal(await sample('keelson_early_commit_enabled'), 0)
    assert.match(await ctl('endpoint', 'status', '-w', 'json'), /"earlyCommit":\{"enabled":false\}/)
    assert.match(await ctl('doctor'), /early commit is off/)
  })

  await t.test('may differ between members, which doctor names', { skip: fullFormOnly }, async () => {
    await a.stop()
    await a.start()
    const report = await ctl('doctor')
    for (const name of ['m2', 'm3']) assert.match(report, new RegExp(`${name}.*runs without early commit`))
    assert.doesNotMatch(report, /m1.*runs without early commit/)
  })
})
