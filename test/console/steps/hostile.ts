import assert from 'node:assert/strict'
import { buildPageUrl } from '../../../src/protocols/console/page/formats/page-url.ts'
import { type Steps, stored, write } from './step.ts'

const markup = `<script>alert(1)</script><img src=x onerror=alert(1)>"'`
const everyByte = String.fromCharCode(...Array(256).keys())
/** Contains a right-to-left override and an invalid UTF-8 byte. */
const key = `/odd/=${markup}\xe2\x80\xae\xff\r\n\0?#%41`
const value = `${markup}\xe2\x80\xae\r\n\\x41${everyByte}`

export const hostileSteps: Steps = {
  async "a client's user agent stays text in the author of a change"({ tab }) {
    const response = await fetch(`http://${tab.endpoint}/v3/kv/put`, {
      method: 'POST',
      headers: { 'user-agent': `${markup}\x9b` },
      body: JSON.stringify({ key: btoa('/agent') }),
    })
    assert.ok(response.ok, await response.text())
    await tab.go('changes//agent')
    await tab.sees('<script>alert(1)', tab.page.locator('[data-column=Author]'))
    assert.equal(await tab.page.locator('main script, main img').count(), 0)
    assert.doesNotMatch((await tab.page.locator('main').textContent()) ?? '', /\p{Cc}/u)
  },

  async 'markup, bidirectional marks and control characters stay text on every screen'({ tab, client }) {
    const { header } = await client.kv.put(Buffer.from(key, 'latin1'), Buffer.from(value, 'latin1'))
    const addresses = [
      buildPageUrl('search', '/odd/', { q: 'onerror' }),
      buildPageUrl('watch', '/odd/', { rev: header.revision }),
      buildPageUrl('weight', '/odd/'),
      buildPageUrl('history', key),
      buildPageUrl('keys', key),
    ]
    for (const address of addresses) {
      await tab.go(address.slice(2))
      await tab.sees('<script>alert(1)')
      assert.equal(await tab.page.locator('main script, main img').count(), 0)
      assert.doesNotMatch(
        `${await tab.page.title()}${await tab.page.locator('main').textContent()}`,
        /(?!\t)[\p{Cc}\p{Cf}]/u,
      )
    }
    await tab.click('Text')
    await tab.sees(`${markup}\\xe2\\x80\\xae\\x0d`)
    await tab.inspect('hostile')
  },

  async 'a download and an edit keep every byte'({ tab, client }) {
    const { name, content } = await tab.download(() => tab.click('Download value'))
    assert.match(name, /^[\w-]+\.bin$/)
    assert.equal(content.toString('latin1'), value)
    await tab.click('Edit')
    await tab.finish('Save', { Value: `${await tab.dialog.locator('textarea').inputValue()}!` })
    assert.deepEqual(Object.values(await stored(client, '/odd/')), [`${value}!`])
  },

  async 'a 1 MiB line is truncated on the screen, and survives export and import with all other keys'({ tab, client }) {
    await write(client, { '/odd/long': 'x'.repeat(1 << 20) })
    await tab.go('keys//odd/long')
    await tab.sees('Show all 1,048,576 characters')
    await tab.go('keys//odd/')
    await tab.click('Export')
    await tab.dialog.getByLabel('Format').selectOption('yaml')
    const { name, content } = await tab.download(() => tab.finish('Download'))
    assert.equal(name, 'keelson-odd.yaml')
    await tab.click('Import')
    await tab.dialog.getByLabel('File').setInputFiles({ name, mimeType: 'text/yaml', buffer: content })
    await tab.submit('Preview', { Prefix: '/again' })
    await tab.sees('too large for one transaction')
    await tab.finish('Apply 2 changes')
    assert.deepEqual(await stored(client, '/again/odd/'), await stored(client, '/odd/'))
  },
}
