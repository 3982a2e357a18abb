/** Tests the client against a misbehaving API server, with real HTTP and simulated time. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { inspect } from 'node:util'
import { defaultLimitMs } from '../../../../test/support/deadline.ts'
import { eventually } from '../../../../test/support/eventually.ts'
import { plainVolume } from '../../../../test/support/fixtures/controller.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { hasIpv6 } from '../ipv6.fixture.ts'
import { watchTimeoutMs } from './api-connection.ts'
import { truncateMessage } from './event-queue.ts'
import { KubeClient } from './kube-client.ts'

interface Asked {
  /** For example `GET pods`, `WATCH pods` or `PUT leases/k-controller`. */
  readonly what: string
  readonly query: URLSearchParams
  readonly body: Readonly<Record<string, Record<string, unknown> | undefined>>
  readonly authorization: string | undefined
  readonly response: ServerResponse
}

/** The server responds only when the test tells it to. */
async function setUp(t: TestContext, { host = '127.0.0.1', user = {} } = {}) {
  const asked: Asked[] = []
  const server = createServer(async (request, response) => {
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://api')
    const what = `${query.has('watch') ? 'WATCH' : request.method} ${pathname.split('/namespaces/db/')[1]}`
    const body = request.method === 'GET' ? {} : JSON.parse(await text(request))
    asked.push({ what, query, body, authorization: request.headers.authorization, response })
  })
  await once(server.listen(0, host.replace(/[[\]]/g, '')), 'listening')
  const folder = await mkdtemp(join(tmpdir(), 'keelson-kube-'))
  const kubeconfig = join(folder, 'config')
  const clusters = [{ name: 'c', cluster: { server: `http://${host}:${(server.address() as AddressInfo).port}/` } }]
  const contexts = [{ name: 'c', context: { cluster: 'c', user: 'u' } }]
  const users = [{ name: 'u', user }]
  await writeFile(kubeconfig, JSON.stringify({ clusters, contexts, users, 'current-context': 'c' }))
  const clock = new SimulatedClock()
  const onChange = t.mock.fn()
  const surroundings = {
    clock,
    entropy: new SeededEntropy(7),
    logger: silentLogger,
    onChange,
    onError: () => undefined,
  }
  const kube = new KubeClient({ kubeconfig, namespace: 'db', statefulSet: 'k', identity: 'a', ...surroundings })
  t.after(async () => {
    const stopped = kube.stop()
    clock.advance(1_000)
    await stopped
    server.close().closeAllConnections()
    await rm(folder, { recursive: true })
  })
  const next = (what: string): Promise<Asked> =>
    eventually(what, () => {
      const at = asked.findIndex((each) => each.what === what)
      return at < 0 ? undefined : asked.splice(at, 1)[0]
    })
  const answer = async (what: string, object: object = {}, code = 200): Promise<Asked['body']> => {
    const { response, body } = await next(what)
    response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(object))
    return body
  }
  /** Waits for a timer that is due within `maxMs`, advances the clock to it, and returns the time skipped. */
  const pause = async (maxMs: number): Promise<number> => {
    const ms = await eventually('a pause', () => {
      const leftMs = clock.nextTimerMs ?? Number.POSITIVE_INFINITY
      return leftMs <= maxMs ? leftMs : undefined
    })
    clock.advance(Math.ceil(ms))
    return ms
  }
  /** Makes one call, responds with this status, and returns the call's Authorization header. */
  const authorization = async (code = 404): Promise<string | undefined> => {
    const call = Promise.allSettled([kube.readSet()])
    const request = await next('GET statefulsets/k')
    request.response.writeHead(code).end()
    await call
    return request.authorization
  }
  return { kube, clock, next, answer, pause, onChange, folder, authorization }
}

const pod = (name: string, resourceVersion = '1') => ({
  metadata: { name, resourceVersion, labels: { 'statefulset.kubernetes.io/pod-name': name } },
})
const line = (type: string, object: object): string => `${JSON.stringify({ type, object })}\n`

