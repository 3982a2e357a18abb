/** The previews and reports of edits that would destroy something, or that take several transactions. */
import assert from 'node:assert/strict'
import { startMove } from './edits.ts'
import { type Steps, stored, write } from './step.ts'

export const lossSteps: Steps = {
  async 'the undo of a rename keeps a later write, unless the user discards it'({ tab, client }) {
    await write(client, { '/later/v1/a': '1', '/later/v1/b': '2' })
    await startMove(tab, 'Rename', '/later/v1/', '/later/v2/')
    await tab.confirm('Rename 2 keys', '/later/v1/')
    await tab.sees('Renamed 2 keys.')
    await write(client, { '/later/v2/b': 'newer' })
    await tab.go('changes//later/')
    const undo = () => tab.click('Undo', tab.row('2 keys written and 2 deleted'))
    await undo()
    await tab.sees('This keeps the later writes to 1 key')
    await tab.sees('/later/v2/b', tab.dialog.locator('tbody tr').first())
    await tab.inspect('undo-later-write')
    await tab.confirm('Apply 3 changes', '/later/')
    assert.deepEqual(await stored(client, '/later/'), { 'v1/a': '1', 'v1/b': '2', 'v2/b': 'newer' })
    await undo()
    await tab.click('Discard the later writes too')
    await tab.sees('This discards later writes to 1 key: "/later/v2/b"')
    await tab.confirm('Apply 1 change', '/later/')
    assert.deepEqual(await stored(client, '/later/'), { 'v1/a': '1', 'v1/b': '2' })
  },

  async 'a rename names its locks, and a restore of the new name warns of keys under neither name'({ tab, client }) {
    await client.leases.grant(3600, { id: 0xabn })
    await client.kv.put('/named/v1/lock/ab', '', { leaseId: 0xabn })
    const revision = await write(client, { '/named/v1/a': '1' })
    await startMove(tab, 'Rename', '/named/v1/', '/named/v2/')
    await tab.sees(/removes 1 key of a lock or an election.*"\/named\/v1\/lock\/ab" \(lease 0+ab\)/)
    await tab.inspect('rename-lock')
    await tab.confirm('Rename 2 keys', '/named/v1/')
    await tab.sees('v2/', tab.page.locator('h2'))
    await tab.click('Restore')
    await tab.submit('Preview', { Revision: String(revision) })
    await tab.sees(/1 key under neither name.*"\/named\/v2\/a"/)
    await tab.click('Close', tab.dialog)
    await client.leases.revoke(0xabn)
  },

  async 'a rename in two transactions lists what stays behind, and is undone as a whole'({ tab, client }) {
    for (const name of 'abc') await client.kv.put(`/parts/v1/${name}`, Buffer.alloc(600_000, name))
    await startMove(tab, 'Rename', '/parts/v1/', '/parts/v2/')
    await tab.sees('is applied as 2')
    await tab.page.route('**/explorer/apply', async (route) => {
      if (route.request().postDataJSON().rename.start) await client.kv.put('/parts/v1/late', 'x')
      await route.continue()
    })
    await tab.submit('Rename 3 keys', { Type: '/parts/v1/' })
    await tab.sees('Renamed 3 keys in 2 transactions.')
    await tab.sees('/parts/v1/late', tab.dialog)
    await tab.inspect('rename-left-behind')
    await tab.page.unrouteAll()
    await tab.click('Close', tab.dialog)

    await tab.go('changes//parts/')
    await tab.page.reload()
    await tab.click('Undo', tab.row('/parts/v2/c'))
    await tab.sees('seems to be part 2 of 2')
    await tab.inspect('undo-part')
    await tab.click('Undo all 2 parts instead')
    await tab.confirm('Apply 6 changes', '/parts/')
    assert.equal(Object.keys(await stored(client, '/parts/')).join(' '), 'v1/a v1/b v1/c v1/late')
    await client.kv.delete('/parts/', { prefix: true })
  },
}
