/** Upgrades from the previous release's chart and programs, while clients write and read through the Service. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { longLimitMs } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { keelsonImage } from '../../support/kubernetes/images.ts'
import { builtRelease, missingRelease, previousRelease } from '../../support/releases.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { ChartRelease } from '../chart-release.ts'

const { version } = previousRelease
const program = builtRelease(version)
const skip = skipLong || (program === undefined && missingRelease(version))
const tree = join(program ?? '', '../../..')
const release = new ChartRelease(skip, skip ? {} : { [`keelson:${version}`]: keelsonImage(tree) })

/** An upgrade must keep the storage class of existing volumes, including one from the global value. */
const values =
  '--set=controller.replicas=1,backup.enabled=true,global.storageClass=retain,metrics.dashboard.enabled=true'

/** Waits for the rollout, and returns how many members run the previous release's program. */
async function countOldMembers(): Promise<number> {
  await eventually('the rollout', () => release.rolledOut().then(() => true), longLimitMs)
  let count = 0
  for (const ordinal of [0, 1, 2]) {
    const manifest = await release.plane.kubectl('exec', `keelson-${ordinal}`, '--', 'cat', '/app/package.json')
    if (at(JSON.parse(manifest), 'version') === version) count++
  }
  return count
}

for (const [name, flag] of [
  ['with', '--reuse-values'],
  ['without', values],
] as const) {
  test(`an upgrade ${name} --reuse-values and its rollback fail no request`, { skip }, async (t) => {
    const { plane } = release
    await plane.helm('install', 'keelson', join(tree, 'helm/keelson'), values)
    t.after(() => release.purge())
    assert.equal(await countOldMembers(), 3)
    await using client = new Client({
      endpoints: await release.endpoint(),
      dialTimeoutMs: 30_000,
      requestTimeoutMs: 30_000,
    })
    await using writes = new SteadyWrites({
      writers: 4,
      gapMs: 50,
      async write(id) {
        await client.kv.put(`load/${id}`, `${id}`)
        assert.equal(await client.get(`load/${id}`), `${id}`)
        return `load/${id}`
      },
    })
    await writes.assertUndisturbedBy(async () => {
      await release.upgradeWithOnly(flag)
      assert.equal(await countOldMembers(), 0)
    })
    await writes.assertUndisturbedBy(async () => {
      await plane.helm('rollback', 'keelson')
      assert.equal(await countOldMembers(), 3)
    })
    await writes.stop()

    const stored = new Set((await client.kv.get('load/', { prefix: true })).kvs.map(({ key }) => key.toString()))
    assert.deepEqual(
      writes.acknowledged.flat().filter((key) => !stored.has(key)),
      [],
    )
    assert.deepEqual(
      (await plane.events()).filter(({ reason }) => /Replaced|Removed/.test(reason)),
      [],
    )
    t.diagnostic(`${stored.size} writes, each followed by a read`)
  })
}