for (const accepted of [true, false]) {
  test(`a watch that ${accepted ? 'is accepted but stays silent' : 'gets no response'} is closed and followed by a new list`, async (t) => {
    const { kube, clock, next, answer, pause } = await setUp(t)
    kube.start()
    await answer('GET pods', { items: [pod('k-0')] })
    const { response } = await next('WATCH pods')
    if (accepted) response.flushHeaders()
    clock.advance(watchTimeoutMs)
    await once(response, 'close')
    await pause(1_000)
    await answer('GET pods', { items: [pod('k-1')] })
    await next('WATCH pods')
    assert.deepEqual(
      kube.cached().pods.map(({ name }) => name),
      ['k-1'],
    )
  })
}

test('watches that close immediately, for any reason, are retried with backoff', async (t) => {
  const { kube, next, answer, pause } = await setUp(t)
  kube.start()
  for (const [i, last] of ['', line('ERROR', { code: 410 }), 'no JSON\n', ''].entries()) {
    await answer('GET pods', { items: [] })
    const { response } = await next('WATCH pods')
    response.end(last)
    assert.ok((await pause(1_000 * 2 ** i)) >= 500 * 2 ** i)
  }
})

test('pods of other workloads trigger no change, and the next watch resumes where the last one ended', async (t) => {
  const { kube, clock, next, answer, onChange } = await setUp(t)
  kube.start()
  await answer('GET pods', { items: [] })
  const { response } = await next('WATCH pods')
  onChange.mock.resetCalls()
  clock.advance(30_000)
  response.end(line('ADDED', pod('k-0')) + line('ADDED', pod('k-other-0')) + line('DELETED', pod('web', '9')))
  assert.equal((await next('WATCH pods')).query.get('resourceVersion'), '9')
  assert.equal(onChange.mock.callCount(), 1)
})

// The library's own delays would add up to over ten minutes.
test('a watch that ends without any event is reopened at once', { timeout: defaultLimitMs }, async (t) => {
  const { kube, clock, next, answer } = await setUp(t)
  kube.start()
  await answer('GET pods', { items: [], metadata: { resourceVersion: '5' } })
  for (let i = 0; i < 30; i++) {
    const { response, query } = await next('WATCH pods')
    assert.equal(query.get('resourceVersion'), '5')
    clock.advance(2_000)
    response.end()
  }
})

test('one pod is read with a list that selects its name', async (t) => {
  const { kube, next, answer } = await setUp(t)
  const found = kube.readPod('k-1')
  const { query, response } = await next('GET pods')
  assert.deepEqual([...query], [['fieldSelector', 'metadata.name=k-1']])
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ items: [pod('k-1')] }))
  assert.equal((await found)?.name, 'k-1')
  const [missing] = await Promise.all([kube.readPod('k-2'), answer('GET pods', { items: [] })])
  assert.equal(missing, undefined)
})

test('a list is read in pages, and the cache changes only after the last page', async (t) => {
  const { kube, next, answer } = await setUp(t)
  kube.start()
  await answer('GET pods', { items: [pod('k-0')], metadata: { continue: 'page-2', resourceVersion: '7' } })
  const { query, response } = await next('GET pods')
  assert.deepEqual([query.get('limit'), query.get('continue'), kube.cached().pods], ['500', 'page-2', []])
  response
    .setHeader('content-type', 'application/json')
    .end(JSON.stringify({ items: [pod('k-1')], metadata: { resourceVersion: '7' } }))
  assert.equal((await next('WATCH pods')).query.get('resourceVersion'), '7')
  assert.equal(kube.cached().pods.length, 2)
})

