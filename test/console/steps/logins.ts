/** Steps with several users. The first enables authentication. */
import assert from 'node:assert/strict'
import { Client } from '../../../src/client/index.ts'
import type { Tab } from '../../support/browser.ts'
import type { TestCluster } from '../../support/cluster.ts'
import type { Steps } from './step.ts'
import { assertTablesFit } from './text.ts'

export const rootLogin = { user: 'root', password: 'rootpw' }
const annLogin = { user: 'ann', password: 'annpw' }

/** Adds root, and ann, who can read and write `ann/`. */
export async function enableAuthentication({ auth }: Client): Promise<void> {
  await auth.addRole('team')
  await auth.grantPermission('team', 'readwrite', 'ann/', { prefix: true })
  for (const [{ user, password }, role] of [
    [rootLogin, 'root'],
    [annLogin, 'team'],
  ] as const) {
    await auth.addUser(user, password)
    await auth.grantRole(user, role)
  }
  await auth.enable()
}

function connect({ endpoints }: TestCluster, credentials: typeof rootLogin): Client {
  return new Client({ endpoints, credentials, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
}

export async function logIn(tab: Tab, { user, password }: typeof rootLogin): Promise<void> {
  const form = tab.page.getByRole('dialog', { name: 'Log in' })
  await form.waitFor()
  await tab.submit('Log in', { User: user, Password: password })
  await form.waitFor({ state: 'detached' })
  await tab.sees(`${user} on `)
}

export const loginSteps: Steps = {
  async 'the next user of a tab gets no dialog, draft or address of the previous user'({ tab, client }) {
    const { page } = tab
    await client.kv.put('vault/payroll', 'the secret')
    await enableAuthentication(client)
    await logIn(tab, rootLogin)
    await tab.go('search/?q=secret')
    await tab.row('vault/payroll').getByRole('link').click()
    await tab.click('Edit')
    await tab.dialog.locator('textarea').fill('the secret draft')
    await page.context().clearCookies()
    await page.getByRole('dialog', { name: 'Log in' }).waitFor()
    await page.locator('textarea').waitFor({ state: 'hidden' })
    await logIn(tab, annLogin)
    const assertCleared = async () => {
      await tab.loaded()
      assert.equal(await page.locator('dialog').count(), 0)
      assert.doesNotMatch(`${page.url()} ${await page.title()} ${await page.content()}`, /secret|payroll/)
    }
    await assertCleared()
    await page.goBack()
    await tab.sees('on any screen to come here')
    await assertCleared()
  },

  async 'a limited user sees the leases of their keys, although another lease is hidden'({ tab, cluster }) {
    await using root = connect(cluster, rootLogin)
    const attach = async (...keys: string[]) => {
      const { id: leaseId } = await root.leases.grant(3600)
      for (const key of keys) await root.kv.put(key, '', { leaseId })
      return leaseId.toString(16)
    }
    const [own, shared, hidden] = [await attach('ann/a'), await attach('ann/b', 'vault/b'), await attach('vault/c')]
    await tab.go('leases/')
    await tab.sees('ann/a', tab.row(own))
    await tab.sees('Hidden, because', tab.row(shared))
    await tab.inspect('leases-limited')
    assert.doesNotMatch(await tab.page.locator('main').innerText(), new RegExp(`vault|${hidden}`))
  },

  async 'Locks does not tell a limited user that no lock is held at all'({ tab, cluster }) {
    await using root = connect(cluster, rootLogin)
    const { id: leaseId } = await root.leases.grant(3600)
    await root.kv.put(`vault/lock/${leaseId.toString(16)}`, '', { leaseId })
    await tab.go('locks/')
    await tab.sees('No lock is held and no election is running among the keys that you may read.')
  },

  async 'a failed logout says that the user may still be logged in'({ tab }) {
    await tab.page.route('**/api/logout', (route) => route.abort(), { times: 1 })
    await tab.click('Log out')
    await tab.sees('you may still be logged in')
  },

  async 'Disconnect and Unblock leave a block that another administrator has set meanwhile'({ tab, cluster }) {
    await using root = connect(cluster, rootLogin)
    await using ann = connect(cluster, annLogin)
    const blockedSeconds = async () =>
      (await root.clients.list()).clients.find(({ id }) => id === 'user:ann')?.blockedSeconds ?? 0
    await tab.click('Log out')
    await logIn(tab, rootLogin)
    await ann.kv.put('ann/a-rather-long/prefix-of-keys/key', 'value')
    await ann.kv.get('ann/a-rather-long/prefix-of-keys/', { prefix: true })
    await tab.go('clients')
    await tab.click('Disconnect', tab.row('user:ann'))
    await tab.sees('Most programs reconnect', tab.dialog)
    await root.clients.disconnect('user:ann', { blockSeconds: 600 })
    await tab.submit('Disconnect', { Type: 'user:ann' })
    await tab.sees('The block stays', tab.dialog)
    assert.ok((await blockedSeconds()) > 0)
    await tab.click('Close')
    await tab.sees('Block again', tab.row('user:ann'))
    await assertTablesFit(tab, 'clients-blocked')

    await tab.click('Unblock', tab.row('user:ann'))
    await tab.sees(/blocked for \d+ min/, tab.dialog)
    await root.clients.disconnect('user:ann', { blockSeconds: 86_000 })
    await tab.submit('Unblock')
    await tab.sees('blocked for 23 h', tab.dialog)
    assert.ok((await blockedSeconds()) > 600)
    await tab.finish('Unblock')
    assert.equal(await blockedSeconds(), 0)
  },
}
