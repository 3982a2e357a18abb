/** Steps in which another client changes what a screen or an open dialog shows. Authentication is off. */
import assert from 'node:assert/strict'
import { loseResponse } from './administration.ts'
import { type Steps, stored, write } from './step.ts'

export const outdatedSteps: Steps = {
  async 'a new key without a lease does not inherit the lease of the key that it overwrites'({ tab, client }) {
    const { id: leaseId } = await client.leases.grant(3600)
    await client.kv.put('/short/a', 'leased', { leaseId })
    await tab.go('keys//short/')
    await tab.click('New key')
    await tab.submit('Save', { Key: '/short/a', Value: 'permanent' })
    await tab.sees('Overwriting replaces its lease', tab.dialog)
    await tab.finish('Overwrite')
    await client.leases.revoke(leaseId)
    assert.deepEqual(await stored(client, '/short/'), { a: 'permanent' })
  },

  async 'the tree follows another client on navigation, and Users follows by itself'({ tab, client }) {
    await write(client, { '/follow/first': '' })
    await tab.go('keys//follow/')
    const tree = tab.page.getByRole('navigation', { name: 'Tree of keys' })
    await tab.sees('first', tree)
    await write(client, { '/follow/second': '' })
    await tree.getByRole('link', { name: 'first' }).click()
    await tab.sees('second', tree)

    await client.auth.addUser('leaving', 'secret')
    await tab.go('users')
    await tab.row('leaving').waitFor()
    await client.auth.deleteUser('leaving')
    await tab.row('leaving').waitFor({ state: 'detached' })
  },

  async 'an untouched dialog grants neither root nor all keys'({ tab, client }) {
    await client.auth.addUser('eve', 'secret')
    await tab.click('Grant role', tab.row('eve'))
    await tab.submit('Grant')
    await tab.dialog.locator('select:invalid').waitFor()
    await tab.click('Close')
    await client.auth.addRole('team')
    await tab.click('Grant permission')
    await tab.submit('Grant')
    await tab.sees('Enter a key, or select “All keys”', tab.dialog)
    await tab.inspect('grant-permission')
    assert.deepEqual([await client.auth.rolesOf('eve'), await client.auth.permissionsOf('team')], [[], []])
    await tab.dialog.getByLabel('All keys').check()
    await tab.finish('Grant')
    await tab.sees('read all keys', tab.row('team'))
    await tab.click('Revoke permission')
    await tab.confirm('Revoke', 'team')
  },

  async 'a grant adds to a permission, and a revocation takes only the access that it has shown'({ tab, client }) {
    const accesses = async () => (await client.auth.permissionsOf('team')).map(({ access }) => access)
    await client.auth.grantPermission('team', 'read', '/team/', { prefix: true })
    await tab.click('Grant permission')
    await tab.dialog.getByLabel('Access').selectOption('WRITE')
    await tab.finish('Grant', { Key: '/team/' })
    assert.deepEqual(await accesses(), ['readwrite'])

    await client.auth.grantPermission('team', 'read', '/team/', { prefix: true })
    await tab.click('Revoke permission')
    await tab.sees('read the keys below', tab.dialog)
    await client.auth.grantPermission('team', 'readwrite', '/team/', { prefix: true })
    await tab.submit('Revoke', { Type: 'team' })
    await tab.sees('Nothing was changed. The permission has changed', tab.dialog)
    await tab.sees('read and write', tab.dialog)
    assert.deepEqual(await accesses(), ['readwrite'])
    await tab.click('Close')
  },

  async 'a role is not deleted if it has got a user since the dialog named its users'({ tab, client }) {
    await tab.click('Delete', tab.row(/^team/))
    await tab.sees("lose the role's permissions: none", tab.dialog)
    await client.auth.grantRole('eve', 'team')
    await tab.submit('Delete', { Type: 'team' })
    await tab.sees("lose the role's permissions: eve", tab.dialog)
    await tab.inspect('role-changed')
    assert.deepEqual(await client.auth.roles(), ['team'])
    await tab.confirm('Delete', 'team')
  },

  async 'a repeated "New user" does not claim a name that another client has taken'({ tab, client }) {
    await tab.click('New user')
    await loseResponse(tab, 'auth/user/add')
    await tab.submit('Add', { Name: 'taken', Password: 'mine', 'Once more': 'mine' })
    await tab.sees('may have taken effect', tab.dialog)
    await client.auth.deleteUser('taken')
    await client.auth.addUser('taken', 'theirs')
    await tab.submit('Add')
    await tab.sees('it may have another password', tab.dialog)
    await tab.click('Close')
  },

  async 'a claim that waits for a nested lock is not shown as the holder'({ tab, client }) {
    await using first = await client.session({ ttlSeconds: 3600 })
    await using second = await client.session({ ttlSeconds: 3600 })
    const nested = await first.mutex('/jobs/nightly').lock()
    const outer = tab.page.getByRole('region', { name: '/jobs', exact: true })
    const inspectAndUnlock = async () => {
      await tab.go('locks//jobs')
      await tab.sees('waits, no. 1', outer)
      await tab.sees('Every claim waits for /jobs/nightly/')
      await tab.inspect('nested-lock')
      await nested.unlock()
    }
    await Promise.all([second.mutex('/jobs').lock(), inspectAndUnlock()])
    await tab.sees('holds', outer)
  },

  async 'a lease that never existed is not said to have ended'({ tab }) {
    await tab.go('leases/00000000000000ab')
    await tab.sees('There is no such lease')
  },

  async 'a refresh keeps the events of a watch, and a refused watch does not claim that nothing changed'({
    tab,
    client,
  }) {
    await tab.go('watch//seen/')
    await tab.sees(/^\s*live$/)
    await write(client, { '/seen/a': '' })
    await tab.sees('1 event')
    await tab.page.keyboard.press('r')
    const revision = await write(client, { '/seen/b': '' })
    await tab.sees('2 events')
    await client.kv.compact(revision)
    await tab.go('watch//seen/?rev=1')
    await tab.sees('are compacted')
    assert.equal(await tab.page.getByText('Nothing has changed').count(), 0)
  },
}