test('a list whose continue token has expired starts again from the first page', async (t) => {
  const { kube, next, answer, pause } = await setUp(t)
  kube.start()
  await answer('GET pods', { items: [pod('k-0')], metadata: { continue: 'page-2' } })
  await answer('GET pods', {}, 410)
  await pause(1_000)
  assert.equal((await next('GET pods')).query.get('continue'), null)
})

test("only the pods that match the StatefulSet's selector are requested", async (t) => {
  const { kube, next, answer } = await setUp(t)
  kube.start()
  const first = await next('GET pods')
  assert.equal(first.query.get('labelSelector'), 'statefulset.kubernetes.io/pod-name')
  const matchExpressions = [
    { key: 'tier', operator: 'NotIn', values: ['a', 'b'] },
    { key: 'canary', operator: 'DoesNotExist' },
  ]
  const set = { metadata: { name: 'k' }, spec: { selector: { matchLabels: { app: 'k' }, matchExpressions } } }
  await Promise.all([answer('GET statefulsets', { items: [set] }), once(first.response, 'close')])
  await answer('GET pods', { items: [] })
  assert.equal(
    (await next('WATCH pods')).query.get('labelSelector'),
    'statefulset.kubernetes.io/pod-name,app=k,tier notin (a,b),!canary',
  )
})

test('a throttled watch resumes without a new list, after Retry-After or after back-off', async (t) => {
  const { kube, next, answer, pause } = await setUp(t)
  kube.start()
  await answer('GET pods', { items: [], metadata: { resourceVersion: '7' } })
  ;(await next('WATCH pods')).response.writeHead(429, { 'retry-after': '8' }).end()
  assert.equal(await pause(8_000), 8_000)
  await answer('WATCH pods', {}, 429)
  await pause(1_000)
  assert.equal((await next('WATCH pods')).query.get('resourceVersion'), '7')
})

test('a call is retried after Retry-After, and a longer delay also holds back later calls', async (t) => {
  const { kube, clock, next, answer, pause } = await setUp(t)
  const rejected = assert.rejects(kube.readSet(), /429: slow down/)
  const first = await next('GET statefulsets/k')
  first.response.writeHead(503, { 'retry-after': '2', 'content-type': 'application/json' }).end('not JSON')
  assert.equal(await pause(2_000), 2_000)
  ;(await next('GET statefulsets/k')).response.writeHead(429, { 'retry-after': '20' }).end('slow down')
  await rejected
  await assert.rejects(kube.readSet(), /429: slow down/)
  clock.advance(20_000)
  await Promise.all([kube.readSet(), answer('GET statefulsets/k')])
})

test('a tokenFile is read again after a minute and after a 401, and survives a rotation', async (t) => {
  const { kube, clock, folder, authorization } = await setUp(t, { user: { tokenFile: 'token' } })
  const file = join(folder, 'token')
  await assert.rejects(kube.readSet(), /cannot read a token from .*token/)
  await writeFile(file, 'one\n')
  assert.equal(await authorization(), 'Bearer one')
  await writeFile(file, 'two')
  assert.equal(await authorization(401), 'Bearer one')
  assert.equal(await authorization(), 'Bearer two')
  await rm(file)
  clock.advance(60_000)
  assert.equal(await authorization(), 'Bearer two')
  await writeFile(file, 'three')
  assert.equal(await authorization(), 'Bearer three')
})

/** A user whose plugin prints the token `run-N` on its Nth run, with the fields of the file `status`. */
const pluginUser = { exec: { apiVersion: 'client.authentication.k8s.io/v1', command: './plugin' } }
const plugin = `#!/bin/sh
cd "$(dirname "$0")"
case $KUBERNETES_EXEC_INFO in *'"interactive":false'*) ;; *) exit 1 ;; esac
echo >>runs
echo "{\\"status\\":{$(cat status)\\"token\\":\\"run-$(grep -c '' runs)\\"}}"
`

