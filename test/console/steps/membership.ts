/** Steps in which the members of a cluster of three restart or leave. The page is served by the first. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { Client } from '../../../src/client/index.ts'
import type { Tab } from '../../support/browser.ts'
import { eventually } from '../../support/eventually.ts'
import { inspectBothSizes } from './administration.ts'
import type { Steps } from './step.ts'

async function readJoinFlags(tab: Tab): Promise<string[]> {
  const script = `keelson() { printf '%s\\0' "$@"; }; ${await tab.dialog.locator('pre').innerText()}`
  return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1)
}

export const membershipSteps: Steps = {
  async 'a block that a restarted member has lost is shown as partial, and can be repeated'({ tab, client, cluster }) {
    const member = cluster.member(2)
    await client.auth.enable()
    await using ann = new Client({ endpoints: [member.endpoint], credentials: { user: 'ann', password: 'secret' } })
    await eventually('the client is known', () => ann.auth.rolesOf('ann'))
    await tab.go('clients')
    await tab.page.getByRole('dialog', { name: 'Log in' }).waitFor()
    await tab.finish('Log in', { User: 'bob', Password: 'secret' })
    const row = tab.row('user:ann')
    await tab.click('Block', row)
    await tab.confirm('Block', 'user:ann')
    await tab.sees(/^blocked for/, row)
    await member.stop()
    await member.start(['--quota-backend-bytes=8388608'])
    await tab.sees('Not blocked on m3', row)
    await inspectBothSizes(tab, 'partly-blocked')
    await tab.click('Block again', row)
    await tab.confirm('Block', 'user:ann')
    await tab.sees(/^blocked for/, row)
    await eventually('the client is rejected', () =>
      assert.rejects(ann.auth.rolesOf('ann'), /blocked/).then(() => true),
    )
    await tab.go('cluster')
    await tab.sees(/quotas differ.*m3 has 8 MiB/)
  },

  async 'a login without a quorum names the cause and a remedy outside the console'({ tab, cluster }) {
    const others = cluster.members.slice(1)
    await tab.click('Log out')
    await tab.sees('as a user of the cluster')
    await Promise.all(others.map((member) => member.kill()))
    try {
      await tab.submit('Log in', { User: 'bob', Password: 'secret' })
      await tab.sees('Logging in needs a quorum', tab.dialog)
    } finally {
      await Promise.all(others.map((member) => member.start()))
    }
    await using bob = new Client({
      endpoints: [cluster.member(0).endpoint],
      credentials: { user: 'bob', password: 'secret' },
    })
    await eventually('the quorum is back', () => bob.auth.users())
    await tab.finish('Log in', { User: 'bob', Password: 'secret' })
    await tab.go('users')
    await tab.click('Disable authentication')
    await tab.confirm('Disable', 'disable')
  },

  async "a replacement's command can be reopened, and the next one has another directory"({ tab, cluster }) {
    const { page } = tab
    const findings = page.getByRole('region', { name: 'Findings' })
    const lost = cluster.member(2)
    const baseArgs = lost.args.filter((arg) => /^--(bcrypt|strict)/.test(arg))
    const directories = new Set<string>()
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    for (let round = 0; round < 2; round++) {
      const command = `keelsonctl member remove ${lost.idHex}`
      await lost.kill()
      await tab.go('cluster')
      await tab.click(`Copy ${command}`, findings)
      await findings.getByRole('button', { name: 'Copied' }).waitFor()
      assert.equal(await page.evaluate('navigator.clipboard.readText()'), command)
      await inspectBothSizes(tab, 'replace-finding')
      await findings.locator('p', { hasText: '“Replace”' }).getByRole('link').click()
      await tab.click('Replace')
      await tab.submit('Remove and continue', { Type: 'm3' })
      const flags = await readJoinFlags(tab)
      await tab.click('Close')
      await tab.go('cluster')
      await page.reload()
      await tab.sees('add a voting member', findings)
      await inspectBothSizes(tab, 'replace-pending')
      await tab.click('Show the command')
      assert.deepEqual(await readJoinFlags(tab), flags)
      directories.add(await tab.dialog.getByLabel('Empty data directory').inputValue())
      await tab.click('Close')
      lost.args = [...baseArgs, ...flags.map((flag) => flag.replace('--data-dir=', `--data-dir=${lost.dataDir}-`))]
      await lost.start()
      await tab.sees('3 of 3', page.locator('.tiles'))
      await tab.sees('follower', tab.row(lost.idHex))
      assert.equal(await page.getByText('has taken its place').count(), 0)
    }
    assert.equal(directories.size, 2)
  },

  async 'the page of a member that another operator removes points to the other members'({ tab, cluster }) {
    await using other = new Client({ endpoints: [cluster.member(1).endpoint], requestTimeoutMs: 60_000 })
    await eventually('the member is removed', () => other.cluster.remove(cluster.member(0).id).then(() => true))
    await tab.sees('This member has been removed')
    await tab.sees(`http://${cluster.member(1).endpoint}/ui/`)
    await inspectBothSizes(tab, 'removed')
  },
}
