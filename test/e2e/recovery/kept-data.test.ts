import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { isFullForm } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { runInProcess } from '../cli/in-process.ts'

const runAnywhere = isFullForm ? runKeelsonctl : runInProcess

test('kept data is measured, reported and removed while the member runs, and nothing else can be removed', async () => {
  await using cluster = await startCluster({ members: 1 })
  const { dataDir, clientUrl, client } = cluster.member(0)
  const names = ['member/state.diverged.1', 'removed-a/state.diverged.2', 'removed-a']
  for (const name of names) {
    await mkdir(join(dataDir, name), { recursive: true })
    await writeFile(join(dataDir, name, 'rows'), Buffer.alloc(100))
  }
  await eventually('the metrics show the kept data', async () => {
    const text = await (await fetch(`${clientUrl}/metrics`)).text()
    assert.match(text, /^keelson_kept_data_bytes{kind="state"} 200$/m)
    assert.match(text, /^keelson_kept_data_bytes{kind="member"} 100$/m)
    assert.deepEqual(text.match(/(?<=^keelson_member_condition_info).*/gm), ['{condition="healthy"} 1'])
    return true
  })
  assert.match((await runAnywhere([`--endpoints=${clientUrl}`, 'doctor'])).stdout, /keeps 3 directories/)

  const kept = (...args: string[]) => runAnywhere(['kept', ...args, `--data-dir=${dataDir}`])
  assert.deepEqual((await kept('list')).stdout.match(/^[^ ,]+/gm), names)
  for (const name of ['member/state', 'removed-a/..'])
    assert.match((await kept('remove', name)).stderr, /is not kept data/)
  assert.match((await kept('remove', 'removed-a')).stderr, /holds another history/)
  for (const name of names) assert.equal((await kept('remove', name)).status, 0)
  assert.equal((await runKeelsonctl(['kept', 'list', `--data-dir=${dataDir}`])).stdout, 'No kept data\n')
  await client.put('k', 'v')
})
