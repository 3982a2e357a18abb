/** The error paths of the dialogs that change keys. */
import assert from 'node:assert/strict'
import type { Route } from 'playwright-core'
import { desktop, type Tab } from '../../support/browser.ts'
import { type Steps, stored, write } from './step.ts'

const requestBytesMax = 1.5 * 1024 * 1024

/** Lets the member process the next request to the route, and drops the response. */
function loseResponse(tab: Tab, route: string, meanwhile = async (): Promise<unknown> => undefined) {
  const drop = async (request: Route) => {
    await request.fetch()
    await meanwhile()
    await request.abort()
  }
  return tab.page.route(`**/${route}`, drop, { times: 1 })
}

/** Runs the action, and responds to the question that the page or the browser then asks. Returns its type. */
async function respond(tab: Tab, response: 'accept' | 'dismiss', action: () => Promise<unknown>): Promise<string> {
  const asked = tab.page.waitForEvent('dialog').then((question) => question[response]().then(() => question.type()))
  return (await Promise.all([asked, action()]))[0]
}

export async function startMove(tab: Tab, verb: 'Copy' | 'Rename', from: string, to: string): Promise<void> {
  await tab.go(`keys/${from}`)
  await tab.click(verb)
  await tab.submit('Preview', { New: to })
}

async function startImport(tab: Tab, pairs: Readonly<Record<string, string>>): Promise<void> {
  const buffer = Buffer.from(JSON.stringify(pairs))
  await tab.dialog.getByLabel('File').setInputFiles({ name: 'keys.json', mimeType: 'application/json', buffer })
  await tab.submit('Preview')
}

