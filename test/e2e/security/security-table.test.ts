/**
 * Verifies the access tables for the client port in `docs/reference/access-by-endpoint.md`. Each row is tested against a server
 * without credentials, as a user without permissions, and with an expired token. The tables are also tested at a
 * follower that has not yet received a change of users.
 */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as grpc from '@grpc/grpc-js'
import { Client } from '../../../src/client/index.ts'
import type { LeaseKeepAliveResponse } from '../../../src/generated/etcdserverpb/lease.ts'
import { DiagnosticsService } from '../../../src/generated/keelson/diagnostics.ts'
import { ReplicaService } from '../../../src/generated/keelson/replica.ts'
import { ScrubberService } from '../../../src/generated/keelson/scrub.ts'
import type { MethodDefinition } from '../../../src/generated/runtime/service.ts'
import { services } from '../../../src/generated/services.ts'
import { routes as consoleRoutes } from '../../../src/protocols/console/messages.ts'
import { meta } from '../../../src/protocols/stores/http/meta.ts'
import { catchUpMs } from '../../../src/protocols/stores/http/status.ts'
import { vault } from '../../../src/protocols/stores/http/vault.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { loopbackTls, methods, StreamReader, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { ConsoleApiClient } from '../../support/console-api-client.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from './auth-setup.ts'

const page = readFileSync(new URL('../../../docs/reference/access-by-endpoint.md', import.meta.url), 'utf8')

/** Returns the backquoted items in each row of a table, keyed by the first cell. */
function tableBelow(heading: string): ReadonlyMap<string, readonly string[]> {
  const [, rest = ''] = page.split(`| Caller | ${heading} |\n|---|---|\n`)
  const rows = rest.slice(0, rest.indexOf('\n\n')).split('\n')
  return new Map(
    rows.map((row) => {
      const [, who = '', what = ''] = row.split('|').map((cell) => cell.trim())
      return [who, [...what.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name)]
    }),
  )
}

const key = 'k'
const leader = { name: key, key, rev: 1, lease: 7n }
/** Requests by method name. All other methods get an empty message. */
const requests: Readonly<Record<string, object>> = {
  Range: { key },
  RangeStream: { key },
  Put: { key },
  DeleteRange: { key },
  Txn: { success: [{ request: { case: 'requestPut', value: { key } } }] },
  Watch: { requestUnion: { case: 'createRequest', value: { key } } },
  MemberAdd: { peerUrls: ['http://127.0.0.1:1'] },
  UserGet: { name: 'root' },
  Lock: { name: leader.name, lease: 7n },
  Unlock: { key: leader.key },
  Campaign: { name: leader.name, lease: 7n },
  Leader: { name: leader.name },
  Observe: { name: leader.name },
  Proclaim: { leader },
  Resign: { leader },
  LeaseKeepAlive: { id: leader.lease },
}

type Outcome = 'served' | 'who are you' | 'no right' | 'no such token' | 'log in again'

function outcomeOf(text: string): Outcome {
  if (/user name is empty/.test(text)) return 'who are you'
  if (/invalid auth token/.test(text)) return 'no such token'
  if (/revision of auth store is old/.test(text)) return 'log in again'
  return /permission denied/.test(text) ? 'no right' : 'served'
}

/** Returns the outcome of the first response, or of the call's final status. */
function ask(client: TestClient, method: MethodDefinition, token: string | undefined): Promise<Outcome> {
  const metadata = new grpc.Metadata()
  if (token !== undefined) metadata.set('token', token)
  const name = method.path.slice(method.path.lastIndexOf('/') + 1)
  const codec = method.request as { encode(message: object): Buffer }
  const message = codec.encode(method.path.startsWith('/grpc.health') ? {} : (requests[name] ?? {}))
  const same = (bytes: Buffer): Buffer => bytes
  const options = { deadline: Date.now() + 30_000 }
  return new Promise((resolve) => {
    const end = (error: grpc.ServiceError | null): void => resolve(outcomeOf(error?.details ?? ''))
    if (!method.requestStream && !method.responseStream) {
      client.grpc.makeUnaryRequest(method.path, same, same, message, metadata, options, end)
      return
    }
    const stream = client.grpc.makeBidiStreamRequest(method.path, same, same, metadata, options)
    stream.on('data', (bytes: Buffer) => {
      // A watch reports a rejection inside its response.
      resolve(outcomeOf(bytes.toString('latin1')))
      stream.cancel()
    })
    stream.on('error', end)
    stream.on('end', () => end(null))
    stream.write(message)
    if (!method.requestStream) stream.end()
  })
}

