/**
 * Five incidents, each followed from its symptom on the first screen to its remedy, in Chromium against three real
 * members. The tasks run in order and share the cluster and the browser. Review the images in `screenshots/`.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Client, op } from '../../src/client/index.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { methods } from '../support/client.ts'
import { startCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { runStep, stored } from './steps/step.ts'

const faultInjector = fileURLToPath(new URL('../support/preload/hardship.mjs', import.meta.url))
const oddName = "m3\u202e'\x07"
const oddNameShown = "m3\\xe2\\x80\\xae'\\x07"
const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
// A browser on a busy machine must not trigger an election, or make members look too inactive for a membership change.
const args = [
  // The operator moves the slow leader in this test.
  '--avoid-slow-members=false',
  '--bcrypt-cost=4',
  '--election-timeout=5000',
  '--strict-reconfig-check=false',
  '--quota-backend-bytes=16777216',
]

/** Repeats a call until it is disposed. `failures` collects the errors. */
function repeat(call: () => Promise<unknown>): AsyncDisposable & { readonly failures: readonly Error[] } {
  const failures: Error[] = []
  let isStopped = false
  const finished = eventually(
    'the load is stopped',
    async () => {
      await call().catch((error: Error) => failures.push(error))
      return isStopped || undefined
    },
    Number.POSITIVE_INFINITY,
  )
  return {
    failures,
    async [Symbol.asyncDispose]() {
      isStopped = true
      await finished
    },
  }
}