export const editSteps: Steps = {
  async 'a rename is undone whole from any view of it, and a restore says what it leaves out'({ tab, client }) {
    const original = { 'r1/a': '1', 'r1/b': '2' }
    await write(client, { '/undo/r1/a': '1', '/undo/r1/b': '2' })
    for (const view of ['/undo/r2/', '/undo/r1/?deletes=on']) {
      await startMove(tab, 'Rename', '/undo/r1/', '/undo/r2')
      await tab.confirm('Rename 2 keys', '/undo/r1/')
      assert.deepEqual(await stored(client, '/undo/'), { 'r2/a': '1', 'r2/b': '2' })
      await tab.go(`changes/${view}`)
      const row = tab.row('and other keys, which this view leaves out').first()
      if (view.includes('deletes')) await tab.click('Undo', row)
      else {
        await tab.inspect('changes-partial')
        await tab.click('Restore to before', row)
        await tab.sees(/also changed 2 keys outside \/undo\/r2\//)
        await tab.inspect('restore-partial')
        await tab.click('Undo the whole revision instead')
      }
      await tab.confirm('Apply 4 changes', '/undo/')
      assert.deepEqual(await stored(client, '/undo/'), original)
    }
  },

  async 'a changed target leads to a new preview, with its name in view and the confirmation kept'({ tab, client }) {
    await write(client, Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`/stale/from/${i}`, 'old'])))
    await write(client, { '/stale/to/0': 'other' })
    await tab.page.setViewportSize({ width: 390, height: 700 })
    await startMove(tab, 'Copy', '/stale/from/', '/stale/to/')
    await tab.sees('29 to create')
    await write(client, { '/stale/to/1': 'late' })
    await tab.submit('Apply 30 changes', { Type: '/stale/to/' })
    await tab.sees('28 to create')
    await tab.sees('The key "/stale/to/1" has changed')
    await tab.dialog.evaluate((dialog) => dialog.scrollTo(0, 0))
    const error = await tab.dialog.getByRole('alert').filter({ hasText: 'Nothing was written' }).boundingBox()
    assert.ok(error !== null && error.y > 0 && error.y + error.height < 650, JSON.stringify(error))
    await tab.inspect('stale-preview-phone')
    await tab.page.setViewportSize(desktop)
    await tab.inspect('stale-preview')
    await tab.finish('Apply 30 changes')
    assert.deepEqual(await stored(client, '/stale/to/'), await stored(client, '/stale/from/'))
  },

  async 'a save, a rename and a deletion whose responses are lost report their outcome'({ tab, client }) {
    await write(client, { '/lost/a': 'old' })
    await tab.go('keys//lost/a')
    await tab.click('Edit')
    await loseResponse(tab, 'kv/txn')
    await tab.finish('Save', { Value: 'new' })
    assert.equal((await client.kv.get('/lost/a')).kvs[0]?.version, 2)

    await startMove(tab, 'Rename', '/lost/a', '/lost/folder/')
    await tab.sees('1 to delete')
    await loseResponse(tab, 'explorer/apply')
    await tab.confirm('Rename 1 key', '/lost/a')
    assert.deepEqual(await stored(client, '/lost/'), { 'folder/a': 'new' })

    await tab.sees('folder/', tab.page.locator('h2'))
    await tab.click('Delete')
    await loseResponse(tab, 'kv/txn', () => write(client, { '/lost/folder/a': 'again' }))
    await tab.submit('Delete', { Type: '/lost/folder/a' })
    await tab.sees(/may have taken effect\. Another client has also changed/)
    await tab.confirm('Delete', '/lost/folder/a')
    assert.deepEqual(await stored(client, '/lost/'), {})
  },

  async 'keys that another client has consumed are not created again, by the page or by the browser'({ tab, client }) {
    const consume = () => client.kv.delete('/queue/', { prefix: true })
    const assertConsumed = async () => {
      await tab.sees(/may have taken effect\. Another client has also changed/)
      assert.deepEqual(await stored(client, '/queue/'), {})
    }
    const resend = (route: string) =>
      tab.page.route(
        `**/${route}`,
        (request) =>
          request
            .fetch()
            .then(consume)
            .then(() => request.continue()),
        { times: 1 },
      )
    await write(client, { '/jobs/a': '1' })
    for (const fault of [(route: string) => loseResponse(tab, route, consume), resend]) {
      await startMove(tab, 'Copy', '/jobs/', '/queue/')
      await fault('explorer/apply')
      await tab.submit('Apply 1 change')
      await assertConsumed()
      await tab.click('Close')

      await tab.click('New key')
      await fault('kv/txn')
      await tab.submit('Save', { Key: '/queue/b' })
      await assertConsumed()
      await tab.click('Close')
    }
    // A write that never arrived is sent again, although the key has an older deletion.
    await tab.click('New key')
    await tab.page.route('**/kv/txn', (request) => request.abort(), { times: 1 })
    await tab.finish('Save', { Key: '/queue/b' })
    assert.deepEqual(await stored(client, '/queue/'), { b: '' })
  },

  async 'closing a dialog cancels its preview without a question or an error'({ tab }) {
    await tab.page.route('**/explorer/preview', () => undefined, { times: 1 })
    await Promise.all([tab.page.waitForRequest('**/explorer/preview'), startMove(tab, 'Copy', '/jobs/', '/never/')])
    await Promise.all([
      tab.page.waitForEvent('requestfailed', (request) => request.url().endsWith('/preview')),
      tab.click('Close'),
    ])
    await tab.dialog.waitFor({ state: 'detached' })
    assert.equal(await tab.page.locator('.toast', { hasText: /not responding|abort/ }).count(), 0)
  },

  async 'a rename of keys that another client has deleted is not reported as done'({ tab, client }) {
    await write(client, { '/gone/a': '1', '/gone/b': '2', '/gone2/a': '1' })
    await startMove(tab, 'Rename', '/gone/', '/gone2/')
    await tab.sees('2 to delete')
    await client.kv.delete('/gone/', { prefix: true })
    await tab.submit('Rename 2 keys', { Type: '/gone/' })
    await tab.sees('Nothing was written')
    await tab.sees('There is nothing to change')
    await tab.click('Close')
    await tab.click('Delete')
    await tab.sees('there is nothing to delete')
    assert.equal(await tab.dialog.getByRole('button', { name: 'Delete' }).count(), 0)
    await tab.click('Close')
  },

  async 'an interrupted rename leaves each key under one name, and resumes in the same dialog'({ tab, client }) {
    const names = async () => Object.keys(await stored(client, '/steps/')).join(' ')
    for (const name of 'abc') await client.kv.put(`/steps/old/${name}`, Buffer.alloc(600_000, name))
    await startMove(tab, 'Rename', '/steps/old/', '/steps/new/')
    await tab.sees(/is applied as 2.*either its old or its new name/)
    await tab.page.route('**/explorer/apply', async (route) => {
      if (route.request().postDataJSON().rename.start) {
        await client.kv.put('/steps/new/c', 'changed')
        // The first preview finds out the outcome, and the second is the dialog's.
        await tab.page.route('**/explorer/preview', (request) => request.fulfill({ status: 403 }), { times: 2 })
      }
      await route.continue()
    })
    await tab.submit('Rename 3 keys', { Type: '/steps/old/' })
    await tab.sees('2 of 3 keys were written')
    assert.equal(await names(), 'new/a new/b new/c old/c')
    await tab.dialog.getByRole('button', { name: 'Preview again' }).waitFor()
    await tab.inspect('rename-interrupted')
    await tab.page.unrouteAll()
    await tab.click('Preview again')
    await tab.finish('Rename 1 key')
    assert.equal(await names(), 'new/a new/b new/c')
    await client.kv.delete('/steps/', { prefix: true })
  },

  async 'an import names a value that is above or just below the request limit'({ tab }) {
    await tab.click('Import')
    await startImport(tab, { '/small': '1', '/ü/above': 'x'.repeat(requestBytesMax) })
    await tab.sees(/The key "\/ü\/above", whose value has 1.5 MiB, exceeds/)
    await startImport(tab, { '/small': '1', '/below': 'x'.repeat(requestBytesMax - 100) })
    await tab.sees(/The value of "\/below" is too large for a transaction: it needs \d+ bytes.*plain put/)
    await tab.click('Close')
  },

  async 'navigation closes a dialog, and asks first if it has a draft'({ tab, client }) {
    const { page } = tab
    const goBack = () => page.evaluate('history.back()')
    await write(client, { '/draft/a': 'old' })
    await tab.go('watch/')
    await tab.go('keys//draft/a')
    await tab.click('Delete')
    await goBack()
    await tab.dialog.waitFor({ state: 'detached' })

    await tab.go('keys//draft/a')
    await tab.click('Edit')
    await tab.dialog.getByLabel('Value').fill('my secret')
    for (let i = 0; i < 3; i++) {
      await respond(tab, 'dismiss', () => page.keyboard.press('Escape'))
      // The browser closes the dialog on a repeated Escape, and the page opens it again.
      await tab.dialog.waitFor()
    }
    await respond(tab, 'dismiss', goBack)
    await page.waitForURL(/#\/keys\/\/draft\/a$/)
    assert.equal(
      await respond(tab, 'dismiss', () => page.evaluate('setTimeout(() => location.reload())')),
      'beforeunload',
    )
    assert.equal(await tab.dialog.getByLabel('Value').inputValue(), 'my secret')
    assert.doesNotMatch(await page.evaluate('JSON.stringify([localStorage, sessionStorage, history.state])'), /secret/)
    await respond(tab, 'accept', goBack)
    await tab.dialog.waitFor({ state: 'detached' })
    await tab.sees('Watch', page.locator('h1'))
  },

  async 'a key whose lease has ended is saved or restored without one'({ tab, client }) {
    const { id: leaseId } = await client.leases.grant(3600)
    for (const name of 'ab') await client.kv.put(`/ended/${name}`, 'old', { leaseId })
    await tab.go('keys//ended/a')
    await tab.click('Edit')
    await client.leases.revoke(leaseId)
    await tab.submit('Save', { Value: 'new' })
    await tab.sees("this key's lease has ended")
    await tab.inspect('lease-ended')
    await tab.finish('Save without a lease')
    assert.deepEqual(await stored(client, '/ended/'), { a: 'new' })
    await tab.go('changes//ended/b')
    await tab.click('Undo', tab.row('deleted'))
    await tab.sees('This skips 1 key whose lease has ended')
    await tab.click('Discard the later writes too')
    await tab.sees('This skips 2 keys whose lease has ended')
    await tab.click('Restore them without a lease')
    await tab.confirm('Apply 2 changes', '/ended/')
    assert.deepEqual(await stored(client, '/ended/'), { a: 'old', b: 'old' })
  },

  async 'a new key is questioned if it is named like its folder, or exists'({ tab, client }) {
    await write(client, { '/fresh/a': 'old' })
    await tab.go('keys//fresh/')
    await tab.click('New key')
    await tab.submit('Save', { Value: 'new' })
    await tab.sees('"/fresh/" names a folder')
    await tab.submit('Save', { Key: '/fresh/a' })
    await tab.sees('this key already exists')
    await tab.inspect('key-exists')
    await tab.dialog.getByRole('button', { name: 'Overwrite' }).dispatchEvent('click', { detail: 2 })
    await tab.finish('Save', { Key: '/fresh/b' })
    assert.deepEqual(await stored(client, '/fresh/'), { a: 'old', b: 'new' })
  },

  async 'a search finds a key by the escapes with which it is shown'({ tab, client }) {
    await client.kv.put(Buffer.from('/bytes/a\xff', 'latin1'), '')
    await tab.go(`search/?q=${encodeURIComponent('A\\xff')}`)
    await tab.row('/bytes/a\\xff').waitFor()
  },

  async 'the pages of a prefix start at their top, and lead back'({ tab, client }) {
    for (const from of [100, 200, 300])
      await write(client, Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`/paged/k${from + i}`, ''])))
    await tab.go('keys//paged/k?as=prefix')
    const turn = async (link: string, firstKey: string) => {
      await tab.page.getByRole('link', { name: link }).click()
      const top = await tab.page.locator('tbody tr:first-child', { hasText: new RegExp(`^ ${firstKey}`) }).boundingBox()
      assert.ok(top !== null && top.y > 0, `${link}: ${JSON.stringify(top)}`)
    }
    await turn('Next page', '200')
    await turn('Next page', '300')
    await turn('Previous page', '200')
    await turn('First page', '100')
  },
}
