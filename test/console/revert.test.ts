/** The console protects the revision that a restore reads, and the keys that have a lease. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { TestClient } from '../support/client.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { countOriginals, deleteApp, valueBytes } from '../support/revert-stories.ts'
import { testDirectory } from '../support/temporary-directory.ts'

test('an undo is refused if the store has filled up since its preview, and then in the preview', {
  skip: fullFormOnly || (chromiumPath === undefined && 'no chromium on the PATH'),
}, async (t) => {
  const args = [`--quota-backend-bytes=${100 * valueBytes}`, `--max-request-bytes=${4 * valueBytes}`]
  await using server = await KeelsonProcess.start({
    dataDir: testDirectory(t),
    args: [...args, '--compact-to-fit=always', '--unsafe-no-fsync'],
  })
  using client = new TestClient(server.endpoint)
  const revision = await deleteApp(client, 30)
  await using tab = await Tab.open(server.endpoint)
  await tab.go('changes/')
  const undo = () => tab.click('Undo', tab.row('30 keys under /app/'))
  await undo()
  await tab.sees('is applied as 10, one after another')
  for (let i = 0; i < 25; i++) await client.put(`/other/${i}`, 'x'.repeat(valueBytes))
  await tab.click('Apply 30 changes')
  await tab.sees('Nothing was written, because the store has grown')
  await tab.sees(new RegExp(`--from-snapshot revert-\\d+.db --to-revision ${revision} /app/`, 's'))
  await tab.page.reload()
  await undo()
  await tab.sees('Save a snapshot now')
  assert.equal(await tab.page.getByRole('button', { name: 'Apply 30 changes' }).count(), 0)
  assert.deepEqual([await countOriginals(client), await countOriginals(client, revision)], [0, 30])
})

test('an import and an undo skip a leased key, unless the user includes it', {
  skip: chromiumPath === undefined && 'no chromium on the PATH',
}, async (t) => {
  await using server = await KeelsonProcess.start({ dataDir: testDirectory(t) })
  await using client = new Client({ endpoints: server.endpoint, requestTimeoutMs: 60_000 })
  const list = async (prefix: string) =>
    (await client.kv.get(prefix, { prefix: true })).kvs.map(({ key }) => String(key))
  await client.kv.put('/app/plain', 'v')
  await client.kv.put('/app/lock', 'v', { leaseId: (await client.leases.grant(3600)).id })
  await using tab = await Tab.open(server.endpoint)
  await tab.go('keys//app/')
  await tab.click('Export')
  const { name, content } = await tab.download(() => tab.finish('Download'))
  for (const prefix of ['/skipped', '/included']) {
    await tab.click('Import')
    await tab.dialog.getByLabel('File').setInputFiles({ name, mimeType: 'application/json', buffer: content })
    if (prefix === '/included') await tab.dialog.getByLabel('Also import keys that had a lease').check()
    await tab.submit('Preview', { Prefix: prefix })
    if (prefix === '/skipped') await tab.sees(/This skips 1 key that had a lease.*To include such keys/)
    await tab.finish(prefix === '/included' ? 'Apply 2 changes' : 'Apply 1 change')
  }
  assert.deepEqual([await list('/skipped'), (await list('/included')).length], [['/skipped/app/plain'], 2])

  await tab.go('keys//app/')
  await tab.click('Restore')
  await tab.submit('Preview', { Revision: '2' })
  await tab.sees('This skips 1 key with a live lease')
  await tab.click('Close', tab.dialog)

  await tab.go('changes/')
  await tab.click('Undo', tab.row(/(?<!included.*)\/app\/lock/))
  await tab.sees('skip: live lease')
  await tab.click('Include keys with a live lease')
  await tab.sees('1 to delete')
  await tab.confirm('Apply 1 change', '/app/')
  assert.deepEqual(await list('/app/'), ['/app/plain'])
})