/** Outcomes without credentials, as a user without permissions, and with an expired token. */
const expected: Readonly<Record<string, readonly Outcome[]>> = {
  'any user': ['who are you', 'served', 'no such token'],
  'users with permission on the keys': ['who are you', 'no right', 'no such token'],
  'the root role': ['who are you', 'no right', 'no such token'],
}

const all = [...new Set([...Object.values(services), DiagnosticsService, ReplicaService, ScrubberService])].flatMap(
  (service) => Object.values<MethodDefinition>(service.methods),
)

/** Returns the first cell of the method's row. */
function callerOf({ path }: MethodDefinition): string {
  const rows = [...tableBelow('gRPC methods')].filter(([, names]) =>
    names.some((name) => path.endsWith(`/${name}`) || path.endsWith(`.${name}`)),
  )
  assert.equal(rows.length, 1, `${path} stands in one row`)
  return rows[0]?.[0] ?? ''
}

/** Request bodies for the `--http-api` routes, whose paths contain a key or a member name. */
const bodies: Readonly<Record<string, string>> = {
  'POST /key': '{"k": "v"}',
  'PUT /key': '{"k": "v"}',
  'POST /join': '{"id": "7", "addr": "127.0.0.1:1"}',
  'POST /ID': 'http://127.0.0.1:1',
  'PUT /KEY': 'v',
}

/** Returns the status of a route of the `--http-api` table. */
async function askHttp(endpoint: string, route: string, headers: Readonly<Record<string, string>>): Promise<number> {
  const [method = '', path = ''] = route.split(' ')
  const url = `http://${endpoint}${path.replace('KEY', 'k').replace('ID', method === 'POST' ? '7' : '1')}`
  const response = await fetch(url, { method, headers, body: bodies[route] ?? null })
  await response.body?.cancel()
  return response.status
}

test('gRPC: the table is correct and lists every method', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--bcrypt-cost=4', '--enable-pprof'] })
  await enableTestAuth(server.endpoint)
  await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
  using client = new TestClient(server.endpoint)
  await root.auth.addUser('weak', 'weakpw')
  await root.auth.addUser('gone', 'gonepw')
  const weak = await fetchAuthToken(client, 'weak', 'weakpw')
  const gone = await fetchAuthToken(client, 'gone', 'gonepw')
  await root.auth.deleteUser('gone')

  const table = tableBelow('gRPC methods')
  for (const method of all) {
    const who = callerOf(method)
    const found = [
      await ask(client, method, undefined),
      await ask(client, method, weak),
      await ask(client, method, gone),
    ]
    if (who === 'anyone') assert.equal(found[0], 'served', method.path)
    else assert.deepEqual(found, expected[who], method.path)
  }
  const names = [...table.values()].flat()
  assert.equal(names.length, all.length, 'nothing stands there that is not served')

  const pages = tableBelow('HTTP paths')
  const get = async (path: string, headers = {}): Promise<number> =>
    (await fetch(`http://${server.endpoint}${path}`, { headers })).status
  for (const path of pages.get('anyone') ?? []) assert.equal(await get(path), 200, path)
  for (const path of pages.get('the root role, with `--enable-pprof`') ?? []) {
    if (!path.startsWith('/')) continue
    const statuses = [
      await get(path),
      await get(path, { authorization: weak }),
      await get(path, { authorization: gone }),
    ]
    assert.deepEqual(statuses, [401, 403, 403], path)
    assert.equal(await get(path, { authorization: await fetchAuthToken(client, 'root', 'rootpw') }), 200, path)
  }
})

