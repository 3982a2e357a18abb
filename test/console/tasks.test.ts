/**
 * Five incidents, each followed from its symptom on the first screen to its remedy, in Chromium against three real
 * members. The tasks run in order and share the cluster and the browser. Review the images in `screenshots/`.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { memberNodeArgs } from '../chaos/faults.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { methods } from '../support/client.ts'
import { startCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { runStep } from './steps/step.ts'

const oddName = "m3\u202e'\x07"
const oddNameShown = "m3\\xe2\\x80\\xae'\\x07"
const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
// A browser on a busy machine must not trigger an election, or make members look too inactive for a membership change.
const args = [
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
  skip: chromiumPath === undefined && 'no chromium on the PATH',
}, async (t) => {
  await using cluster = await startCluster({
    args,
    nodeArgs: memberNodeArgs,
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
    await lost.kill()
    await tab.sees(`keelsonctl member remove ${lost.idHex}`, findings)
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
})
