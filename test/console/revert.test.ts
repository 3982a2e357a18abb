/** The console refuses a restore whose writes could compact the revision that it reads. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chromiumPath, Tab } from '../support/browser.ts'
import { TestClient } from '../support/client.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { countOriginals, deleteApp, valueBytes } from '../support/revert-stories.ts'
import { testDirectory } from '../support/temporary-directory.ts'

test('an undo is refused if the store has filled up since its preview, and then in the preview', {
  skip: chromiumPath === undefined && 'no chromium on the PATH',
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
  await tab.sees(new RegExp(`Nothing was written.*--from-snapshot revert-\\d+.db --to-revision ${revision} /app/`, 's'))
  await tab.page.reload()
  await undo()
  await tab.sees('Save a snapshot now')
  assert.equal(await tab.page.getByRole('button', { name: 'Apply 30 changes' }).count(), 0)
  assert.deepEqual([await countOriginals(client), await countOriginals(client, revision)], [0, 30])
})
