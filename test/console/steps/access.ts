import assert from 'node:assert/strict'
import { desktop, type Tab } from '../../support/browser.ts'
import { type Steps, stored } from './step.ts'

/** Visits the routes, which must cover the whole menu, and waits for the given text on each. */
async function tour(tab: Tab, texts: Readonly<Record<string, string>>, check: (screen: string) => Promise<void>) {
  const visited = new Set<string>()
  for (const [address, text] of Object.entries(texts)) {
    const [screen = ''] = address.split('/')
    await tab.go(address)
    await tab.sees(text, tab.page.getByRole('main', { name: screen }))
    await check(screen)
    visited.add(screen)
  }
  const menu = await tab.page.getByRole('navigation', { name: 'Screens' }).getByRole('link').allInnerTexts()
  assert.deepEqual(visited, new Set(menu.map((title) => title.toLowerCase())))
}

let motdRevision = 0

export const accessSteps: Steps = {
  async 'users and roles are set up, and authentication is turned on'({ tab, client }) {
    const { id: leaseId } = await client.leases.grant(3600)
    for (const name of ['/shop/till', '/private/job'])
      await client.kv.put(`${name}/${leaseId.toString(16)}`, 'web-1', { leaseId })
    const { header } = await client.kv.put('/shop/motd', 'Open until six')
    motdRevision = header.revision
    await tab.go('users')
    await tab.click('New role')
    await tab.finish('Add', { Name: 'viewer' })
    await tab.click('Grant permission')
    await tab.finish('Grant', { Key: '/shop/' })
    for (const [user, role] of Object.entries({ root: 'root', shop: 'viewer' })) {
      await tab.click('New user')
      await tab.finish('Add', { Name: user, Password: 'secret', 'Once more': 'secret' })
      await tab.click('Grant role', tab.row(user))
      await tab.dialog.getByRole('combobox').selectOption(role)
      await tab.finish('Grant')
    }
    await tab.inspect('users')
    await tab.click('Enable authentication')
    await tab.submit('Enable', { Type: 'enable' })
    await tab.submit('Log in', { User: 'shop', Password: 'wrong' })
    await tab.sees('authentication failed')
    await tab.inspect('login')
  },

  async 'on every screen a user sees and does only what their roles allow'({ tab }) {
    await tab.finish('Log in', { User: 'shop', Password: 'secret' })
    await tab.sees('read the keys below /shop/')
    assert.equal(await tab.page.locator('main button').count(), 0)
    const texts = {
      cluster: '3 of 3',
      clients: 'Only users with the root role',
      'keys//': 'shop/',
      'search/?q=web-1': '/shop/till/',
      'history//shop/motd': 'Open until six',
      'history//edit/a': 'permission denied',
      'changes/': '/shop/motd',
      'weight/': '/shop/',
      quotas: 'No prefix that you may read has a quota',
      [`watch//shop/?rev=${motdRevision}`]: 'Open until six',
      'watch/': 'what your roles allow',
      'leases/': 'Only the leases of keys that you may read',
      'locks/': '/shop/till',
      users: 'read the keys below /shop/',
      operate: 'm2',
    }
    await tour(tab, texts, async (screen) => {
      await tab.loaded()
      assert.doesNotMatch(
        await tab.page.locator('main').innerText(),
        /private|registry|colour|rpc error|etcdserver|Author|Writers|address:/,
        screen,
      )
    })
    assert.equal(await tab.page.locator('main .button').count(), 0)
    await tab.go('keys//shop/motd')
    await tab.click('Edit')
    await tab.submit('Save')
    await tab.sees('permission denied', tab.dialog)
    await tab.click('Close')
    await tab.click('Log out')
  },

  async 'a draft survives the expiry of its session'({ tab }) {
    await tab.finish('Log in', { User: 'root', Password: 'secret' })
    await tab.go('keys//shop/motd')
    await tab.click('Edit')
    await tab.loaded()
    await tab.dialog.locator('textarea').fill('Closed today')
    await tab.page.context().clearCookies()
    await tab.page.getByRole('dialog', { name: 'Log in' }).waitFor()
    await tab.submit('Log in', { User: 'root', Password: 'secret' })
    await tab.page.getByRole('dialog', { name: 'Log in' }).waitFor({ state: 'detached' })
    await tab.finish('Save')
    await tab.sees('Closed today')
  },

  async 'root sees everything on every screen, also on a phone'({ tab }) {
    const texts = {
      cluster: '3 of 3',
      clients: 'user:root',
      'keys//registry/': 'services/',
      'search/?q=web-1': '/private/job/',
      'history//shop/motd': 'Closed today',
      'changes/': '/private/job/',
      'weight/': '/private/',
      quotas: 'Set a quota',
      [`watch/?rev=${motdRevision}`]: 'Closed today',
      'leases/': '/edit/a',
      'locks/': '/private/job',
      users: 'Change password',
      operate: 'Defragment',
    }
    const widest =
      'Math.max(0, ...[...document.querySelectorAll(".scroll")].map((box) => box.scrollWidth - box.clientWidth))'
    await tab.page.setViewportSize({ width: 375, height: 900 })
    await tour(tab, texts, async (screen) => {
      await tab.inspect(`phone-${screen}`)
      assert.equal(await tab.page.evaluate(widest), 0, `${screen} scrolls sideways`)
    })
    await tab.page.setViewportSize(desktop)
  },

  async 'root revokes permissions and disables authentication'({ tab, client }) {
    await tab.go('users')
    await tab.click('Change password', tab.row(/^shop/))
    await tab.finish('Change', { Password: 'other', 'Once more': 'other' })
    for (const button of ['Revoke permission', 'Revoke role viewer']) {
      await tab.click(button)
      await tab.confirm('Revoke', 'viewer')
    }
    for (const name of ['viewer', 'shop']) {
      await tab.click('Delete', tab.row(new RegExp(`^${name}none`)))
      await tab.confirm('Delete', name)
    }
    await tab.click('Disable authentication')
    await tab.confirm('Disable', 'disable')
    await tab.sees('Authentication is off')
    assert.deepEqual([await client.auth.users(), await client.auth.roles()], [['root'], []])
    assert.equal((await stored(client, '/shop/'))['motd'], 'Closed today')
  },

  async 'the page reconnects to a restarted member, and offers no edits if its console is read-only'({ tab, cluster }) {
    await tab.go('cluster')
    await tab.sees('live')
    await cluster.member(0).stop()
    await tab.sees('reconnecting')
    await cluster.member(0).start(['--console=read-only', '--enable-fast-path'])
    await tab.sees('read-only')
    await tab.sees('live')
    for (const [address, text] of Object.entries({ operate: 'm2', users: 'root', 'leases/': '/edit/a' })) {
      await tab.go(address)
      await tab.row(text).waitFor()
      assert.equal(await tab.page.locator('main .button').filter({ hasNotText: 'Download' }).count(), 0)
    }
    await tab.go('keys//shop/motd')
    await tab.sees('Closed today')
    assert.equal(await tab.page.getByRole('button', { name: /Edit|Delete|^Copy$|Rename|Import|New key/ }).count(), 0)
  },

  async 'the fast path is shown as closed if only one member enables it'({ tab }) {
    await tab.go('cluster')
    await tab.sees(/^closed$/, tab.row('m1'))
    await tab.sees(/^on$/, tab.row('m1'))
    await tab.sees(/^off$/, tab.row('m2'))
    await tab.inspect('fast-path')
  },
}
