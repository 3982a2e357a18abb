/** Steps for the error paths of the administrative screens. They work on any number of members. */
import assert from 'node:assert/strict'
import { Client } from '../../../src/client/index.ts'
import { desktop, type Tab } from '../../support/browser.ts'
import { type Steps, stored } from './step.ts'

export async function inspectBothSizes(tab: Tab, name: string): Promise<void> {
  await tab.inspect(name)
  await tab.page.setViewportSize({ width: 375, height: 800 })
  await tab.inspect(`phone-${name}`)
  await tab.page.setViewportSize(desktop)
}

/** The member serves the next request to `path`, but the response is lost. With `staysDown`, so are later calls. */
export async function loseResponse({ page }: Tab, path: string, { staysDown = false } = {}): Promise<void> {
  await page.route(
    `**/api/v3/${path}`,
    async (route) => {
      await route.fetch()
      if (staysDown) await page.route('**/api/**', (later) => later.abort())
      await route.abort()
    },
    { times: 1 },
  )
}

export const administrationSteps: Steps = {
  async 'a quota keeps its other limits, and one that changed meanwhile is shown again'({ tab, client }) {
    const limits = async () => (await client.quotas.list({ prefix: '/q/' })).quotas[0]?.limits
    await client.quotas.set('/q/', { bytes: 2 ** 20, keys: 10 })
    await tab.go('quotas')
    await tab.click('Set a quota')
    await tab.submit('Save', { Prefix: '/q/', Keys: '20' })
    await tab.sees('this prefix has a quota already', tab.dialog)
    await inspectBothSizes(tab, 'quota-exists')
    await client.quotas.set('/q/', { bytes: 2 ** 21, keys: 10 })
    await tab.submit('Save')
    await tab.sees('the quota has changed meanwhile', tab.dialog)
    await tab.sees('2 MiB', tab.dialog.locator('.facts'))
    await tab.finish('Save')
    assert.deepEqual(await limits(), { bytes: 2 ** 21, keys: 20 })

    await tab.sees('0 of 20', tab.row('/q/'))
    await tab.click('Remove', tab.row('/q/'))
    await client.quotas.set('/q/', { keys: 77 })
    await tab.submit('Remove', { Type: '/q/' })
    await tab.sees('77', tab.dialog.locator('.facts'))
    await loseResponse(tab, 'quota/remove')
    await tab.confirm('Remove', '/q/')
    assert.equal(await limits(), undefined)
  },

  async "a request that the browser resends does not replace another administrator's later change"({ tab, client }) {
    await tab.page.route(
      '**/quota/set',
      async (route) => {
        await route.fetch()
        await client.quotas.remove('/resent/')
        await route.continue()
      },
      { times: 1 },
    )
    await tab.click('Set a quota')
    await tab.submit('Save', { Prefix: '/resent/', Keys: '5' })
    await tab.sees('may have taken effect', tab.dialog)
    assert.deepEqual((await client.quotas.list({ prefix: '/resent/' })).quotas, [])
    await tab.click('Close')
  },

  async 'writes that a rate rejects on any member are shown, until the rate is raised'({ tab, client, cluster }) {
    await using writer = new Client({ endpoints: cluster.endpoints.slice(-1), requestTimeoutMs: 60_000 })
    await client.quotas.set('/rate/', { writeBytesPerSecond: 10 })
    await writer.kv.put('/rate/a', Buffer.alloc(100_000))
    await assert.rejects(writer.kv.put('/rate/b', ''), /write rate quota exceeded/)
    await tab.go('quotas')
    await tab.sees('rate exceeded', tab.row('/rate/'))
    await inspectBothSizes(tab, 'quota-rate')
    await tab.click('Change', tab.row('/rate/'))
    await tab.finish('Save', { Writes: '1 MiB' })
    await tab.sees(/^ok$/, tab.row('/rate/'))
  },

  async 'a lock shows its author, and its lease is revoked only with the keys that were shown'({ tab, client }) {
    const { id: leaseId } = await client.leases.grant(3600)
    const name = leaseId.toString(16).padStart(16, '0')
    await client.kv.put(`/job/${leaseId.toString(16)}`, '', { leaseId })
    await tab.go('locks/')
    await tab.sees('address:127.0.0.1', tab.row('holds'))
    await inspectBothSizes(tab, 'lock-author')
    await tab.click('Revoke lease')
    await tab.sees('/job/', tab.dialog)
    await client.kv.put('/leased/late', 'kept', { leaseId })
    await tab.submit('Revoke', { Type: name })
    await tab.sees('/leased/late', tab.dialog)
    await tab.sees('its keys have changed', tab.dialog)
    await inspectBothSizes(tab, 'lease-changed')
    assert.deepEqual(await stored(client, '/leased/'), { late: 'kept' })
    await client.kv.put('/leased/later', '', { leaseId })
    await tab.dialog.getByLabel('Also delete keys').check()
    await loseResponse(tab, 'lease/revoke')
    await tab.confirm('Revoke', name)
    assert.deepEqual(await stored(client, '/leased/'), {})
  },

  async 'the outcome of a write without a response is found out, at once or when it is repeated'({ tab, client }) {
    await tab.go('users')
    await tab.click('New role')
    await loseResponse(tab, 'auth/role/add')
    await tab.finish('Add', { Name: 'reader' })
    await tab.click('New role')
    await tab.submit('Add', { Name: 'reader' })
    await tab.sees('Role name already exists. Choose another name', tab.dialog)
    await tab.click('Close')

    await tab.go('leases/')
    await tab.click('New lease')
    await loseResponse(tab, 'lease/grant', { staysDown: true })
    await tab.submit('Grant')
    await tab.sees('may have taken effect', tab.dialog)
    await tab.page.unrouteAll()
    await tab.finish('Grant')
    await tab.sees('Granted lease')
    assert.equal((await client.leases.list()).ids.length, 1)
  },

  async 'a root without a password is marked, gets none, and does not enable authentication'({ tab, client }) {
    await client.auth.addUser('root', undefined)
    await client.auth.grantRole('root', 'root')
    await tab.go('users')
    await tab.click('Change password', tab.row('no password'))
    await tab.submit('Change', { Password: 'secret', 'Once more': 'secret' })
    await tab.sees('cannot get one: delete the user', tab.dialog)
    await tab.click('Close')
    await tab.click('Enable authentication')
    await tab.sees('Nobody could log in', tab.dialog)
    assert.equal(await tab.dialog.getByRole('button', { name: 'Enable' }).count(), 0)
    await inspectBothSizes(tab, 'enable-refused')
    await tab.click('Close')

    await client.auth.addUser('ann', 'secret')
    await client.auth.grantRole('ann', 'root')
    await tab.click('Enable authentication')
    await tab.sees('Unauthenticated clients will be rejected')
    await client.auth.revokeRole('ann', 'root')
    await tab.submit('Enable', { Type: 'enable' })
    await tab.sees('Nobody could log in', tab.dialog)
    assert.equal((await client.auth.status()).enabled, false)
    await tab.click('Close')

    await client.auth.grantRole('ann', 'root')
    await tab.click('Enable authentication')
    await tab.submit('Enable', { Type: 'enable' })
    const [response] = await Promise.all([
      tab.page.waitForResponse('**/api/login'),
      tab.page
        .getByRole('dialog', { name: 'Log in' })
        .waitFor()
        .then(() => tab.submit('Log in', { User: 'root', Password: 'secret' })),
    ])
    assert.equal(response.status(), 400)
    await tab.sees('keelsonctl user add NAME', tab.dialog.locator('.inline-command'))
    await inspectBothSizes(tab, 'login-no-password')
    await tab.finish('Log in', { User: 'ann', Password: 'secret' })
    await tab.click('Delete', tab.row(/^ann/))
    await tab.submit('Delete', { Type: 'ann' })
    await tab.sees('the only administrator who can log in', tab.dialog)
    await tab.click('Close')
  },

  async "buttons and the login form follow other administrators' changes"({ tab, cluster }) {
    const { page } = tab
    const logIn = (user: string) =>
      new Client({ endpoints: cluster.endpoints, requestTimeoutMs: 60_000, credentials: { user, password: 'secret' } })
    await using ann = logIn('ann')
    await ann.auth.addUser('bob', 'secret')
    await ann.auth.grantRole('bob', 'root')
    await using bob = logIn('bob')
    await tab.go('operate')
    await tab.sees('Defragment')
    const downloads: string[] = []
    page.on('download', (download) => downloads.push(download.suggestedFilename()))
    await page.route('**/api/session*', (route) => route.abort())
    await tab.click('Download snapshot')
    await tab.sees('not responding', page.locator('.card', { hasText: 'All keys, leases' }))
    await page.unrouteAll()
    await bob.auth.revokeRole('ann', 'root')
    await page.locator('main .button').first().waitFor({ state: 'detached' })
    assert.deepEqual(downloads, [])

    await tab.click('Log out')
    await tab.sees('as a user of the cluster')
    await bob.auth.disable()
    await tab.sees('Download snapshot')
  },
}
