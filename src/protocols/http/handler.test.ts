import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, request as sendRequest } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { FakeTimers, fakeMemberPort, type Overrides, silentLog } from '../../../test/support/fakes/api.ts'
import { RequestError } from '../../rules/errors.ts'
import { createProbe } from '../api/calls/probe.ts'
import { createHttpHandler, type HttpHandlerOptions } from './handler.ts'

interface Answer {
  readonly status: number | undefined
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

type Ask = (path: string, options?: { method?: string; headers?: Record<string, string> }) => Promise<Answer>

const metrics = '# HELP a A.\n# TYPE a counter\na 1\n'

async function serving(
  t: TestContext,
  parts: Partial<HttpHandlerOptions> & { backend?: Overrides } = {},
): Promise<Ask> {
  const { backend, ...options } = parts
  const handler = createHttpHandler({
    mount: 'client',
    health: { ...createProbe(fakeMemberPort(backend), new FakeTimers()), servesClients: () => true },
    metricsText: async () => metrics,
    versions: () => ({ etcdserver: '3.7.1', etcdcluster: '3.7.0', storage: '3.7.0' }),
    debugVars: () => ({ cmdline: ['keelson'], 'raft.status': { id: 2n ** 60n } }),
    log: silentLog,
    ...options,
  })
  const server = createServer(handler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const { port } = server.address() as AddressInfo
  return async (path, { method = 'GET', headers = {} } = {}) => {
    const request = sendRequest({ host: '127.0.0.1', port, path, method, headers, agent: false })
    request.end()
    const [response] = await once(request, 'response')
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk)
    return { status: response.statusCode, headers: response.headers, body: Buffer.concat(chunks) }
  }
}

const raised = (...alarms: number[]) => ({ alarms: () => alarms.map((alarm) => ({ memberId: 1n, alarm })) })
const alone: Overrides = {
  linearize: (_call, done) => queueMicrotask(() => done(new RequestError('Timeout'), undefined)),
}
const corruptStore: Overrides = {
  range: () => Promise.reject(new RequestError('Corrupt')),
}

const ok = '{"health":"true","reason":""}'
const bad = (reason: string): string => `{"health":"false","reason":"${reason}"}\n`
const healthRows: readonly {
  name: string
  path?: string
  backend?: Overrides
  status: number
  body: string
}[] = [
  { name: 'a healthy member', status: 200, body: ok },
  { name: 'an alias for Kubernetes', path: '/healthz', status: 200, body: ok },
  { name: 'no space', backend: raised(1), status: 503, body: bad('ALARM NOSPACE') },
  { name: 'corrupt', backend: raised(2), status: 503, body: bad('ALARM CORRUPT') },
  { name: 'an unknown alarm type', backend: raised(9), status: 503, body: bad('ALARM UNKNOWN') },
  { name: 'an excluded alarm', path: '/health?exclude=NOSPACE', backend: raised(1), status: 200, body: ok },
  {
    name: 'one of two alarms excluded',
    path: '/health?exclude=NOSPACE',
    backend: raised(1, 2),
    status: 503,
    body: bad('ALARM CORRUPT'),
  },
  {
    name: 'both alarms excluded',
    path: '/health?exclude=NOSPACE&exclude=CORRUPT',
    backend: raised(1, 2),
    status: 200,
    body: ok,
  },
  {
    name: 'alarm names are case-sensitive',
    path: '/health?exclude=nospace',
    backend: raised(1),
    status: 503,
    body: bad('ALARM NOSPACE'),
  },
  { name: 'no leader', backend: { hasLeader: () => false }, status: 503, body: bad('RAFT NO LEADER') },
  {
    name: 'an alarm is reported before a missing leader',
    backend: { ...raised(1), hasLeader: () => false },
    status: 503,
    body: bad('ALARM NOSPACE'),
  },
  {
    name: 'no leader is needed for a serializable read',
    path: '/health?serializable=true',
    backend: { ...alone, hasLeader: () => false },
    status: 200,
    body: ok,
  },
  { name: 'damage', backend: { isUnfit: true }, status: 503, body: bad('STATE DAMAGED') },
  {
    name: 'neither damage nor a full disk fails the serializable form, because a restart would not help',
    path: '/health?exclude=NOSPACE&serializable=true',
    backend: { ...corruptStore, isUnfit: true, isReadOnly: () => true },
    status: 200,
    body: ok,
  },
  { name: 'no quorum', backend: alone, status: 503, body: bad('RANGE ERROR:etcdserver: request timed out') },
  { name: 'no read', backend: corruptStore, status: 503, body: bad('RANGE ERROR:etcdserver: corrupt cluster') },
  { name: 'livez', path: '/livez', status: 200, body: 'ok\n' },
  { name: 'livez without a quorum', path: '/livez', backend: { ...alone, ...raised(2) }, status: 200, body: 'ok\n' },
  { name: 'verbose livez', path: '/livez?verbose', status: 200, body: '[+]serializable_read ok\nok\n' },
  {
    name: 'a failing livez is always verbose',
    path: '/livez',
    backend: corruptStore,
    status: 503,
    body: '[-]serializable_read failed: etcdserver: corrupt cluster\n\n',
  },
  { name: 'readyz', path: '/readyz', status: 200, body: 'ok\n' },
  { name: 'readyz with a full store', path: '/readyz', backend: raised(1), status: 200, body: 'ok\n' },
  {
    name: 'verbose readyz',
    path: '/readyz?verbose=1',
    status: 200,
    body: '[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n',
  },
  {
    name: 'readyz of a corrupt, isolated learner',
    path: '/readyz',
    backend: { ...alone, ...raised(2), isLearner: true },
    status: 503,
    body: `[-]data_corruption failed: alarm activated: CORRUPT
[+]serializable_read ok
[-]linearizable_read failed: etcdserver: request timed out
[-]non_learner failed: not supported for learner

`,
  },
  {
    name: 'readyz of a damaged member that has a healthy peer',
    path: '/readyz/data_corruption',
    backend: { isUnfit: true },
    status: 503,
    body: '[-]data_corruption failed: keelson: the state of this member is damaged: try another member\n\n',
  },
  {
    name: 'readyz of a slow member',
    path: '/readyz?exclude=data_corruption&exclude=serializable_read&exclude=non_learner',
    backend: { unreadyReason: 'slow' },
    status: 503,
    body: '[+]linearizable_read ok\n[-]keeping_up failed: slow\n\n',
  },
  {
    name: 'readyz with two checks excluded',
    path: '/readyz?exclude=linearizable_read&exclude=non_learner&exclude=nonsense',
    backend: { ...alone, isLearner: true },
    status: 200,
    body: 'ok\n',
  },
  { name: 'one check of readyz', path: '/readyz/non_learner', backend: alone, status: 200, body: 'ok\n' },
  {
    name: 'one verbose check',
    path: '/readyz/data_corruption?verbose',
    status: 200,
    body: '[+]data_corruption ok\nok\n',
  },
  { name: 'a check that does not exist', path: '/livez/non_learner', status: 404, body: '404 page not found\n' },
]
for (const { name, path = '/health', backend = {}, status, body } of healthRows) {
  test(`${path}: ${name}`, async (t) => {
    const ask = await serving(t, { backend })
    const answer = await ask(path)
    assert.equal(answer.body.toString(), body)
    assert.equal(answer.status, status)
    assert.equal(answer.headers['content-type'], 'text/plain; charset=utf-8')
    assert.equal(answer.headers['x-content-type-options'], 'nosniff')
  })
}

test('only GET is allowed', async (t) => {
  const ask = await serving(t)
  for (const path of ['/health', '/livez', '/version']) {
    const { status, headers, body } = await ask(path, { method: 'POST' })
    assert.equal(status, 405, path)
    assert.equal(headers.allow, 'GET')
    assert.equal(body.toString(), 'Method Not Allowed\n')
  }
})

test('/version and /debug/vars return JSON with exact 64-bit IDs', async (t) => {
  const ask = await serving(t)
  const version = await ask('/version')
  assert.equal(version.headers['content-type'], 'application/json')
  assert.equal(version.body.toString(), '{"etcdserver":"3.7.1","etcdcluster":"3.7.0","storage":"3.7.0"}')
  const vars = await ask('/debug/vars')
  assert.deepEqual(JSON.parse(vars.body.toString()), { cmdline: ['keelson'], 'raft.status': { id: String(2n ** 60n) } })
})

test('/metrics uses text format 0.0.4, compressed if the client accepts it', async (t) => {
  const ask = await serving(t)
  const plain = await ask('/metrics')
  assert.equal(plain.headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores')
  assert.equal(plain.headers['content-encoding'], undefined)
  assert.equal(plain.body.toString(), metrics)
  const packed = await ask('/metrics', { headers: { 'accept-encoding': 'br, gzip;q=0.5' } })
  assert.equal(packed.headers['content-encoding'], 'gzip')
  assert.equal(gunzipSync(packed.body).toString(), metrics)
  const refused = await ask('/metrics', { headers: { 'accept-encoding': 'gzip;q=0' } })
  assert.equal(refused.headers['content-encoding'], undefined)
})

const prometheus2 =
  'application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1'
const acceptRows = [
  { name: 'Prometheus', accept: prometheus2, open: true },
  { name: 'a client that prefers text', accept: 'application/openmetrics-text;q=0.4, text/plain', open: false },
  { name: 'a client that accepts anything', accept: '*/*', open: false },
  { name: 'a client that rejects OpenMetrics', accept: 'application/openmetrics-text; q=0', open: false },
]
for (const { name, accept, open } of acceptRows) {
  test(`/metrics for ${name} is ${open ? 'OpenMetrics' : 'the plain text'}`, async (t) => {
    const ask = await serving(t, { metricsText: async (format) => format })
    const { headers, body } = await ask('/metrics', { headers: { accept } })
    assert.equal(body.toString(), open ? 'openMetrics' : 'text')
    assert.match(headers['content-type'] ?? '', open ? /^application\/openmetrics-text; version=1/ : /^text\/plain; /)
    assert.equal(headers.vary, 'accept, accept-encoding')
  })
}

test('a failed scrape returns 500 without revealing the cause', async (t) => {
  const ask = await serving(t, { metricsText: () => Promise.reject(new Error('secret')) })
  const { status, body } = await ask('/metrics')
  assert.equal(status, 500)
  assert.equal(body.toString(), 'Internal Server Error\n')
})

test('the metrics mount serves only health and metrics, without CORS', async (t) => {
  const ask = await serving(t, { mount: 'metrics', hostWhitelist: ['nobody'] })
  for (const path of ['/health', '/livez', '/readyz', '/metrics']) assert.equal((await ask(path)).status, 200, path)
  for (const path of ['/version', '/debug/vars', '/v3/kv/put', '/']) assert.equal((await ask(path)).status, 404, path)
  assert.equal((await ask('/health')).headers['access-control-allow-origin'], undefined)
})

test('the gateway is offered each path first', async (t) => {
  const ask = await serving(t, {
    gateway: {
      handlesPath: (path) => path.startsWith('/v3/'),
      serve: (path, _request, response) => {
        if (!path.startsWith('/v3/')) return false
        response.end('{}')
        return true
      },
      upgrade: () => assert.fail('nobody asked for a WebSocket'),
    },
  })
  assert.equal((await ask('/v3/kv/put')).body.toString(), '{}')
  assert.equal((await ask('/nothing')).body.toString(), '404 page not found\n')
})

test('the root path is not found, and points to the console', async (t) => {
  const { status, body } = await (await serving(t))('/')
  assert.deepEqual([status, body.toString()], [404, '404 page not found\nThe web console is at /ui.\n'])
})

test('CORS: all origins are allowed by default, and OPTIONS succeeds on any path', async (t) => {
  const ask = await serving(t)
  const { headers } = await ask('/nothing')
  assert.equal(headers['access-control-allow-origin'], '*')
  assert.equal(headers['access-control-allow-methods'], 'POST, GET, OPTIONS, PUT, DELETE')
  assert.equal(headers['access-control-allow-headers'], 'accept, content-type, authorization')
  const options = await ask('/v3/kv/put', { method: 'OPTIONS' })
  assert.equal(options.status, 200)
  assert.equal(options.body.length, 0)
})

test('with authentication off, only listed origins can access keys', async (t) => {
  const originRules = { isAuthDisabled: () => true, ownHosts: new Set<string>() }
  const headers = { origin: 'https://news.example' }
  const closed = await serving(t, { originRules })
  for (const path of ['/v3/kv/put', '/v3beta/kv/put', '/debug/vars']) {
    const { status, body } = await closed(path, { method: 'POST', headers })
    assert.equal(status, 403, path)
    assert.match(String(body), /name that origin in --cors/)
  }
  assert.equal((await closed('/health', { headers })).status, 200)
  for (const cors of [['*'], ['https://news.example']]) {
    const named = await serving(t, { originRules, cors })
    assert.equal((await named('/debug/vars', { headers })).status, 200)
  }
})

test('CORS: a listed origin is echoed, and others are served without the header', async (t) => {
  const ask = await serving(t, { cors: ['http://a.com:80', 'http://b.com:80'] })
  const listed = await ask('/version', { headers: { origin: 'http://b.com:80' } })
  assert.equal(listed.headers['access-control-allow-origin'], 'http://b.com:80')
  for (const headers of [{ origin: 'http://c.com:80' }, {} as Record<string, string>]) {
    const other = await ask('/version', { headers })
    assert.equal(other.status, 200)
    assert.equal(other.headers['access-control-allow-origin'], undefined)
  }
})

const hostRows = [
  { host: 'etcd.local:2379', status: 200 },
  { host: 'etcd.local', status: 200 },
  { host: '[::1]:2379', status: 200 },
  { host: '127.0.0.1:2379', status: 421 },
  { host: 'evil.example', status: 421 },
]
for (const { host, status } of hostRows) {
  test(`host whitelist: ${host} gets ${status}`, async (t) => {
    const ask = await serving(t, { hostWhitelist: ['etcd.local', '::1'] })
    const answer = await ask('/version', { headers: { host } })
    assert.equal(answer.status, status)
    if (status === 421) assert.match(answer.body.toString(), /--host-whitelist/)
  })
}

test('as in etcd, escaped letters in a path are decoded and repeated slashes are redirected', async (t) => {
  const ask = await serving(t)
  assert.equal((await ask('/%76ersion')).status, 200)
  const { status, headers } = await ask('//health?serializable=true')
  assert.deepEqual([status, headers['location']], [307, '/health?serializable=true'])
  assert.equal((await ask('//\\example.com')).status, 404)
})
