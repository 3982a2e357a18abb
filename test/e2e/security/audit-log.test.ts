/** The audit log and the request log of a real member. */
import assert from 'node:assert/strict'
import { mkdir, readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client, compare, op } from '../../../src/client/index.ts'
import { routes } from '../../../src/protocols/console/messages.ts'
import { methods, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { ConsoleApiClient } from '../../support/console-api-client.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { scrape } from '../../support/metrics-session.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from './auth-setup.ts'

type Line = Readonly<Record<string, unknown>>

function parseLines(text: string): Line[] {
  return text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line)
}

/** Lines are written in the background. Returns the text once it has a line with `last`. */
function readUntil(read: () => Promise<string>, last: string): Promise<string> {
  return eventually(`a line with ${last} is written`, async () => {
    const text = await read()
    return text.includes(last) && text.endsWith('\n') ? text : undefined
  })
}

function assertLogged(lines: readonly Line[], expected: Line): void {
  const matches = (line: Line): boolean =>
    Object.entries(expected).every(([name, value]) => JSON.stringify(line[name]) === JSON.stringify(value))
  assert.ok(
    lines.some(matches),
    `${JSON.stringify(expected)} is not in\n${lines.map((line) => JSON.stringify(line)).join('\n')}`,
  )
}

const put = '/etcdserverpb.KV/Put'
const range = '/etcdserverpb.KV/Range'

