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
    // The undo's own row moves the others when it arrives.
    await tab.row(/created.*\/later\/v1\/b.*deleted.*\/later\/v2\/a/).waitFor()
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

  async 'a folder that is written without a pause is copied and renamed at the first attempt'({ tab, client }) {
    await write(client, Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`/busy/v1/${i}`, 'v'])))
    await write(client, { '/busy/v1/hot': 'v' })
    let isWriting = true
    const keepWriting = async (): Promise<void> => {
      while (isWriting) await client.kv.put('/busy/v1/hot', 'v')
    }
    const writer = keepWriting()
    try {
      await startMove(tab, 'Copy', '/busy/v1/', '/busy/copy/')
      await tab.finish('Apply 101 changes')
      await startMove(tab, 'Rename', '/busy/v1/', '/busy/v2/')
      await tab.submit('Rename 101 keys', { Type: '/busy/v1/' })
      await tab.sees(/Renamed 10[01] keys/)
    } finally {
      isWriting = false
      await writer
    }
    await tab.page.reload()
    const keys = Object.keys(await stored(client, '/busy/')).filter((key) => !key.endsWith('/hot'))
    assert.deepEqual(
      ['copy', 'v1', 'v2'].map((name) => keys.filter((key) => key.startsWith(name)).length),
      [100, 0, 100],
    )
  },

  async 'a rename in two transactions shows its progress, lists what stays behind, and is undone as a whole'({
    tab,
    client,
  }) {
    for (const name of 'abc') await client.kv.put(`/parts/v1/${name}`, Buffer.alloc(600_000, name))
    await tab.page.route('**/explorer/preview', async (route) => {
      if (route.request().postDataJSON().rename.start) await tab.sees('Compared 2 keys so far')
      await route.continue()
    })
    await startMove(tab, 'Rename', '/parts/v1/', '/parts/v2/')
    await tab.sees('is applied as 2')
    await tab.page.route('**/explorer/apply', async (route) => {
      if (route.request().postDataJSON().rename.start) {
        await tab.sees('Written: 2 of 3 keys')
        await client.kv.put('/parts/v1/late', 'x')
      }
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
    await tab.click('Undo all parts instead')
    await tab.confirm('Apply 6 changes', '/parts/')
    assert.equal(Object.keys(await stored(client, '/parts/')).join(' '), 'v1/a v1/b v1/c v1/late')
    await client.kv.delete('/parts/', { prefix: true })
  },

  async "an undo of all parts lists each part first, because one may be another client's write"({ tab, client }) {
    const fill = (folder: string, count: number) =>
      write(client, Object.fromEntries(Array.from({ length: count }, (_, i) => [`${folder}${i}`, 'v'])))
    await fill('/guess/mine/', 128)
    const theirs = await fill('/guess/theirs/', 2)
    await tab.go('changes//guess/')
    await tab.click('Undo', tab.row('/guess/mine/0'))
    await tab.click('Undo all parts instead')
    await tab.sees("may be another client's", tab.dialog)
    const part = tab.dialog.getByRole('region', { name: 'Revisions to undo' }).locator('tbody tr').last()
    await tab.sees(String(theirs), part)
    await tab.sees(/2 keys.*\/guess\/theirs\/0/, part)
    await tab.inspect('undo-all-parts')
    await tab.click('Close', tab.dialog)
  },
}
