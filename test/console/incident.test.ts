/**
 * The tasks of an operator during an incident, in Chromium against three real members. Each task starts at the first
 * screen and may use at most three clicks, apart from typing, corrections and the final confirmation of an import.
 * Review the images that this test writes to `screenshots/`.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { Locator } from 'playwright-core'
import { Client } from '../../src/client/index.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { startCluster } from '../support/cluster.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { runStep, stored, write } from './steps/step.ts'

const maxClicks = 3

test('the console helps during an incident', {
  skip: fullFormOnly || (chromiumPath === undefined && 'no chromium on the PATH'),
}, async (t) => {
  await using cluster = await startCluster({
    proxied: true,
    args: ['--bcrypt-cost=4', '--election-timeout=5000', '--snapshot-count=50', '--snapshot-catchup-entries=10'],
  })
  const { endpoint } = await cluster.leader()
  await using tab = await Tab.open(endpoint)
  await using client = new Client({ endpoints: [endpoint], dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  const { page } = tab
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])

  let clicks = 0
  const openFirstScreen = async () => {
    clicks = 0
    await page.goto('about:blank')
    await page.goto(`http://${endpoint}/ui/`)
  }
  const click = (
    role: 'link' | 'button' | 'checkbox',
    name: string | RegExp,
    within: Locator = page.locator('body'),
  ) => {
    assert.ok(++clicks <= maxClicks, `the task needs more than ${maxClicks} clicks`)
    return within.getByRole(role, { name, exact: true }).first().click()
  }
  const enter = async (label: string, text: string) => {
    await page.getByLabel(label, { exact: true }).fill(text)
    await page.keyboard.press('Enter')
  }
  const openKey = async (key: string) => {
    await openFirstScreen()
    await click('link', 'Keys')
    await enter('Key or prefix', key)
  }
  const task = (name: string, run: () => Promise<void>) => t.test(name, () => runStep(tab, run))

  await task(
    'a timeline shows what changed under a prefix, and restores any point with a preview of the difference',
    async () => {
      const settings = (host: string) => JSON.stringify({ about: 'settings of the shop '.repeat(20), host })
      await write(client, { '/shop/settings': settings('alpha.example'), '/shop/motd': 'Welcome' })
      const broken = await write(client, { '/shop/settings': settings('omega.example'), '/elsewhere': '' })
      await client.kv.delete('/shop/motd')
      await openFirstScreen()
      await click('link', 'Changes')
      await enter('Prefix', '/shop/')
      await tab.sees('shop/', page.locator('h2'))
      await tab.sees('/shop/motd', tab.row('deleted'))
      await tab.sees(/≈ .* ago/, tab.row('changed'))
      assert.doesNotMatch(await page.locator('main').innerText(), /elsewhere/)
      await tab.inspect('incident-changes')
      await click('button', 'Restore to before', tab.row(`revision ${broken}`))
      await tab.sees('alpha.example', tab.dialog.getByRole('region', { name: 'Changes' }))
      await tab.sees('omega', tab.dialog.locator('del'))
      await tab.sees('alpha', tab.dialog.locator('ins'))
      await tab.inspect('incident-restore')
      await tab.dialog.getByLabel(/^Type/).fill('/shop/')
      await click('button', 'Apply 2 changes')
      await tab.sees('Changed 2 keys')
      assert.deepEqual(await stored(client, '/shop/'), { motd: 'Welcome', settings: settings('alpha.example') })
    },
  )

  await task("a lock shows since when it is held, its lease's remaining time and the lease's other keys", async () => {
    const { id: leaseId } = await client.leases.grant(3600)
    const { header } = await client.kv.put(`/shop/nightly/${leaseId.toString(16)}`, '', { leaseId })
    await client.kv.put('/workers/web-7', 'up', { leaseId })
    await openFirstScreen()
    await click('link', 'Locks')
    await tab.sees(new RegExp(`≈ .* ago \\(revision ${header.revision}\\)`))
    await tab.sees(/left of 1 h/)
    await tab.sees('/workers/web-7')
    await tab.inspect('incident-lock')
  })

  await task('JSON opens formatted, is validated, and is saved in its original style', async () => {
    await write(client, { '/edit/json': '{"id":9007199254740993,"max":20}' })
    await openKey('/edit/json')
    await click('button', 'Edit')
    const draft = tab.dialog.locator('textarea')
    const formatted = await draft.inputValue()
    assert.equal(formatted, '{\n  "id": 9007199254740993,\n  "max": 20\n}')
    await tab.submit('Save', { Value: formatted.replace('20\n', '50,\n') })
    await tab.sees('Line 4, column 1: not valid JSON')
    await tab.sees('Not saved')
    await tab.inspect('incident-json')
    await draft.fill(formatted.replace('20\n', '50\n'))
    await click('button', 'Save')
    await tab.sees('Saved.')
    assert.deepEqual(await stored(client, '/edit/'), { json: '{"id":9007199254740993,"max":50}' })
  })

  await task('Kubernetes, CBOR and encrypted values are named, and warn before they are edited as bytes', async () => {
    const values = {
      Kubernetes: [readFileSync(new URL('kubernetes/core.v1.Service.pb', import.meta.url)), 'kind: Service'],
      CBOR: [Buffer.from('\xd9\xd9\xf7\xa1\x44kind\x46Widget', 'latin1'), 'kind: Widget'],
      Encrypted: [Buffer.concat([Buffer.from('k8s:enc:aescbc:v1:key1:'), randomBytes(64)]), 'Provider: aescbc'],
    } as const
    for (const [view, [value, text]] of Object.entries(values)) {
      await write(client, { '/registry/object': value })
      await openKey('/registry/object')
      await page.getByRole('button', { name: view, pressed: true }).waitFor()
      await tab.sees(text)
      await click('button', 'Edit')
      await tab.sees('kubectl edit', tab.dialog)
      assert.equal(await page.locator('textarea').count(), 0)
      if (view === 'Encrypted') await tab.inspect('incident-kubernetes')
      await click('button', 'Edit as bytes')
      await tab.dialog.locator('textarea').waitFor()
    }
  })

  await task('a nested file is flattened, and a file with a missing value is rejected', async () => {
    const choose = (content: string) =>
      tab.dialog
        .getByLabel('File')
        .setInputFiles({ name: 'app.yaml', mimeType: 'text/yaml', buffer: Buffer.from(content) })
    await openFirstScreen()
    await click('link', 'Keys')
    await click('button', 'Import')
    await click('checkbox', /^Flatten/)
    await choose('prod:\n  colour: #ff0000\n')
    await enter('Prefix to put before each key', '/config/')
    await tab.sees(/Line 2, column \d+: "prod\/colour" has no value/)
    await tab.inspect('incident-import')
    await choose('prod:\n  colour: "#ff0000"\n  db:\n    host: größe\n')
    await enter('Prefix to put before each key', '/config/')
    await tab.finish('Apply 2 changes')
    assert.deepEqual(Object.keys(await stored(client, '/config/')), ['prod/colour', 'prod/db/host'])
  })

  await task('a folder opens without its last slash, and keys and values are copied to the clipboard', async () => {
    await openKey('/config/prod/db')
    await page.waitForURL('**/#/keys//config/prod/db/')
    await click('link', 'host', page.getByRole('region', { name: 'Folder' }))
    await click('button', 'Copy value')
    await tab.sees('Copied the value')
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), 'größe')
    // Plain HTTP on a host other than localhost has no clipboard API.
    await page.evaluate(
      'window.board = navigator.clipboard; Object.defineProperty(navigator, "clipboard", {value: undefined}); 0',
    )
    await tab.click('Copy key')
    await tab.sees('Copied the key')
    assert.equal(await page.evaluate('board.readText()'), '/config/prod/db/host')
    await tab.inspect('incident-copy')
  })

  await task("a member's page shows how far it is behind and why, its snapshot's progress and its events", async () => {
    const [member] = await cluster.followers()
    assert.ok(member?.proxy)
    await member.stop()
    const value = randomBytes(20_000)
    for (let round = 0; round < 10; round++) {
      await Promise.all(Array.from({ length: 30 }, (_, i) => client.kv.put(`/bulk/${round}/${i}`, value)))
    }
    await openFirstScreen()
    await tab.sees('2 of 3', page.locator('.tiles > .warn'))
    await tab.inspect('incident-cluster')
    await click('link', member.name)
    await tab.sees('The leader cannot reach this member')
    await tab.sees(/^3\d\d$/, page.locator('.tiles > .warn'))
    await page.getByRole('img', { name: /^Lag in entries: at most 3\d\d/ }).waitFor()
    await tab.sees(`Lost the connection to ${member.name}`)
    await tab.inspect('incident-member-down')
    member.proxy.hold('toTarget', (head) => head.includes('snapshot'))
    member.spawn()
    await tab.sees(/of about [\d.]+ MiB sent/)
    await tab.inspect('incident-member-snapshot')
    cluster.heal()
    await tab.sees('Installed a snapshot from')
    await tab.sees('is the leader in term')
    await tab.sees('keeping up with the leader')
    await tab.inspect('incident-member')
  })

  await task('a restricted user starts at their own prefix and sees no RPC errors', async () => {
    await client.auth.addUser('root', 'secret')
    await client.auth.grantRole('root', 'root')
    await client.auth.addRole('shop')
    await client.auth.grantPermission('shop', 'read', '/shop/', { prefix: true })
    await client.auth.addUser('shop', 'secret')
    await client.auth.grantRole('shop', 'shop')
    await client.auth.enable()
    await openFirstScreen()
    await tab.finish('Log in', { User: 'shop', Password: 'secret' })
    await page.waitForURL('**/#/keys//shop/')
    await tab.row('motd').waitFor()
    await tab.inspect('incident-restricted')
    await click('link', 'Watch', page.getByRole('navigation', { name: 'Screens' }))
    await tab.sees(/^\s*live$/)
    const screens = { 'keys//shop': 'settings', 'locks/': 'your roles do not cover', 'watch/': 'Permission denied.' }
    for (const [address, text] of Object.entries(screens)) {
      await tab.go(address)
      await tab.sees(text, page.locator('main .card').last())
      assert.doesNotMatch(await page.locator('main').innerText(), /rpc error|etcdserver|workers/)
    }
  })
})