test('a follower that lags judges each method and route by the latest change of users', async (t) => {
  await using cluster = await startCluster({
    proxied: true,
    args: ['--bcrypt-cost=4', '--http-api=vault,meta', '--enable-pprof'],
    // This member never leads, and a call that waits for it to catch up outlasts its deadline.
    prepare: (prepared) => {
      prepared.member(2).args = [...prepared.member(2).args, '--election-timeout=50000', '--leader-priority=0']
    },
  })
  const leader = await cluster.leader()
  const follower = cluster.member(2)
  await enableTestAuth(leader.endpoint)
  await using root = new Client({ endpoints: [leader.endpoint], credentials: rootLogin })
  const metadata = { token: await fetchAuthToken(leader.client, rootLogin.user, rootLogin.password) }
  await leader.client.call(methods.leaseGrant, { id: 7n, ttl: 600 }, { metadata })
  await leader.client.call(methods.put, { key, lease: 7n }, { metadata })
  const exempt: readonly MethodDefinition[] = [methods.status, methods.memberList]

  /** The follower receives the change only after it has read the requests. */
  const askDuring = async <T>(
    user: string,
    role: string,
    change: () => Promise<unknown>,
    start: (token: string) => Promise<T>,
  ) => {
    await root.auth.addUser(user, 'pw')
    await root.auth.grantRole(user, role)
    const token = await fetchAuthToken(follower.client, user, 'pw')
    follower.proxy?.hold('toTarget')
    await change()
    const outcomes = start(token)
    // A serializable read follows the requests on their connection, and never waits.
    await follower.client.call(methods.range, { key, serializable: true }, { metadata })
    follower.proxy?.restore()
    return outcomes
  }
  const askEach = (asked: readonly MethodDefinition[]) => async (token: string) =>
    new Map(await Promise.all(asked.map(async (each) => [each, await ask(follower.client, each, token)] as const)))
  // A watch is created at once, and ends when the follower applies the change.
  const guarded = all.filter((method) => callerOf(method) !== 'anyone' && ![...exempt, methods.watch].includes(method))

  const losses: Readonly<Record<string, readonly [(user: string) => Promise<unknown>, Outcome]>> = {
    'is deleted': [(user) => root.auth.deleteUser(user), 'no such token'],
    'gets a new password': [(user) => root.auth.changePassword(user, 'new'), 'no such token'],
    'loses the root role': [(user) => root.auth.revokeRole(user, 'root'), 'no right'],
  }
  for (const [user, [change, denial]] of Object.entries(losses)) {
    await t.test(`an administrator who ${user} is denied`, async () => {
      const asked = guarded.filter((method) => denial !== 'no right' || callerOf(method) !== 'any user')
      const outcomes = await askDuring(user, 'root', () => change(user), askEach(asked))
      // A write of keys is rejected when it is applied.
      const wrong = [...outcomes].filter(
        ([method, outcome]) => outcome !== denial && !(outcome === 'log in again' && callerOf(method).includes('keys')),
      )
      assert.deepEqual(
        wrong.map(([{ path }, outcome]) => `${path}: ${outcome}`),
        [],
      )
    })
  }

  const rowsOf = (heading: string) =>
    [...tableBelow(heading)].flatMap(([who, names]) =>
      who.startsWith('anyone') ? [] : names.map((name) => ({ who, name })),
    )
  for (const [loss, [change, denial]] of Object.entries(losses)) {
    await t.test(`HTTP and console: an administrator who ${loss} is denied`, async () => {
      const user = `http ${loss}`
      await root.auth.addUser(user, 'pw')
      await root.auth.grantRole(user, 'root')
      const token = await fetchAuthToken(follower.client, user, 'pw')
      const basic = `Basic ${btoa(`${user}:pw`)}`
      // The follower caches this login.
      assert.equal(await askHttp(follower.endpoint, 'GET /KEY', { authorization: basic }), 200)
      const requests: { who: string; name: string; send: () => Promise<number> }[] = []
      for (const authorization of [token, basic])
        for (const row of rowsOf('HTTP API, with `--http-api`')) {
          if (row.name.endsWith('?watch')) continue
          // By default this read is serializable, and so exempt.
          const route = row.name === 'GET /key/KEY' ? `${row.name}?level=linearizable` : row.name
          requests.push({ ...row, send: () => askHttp(follower.endpoint, route, { authorization }) })
        }
      for (const row of rowsOf('HTTP paths'))
        requests.push({ ...row, send: () => askHttp(follower.endpoint, `GET ${row.name}`, { authorization: token }) })
      for (const row of rowsOf('Console API, under `/ui/api/`')) {
        const visitor = await ConsoleApiClient.open(follower.endpoint, { user, password: 'pw' })
        const send = () =>
          visitor.status(`api/${row.name}`, { memberId: follower.idHex }).catch((error: Error) => {
            // The end of a session can close its pending calls, without a response.
            assert.match(String(error.cause), /other side closed/)
            return 401
          })
        requests.push({ ...row, send })
      }
      follower.proxy?.hold('toTarget')
      await change(user)
      const asked = requests.filter(({ who }) => denial !== 'no right' || who !== 'any user')
      const startMs = performance.now()
      const statuses = Promise.all(
        asked.map(async ({ name, send }) => {
          const status = await send()
          // This route works without a quorum, so on a slow machine it can stop waiting for the change.
          const hasGivenUp = name === 'GET /status' && performance.now() - startMs >= catchUpMs
          return hasGivenUp ? [] : [`${name}: ${status}`]
        }),
      )
      // Each request has its own connection. These two follow them, and never wait.
      for (let i = 0; i < 2; i++) await askHttp(follower.endpoint, 'GET /version', {})
      follower.proxy?.restore()
      assert.deepEqual(
        (await statuses).flat().filter((status) => !/: 40[13]$/.test(status)),
        [],
      )
    })
  }

  await t.test('a user who has just got a role is served', async () => {
    const asked = [methods.watch, methods.range, methods.leaseKeepAlive, methods.hashKv, methods.snapshot]
    const outcomes = await askDuring('new', 'r', () => root.auth.grantRole('new', 'root'), askEach(asked))
    assert.deepEqual([...new Set(outcomes.values())], ['served'])
  })

  await t.test('the leader denies the renewal of a lease whose keys the user has lost', async () => {
    const change = () => root.auth.revokeRole('holder', 'root')
    const renew = (token: string) => ask(follower.client, methods.leaseKeepAlive, token)
    assert.equal(await askDuring('holder', 'root', change, renew), 'no right')
  })

  await t.test('a lease does not name a key that the follower has not seen yet', async () => {
    await leader.client.call(methods.leaseGrant, { id: 8n, ttl: 600 }, { metadata })
    const change = () => leader.client.call(methods.put, { key: 'payroll', lease: 8n }, { metadata })
    const list = (token: string) =>
      follower.client.call(methods.leaseTimeToLive, { id: 8n, keys: true }, { metadata: { token } })
    await assert.rejects(askDuring('curious', 'r', change, list), /permission denied/)
  })

  await t.test('renewals, Status and MemberList do not wait for the follower', async () => {
    follower.proxy?.hold('toTarget')
    await root.auth.addRole('unseen')
    for (const method of exempt) await follower.client.call(method, {} as never, { metadata })
    const renewals = follower.client.stream(methods.leaseKeepAlive, metadata)
    renewals.end({ id: 7n })
    assert.equal((await new StreamReader<LeaseKeepAliveResponse>(renewals).next()).ttl, 600)
    follower.proxy?.restore()
  })
})