for (const host of ['native', 'grpc-js']) {
  test(`${host}: the audit log covers gRPC, HTTP and the console, and has no secrets`, {
    skip: host !== 'native' && fullFormOnly,
  }, async () => {
    await using data = await temporaryDirectory()
    const path = join(data.path, 'audit.log')
    const args = [`--audit-log=${path}`, `--grpc-host=${host}`, '--bcrypt-cost=4', '--http-api=vault', '--name=m1']
    await using server = await KeelsonProcess.start({
      dataDir: join(data.path, 'data'),
      args: [...args, '--log-level=debug', '--warning-unary-request-duration=1h'],
    })
    const { endpoint } = server
    await enableTestAuth(endpoint)
    await using ann = new Client({ endpoints: [endpoint], credentials: annLogin })
    await using intruder = new Client({
      endpoints: [endpoint],
      credentials: { user: 'root', password: 'guessed-secret' },
    })
    const hostileKey = 'ann/ü"\n\x1b[2J\u202e'
    const { revision } = (await ann.put(hostileKey, 'secret-value')).header
    await ann.kv.txn({
      compare: [compare.version('ann/t', '=', 9)],
      success: [op.put('ann/then', 'secret-value')],
      failure: [op.put('ann/else', 'secret-value')],
    })
    await ann.kv.delete('ann/', { prefix: true })
    await ann.get('ann/read')
    await assert.rejects(ann.get('private'))
    await assert.rejects(ann.watch('watched')[Symbol.asyncIterator]().next())
    await assert.rejects(intruder.get('k'))
    await assert.rejects(ann.get('health'))
    await assert.rejects(ann.kv.get('health', { prefix: true }))
    using anonymous = new TestClient(endpoint)
    for (const metadata of [{ hasleader: 'true' }, { hasleader: 'true', token: 'expired.1' }, {}])
      await assert.rejects(anonymous.call(methods.memberList, {}, { metadata }))

    const post = async (route: string, body: object, headers: Record<string, string> = {}): Promise<string> =>
      (await fetch(`http://${endpoint}${route}`, { method: 'POST', body: JSON.stringify(body), headers })).text()
    const login = await post('/v3/auth/authenticate', { name: annLogin.user, password: annLogin.password })
    const { token } = JSON.parse(login) as { token: string }
    const traceId = '4bf92f3577b34da6a3ce929d0e0e4736'
    const headers = { authorization: token, traceparent: `00-${traceId}-00f067aa0ba902b7-01`, 'user-agent': 'script/1' }
    await post('/v3/kv/put', { key: btoa('ann/\xff'), value: btoa('secret-value') }, headers)
    await post('/key', { 'ann/plain': 'secret-value' }, { authorization: `Basic ${btoa('ann:annpw')}` })

    await assert.rejects(ConsoleApiClient.open(endpoint, { user: 'ann', password: 'guessed-secret' }))
    await (await ConsoleApiClient.open(endpoint)).status('api/v3/kv/range', { key: btoa('k') })
    await (await ConsoleApiClient.open(endpoint, annLogin)).status(routes.snapshot)
    const admin = await ConsoleApiClient.open(endpoint, rootLogin)
    const { memberId } = await admin.session()
    await admin.status('api/v3/kv/put', { key: btoa('console'), value: btoa('secret-value') })
    await admin.status(routes.defragment, { memberId })
    const text = await readUntil(() => readFile(path, 'utf8'), routes.defragment)
    await server.stop()

    const lines = parseLines(text)
    const byAnn = { client: 'user:ann', member: 'm1', member_id: memberId }
    const denied = { result: 'PermissionDenied', error: 'etcdserver: permission denied' }
    const wrongPassword = 'etcdserver: authentication failed, invalid user ID or password'
    for (const expected of [
      { method: '/etcdserverpb.Auth/UserGrantRole', target: { user: 'ann', role: 'r' }, client: 'address:127.0.0.1' },
      { keys: [{ key: 'ann/', range_end: 'ann0' }], target: { role: 'r', permission: 'READWRITE' } },
      { ...byAnn, protocol: 'grpc', method: put, keys: [{ key: hostileKey, value_size: 12 }], revision, result: 'OK' },
      { ...byAnn, keys: [{ op: 'put', key: 'ann/else', value_size: 12 }], succeeded: false, revision: revision + 1 },
      { ...byAnn, keys: [{ key: 'ann/', range_end: 'ann0' }], deleted: 2, revision: revision + 2 },
      { ...byAnn, ...denied, method: range, keys: [{ key: 'private' }] },
      { ...byAnn, ...denied, method: '/etcdserverpb.Watch/Watch', keys: [{ key: 'watched' }] },
      { method: '/etcdserverpb.Auth/Authenticate', target: { user: 'root' }, error: wrongPassword },
      { ...byAnn, protocol: 'http', user_agent: 'script/1', trace_id: traceId },
      { keys: [{ key: 'ann/\ufffd', key_base64: btoa('ann/\xff'), value_size: 12 }] },
      { ...byAnn, protocol: 'http', revision: revision + 4 },
      { protocol: 'console', method: '/ui/api/login', target: { user: 'ann' }, error: wrongPassword },
      { protocol: 'console', client: 'address:127.0.0.1', result: 'Unauthenticated' },
      { ...byAnn, ...denied, method: '/ui/api/snapshot' },
      { protocol: 'console', client: 'user:root', method: put, keys: [{ key: 'console', value_size: 12 }] },
      { client: 'user:root', method: '/ui/api/defragment', target: { member: memberId }, result: 'OK' },
    ])
      assertLogged(lines, expected)
    assert.deepEqual(
      text.match(/"key":"health"[^}]*|MemberList/g),
      ['"key":"health","range_end":"healti"', 'MemberList'],
      'health checks are not logged, but similar denials are',
    )
    assert.ok(!text.includes('ann/read'), 'reads are not logged at this level')
    assert.ok(!text.includes('\x1b') && !text.includes('\u202e'))
    for (const secret of ['secret', btoa('secret-value'), 'annpw', 'rootpw', token]) {
      assert.ok(!text.includes(secret), secret)
      assert.ok(!JSON.stringify(server.lines.filter(({ msg }) => msg === 'request stats')).includes(secret), secret)
    }

    const stats = { level: 'debug', msg: 'request stats', client: 'user:ann' }
    assertLogged(server.lines, { ...stats, 'request content': 'key:"ann/" range_end:"ann0"', 'response count': 2 })
    assert.match(String(server.lines.find((line) => line['response type'] === range)?.['remote']), /^127\.0\.0\.1:\d+$/)
  })
}

test('a write names its user even if it reaches a member before the login does', { skip: fullFormOnly }, async () => {
  const args = ['--audit-log=stdout', '--bcrypt-cost=4', '--election-timeout=5000']
  await using cluster = await startCluster({ args, proxied: true })
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)
  await enableTestAuth(leader.endpoint)
  const countPuts = async () =>
    /^grpc_server_started_total\{grpc_method="Put".* (\d+)$/m.exec(await scrape(follower.endpoint))?.[1]
  const { header } = await eventually('the follower accepts a token that it did not know', async () => {
    cluster.isolate(follower)
    const token = await fetchAuthToken(leader.client, annLogin.user, annLogin.password)
    const putsBefore = await countPuts()
    const [response] = await Promise.all([
      follower.client.call(methods.put, { key: 'ann/k' }, { metadata: { token } }),
      eventually('the put has arrived', async () => (await countPuts()) !== putsBefore || undefined).finally(() =>
        cluster.heal(),
      ),
    ])
    return response
  })
  const revision = header?.revision ?? 0
  const text = await readUntil(async () => `${follower.running.stdout.join('\n')}\n`, `"revision":${revision},`)
  await using root = new Client({ endpoints: [follower.endpoint], credentials: rootLogin, requestTimeoutMs: 60_000 })
  const { authors } = await root.clients.authors([revision])
  const line = parseLines(text).find((each) => each['method'] === put && each['revision'] === revision)
  assert.deepEqual([line?.['client'], authors[0]?.client], ['user:ann', 'user:ann'])
})

