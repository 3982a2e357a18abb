/**
 * The console in Chromium on three members with TLS and authentication, while links are cut without a reset and members fail.
 * The steps run in order. Review the images that this test writes to `screenshots/`.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { silentBeatsMax } from '../../src/protocols/console/page/server/open-requests.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { replaceFile, TestCa, writePair } from '../support/certificates.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { findSocketOwners } from '../support/peer/socket-owner.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { enableAuthentication, logIn, rootLogin } from './steps/logins.ts'
import { runStep, stored } from './steps/step.ts'

// With this election timeout, a request without a quorum waits for longer than a silent one may.
const args = ['--bcrypt-cost=4', '--election-timeout=3500', '--strict-reconfig-check=false']
const live = /^\s*live$/

/** TLS hides the caller of a peer connection, so the member's connections are found by its process. */
function isolate(cluster: TestCluster, member: ClusterMember): void {
  for (const { proxy } of cluster.members) {
    const isOwn = (port: number) => findSocketOwners([member.running.pid], proxy?.port ?? 0).has(port)
    const verdicts = new Map<number, boolean>()
    proxy?.hold('both', (_, port) => proxy === member.proxy || verdicts.getOrInsertComputed(port, isOwn))
  }
}

test('the console reports nothing false while links are cut and members fail', {
  skip: fullFormOnly || (chromiumPath === undefined && 'no chromium on the PATH'),
}, async (t) => {
  const directory = testDirectory(t)
  const authority = new TestCa('ca')
  const ca = await replaceFile(`${directory}/ca.pem`, authority.cert)
  const pair = await writePair(directory, 'member', authority.issue({ hosts: ['127.0.0.1', 'localhost'] }))
  await using cluster = await startCluster({ proxied: true, tls: { ca, ...pair }, args })
  const leader = await cluster.leader()
  const [serving, other] = await cluster.followers()
  assert.ok(serving && other)
  const options = { endpoints: [leader.clientUrl], tls: { ca: await readFile(ca) }, requestTimeoutMs: 60_000 }
  {
    await using anonymous = new Client(options)
    await anonymous.kv.put('/app/a', 'old')
    await enableAuthentication(anonymous)
  }
  await using root = new Client({ ...options, credentials: rootLogin })
  const link = await TcpProxy.start({ host: '127.0.0.1', port: serving.clientPort })
  t.after(() => link.close())
  await using tab = await Tab.open(`127.0.0.1:${link.port}`, 'https')
  const { page } = tab
  const notice = page.getByRole('region', { name: 'Connection' })
  const step = (name: string, run: () => Promise<void>) =>
    t.test(name, () =>
      runStep(tab, () =>
        run().finally(() => {
          link.restore()
          cluster.heal()
        }),
      ),
    )
  await tab.go('cluster')
  await logIn(tab, rootLogin)

  await step("the browser's link is cut: Cluster stops being live, and recovers", async () => {
    await tab.sees('3 of 3')
    await tab.sees(live)
    link.hold('both')
    await tab.sees(/as of .*, reconnecting/)
    await tab.sees(`${serving.name} does not respond`, notice)
    await tab.inspect('silent-cluster')
    link.restore()
    await tab.sees(live)
    await notice.waitFor({ state: 'detached' })
  })

  await step("the browser's link is cut: a save times out, says what is known, and can be repeated", async () => {
    await tab.go('keys//app/a')
    await tab.click('Edit')
    link.hold('toClient')
    await tab.submit('Save', { Value: 'new' })
    await tab.sees(/The write was not confirmed, and may have taken effect.*nothing has arrived/, tab.dialog)
    await tab.inspect('silent-save')
    link.restore()
    await tab.finish('Save')
    assert.deepEqual(await stored(root, '/app/'), { a: 'new' })
  })

  await step('an idle watch keeps its connection', async () => {
    await tab.go('watch//app/')
    await tab.sees(live)
    const requested: string[] = []
    page.on('request', (request) => requested.push(request.url()))
    for (let beat = 0; beat < silentBeatsMax + 2; beat++) await page.waitForResponse('**/api/session?peek')
    assert.deepEqual(
      requested.filter((url) => url.endsWith('/watch')),
      [],
    )
  })

  await step("the member's peer links are cut: every screen and a snapshot say that they may be outdated", async () => {
    isolate(cluster, serving)
    await root.kv.put('/app/missed', '')
    await tab.sees(`${serving.name} cannot reach a leader`, notice)
    await tab.sees('No events have been received.')
    assert.equal(await page.getByText(live).count(), 0)
    await tab.inspect('isolated-watch')
    await tab.go('cluster')
    await tab.sees('1 of 3', page.locator('.tiles > .bad'))
    await tab.sees('have a quorum behind a partition')
    assert.equal(await page.getByText(live).count(), 0)
    await tab.sees('–', tab.row(serving.idHex).locator('[data-column=Lag]'))
    await tab.inspect('isolated-cluster')
    await tab.go('operate')
    await tab.click('Download snapshot')
    assert.equal(await page.getByRole('button', { name: 'Replace' }).count(), 0)
    await tab.sees(/could not confirm with a quorum that it is up to date.*may lack acknowledged writes/, tab.dialog)
    await tab.inspect('isolated-snapshot')
    assert.ok((await tab.download(() => tab.finish('Download anyway'))).content.length > 0)
    await tab.go('keys//app/')
    await notice.waitFor()
    cluster.heal()
    await tab.row('missed').waitFor()
    await notice.waitFor({ state: 'detached' })
  })

  await step('actions on a member that has died change nothing, and say so', async () => {
    await tab.go('operate')
    await tab.click('Make leader', tab.row(other.peerUrl))
    await other.kill()
    await tab.submit('Transfer leadership')
    await tab.sees(`Nothing was changed. ${other.name} does not respond`, tab.dialog)
    await tab.click('Close')
    await tab.click('Defragment', tab.row(other.peerUrl))
    await tab.submit('Defragment')
    await tab.sees(`Nothing was changed. ${other.name} does not respond`, tab.dialog)
    await tab.click('Close')
  })

  await step('Replace does not remove a member that has come back', async () => {
    await tab.click('Replace', tab.row(other.peerUrl))
    await other.start()
    await tab.submit('Remove and continue', { Type: other.name })
    await tab.sees(/Nothing was changed\. .*(responds again|no longer confirms)/, tab.dialog)
    await tab.click('Close')
    assert.equal((await root.cluster.list()).members.length, 3)
  })

  await step('a member that restarts while its peers hang shows Cluster, and serves once they are back', async () => {
    await serving.kill()
    for (const peer of [leader, other]) peer.pause()
    try {
      await serving.spawn().waitForLine(({ msg }) => msg.startsWith('no quorum: serving only'))
      await tab.go('cluster')
      await page.reload()
      await logIn(tab, rootLogin)
      await tab.sees('1 of 3', page.locator('.tiles > .bad'))
      await notice.waitFor()
      await tab.inspect('restarted-alone')
      await tab.go('keys/')
      await tab.sees('has had no quorum since its start')
    } finally {
      for (const peer of [leader, other]) peer.resume()
    }
    await serving.running.waitForLine(({ msg }) => msg === 'ready to serve client requests')
    await page.context().clearCookies()
    await logIn(tab, rootLogin)
    await tab.go('operate')
    await tab.sees(live)
  })

  await step('the printed "member add" works, and any browser then offers the start command', async () => {
    await other.kill()
    await tab.click('Replace', tab.row(other.peerUrl))
    await tab.submit('Remove and continue', { Type: other.name })
    const script = `keelsonctl() { printf '%s\\0' "$@"; }; ${await tab.dialog.locator('pre').first().innerText()}`
    await tab.inspect('member-add')
    const words = execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1)
    await eventually('the member is added', async () => {
      const { status, stderr } = await runKeelsonctl([...words, `--cacert=${ca}`, `--password=${rootLogin.password}`])
      assert.equal(status, 0, stderr)
      return true
    })
    for (const { endpoint } of [serving, leader]) {
      await using second = await Tab.open(endpoint, 'https')
      await second.go('cluster')
      await logIn(second, rootLogin)
      await second.sees('it was added, but has never started')
      assert.doesNotMatch(await second.page.locator('main').innerText(), /replace it|“Replace”/)
      await second.inspect('member-added')
      await second.click('Show the command')
      await second.sees(`--initial-advertise-peer-urls=${other.peerUrl}`, second.dialog)
      assert.equal(await second.dialog.getByText('member add').count(), 0)
    }
  })
})
