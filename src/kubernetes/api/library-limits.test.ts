/**
 * What `@kubernetes/client-node` cannot do. Each test justifies code of our own, which its name gives. If a test fails after an
 * update of the library, delete that code and the test.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { inspect } from 'node:util'
import { AppsV1Api, KubeConfig, ListWatch, type User, Watch } from '@kubernetes/client-node'
import { eventually } from '../../../test/support/eventually.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'

async function serve(t: TestContext, respond: RequestListener, user: User = { name: 'u' }): Promise<KubeConfig> {
  const server = createServer(respond)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const config = new KubeConfig()
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  config.loadFromClusterAndUser({ name: 'c', server: url, skipTLSVerify: true }, user)
  return config
}

const json = { 'content-type': 'application/json' }
const readSet = (config: KubeConfig) =>
  config.makeApiClient(AppsV1Api).readNamespacedStatefulSet({ namespace: 'db', name: 'k' })

test('each call opens a connection, so direct-route.ts supplies a keep-alive agent', async (t) => {
  const ports = new Set()
  const config = await serve(t, ({ socket }, response) => {
    ports.add(socket.remotePort)
    response.writeHead(200, json).end('{}')
  })
  await readSet(config)
  await readSet(config)
  assert.equal(ports.size, 2)
})

test('a typed client drops unknown fields, so api-requests.ts uses the untyped one for a StatefulSet', async (t) => {
  const body = JSON.stringify({ spec: { replicas: 3, newerField: 1 } })
  const { spec } = await readSet(await serve(t, (_, response) => response.writeHead(200, json).end(body)))
  assert.deepEqual({ ...spec }, { replicas: 3 })
})

test('Watch cannot be canceled before its response, and hides Retry-After, so api-connection.ts reads the stream', async (t) => {
  const responses: Parameters<RequestListener>[1][] = []
  const done = t.mock.fn()
  const onCancelable = t.mock.fn()
  const watching = new Watch(await serve(t, (_, response) => responses.push(response)))
    .watch('/pods', {}, assert.fail, done)
    .then(onCancelable)
  const response = await eventually('the request', () => responses[0])
  assert.equal(onCancelable.mock.callCount(), 0)
  response.writeHead(429, { 'retry-after': '77777' }).end()
  await watching
  assert.deepEqual({ ...done.mock.calls[0]?.arguments[0] }, { statusCode: 429 }, inspect(done.mock.calls))
})

test('the informer waits ever longer after watches without events, so informer.ts does its own backoff', async (t) => {
  let watches = 0
  const config = await serve(t, (_, response) => (++watches < 5 ? response.end() : response.flushHeaders()))
  const delayFn = t.mock.fn(async (_ms: number) => undefined)
  const list = async () => ({ items: [], metadata: { resourceVersion: '1' } })
  const informer = new ListWatch('/pods', new Watch(config), list, false, undefined, undefined, { delayFn })
  await informer.start()
  await eventually('5 watches', () => watches === 5 || undefined)
  assert.deepEqual(
    delayFn.mock.calls.map((call) => call.arguments[0]),
    [1_000, 2_000, 4_000],
  )
  await informer.stop()
})

test("an exec plugin's token outlives a 401 and tokenFile is ignored, so credentials.ts handles both", async (t) => {
  const folder = testDirectory(t)
  const runs = join(folder, 'runs')
  const exec = { command: 'sh', args: ['-c', `echo >>"$0"; echo '{"status":{"token":"a"}}'`, runs] }
  const config = await serve(t, (_, response) => response.writeHead(401, json).end('{}'), { name: 'u', exec })
  await assert.rejects(readSet(config), { code: 401 })
  await assert.rejects(readSet(config), { code: 401 })
  assert.equal(readFileSync(runs, 'utf8'), '\n')
  writeFileSync(join(folder, 'token'), 'sesame')
  config.loadFromString(JSON.stringify({ users: [{ name: 'u', user: { tokenFile: join(folder, 'token') } }] }))
  assert.doesNotMatch(JSON.stringify(config.getUser('u')), /sesame|tokenFile/)
})