test('the level all records reads on stdout, and a slow request is logged with its keys and sizes', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const args = ['--audit-log=stdout', '--audit-log-level=all', '--warning-unary-request-duration=1ns']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args })
  await using client = new Client({ endpoints: [server.endpoint] })
  await client.get('first')
  using prober = new TestClient(server.endpoint)
  await prober.call(methods.memberList, { linearizable: true }, { metadata: { hasleader: 'true' } })
  const lease = await eventually('a key is attached to a short lease', async () => {
    const { id } = await client.leases.grant(1)
    await client.put('k', 'abc', { leaseId: id })
    return id
  })
  const lines = parseLines(await readUntil(async () => `${server.stdout.join('\n')}\n`, 'lease_expired'))
  await server.stop()
  assertLogged(lines, { method: range, keys: [{ key: 'first' }], result: 'OK' })
  assert.doesNotMatch(JSON.stringify([lines, server.lines]), /MemberList/)
  assertLogged(lines, { event: 'lease_expired', target: { lease: lease.toString(16) }, revision: 3 })
  assertLogged(server.lines, { level: 'warn', msg: 'request stats', 'request content': 'key:"k" value_size:3' })
})

for (const policy of ['drop', 'reject']) {
  test(`with the policy ${policy}, a member continues after its audit log could not be written`, {
    skip: policy === 'drop' && fullFormOnly,
  }, async () => {
    await using data = await temporaryDirectory()
    const directory = join(data.path, 'audit')
    await mkdir(directory)
    const args = [`--audit-log=${directory}/log`, `--audit-log-on-failure=${policy}`]
    await using server = await KeelsonProcess.start({ dataDir: join(data.path, 'data'), args })
    await using client = new Client({ endpoints: [server.endpoint] })
    await rename(directory, `${directory}.away`)
    await client.put('before', 'v')
    await server.waitForLine(({ msg }) => msg === 'cannot write the audit log')
    if (policy === 'drop') await client.put('during', 'v')
    else {
      using plain = new TestClient(server.endpoint)
      await assert.rejects(plain.put('during', 'v'), /cannot write its audit log/)
      const asGoClient = {
        method: 'POST',
        headers: { 'user-agent': 'grpc-go/1.71.1' },
        body: JSON.stringify({ key: btoa('during') }),
      }
      const response = await fetch(`http://${server.endpoint}/v3/kv/put`, asGoClient)
      assert.match(await response.text(), /"there is no connection available"/)
    }
    assert.equal((await client.get('during')) !== undefined, policy === 'drop')
    const metrics = await scrape(server.endpoint)
    assert.match(
      metrics,
      policy === 'drop' ? /^keelson_audit_dropped_lines_total 1$/m : /^keelson_audit_rejected_requests_total [1-9]/m,
    )
    assert.match(metrics, /^keelson_audit_failing_count 1$/m)
    assert.match(metrics, /^keelson_audit_queue_bytes [1-9]/m)
    await mkdir(directory)
    await server.waitForLine(({ msg }) => msg === 'writing the audit log again')
    assert.match(await scrape(server.endpoint), /^keelson_audit_written_lines_total [12]$/m)
    await client.put('after', 'v')
    assert.deepEqual(
      parseLines(await readUntil(() => readFile(`${directory}/log`, 'utf8'), '"after"')).map(
        ({ keys, lines }) => (keys as Line[] | undefined)?.[0]?.['key'] ?? lines,
      ),
      policy === 'drop' ? ['before', 1, 'after'] : ['before', 'after'],
    )
  })
}

test('a member does not start with an audit log that it cannot use', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  for (const [args, message] of [
    [[`--audit-log=${data.path}/missing/log`], /cannot open --audit-log=.*missing\/log/],
    [['--audit-log=stderr'], /--audit-log=stderr is a destination of the server's log/],
    [['--audit-log-on-failure=reject'], /has no audit log to protect/],
  ] as const) {
    await using server = KeelsonProcess.spawn({ dataDir: data.path, args })
    assert.notEqual((await server.ended()).code, 0)
    assert.match(server.transcript(), message)
  }
})
