/** Steps for long, non-ASCII and invisible text. Authentication is off. */
import assert from 'node:assert/strict'
import { desktop, type Tab } from '../../support/browser.ts'
import { type Steps, stored, write } from './step.ts'

/** Asserts that no table needs sideways scrolling on a small laptop, which would hide its buttons. */
export async function assertTablesFit(tab: Tab, name: string): Promise<void> {
  await tab.page.setViewportSize({ width: 1280, height: 800 })
  await tab.inspect(name)
  const overflow =
    'Math.max(...[...document.querySelectorAll(".scroll")].map((box) => box.scrollWidth - box.clientWidth))'
  assert.equal(await tab.page.evaluate(overflow), 0)
  await tab.page.setViewportSize(desktop)
}

export const textSteps: Steps = {
  async 'long non-ASCII names and values are cut between characters'({ tab, client }) {
    const folder = `/${'本番環境'.repeat(50)}/`
    const { header } = await client.kv.put(`${folder}a`, `x${'設定'.repeat(200)}`)
    await tab.go(`watch/?rev=${header.revision}`)
    await tab.sees('設定')
    assert.doesNotMatch(await tab.page.locator('main').innerText(), /\\x/)
    await tab.go(`keys/${folder}`)
    await tab.click('Delete')
    const name = await tab.dialog.locator('label code').innerText()
    assert.ok(folder.endsWith(name), name)
    assert.doesNotMatch(await tab.page.title(), /\\x/)
    await tab.confirm('Delete', name)
    assert.deepEqual(await stored(client, folder), {})
  },

  async 'trailing spaces are visible, and a long name hides no button'({ tab, client }) {
    const long = 'system:serviceaccount:platform-observability:'.repeat(4)
    for (const name of ['spaced ', long]) await client.auth.addUser(name, 'secret')
    await client.auth.addRole(long)
    await client.auth.grantPermission(long, 'read', '/spaced/ ', { prefix: true })
    await client.auth.grantRole(long, long)
    await tab.go('users')
    await tab.sees(String.raw`the keys below /spaced/\x20`)
    await assertTablesFit(tab, 'users-long-names')
    await tab.click('Delete', tab.row(String.raw`spaced\x20`))
    await tab.confirm('Delete', String.raw`spaced\x20`)
  },

  async 'a quota accepts its limits as the screen shows them'({ tab, client }) {
    await write(client, { '/shown/a': '' })
    await tab.go('quotas')
    await tab.click('Set a quota')
    await tab.submit('Save', { Prefix: '/shown/', Size: '1,5 GiB' })
    await tab.sees('"1,5 GiB" is not a limit', tab.dialog)
    await tab.finish('Save', { Size: '1,000 KiB', Keys: '1,000', Writes: '1 MiB/s' })
    const { quotas } = await client.quotas.list({ prefix: '/shown/' })
    assert.deepEqual(quotas[0]?.limits, { bytes: 1_024_000, keys: 1000, writeBytesPerSecond: 2 ** 20 })
  },
}
