/** The console's server: access control, and what it reports about a cluster. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { get } from 'node:http'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import {
  type ClusterUpdate,
  type Heartbeat,
  pageTokenHeader,
  requestIdHeader,
  routes,
} from '../../../src/protocols/console/messages.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { ConsoleApiClient } from '../../support/console-api-client.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from '../security/auth-setup.ts'

const put = 'api/v3/kv/put'
const pair = { key: btoa('ann/k'), value: btoa('v') }
const withMetrics = '--listen-metrics-urls=http://127.0.0.1:0'

function metricsEndpoint(server: KeelsonProcess): string {
  return String(server.lines.find(({ msg }) => msg === 'now serving metrics')?.['bound'])
}

/** Avoids `fetch`, which sets the Host header itself and normalizes the path. */
function statusOf(endpoint: string, path: string, host = endpoint): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(`http://${endpoint}`, { path, headers: { host } }, (answer) => resolve(answer.resume().statusCode)).on(
      'error',
      reject,
    )
  })
}

test('one member, first without authentication and then with it', async (t) => {
  await using data = await temporaryDirectory()
  const args = [withMetrics, '--bcrypt-cost=4', '--cors=*', '--http-api=vault,meta']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args })
  const ports = [server.endpoint, metricsEndpoint(server)]

  await t.test('both ports serve the page with a strict content security policy, and no other files', async () => {
    for (const port of ports) {
      const page = await fetch(`http://${port}/ui`)
      assert.match(await page.text(), /<script/)
      assert.match(page.headers.get('content-security-policy') ?? '', /^default-src 'none'; script-src 'self';/)
      assert.equal(page.headers.get('content-encoding'), 'gzip')
      assert.equal(
        (await fetch(page.url, { headers: { 'if-none-match': page.headers.get('etag') ?? '' } })).status,
        304,
      )
      for (const path of ['/ui/../console.js', '/ui/%2e%2e/console.js', '/ui/none.js'])
        assert.equal(await statusOf(port, path), 404, path)
    }
  })

  await t.test('cross-origin requests are rejected regardless of --cors', async () => {
    for (const port of ports) {
      const visitor = await ConsoleApiClient.open(port)
      assert.equal(await visitor.status(put, pair), 200)
      assert.equal(await visitor.status(put, pair, { [pageTokenHeader]: '' }), 401)
      assert.equal(await visitor.status(routes.session, {}, { origin: 'http://other.example' }), 403)
      assert.equal(await visitor.status(routes.snapshot, {}, { 'sec-fetch-site': 'same-site' }), 403)
      assert.equal(await statusOf(port, '/ui/api/session', 'other.example'), 403)
    }
  })

  await t.test('a plain HTTP put to /ui is rejected, and that key is available as /key/ui', async () => {
    const base = `http://${server.endpoint}`
    assert.equal((await fetch(`${base}/ui`, { method: 'PUT', body: 'v', redirect: 'manual' })).status, 405)
    assert.ok((await fetch(`${base}/uid`, { method: 'PUT', body: 'v' })).ok)
    assert.ok((await fetch(`${base}/key`, { method: 'POST', body: '{"ui": "mine"}' })).ok)
    assert.match(await (await fetch(`${base}/key/ui`)).text(), /mine/)
  })

  await t.test('a downloaded snapshot ends with its checksum', async () => {
    const file = Buffer.from(
      await (await (await ConsoleApiClient.open(server.endpoint)).call(routes.snapshot)).arrayBuffer(),
    )
    assert.ok(file.length > 32)
    assert.deepEqual(createHash('sha256').update(file.subarray(0, -32)).digest(), file.subarray(-32))
  })

  await t.test('a disconnect with keep_block leaves a block in place', async () => {
    const visitor = await ConsoleApiClient.open(server.endpoint)
    const isBlockedAfter = async (change: object) => {
      assert.equal(await visitor.status(routes.clientDisconnect, { client: 'user:flood', ...change }), 200)
      return (await (await visitor.call(routes.clientList)).text()).includes('blocked_seconds')
    }
    assert.ok(await isBlockedAfter({ block_seconds: 600 }))
    assert.ok(await isBlockedAfter({ keep_block: true }))
    assert.ok(!(await isBlockedAfter({ block_seconds: 0 })))
  })

  await t.test("a heartbeat lists the waiting requests of its own page, and no other page's", async () => {
    const visitor = await ConsoleApiClient.open(server.endpoint)
    await using client = new Client({ endpoints: [server.endpoint] })
    await using holder = await client.session({ ttlSeconds: 3600 })
    const lock = await holder.mutex('held').lock()
    const request = { name: btoa('held'), lease: String((await client.leases.grant(3600)).id) }
    const waiting = visitor.status(`${routes.gateway}lock/lock`, request, { [requestIdHeader]: 'own-7' })
    const listPending = async (page: string) => {
      const headers = { [requestIdHeader]: `${page}-8` }
      const response = await fetch(`http://${server.endpoint}/ui/${routes.session}?peek`, { headers })
      return ((await response.json()) as Heartbeat).pending
    }
    await eventually('the request is pending', async () => (await listPending('own'))?.includes(7) || undefined)
    assert.deepEqual(await listPending('other'), [])
    await lock.unlock()
    assert.equal(await waiting, 200)
    assert.deepEqual(await listPending('own'), [])
  })

  await t.test('a stream closes when authentication is enabled', async () => {
    const stream = await (await ConsoleApiClient.open(server.endpoint)).call(routes.cluster)
    await enableTestAuth(server.endpoint)
    assert.match(await stream.text(), /"error":\{"code":16/)
    assert.equal((await (await ConsoleApiClient.open(server.endpoint)).call(routes.timeline)).status, 401)
  })

  await t.test("calls use only the session's identity", async () => {
    using client = new TestClient(server.endpoint)
    const token = await fetchAuthToken(client, 'root', 'rootpw')
    for (const port of ports) {
      const nobody = await ConsoleApiClient.open(port)
      const ann = await ConsoleApiClient.open(port, annLogin)
      assert.equal(await nobody.status(put, pair, { authorization: token }), 401)
      assert.equal(await ann.status(put, pair), 200)
      assert.equal(await ann.status(put, { key: btoa('k') }, { 'grpc-metadata-token': token }), 403)
      assert.equal(await ann.status(put, pair, nobody.headers), 401, 'a page token belongs to one session')
      const { user, admin } = await ann.session()
      assert.deepEqual({ user, admin }, { user: 'ann', admin: false })
    }
  })

  await t.test('login requires the password and sets a cookie that scripts and other sites cannot use', async () => {
    const visitor = await ConsoleApiClient.open(server.endpoint)
    for (const body of [null, { name: 1 }, { name: 'ann', password: 'no' }, 'x'.repeat(70_000)]) {
      assert.equal(await visitor.status(routes.login, body), 400)
    }
    const answer = await visitor.call(routes.login, { name: 'ann', password: 'annpw' })
    assert.match(answer.headers.get('set-cookie') ?? '', /; HttpOnly; SameSite=Strict$/)
  })

  await t.test('logging out or changing the password closes the session and its watches', async () => {
    const first = await ConsoleApiClient.open(server.endpoint, annLogin)
    const second = await ConsoleApiClient.open(server.endpoint, annLogin)
    const watch = await first.call('api/v3/watch', { create_request: { key: pair.key } })
    await Promise.all([assert.rejects(watch.text()), first.call(routes.logout)])
    assert.deepEqual([await first.status(put, pair), await second.status(put, pair)], [401, 200])
    await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
    await root.auth.changePassword('ann', 'new')
    assert.equal(await second.status(put, pair), 401)
    assert.equal((await second.session()).user, undefined)
  })

  await t.test('a stopping member notifies open pages', async () => {
    const stream = await (await ConsoleApiClient.open(server.endpoint, rootLogin)).call(routes.cluster)
    const [text, exit] = await Promise.all([stream.text(), server.stop()])
    assert.match(text, /server stopped/)
    assert.equal(exit.code, 0)
    assert.deepEqual(
      server.lines.filter(({ level }) => level === 'error'),
      [],
    )
  })
})

