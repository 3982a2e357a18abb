/** The cluster screen of a replica of a real etcd. Review the images that this test writes to `screenshots/`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { EtcdProcess, etcdMissing, etcdUrls } from '../support/etcd-process.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'

const skip = chromiumPath === undefined ? 'no chromium on the PATH' : (etcdMissing() ?? false)

test("the console shows a replica's phase, lag and source clients, and compares hashes", { skip }, async () => {
  await using data = await temporaryDirectory()
  await using source = await EtcdProcess.start(data.path, [...(await etcdUrls()), '--initial-cluster-token=source'])
  await using client = new Client({ endpoints: source.endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  await client.kv.put('key', 'value')
  await client.watch('key', { startRevision: 1 })[Symbol.asyncIterator]().next()
  const args = [`--follow=http://${source.endpoint}`]
  await using replica = await KeelsonProcess.start({ dataDir: `${data.path}/replica`, args })
  await using tab = await Tab.open(replica.endpoint)
  await tab.go('cluster')
  const card = tab.page.getByRole('region', { name: 'Replica' })
  for (const text of ['following', source.endpoint, '0 revisions', '1 watch stream']) await tab.sees(text, card)
  await tab.click('Compare hashes')
  await tab.finish('Compare')
  await tab.sees('The source has the same data at revision 2.')
  await tab.inspect('replica-following')

  await source[Symbol.asyncDispose]()
  await tab.sees('not connected', card)
  await tab.sees('revisions are not being copied from the source')
  await tab.inspect('replica-disconnected')
  assert.deepEqual(tab.faults, [])
})
