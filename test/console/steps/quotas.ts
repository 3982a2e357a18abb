/** Steps for the Quotas screen. */
import assert from 'node:assert/strict'
import type { Steps } from './step.ts'

export const quotaSteps: Steps = {
  async 'a quota is set, shows its usage, is changed without losing a limit, and is removed'({ tab, client }) {
    const prefix = '/tenant-<b>/'
    for (let i = 0; i < 4; i++) await client.kv.put(`${prefix}${i}`, 'value')
    await client.quotas.set('/quiet/', { bytes: 2 ** 31 })
    await tab.go('quotas')
    await tab.click('Set a quota')
    await tab.submit('Save', { Prefix: prefix, Size: '0' })
    await tab.sees('"0" is not a limit', tab.dialog)
    await tab.finish('Save', { Size: '1000001', Keys: '5', Writes: '1 MiB' })
    const row = tab.row(prefix)
    for (const text of ['nearly full', '4 of 5', '72 B of 977 KiB', '1 MiB/s']) await tab.sees(text, row)
    assert.match(await tab.page.locator('tbody tr').first().innerText(), /tenant/)
    await tab.inspect('quotas')

    await tab.click('Change', row)
    await tab.finish('Save', { Keys: '3' })
    await tab.sees('the prefix already exceeds it')
    const { quotas } = await client.quotas.list({ prefix })
    assert.deepEqual(quotas[0]?.limits, { bytes: 1_000_001, keys: 3, writeBytesPerSecond: 2 ** 20 })

    await tab.page.route('**/quota/set', async (route) => {
      const response = await route.fetch()
      await tab.page.route('**/quota/list', (later) => later.abort())
      await route.fulfill({ response })
    })
    await tab.click('Change', row)
    await tab.finish('Save', { Keys: '2' })
    await tab.sees('The quota is set, but its usage could not be read')
    await tab.page.unrouteAll()
    await tab.page.reload()
    await tab.sees('4 of 2', row)

    await tab.click('Remove', row)
    await tab.confirm('Remove', prefix)
    await row.waitFor({ state: 'detached' })
    await client.quotas.remove('/quiet/')
    await tab.sees('No prefix that you may read has a quota.')
    assert.equal((await client.kv.delete(prefix, { prefix: true })).deleted, 4)
  },

  async 'a restore at a quota deletes first if that makes room, and deletes nothing otherwise'({ tab, client }) {
    const prefix = '/full/'
    const list = () => client.kv.get(prefix, { prefix: true, keysOnly: true })
    const names = async () => (await list()).kvs.map(({ key }) => String(key).at(-1)).join('')
    // The two values do not fit into one transaction.
    for (const name of 'ab') await client.kv.put(prefix + name, Buffer.alloc(800_000))
    const { revision } = (await list()).header
    await client.kv.delete(prefix, { prefix: true })
    for (const name of 'yz') await client.kv.put(prefix + name, Buffer.alloc(700_000))
    const bytes = 2 * (800_000 + '/full/a'.length)
    await client.quotas.set(prefix, { bytes: bytes - 1 })
    await tab.go(`keys/${prefix}?rev=${revision}`)
    await tab.click('Restore')
    await tab.submit('Preview')
    await tab.sees('is applied as 2, one after another')
    await tab.submit('Apply 4 changes', { Type: prefix })
    await tab.sees('Quota exceeded', tab.dialog)
    assert.equal(await names(), 'yz')

    await client.quotas.set(prefix, { bytes })
    await tab.finish('Apply 4 changes')
    assert.equal(await names(), 'ab')
    await client.quotas.remove(prefix)
    await client.kv.delete(prefix, { prefix: true })
  },
}