test('read-only mode rejects all writes', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--console=read-only'] })
  const visitor = await ConsoleApiClient.open(server.endpoint)
  const edit = { import: { entries: [pair] } }
  const rows: readonly (readonly [string, object, number])[] = [
    ['api/v3/kv/range', { key: pair.key }, 200],
    ['api/v3/kv/txn', { success: [{ request_range: { key: pair.key } }] }, 200],
    ['api/v3/maintenance/alarm', {}, 200],
    [routes.preview, edit, 200],
    [routes.apply, edit, 403],
    [put, pair, 403],
    ['api/v3/kv/txn', { success: [{ request_txn: { failure: [{ request_put: pair }] } }] }, 403],
    ['api/v3/maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' }, 403],
    ['api/v3/kv/lease/revoke', {}, 403],
    ['api/v3/lease/keepalive', {}, 403],
    ['api/v3/auth/user/add', {}, 403],
    [routes.defragment, {}, 403],
    [routes.moveLeader, {}, 403],
  ]
  for (const [route, body, want] of rows) assert.equal(await visitor.status(route, body), want, route)
})

test('a metrics port without TLS does not bypass client certificates', async () => {
  await using directory = await temporaryDirectory()
  const authority = new TestCa('clients')
  const ca = await replaceFile(`${directory.path}/ca.pem`, authority.cert)
  const { cert, key } = await writePair(
    directory.path,
    'server',
    authority.issue({ cn: 'server', hosts: ['127.0.0.1'] }),
  )
  const tls = [`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`]
  const args = ['--listen-client-urls=https://127.0.0.1:0', '--console=on', withMetrics, ...tls]
  await using server = await KeelsonProcess.start({ dataDir: `${directory.path}/data`, args })
  for (const route of ['', ...Object.values(routes)])
    assert.equal(await statusOf(metricsEndpoint(server), `/ui/${route}`), 403, route)
})