test('an operator finishes five incident tasks in the console', {
  skip: fullFormOnly || (chromiumPath === undefined && 'no chromium on the PATH'),
}, async (t) => {
  await using cluster = await startCluster({
    args,
    nodeArgs: ['--import', faultInjector],
    prepare: ({ members }) => {
      for (const member of members) member.args = member.args.map((arg) => arg.replace(',m3=', `,${oddName}=`))
      for (const member of members.slice(2)) member.args = [...member.args, `--name=${oddName}`]
    },
  })
  const first = cluster.member(0)
  const endpoints = [first.endpoint]
  await using tab = await Tab.open(first.endpoint)
  const { page } = tab
  const findings = page.getByRole('region', { name: 'Findings' })
  const follow = (name: string, within = page.locator('body')) =>
    within.getByRole('link', { name, exact: true }).first().click()
  const task = (name: string, run: () => Promise<void>) =>
    t.test(name, () =>
      runStep(tab, async () => {
        await tab.go('')
        await run()
      }),
    )
  const leadWithFirst = () =>
    eventually('the first member leads', async () => {
      const leader = await cluster.leader()
      if (leader === first) return true
      await leader.client.call(methods.moveLeader, { targetId: first.id })
      return undefined
    })

  await task('a member is down: it is replaced with the command that the console shows', async () => {
    const assertEscaped = async () =>
      assert.doesNotMatch((await page.locator('body').textContent()) ?? '', /(?!\n)\p{C}/u)
    await leadWithFirst()
    const lost = cluster.member(2)
    await eventually('a write goes through the member', () => lost.client.call(methods.put, { key: '/forgotten' }))
    await lost.kill()
    await tab.sees(`keelsonctl member remove ${lost.idHex}`, findings)
    await tab.sees('unreachable', tab.row(lost.idHex))
    await tab.sees(/Keelson \d\S+ etcd API 3/, tab.row(first.idHex))
    await assertEscaped()
    await tab.inspect('task-replace-symptom')
    await follow(oddNameShown, findings)
    await tab.click('Replace')
    await assertEscaped()
    await tab.submit('Remove and continue', { Type: oddNameShown })
    await tab.dialog.getByLabel('Empty data directory').fill(`${lost.dataDir} new`)
    await tab.sees(`${lost.dataDir} new`, tab.dialog.locator('pre'))
    await assertEscaped()
    await tab.inspect('task-replace-command')
    const script = `keelson() { printf '%s\\0' "$@"; }; ${await tab.dialog.locator('pre').innerText()}`
    lost.args = [...args, ...execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1)]
    await lost.start()
    await tab.click('Close')
    await follow('Cluster')
    await tab.sees('follower', tab.row(lost.idHex).filter({ hasText: oddNameShown }))
    await tab.sees('3 of 3')
    await follow('Changes')
    await tab.sees('no longer known', tab.row('/forgotten'))
  })

  await task("latency is high: the leader's slow disk is found, and leadership moves away", async () => {
    await leadWithFirst()
    await using client = new Client({ endpoints, ...timeouts })
    await first.running.tell({ diskDelayMs: 400 })
    const warning = findings.locator('.warn', {
      hasText: /m1 has a p99 WAL sync latency of ([2-9]\d\d|\d{4,}) ms in the last minute/,
    })
    await using _writes = repeat(() => client.kv.put('/slow', ''))
    await tab.sees('keelsonctl move-leader', warning)
    await tab.sees(/\d%.*MiB of/, page.getByRole('region', { name: 'Latency and load' }).locator('tbody'))
    await tab.inspect('task-latency-symptom')
    await follow('m1', warning)
    await tab.sees('This member is the leader. Its disk is slow', page.locator('.notice.warn'))
    assert.equal(await page.locator('.notice.good').count(), 0)
    await tab.inspect('task-latency-member')
    const { stdout } = await runKeelsonctl([`--endpoints=${first.endpoint}`, 'doctor'])
    assert.match(stdout, /^WARNING +disk +m1 has .* in the last minute$/m)
    await first.running.tell({ diskDelayMs: 0 })
    await tab.click(/^Make .* the leader$/)
    await tab.finish('Transfer leadership')
    assert.notEqual(await cluster.leader(), first)
  })

  // Users tell the clients apart, because all of them have the same address.
  {
    await using anonymous = new Client({ endpoints, ...timeouts })
    await anonymous.auth.addRole('writer')
    await anonymous.auth.grantPermission('writer', 'readwrite', '/', { prefix: true })
    for (const [user, role] of Object.entries({
      root: 'root',
      cleanup: 'writer',
      metrics: 'writer',
      batch: 'writer',
    })) {
      await anonymous.auth.addUser(user, 'secret')
      await anonymous.auth.grantRole(user, role)
    }
    await anonymous.auth.enable()
  }
  // These clients use another member than the console does.
  const logIn = (name: string) =>
    new Client({
      endpoints: [cluster.member(1).endpoint],
      ...timeouts,
      credentials: { user: name, password: 'secret' },
    })
  await using root = logIn('root')
  await page.reload()
  await tab.finish('Log in', { User: 'root', Password: 'secret' })

  await task('a prefix was deleted: the deletion and its author are found, and 400 pods are restored', async () => {
    await using cleanup = logIn('cleanup')
    await eventually('a key has a short lease', async () =>
      root.kv.put('/session', '', { leaseId: (await root.leases.grant(1)).id }),
    )
    for (let from = 0; from < 400; from += 100) {
      const puts = Array.from({ length: 100 }, (_, i) =>
        op.put(`/pods/shop/web-${from + i}`, `pod ${from + i}`.padEnd(5000)),
      )
      await root.kv.txn({ success: puts })
    }
    const pods = await stored(root, '/pods/shop/')
    const { revision } = (await cleanup.kv.delete('/pods/shop/', { prefix: true })).header
    await root.kv.put('/pods/shop/later', 'kept')
    await follow('Changes')
    await tab.sees('/pods/shop/later')
    await page.getByLabel('Only deletes').check()
    await tab.row('/pods/shop/later').waitFor({ state: 'detached' })
    const upTo = async (time: string) => {
      await page.getByLabel('Up to').fill(time)
      await page.keyboard.press('Enter')
    }
    await upTo('teatime')
    await tab.sees('"teatime" is not a time')
    await upTo('2 days ago')
    await tab.sees('Nothing was deleted in this period')
    await eventually('the lease has expired', async () => (await root.kv.get('/session')).kvs.length === 0 || undefined)
    await upTo('')
    const deletion = tab.row('400 keys under /pods/shop/')
    await tab.sees('user:cleanup', deletion)
    await tab.sees('lease expiry', tab.row('/session'))
    await tab.inspect('task-deleted-changes')
    await follow('/pods/shop/web-0', deletion)
    await tab.sees('user:cleanup', page.locator('.facts', { hasText: `Author of revision ${revision}` }))
    await tab.sees('user:root', page.getByRole('navigation', { name: 'Revisions' }))
    await tab.inspect('task-deleted-history')
    await page.goBack()
    await tab.click('Undo', deletion)
    await tab.sees('is applied as 2, one after another')
    // The connection is lost between the two transactions.
    await page.route('**/explorer/apply', (route) =>
      route.request().postDataJSON().revert.from ? route.abort() : route.continue(),
    )
    await page.route('**/explorer/preview', (route) => route.abort())
    await Promise.all([
      page.waitForEvent('requestfailed', (request) => request.url().endsWith('/preview')),
      tab.click('Apply 400 changes'),
    ])
    await tab.sees(/may have taken effect.*\d+ of 400 keys were written.*apply a new preview/s)
    await tab.inspect('task-deleted-interrupted')
    await page.unrouteAll()
    await page.reload()
    await tab.click('Undo', deletion)
    await tab.sees('This is one transaction')
    await tab.click(/^Apply \d+ changes$/)
    await tab.dialog.waitFor({ state: 'detached' })
    assert.deepEqual(await stored(root, '/pods/shop/'), { ...pods, later: 'kept' })
  })

  await task('one client overloads the cluster: it is found, stopped, and later allowed back', async () => {
    await using batch = logIn('batch')
    await using flood = repeat(() =>
      Promise.all(Array.from({ length: 8 }, (_, i) => batch.kv.put(`/jobs/${i < 5 ? 'hot' : i}`, 'x'))),
    )
    await follow('Load by client')
    const heaviest = page.locator('tbody tr').first().filter({ hasText: 'user:batch' })
    await tab.sees('/jobs/', heaviest.locator('[data-column=Writes]'))
    await tab.sees(/hot key\s+\/jobs\/hot/, heaviest.locator('[data-column=Writes]'))
    await tab.sees(/\d to m2/, heaviest)
    await tab.inspect('task-overload-clients')
    await tab.click('Block', tab.row('user:batch'))
    await tab.inspect('task-overload-block')
    await tab.confirm('Block', 'user:batch')
    await tab.sees(/blocked for \d+ min/, tab.row('user:batch'))
    await eventually('the client is rejected', () => flood.failures.find(({ message }) => /blocked/.test(message)))
    await tab.sees('requests/s rejected', tab.row('user:batch'))
    await root.kv.put('/others', 'are served')
    await tab.click('Unblock', tab.row('user:batch'))
    await tab.finish('Unblock')
    await eventually('the client is served again', () => batch.kv.put('/jobs/0', 'x'))
    // An operator who blocks themselves is not locked out.
    await tab.click('Block', tab.row('user:root'))
    await tab.confirm('Block', 'user:root')
    await page.reload()
    await tab.click('Unblock', tab.row('user:root'))
    await tab.finish('Unblock')
  })

  await task('the database nears its quota: the warning leads to the prefix and its writer', async () => {
    await using metrics = logIn('metrics')
    // One key, which is smaller than the pods, but has a long history.
    for (let i = 0; i < 40; i++) await metrics.kv.put('/metrics/latest', Buffer.alloc(256 * 1024, i))
    // Another client makes more changes, and the latest ones.
    await using cleanup = logIn('cleanup')
    await Promise.all(Array.from({ length: 250 }, () => cleanup.kv.put('/metrics/seen', '')))
    await tab.sees(/uses 1\d(\.\d)? MiB of its quota of 16 MiB/, findings)
    await tab.inspect('task-quota-symptom')
    await follow('Find the largest prefixes and their writers')
    const largest = page.locator('tbody tr').first().filter({ hasText: '/metrics/' })
    await tab.sees('256 KiB', largest)
    await tab.sees('user:metrics 100% of the bytes', largest)
    await tab.inspect('task-quota-weight')
    await follow('user:metrics', largest)
    await tab.sees('Disconnect', tab.row('user:metrics'))
    assert.equal(await page.locator('tbody tr').count(), 1)
  })
})