test('an exec credential is shared by concurrent calls, and cached until a 401 or its expiry', async (t) => {
  const { clock, folder, authorization } = await setUp(t, { user: pluginUser })
  await writeFile(join(folder, 'plugin'), plugin, { mode: 0o755 })
  await writeFile(join(folder, 'status'), '')
  assert.deepEqual(await Promise.all([authorization(), authorization()]), ['Bearer run-1', 'Bearer run-1'])
  clock.advance(3_600_000)
  assert.equal(await authorization(401), 'Bearer run-1')
  await writeFile(join(folder, 'status'), `"expirationTimestamp":"${new Date(clock.wallMs() + 10_000).toISOString()}",`)
  assert.deepEqual([await authorization(), await authorization()], ['Bearer run-2', 'Bearer run-2'])
  clock.advance(10_000)
  assert.equal(await authorization(), 'Bearer run-3')
})

test('an exec plugin that fails or prints no credential is named, and its output is not', async (t) => {
  const { kube, folder } = await setUp(t, { user: pluginUser })
  await assert.rejects(kube.readSet(), /credential plugin ".\/plugin" failed/)
  await writeFile(join(folder, 'plugin'), '#!/bin/sh\necho sesame', { mode: 0o755 })
  await assert.rejects(kube.readSet(), (error) => /must print/.test(inspect(error)) && !/sesame/.test(inspect(error)))
})

test('a rejected or throttled event is dropped, and one without a response is resent under the same name', async (t) => {
  const { kube, clock, next, answer, pause } = await setUp(t)
  for (const message of ['a', 'b', 'c']) kube.postEvent({ type: 'Normal', reason: 'MemberAdded', message })
  assert.equal((await answer('POST events', {}, 403))['message'], 'a')
  assert.equal((await answer('POST events', {}, 429))['message'], 'b')
  const { body } = await next('POST events')
  clock.advance(5_000)
  await pause(10_000)
  assert.deepEqual(await answer('POST events'), body)
})

const metadata = { resourceVersion: '4', labels: { team: 'db' }, annotations: { note: 'ours' }, finalizers: ['a/b'] }

test("updating the Lease or the ConfigMap preserves other writers' fields and the Lease's acquireTime", async (t) => {
  const { kube, answer } = await setUp(t)
  const spec = { holderIdentity: 'a', acquireTime: '2025-01-01T00:00:00.123456Z' }
  const [lease] = await Promise.all([kube.lease.read(), answer('GET leases/k-controller', { metadata, spec })])
  assert.ok(lease !== undefined)
  const [, renewed] = await Promise.all([kube.lease.write(lease, lease), answer('PUT leases/k-controller')])
  assert.deepEqual([renewed['metadata'], renewed['spec']?.['acquireTime']], [metadata, spec.acquireTime])
  const [map] = await Promise.all([kube.readMembership(), answer('GET configmaps/k-membership', { metadata })])
  const [, written] = await Promise.all([kube.writeMembership({ a: 'b' }, map), answer('PUT configmaps/k-membership')])
  assert.deepEqual(written, { metadata, data: { a: 'b' } })
})

test('a StatefulSet is deleted only if it is unchanged since it was copied, and its pods are orphaned', async (t) => {
  const { kube, answer } = await setUp(t)
  const set = { metadata: { uid: 'u', resourceVersion: '4' }, spec: { replicas: 5 } }
  const step = async (live: object, code = 200) =>
    (await Promise.all([kube.recreateSet(JSON.stringify(set)), answer('GET statefulsets/k', live, code)]))[0]
  assert.equal(await step({ metadata: { uid: 'u', resourceVersion: '5' } }), 'outdated')
  assert.deepEqual(await Promise.all([step(set), answer('DELETE statefulsets/k')]), [
    'underWay',
    { propagationPolicy: 'Orphan', preconditions: set.metadata },
  ])
  assert.deepEqual(await Promise.all([step({}, 404), answer('POST statefulsets')]), [
    'underWay',
    { ...set, metadata: {} },
  ])
})