test('a follower shows all members with their metrics, can act on them, and reports one that is down', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const [own, other] = await cluster.followers()
  assert.ok(own !== undefined && other !== undefined)
  const visitor = await ConsoleApiClient.open(own.endpoint)
  const updates = visitor.cluster()
  const samples: string[] = []
  const until = (what: string, holds: (update: ClusterUpdate) => boolean): Promise<true> =>
    eventually(what, async () => {
      const update: ClusterUpdate = (await updates.next()).value
      for (const { id, samples: more } of update.members) samples.push(...more.map(({ atMs }) => `${id} ${atMs}`))
      return holds(update) || undefined
    })
  const says = ({ findings }: ClusterUpdate, text: string): boolean =>
    findings.some(({ finding }) => finding.includes(text))

  await until('all answer', (update) => says(update, '3 of 3') && update.findings.some(({ check }) => check === 'disk'))
  await until('each has a sample', ({ members }) =>
    members.every(({ id }) => samples.some((each) => each.startsWith(id))),
  )
  assert.equal(await visitor.status(routes.defragment, { memberId: other.idHex }), 200)
  await other.running.waitForLine(({ msg }) => msg.includes('defragment'))
  assert.equal(await visitor.status(routes.defragment, { memberId: 'nobody' }), 404)
  await eventually('the leader moves', async () => {
    const status = await visitor.status(routes.moveLeader, { memberId: own.idHex })
    return (status === 200 && (await own.status()).leader === own.id) || undefined
  })
  await other.kill()
  await until(
    'one is missed',
    (update) => says(update, '2 of 3') && update.members.some(({ id, status }) => id === other.idHex && !status),
  )
  assert.equal(new Set(samples).size, samples.length, 'no sample is sent twice')
  await updates.return(undefined)
})
