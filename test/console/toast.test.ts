/** How long a toast stays. The test has its own browser, because it replaces the page's clock. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chromiumPath, Tab } from '../support/browser.ts'
import { TestClient } from '../support/client.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const dayMs = 86_400_000

test('a toast stays for its own six seconds, even if the previous one expires before the next paint', {
  skip: fullFormOnly || (chromiumPath === undefined && 'no chromium on the PATH'),
}, async (t) => {
  await using server = await KeelsonProcess.start({ dataDir: testDirectory(t) })
  using client = new TestClient(server.endpoint)
  await client.put('greeting', 'hello')
  await using tab = await Tab.open(server.endpoint)
  const { page } = tab
  const toasts = () => page.locator('.toast').allInnerTexts()
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.clock.install({ time: 0 })
  await tab.go('keys/')
  await page.getByRole('link', { name: 'greeting' }).first().click()
  await page.getByRole('button', { name: 'Copy value' }).waitFor()
  await page.clock.pauseAt(dayMs)

  await tab.click('Copy value')
  await tab.sees('Copied the value')
  await page.clock.runFor(4000)
  await tab.click('Copy key')
  await tab.sees('Copied the key')
  // Unlike `runFor`, this paints no frames on the way, as on a busy page.
  await page.clock.fastForward(5000)
  assert.deepEqual(await toasts(), ['Copied the key to the clipboard.'])
  await page.clock.runFor(2000)
  assert.deepEqual(await toasts(), [])
})