test('a StatefulSet that owns its claims is not copied', async (t) => {
  const { kube, answer } = await setUp(t)
  const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } }
  await Promise.all([
    assert.rejects(kube.copySet(plainVolume), /whenDeleted=Retain/),
    answer('GET statefulsets/k', { spec }),
  ])
})

test('an API server is reached over IPv6', { skip: !hasIpv6 && 'no IPv6 loopback address' }, async (t) => {
  const { kube, answer } = await setUp(t, { host: '[::1]' })
  const [set] = await Promise.all([kube.readSet(), answer('GET statefulsets/k', { spec: { replicas: 5 } })])
  assert.equal(set?.replicas, 5)
})

test("an event's message is cut to 1,024 bytes, between characters", () => {
  assert.equal(truncateMessage('x'.repeat(1024)), 'x'.repeat(1024))
  assert.equal(truncateMessage('利'.repeat(342)), `${'利'.repeat(340)}...`)
  assert.equal(truncateMessage(`xx${'😀'.repeat(256)}`), `xx${'😀'.repeat(254)}...`)
})

test('only the cause NamespaceTerminating of a dry run counts as a deleted namespace', async (t) => {
  const { kube, next } = await setUp(t)
  const check = async (code: number, reason: string): Promise<boolean> => {
    const result = kube.isNamespaceTerminating(t.signal)
    const { query, response } = await next('POST configmaps')
    assert.equal(query.get('dryRun'), 'All')
    response
      .writeHead(code, { 'content-type': 'application/json' })
      .end(JSON.stringify({ details: { causes: [{ reason }] } }))
    return result
  }
  assert.equal(await check(403, 'NamespaceTerminating'), true)
  assert.equal(await check(409, ''), false)
  await assert.rejects(check(403, 'Other'), /403/)
})

for (const [whenDeleted, hasOwner] of [
  ['Retain', false],
  ['Delete', true],
] as const) {
  test(`with whenDeleted=${whenDeleted}, a new or existing CA has ${hasOwner ? 'an' : 'no'} owner`, async (t) => {
    const { kube, answer } = await setUp(t)
    const spec = { volumeClaimTemplates: [{}], persistentVolumeClaimRetentionPolicy: { whenDeleted } }
    const set = { metadata: { name: 'k', uid: 'u' }, spec }
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'k', uid: 'u' }
    const [wanted, wrong] = hasOwner ? [[owner], []] : [[], [owner]]
    kube.start()
    await answer('GET statefulsets', { items: [set] })
    await eventually('the StatefulSet', () => kube.cached().set)
    const [, , created] = await Promise.all([
      kube.writeSecret('k-client-ca', { data: {}, annotations: {} }, undefined),
      answer('GET statefulsets/k', set),
      answer('POST secrets'),
    ])
    assert.deepEqual(created['metadata']?.['ownerReferences'], wanted)
    const [, , , patched] = await Promise.all([
      kube.readSecret('k-client-ca'),
      answer('GET secrets/k-client-ca', { ...created, metadata: { ...created['metadata'], ownerReferences: wrong } }),
      answer('GET statefulsets/k', set),
      answer('PATCH secrets/k-client-ca'),
    ])
    assert.deepEqual(patched['metadata']?.['ownerReferences'], wanted)
  })
}

test('a redirect is followed only within the API server', async (t) => {
  const { kube, next, answer } = await setUp(t)
  const redirect = async (location: string) =>
    (await next('GET statefulsets/k')).response.writeHead(307, { location }).end()
  const [set] = await Promise.all([
    kube.readSet(),
    redirect('moved'),
    answer('GET statefulsets/moved', { metadata: { uid: 'u' } }),
  ])
  assert.equal(set?.uid, 'u')
  await Promise.all([assert.rejects(kube.readSet(), { code: 307 }), redirect('http://localhost:1/')])
})
