import assert from 'node:assert/strict'
import { type Steps, stored, write } from './step.ts'

export const writingSteps: Steps = {
  async 'a conflicting edit shows both versions, and the key keeps its lease'({ tab, client }) {
    await tab.go('leases/')
    await tab.click('New lease')
    await tab.finish('Grant')
    const name = await tab.page.locator('h2 code').innerText()
    const leaseId = BigInt(`0x${name}`)
    await tab.go('keys/')
    await tab.click('New key')
    await tab.finish('Save', { Key: '/edit/a', Lease: name, Value: 'colour red' })
    await tab.sees(/\d (s|min) left/)
    await tab.click('Edit')
    await client.kv.put('/edit/a', 'colour green', { leaseId })
    await tab.submit('Save', { Value: 'colour blue' })
    await tab.sees('green', tab.dialog.locator('del'))
    await tab.sees('blue', tab.dialog.locator('ins'))
    assert.deepEqual(await stored(client, '/edit/'), { a: 'colour green' })
    await tab.inspect('conflict')
    await tab.finish('Save over theirs')
    assert.deepEqual(await stored(client, '/edit/'), { a: 'colour blue' })
    await tab.go('leases/')
    await tab.sees('/edit/a', tab.row(name))
    await tab.inspect('leases')
  },

  async 'a deleted key is found, its revisions are compared, and an old one is restored'({ tab, client }) {
    const limits = (rate: number) =>
      JSON.stringify({
        service: 'checkout',
        rate,
        burst: 10,
        retry: { attempts: 3, backoffMs: 2 * rate },
        regions: ['eu-west', 'us-east'],
      })
    const first = await write(client, { '/past/limits': limits(100) })
    await write(client, { '/past/limits': limits(250) })
    await client.kv.delete('/past/limits')
    await tab.go('search/?q=limits&deleted=on')
    await tab.row('/past/limits').getByRole('link').click()
    await tab.page.getByRole('link', { name: 'changed' }).click()
    await tab.sees(/^250$/, tab.page.locator('ins'))
    await tab.inspect('history')
    await tab.click(`Restore revision ${first}`)
    await tab.submit('Preview')
    await tab.finish('Apply 1 change')
    assert.deepEqual(await stored(client, '/past/'), { limits: limits(100) })
  },

  async 'a prefix is restored as previewed, unless it has changed since the preview'({ tab, client }) {
    const revision = await write(client, { '/app/a': '1', '/app/b': '2' })
    await write(client, { '/app/a': 'changed', '/app/c': 'new' })
    await client.kv.delete('/app/b')
    await tab.go('keys//app/')
    await tab.page.locator(`[type=range][max="${revision + 2}"]`).fill(String(revision))
    await tab.sees(`You are looking at revision ${revision}`)
    assert.ok(tab.page.url().endsWith(`#/keys//app/?rev=${revision}`))
    await tab.page.getByText('What has changed since').click()
    await tab.sees('3 events')
    await tab.page.goBack()
    await tab.click('Restore')
    await tab.submit('Preview')
    for (const row of ['update/app/a', 'create/app/b', 'delete/app/c']) await tab.row(row).waitFor()
    await tab.inspect('preview')
    await write(client, { '/app/a': 'later' })
    await tab.submit('Apply 3 changes', { Type: '/app/' })
    await tab.sees('The key "/app/a" has changed since the preview')
    assert.deepEqual(await stored(client, '/app/'), { a: 'later', c: 'new' })
    await tab.click('Close')
    await tab.page.getByText('Back to now').click()
    await tab.sees(/^Copy$/)
    await tab.click('Restore')
    await tab.dialog.getByRole('slider').fill(String(revision))
    await tab.inspect('restore')
    await tab.submit('Preview')
    await tab.confirm('Apply 3 changes', '/app/')
    assert.deepEqual(await stored(client, '/app/'), { a: '1', b: '2' })
  },

  async 'the slider includes revisions written after the screen was opened'({ tab, client }) {
    await tab.go('keys//slider/')
    const slider = tab.page.getByRole('slider')
    await slider.blur()
    const revision = await write(client, { '/slider/a': '1' })
    await slider.focus()
    await tab.page.locator(`[type=range][max="${revision}"]:focus`).waitFor()
  },

  async 'a prefix is copied, renamed and deleted, but keys that were not shown are never deleted'({ tab, client }) {
    await write(client, { '/move/one/a': '1' })
    await tab.go('keys//move/one/')
    await tab.click('Copy')
    await tab.submit('Preview', { 'New prefix': '/move/two/' })
    await tab.finish('Apply 1 change')
    await tab.sees('two/', tab.page.locator('h2'))
    await tab.click('Rename')
    await tab.submit('Preview', { 'New prefix': '/move/three/' })
    await tab.confirm('Rename 1 key', '/move/two/')
    assert.deepEqual(await stored(client, '/move/'), { 'one/a': '1', 'three/a': '1' })
    await tab.sees('three/', tab.page.locator('h2'))
    await tab.click('Delete')
    await tab.sees('Delete 1 key')
    await write(client, { '/move/three/b': '2' })
    await tab.submit('Delete', { Type: '/move/three/' })
    await tab.sees('Nothing was deleted')
    await tab.sees('Delete 2 keys')
    await tab.confirm('Delete', '/move/three/')
    assert.deepEqual(await stored(client, '/move/'), { 'one/a': '1' })
  },
}
