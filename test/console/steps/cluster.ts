import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { AlarmType } from '../../../src/client/index.ts'
import { AlarmAction } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { methods } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { type Steps, stored, write } from './step.ts'

export const clusterSteps: Steps = {
  async 'the cluster is shown with its leader and charts, in light and dark'({ tab, cluster }) {
    const { page } = tab
    await tab.go('cluster')
    await tab.sees('3 of 3')
    await tab.sees('leader', tab.row((await cluster.leader()).idHex))
    await page.getByRole('img', { name: /^Puts per second: at most [0.]*[1-9]/ }).waitFor()
    await tab.inspect('cluster')
    await tab.click('Dark or light')
    assert.equal(await page.evaluate('getComputedStyle(document.body).colorScheme'), 'dark')
    await tab.inspect('cluster-dark')
    await tab.go('keys//shop/config/database')
    await tab.inspect('keys-dark')
  },

  async 'a background tab closes its connection, and reconnects when it is shown'({ tab }) {
    const { page } = tab
    // Headless Chromium never hides a tab.
    const setHidden = (hidden: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true })
        .dispatchEvent(new Event('visibilitychange'))`)
    const [stream] = await Promise.all([page.waitForRequest('**/api/cluster'), tab.go('cluster')])
    await tab.sees('live')
    await Promise.all([page.waitForEvent('requestfailed', (request) => request === stream), setHidden(true)])
    await Promise.all([page.waitForResponse('**/api/cluster'), setHidden(false)])
  },

  async 'an alarm appears without a reload, and is disarmed'({ tab, client, cluster }) {
    await tab.go('cluster')
    await tab.sees('live')
    await client.call(methods.alarm, {
      action: AlarmAction.ACTIVATE,
      memberId: cluster.member(1).id,
      alarm: AlarmType.NOSPACE,
    })
    await tab.sees('NOSPACE', tab.page.getByRole('region', { name: 'Findings' }))
    await tab.page.getByRole('link', { name: 'Compact or disarm under Operate' }).click()
    await tab.sees('Disarm', tab.row('NOSPACE'))
    await tab.inspect('operate')
    await tab.click('Disarm')
    await tab.confirm('Disarm', 'NOSPACE')
    await tab.sees('No alarm is raised.')
  },

  async 'an operator transfers leadership, defragments and takes a snapshot'({ tab, cluster }) {
    const [follower] = await cluster.followers()
    assert.ok(follower)
    await tab.click('Make leader', tab.row(follower.name))
    await tab.finish('Transfer leadership')
    assert.equal((await cluster.leader()).name, follower.name)
    await tab.click('Defragment', tab.row('m2'))
    await tab.finish('Defragment')
    const { content } = await tab.download(() => tab.page.getByText('Download snapshot').click())
    assert.deepEqual(content.subarray(-32), createHash('sha256').update(content.subarray(0, -32)).digest())
  },

  async 'a learner is promoted and removed'({ tab, cluster }) {
    const { client } = cluster.member(0)
    const learner = await cluster.newMember()
    await eventually('a learner is added', () =>
      client.call(methods.memberAdd, { peerUrls: [learner.peerUrl], isLearner: true }),
    )
    const all = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`)
    await learner.start([`--initial-cluster=${all.join()}`, '--initial-cluster-state=existing'])
    await tab.click('Promote', tab.row('m4'))
    await eventually('the leader sees that the learner has caught up', async () => {
      const [answer] = await Promise.all([tab.page.waitForResponse('**/member/promote'), tab.submit('Promote')])
      return answer.ok() || undefined
    })
    await tab.sees('follower', tab.row('m4'))
    await tab.click('Remove', tab.row('m4'))
    await tab.confirm('Remove', 'm4')
    await learner.ended()
    await cluster.forget(learner)
  },

  async 'after a compaction the oldest remaining value can still be restored'({ tab, client }) {
    const oldest = await write(client, { '/kept/a': 'old' })
    const mark = await write(client, { '/other': '' })
    await write(client, { '/kept/a': 'new' })
    await tab.click('Compact')
    await tab.finish('Compact', { Oldest: String(mark), Type: 'compact' })
    await tab.go('watch/?rev=2')
    await tab.sees(`Events before revision ${mark} are compacted`)
    await tab.go('history//kept/a')
    await tab.click(`Restore revision ${oldest}`)
    await tab.submit('Preview')
    await tab.confirm('Apply 1 change', '/kept/a')
    assert.deepEqual(await stored(client, '/kept/'), { a: 'old' })
  },
}
