import assert from 'node:assert/strict'
import { readdir, readFile, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

async function newestFile(directory: string, suffix: string): Promise<string> {
  const names = (await readdir(directory)).filter((name) => name.endsWith(suffix))
  return join(directory, names.sort().at(-1) ?? assert.fail(`no ${suffix} file in ${directory}`))
}

test('a follower that has lost its state and the end of its log waits for the member that has the writes', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  const [follower = assert.fail(), lagging = assert.fail()] = await cluster.followers()
  await lagging.stop()
  await leader.client.put('paid', 'acknowledged')
  await follower.client.get('paid')
  await follower.client.call(methods.defragment, {})
  await Promise.all([leader.kill(), follower.kill()])
  const segment = await newestFile(join(follower.dataDir, 'member/wal'), '.wal')
  await truncate(segment, (await readFile(segment)).indexOf('acknowledged'))
  await truncate(await newestFile(join(follower.dataDir, 'member/state'), '.sst'), 100)

  await lagging.spawn().waitForLine(({ msg }) => msg === 'now serving peer')
  const { msg } = await follower.spawn().waitForLine((line) => /^(no healthy peer|repaired the state)/.test(line.msg))
  assert.equal(msg, 'no healthy peer can repair this member yet')

  await leader.start()
  for (const { client } of cluster.members)
    assert.equal(String(await eventually('a read', () => client.get('paid'))), 'acknowledged')
})
