import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Timeline } from '../../../src/protocols/console/messages.ts'
import { type Steps, write } from './step.ts'

export const readingSteps: Steps = {
  async 'a value selected in the tree is shown as collapsible JSON or as hex'({ tab, client }) {
    const database = { host: 'db-1.internal', pool: { min: 2, max: 20 }, tls: true }
    await write(client, { '/shop/config/database': JSON.stringify(database), '/shop/motd': 'Welcome' })
    await tab.go('keys/')
    const tree = tab.page.getByRole('navigation', { name: 'Tree of keys' })
    await tree.getByRole('link', { name: 'shop/' }).press('ArrowRight')
    await tab.click('Folder config/')
    await tab.sees('database', tree)
    for (const key of ['ArrowDown', 'Enter']) await tab.page.keyboard.press(key)
    await tab.sees('"max": 20')
    assert.match(tab.page.url(), /#\/keys\/\/shop\/config\/database$/)
    await tab.click('Fold line 3')
    await tab.page.getByText('"max"').waitFor({ state: 'detached' })
    await tab.click('Hex')
    await tab.sees('7b 22 68 6f 73 74')
  },

  async 'a Kubernetes object is shown by its fields'({ tab, client }) {
    await write(client, {
      '/registry/services/web': readFileSync(new URL('../kubernetes/core.v1.Service.pb', import.meta.url)),
    })
    await tab.go('keys//registry/services/web')
    await tab.click('Refresh')
    await tab.sees('kind: Service')
    await tab.inspect('keys')
  },

  async 'a large folder is paginated, and is exported in full'({ tab, client }) {
    for (let from = 100; from < 700; from += 100) {
      await write(client, Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`/jobs/job-${from + i}`, 'done'])))
    }
    await tab.go('keys//jobs/')
    await tab.page.getByText('Next page').click()
    await tab.row('job-200').waitFor()
    await tab.click('Export')
    await tab.sees('And 595 more keys')
    const { content } = await tab.download(() => tab.finish('Download'))
    assert.equal(JSON.parse(content.toString()).length, 600)
  },

  async 'the weight screen ranks the prefixes'({ tab }) {
    await tab.go('weight/')
    await tab.click('Keys')
    await tab.sees(/^600$/, tab.page.locator('tbody tr').first().filter({ hasText: '/jobs/' }))
    await tab.inspect('weight')
  },

  async 'the weight screen opens a folder that has nearly everything'({ tab, client }) {
    await write(client, { '/k8s/registry/pods/a': 'p'.repeat(500), '/k8s/registry/secrets/a': 's'.repeat(400) })
    await tab.go('weight//k8s/')
    await tab.row('/k8s/registry/secrets/').waitFor()
    await tab.go('weight//k8s/?depth=1')
    await tab.row('/k8s/registry/secrets/').waitFor({ state: 'detached' })
  },

  async "a comparison folds managedFields, and the changes can hide a prefix and Kubernetes' leases"({ tab, client }) {
    for (const [replicas, manager] of [
      [3, 'helm'],
      [0, 'kubectl'],
    ] as const) {
      const deployment = { metadata: { managedFields: [{ manager }] }, spec: { replicas } }
      await write(client, { '/registry/deployments/web': JSON.stringify(deployment) })
    }
    await write(client, { '/registry/leases/node-1': 'renewed', '/registry/events/1': 'scaled' })
    await tab.go('history//registry/deployments/web')
    await tab.sees('"replicas": 0')
    assert.equal(await tab.page.getByText('kubectl').count(), 0)
    await tab.click('Show managedFields (1 changed line)')
    await tab.sees('kubectl')

    await tab.go('changes//registry/')
    await tab.row('/registry/leases/node-1').waitFor()
    await tab.page.getByLabel('Hide Kubernetes leases').check()
    await tab.row('/registry/leases/node-1').waitFor({ state: 'detached' })
    // The next step's shortcuts do not work in a form field.
    await tab.page.getByLabel('Hide Kubernetes leases').blur()
    await tab.go('changes//registry/?hide=/registry/events/')
    await tab.row('/registry/leases/node-1').waitFor()
    assert.equal(await tab.row('/registry/events/1').count(), 0)
  },

  async 'the keyboard opens help and search; search marks matches, explains a bad pattern and can be canceled'({
    tab,
  }) {
    const { page } = tab
    await page.keyboard.press('?')
    await tab.sees('Go to Cluster', tab.dialog)
    await page.keyboard.press('Escape')
    await tab.dialog.waitFor({ state: 'detached' })
    await page.keyboard.press('/')
    await page.locator('input:focus').fill('DB-\\d')
    await page.keyboard.press('Enter')
    await tab.sees('Nothing matches.')
    await page.getByLabel('Regular expression').check()
    assert.equal(await tab.row('/shop/config/database').locator('mark').innerText(), 'db-1')
    await tab.inspect('search')
    await tab.go('search/?q=(&regex=on')
    await tab.sees(/regular expression/i, page.getByRole('alert'))
    // Stall the request, because a search of so few keys would finish before it could be canceled.
    await page.route('**/explorer/search', () => undefined)
    await tab.go('search/?q=job')
    await tab.click('Cancel')
    await tab.sees('Canceled after')
    await page.unrouteAll()
  },

  async 'a watch shows changes, and misses none during a pause'({ tab, client }) {
    await tab.go('watch//orders/')
    await tab.sees('live')
    await write(client, { '/orders/1': 'paid', '/other': '' })
    await tab.sees('paid', tab.row('created'))
    await tab.click('Pause')
    await client.kv.delete('/orders/1')
    await tab.click('Resume')
    await tab.sees('/orders/1', tab.row('deleted'))
    await tab.sees('2 events')
    await tab.inspect('watch')
  },

  async 'locks and elections show their waiters, and revoking the lease promotes the next waiter'({ tab, client }) {
    await using first = await client.session({ ttlSeconds: 3600 })
    await using second = await client.session({ ttlSeconds: 3600 })
    await first.mutex('/locks/nightly').lock()
    await first.election('/elections/shop').campaign('web-1')
    const revokeLeader = async () => {
      await tab.go('locks/')
      await tab.sees('waits, no. 1', tab.row('web-2'))
      await tab.sees('Lock, 0 waiting')
      await tab.inspect('locks')
      await tab.click('Revoke lease', tab.row('leads'))
      await tab.confirm('Revoke', await tab.row('leads').locator('[data-column=Lease]').innerText())
    }
    await Promise.all([second.election('/elections/shop').campaign('web-2'), revokeLeader()])
    await tab.sees('leads', tab.row('web-2'))
  },

  async 'a button goes back by an hour'({ tab }) {
    // The member has only just started, so inject a timeline marker from yesterday into its response.
    await tab.page.route('**/api/timeline', async (route) => {
      const timeline: Timeline = await (await route.fetch()).json()
      await route.fulfill({ json: { ...timeline, marks: [{ revision: 2, atMs: timeline.atMs - 86_400_000 }] } })
    })
    await tab.go('keys//shop/')
    await tab.click('1 hour ago')
    await tab.sees('You are looking at revision 2.')
    await tab.inspect('steps-back')
    await tab.page.unrouteAll({ behavior: 'wait' })
  },

  async 'an invalid address shows an explanation'({ tab }) {
    await tab.go('keys/a?rev=yesterday')
    await tab.sees('"rev=yesterday" in the address is not a revision')
    await tab.go('nowhere')
    await tab.sees('There is no screen “nowhere”')
  },
}