test('console: the table is correct and lists every route', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--bcrypt-cost=4'] })
  await enableTestAuth(server.endpoint)
  const statuses: Readonly<Record<string, readonly number[]>> = {
    anyone: [200, 200, 200],
    'any user': [401, 200, 200],
    'the root role': [401, 403, 200],
  }
  const ask = async (name: string, login?: typeof rootLogin): Promise<number> => {
    const visitor = await ConsoleApiClient.open(server.endpoint, login)
    const { memberId } = await visitor.session()
    return visitor.status(`api/${name}`, { memberId, name: annLogin.user, password: annLogin.password })
  }
  const table = tableBelow('Console API, under `/ui/api/`')
  for (const [who, names] of table) {
    for (const name of names)
      assert.deepEqual([await ask(name), await ask(name, annLogin), await ask(name, rootLogin)], statuses[who], name)
  }
  const own = Object.values(consoleRoutes).filter((route) => !route.startsWith(consoleRoutes.gateway))
  assert.deepEqual(
    [...table.values()]
      .flat()
      .map((name) => `api/${name}`)
      .toSorted(),
    own.toSorted(),
  )
})

test('plain HTTP keys: the table is correct and lists every route', async () => {
  await using data = await temporaryDirectory()
  const args = ['--bcrypt-cost=4', '--http-api=vault,meta', '--name=1']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args })
  await enableTestAuth(server.endpoint)
  await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
  using client = new TestClient(server.endpoint)
  await root.auth.addUser('weak', 'weakpw')
  await root.auth.addUser('gone', 'gonepw')
  const gone = await fetchAuthToken(client, 'gone', 'gonepw')
  await root.auth.deleteUser('gone')
  const weak = `Basic ${Buffer.from('weak:weakpw').toString('base64')}`

  const statuses: Readonly<Record<string, readonly number[]>> = {
    'any user': [401, 200, 401],
    'users with permission on the keys': [401, 403, 401],
    'the root role': [401, 403, 401],
  }
  const table = tableBelow('HTTP API, with `--http-api`')
  for (const [who, routes] of table) {
    for (const route of routes) {
      const ask = (headers: Readonly<Record<string, string>>) => askHttp(server.endpoint, route, headers)
      const found = [await ask({}), await ask({ authorization: weak }), await ask({ authorization: gone })]
      assert.deepEqual(found, statuses[who], route)
    }
  }
  const named = new Set([...table.values()].flat().map((route) => route.replace('?watch', '')))
  const served = [vault, vault, vault, vault, meta].flatMap((dialect, i) => {
    const path = ['/key', '/key/KEY', '/status', '/join', '/KEY'][i] ?? ''
    return Object.keys(dialect.find(path) ?? {}).map((method) => `${method} ${path}`)
  })
  const asMember = (route: string): string => route.replace(/^(POST|DELETE) \/KEY$/, '$1 /ID')
  assert.deepEqual([...named].toSorted(), served.map(asMember).toSorted())
})

