import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { VolatileDisk, volatileDiskMissing } from '../volatile-disk.ts'

const cases = [
  ['a WAL segment', 'wal', /\.wal$/],
  ['a table', 'state', /\.sst$/],
  ["RocksDB's log", 'state', /\.log$/],
  ['the MANIFEST', 'state', /^MANIFEST/],
  ['CURRENT', 'state', /^CURRENT/],
] as const

for (const [index, [what, folder, pattern]] of cases.entries()) {
  test(`a scrub finds damage to ${what} that the page cache hides`, {
    skip: (index > 1 && fullFormOnly) || volatileDiskMissing,
  }, async (t) => {
    const directory = join(testDirectory(t), 'disk')
    await using disk = await VolatileDisk.mount(directory)
    await using cluster = await startCluster({ members: 1, directory })
    const { client, clientUrl, dataDir } = cluster.member(0)
    await client.put('in a table', 'value')
    await client.call(methods.defragment, {})
    await client.put('in the log', 'value')
    const scrub = async () => (await runKeelsonctl([`--endpoints=${clientUrl}`, 'doctor', '--scrub'])).stdout
    assert.match(await scrub(), /ok +scrub/)

    const name =
      (await readdir(join(dataDir, 'member', folder))).findLast((each) => pattern.test(each)) ?? assert.fail()
    const path = join(dataDir, 'member', folder, name)
    const cached = await eventually(
      `${name} has data`,
      async () => (await readFile(path)).subarray(0, 8).toString('hex') || undefined,
    )
    await disk.damageFirstByte(path)
    assert.equal((await readFile(path)).subarray(0, 8).toString('hex'), cached)
    assert.match(await scrub(), new RegExp(`(WARNING|CRITICAL) +scrub .*${name}`))
  })
}
