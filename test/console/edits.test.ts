/** The error paths of editing keys, in Chromium. The steps of a test run in order, and share its cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { chromiumPath } from '../support/browser.ts'
import { startCluster } from '../support/cluster.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { editSteps, startMove } from './steps/edits.ts'
import { lossSteps } from './steps/losses.ts'
import { runSteps, type Steps, startConsoleProxy, stored, write } from './steps/step.ts'

const skip = chromiumPath === undefined && 'no chromium on the PATH'
const args = ['--bcrypt-cost=4']

const permissionSteps: Steps = {
  async 'an undo covers all keys that the user may read, and says so if there are others'({ tab, client, cluster }) {
    await write(client, { 'ann/a': '1', 'bob/a': '1' })
    await write(client, { 'ann/b': '2', 'shared/b': '2' })
    await client.auth.addRole('team')
    for (const prefix of ['ann/', 'shared/'])
      await client.auth.grantPermission('team', 'readwrite', prefix, { prefix: true })
    for (const [user, role] of [
      ['root', 'root'],
      ['ann', 'team'],
    ] as const) {
      await client.auth.addUser(user, `${user}pw`)
      await client.auth.grantRole(user, role)
    }
    await client.auth.enable()
    await using root = new Client({ endpoints: cluster.endpoints, credentials: { user: 'root', password: 'rootpw' } })
    await tab.go('changes/ann/')
    await tab.page.reload()
    await tab.finish('Log in', { User: 'ann', Password: 'annpw' })
    await tab.click('Undo', tab.row('ann/a'))
    await tab.sees('also changed keys that you may not read')
    await tab.click('Close')
    await tab.click('Undo', tab.row('ann/b'))
    await tab.sees('2 to delete')
    assert.doesNotMatch(await tab.dialog.innerText(), /may not read/)
    await tab.confirm('Apply 2 changes', await tab.dialog.locator('label code').innerText())
    assert.deepEqual([await stored(root, 'ann/'), await stored(root, 'shared/')], [{ a: '1' }, {}])
  },
}

const faultSteps: Steps = {
  async 'a copy and a rename of 12,000 keys survive the loss of the leader and of the serving member'({
    tab,
    client,
    cluster,
  }) {
    const keys = Array.from({ length: 12_000 }, (_, i) => String(i))
    for (let i = 0; i < keys.length; i += 100)
      await write(client, Object.fromEntries(keys.slice(i, i + 100).map((key) => [`/large/a/${key}`, key])))
    const contents = await stored(client, '/large/a/')
    const killDuringSecondBatch = async (kill: () => Promise<unknown>) => {
      let applies = 0
      await tab.page.unrouteAll()
      await tab.page.route('**/explorer/apply', async (route) => {
        await route.continue()
        if (++applies === 2) await kill()
      })
    }
    const leader = await cluster.leader()
    await killDuringSecondBatch(() => leader.kill())
    await startMove(tab, 'Rename', '/large/a/', '/large/b/')
    await tab.sees('is applied as 3')
    await tab.confirm('Rename 12,000 keys', '/large/a/')
    await leader.start()
    assert.deepEqual([await stored(client, '/large/a/'), await stored(client, '/large/b/')], [{}, contents])

    // The proxy serves from the first member that responds.
    const serving = cluster.member(leader === cluster.member(0) ? 1 : 0)
    await killDuringSecondBatch(() => serving.kill())
    await startMove(tab, 'Copy', '/large/b/', '/large/c/')
    await tab.finish('Apply 12,000 changes')
    await serving.start()
    await tab.page.unrouteAll()
    assert.deepEqual(await stored(client, '/large/c/'), contents)
  },

  async 'an edit that stays unconfirmed says so, and is no conflict for the next draft'({ tab, client }) {
    await write(client, { '/unconfirmed': 'old' })
    await tab.go('keys//unconfirmed')
    await tab.click('Edit')
    await tab.page.route('**/kv/txn', (route) => route.fetch().then(() => route.fulfill({ status: 502, body: 'lost' })))
    await tab.submit('Save', { Value: 'first' })
    await tab.sees('the console is finding out its outcome')
    await tab.inspect('finding-out')
    await tab.sees('The write was not confirmed, and may have taken effect')
    await tab.page.unrouteAll()
    await tab.finish('Save', { Value: 'second' })
    assert.deepEqual(await stored(client, '/unconfirmed'), { '': 'second' })
  },
}

test('edits on one member', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await startCluster({ members: 1, args })
  await runSteps(t, cluster, cluster.member(0).endpoint, { ...lossSteps, ...editSteps, ...permissionSteps })
})

test('edits on three members, through keelsonctl console', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await startCluster({ args: [...args, '--election-timeout=3000'] })
  await using proxy = await startConsoleProxy(cluster.endpoints)
  await runSteps(t, cluster, proxy.base, { ...editSteps, ...faultSteps, ...permissionSteps })
})