test('the client port rejects peer certificates and certificates from another CA', { skip: fullFormOnly }, async () => {
  await using directory = await temporaryDirectory()
  const { path } = directory
  const [clients, peers, others] = ['clients', 'peers', 'others'].map((name) => new TestCa(name))
  assert.ok(clients !== undefined && peers !== undefined && others !== undefined)
  const ca = await replaceFile(`${path}/ca.pem`, clients.cert)
  const server = await writePair(path, 'server', clients.issue({ cn: 'server', hosts: ['127.0.0.1'] }))
  const url = 'https://127.0.0.1:0'
  const tls = [
    `--cert-file=${server.cert}`,
    `--key-file=${server.key}`,
    `--trusted-ca-file=${ca}`,
    '--client-cert-auth',
  ]
  const args = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, ...tls]
  await using member = await KeelsonProcess.start({ dataDir: `${path}/data`, args })
  const read = async (authority: TestCa | undefined): Promise<Outcome | 'no connection'> => {
    const pair = authority?.issue({ cn: 'root' })
    const trust = loopbackTls(clients.cert, pair)
    using client = new TestClient(member.endpoint, trust)
    try {
      await client.get('k')
      return 'served'
    } catch (error) {
      assert.equal((error as grpc.ServiceError).code, grpc.status.UNAVAILABLE, String(error))
      return 'no connection'
    }
  }
  assert.deepEqual(await Promise.all([clients, peers, others, undefined].map(read)), [
    'served',
    'no connection',
    'no connection',
    'no connection',
  ])
})
