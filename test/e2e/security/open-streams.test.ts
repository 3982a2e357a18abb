/** A stream ends with its access on every interface, and real clients resume. `open-streams.test.ts` of the member has the rule's cases. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as grpc from '@grpc/grpc-js'
import { Etcd3 } from 'etcd3'
import { WebSocket } from 'ws'
import { Client } from '../../../src/client/index.ts'
import type { MethodDefinition } from '../../../src/generated/runtime/service.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { errorTable } from '../../../src/rules/errors.ts'
import { methods, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { withDeadline } from '../../support/deadline.ts'
import { etcdctlMissing, etcdctlStream } from '../../support/etcdctl.ts'
import { eventually, pollUntil } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { truncateLog } from '../../support/large-store.ts'
import { startReplica } from '../../support/replica.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from './auth-setup.ts'

/** The key is also the leader of the election `ann`. */
const key = 'ann/k'
const jsonWatch = JSON.stringify({ create_request: { key: btoa(key) } })
const retryable = errorTable.AccessChanged.text
const denied = errorTable.PermissionDenied.text

/** Everything that a stream has received, including its final status. */
class Transcript {
  text = ''
  isOver = false

  has(value: string): boolean {
    return this.text.includes(value) || this.text.includes(btoa(value))
  }

  until(what: string, isDone: () => boolean): Promise<void> {
    return pollUntil(what, isDone, { intervalMs: 5 })
  }

  async opened(): Promise<this> {
    await this.until('the stream responds', () => this.text !== '')
    return this
  }

  async assertEnds(name: string, status: string, secret: string): Promise<void> {
    await this.until(`${name} ends`, () => this.isOver || this.has(secret))
    assert.ok(this.text.includes(status) && !this.has(secret), `${name}: ${this.text.slice(-300)}`)
  }
}

function openGrpc(
  client: Pick<TestClient, 'grpc'>,
  method: MethodDefinition,
  request: object | readonly object[],
  token?: string,
  apiVersion?: string,
) {
  const metadata = new grpc.Metadata()
  if (apiVersion !== undefined) metadata.set('client-api-version', apiVersion)
  if (token !== undefined) metadata.set('token', token)
  const same = (bytes: Buffer): Buffer => bytes
  const stream = client.grpc.makeBidiStreamRequest(method.path, same, same, metadata)
  const transcript = new Transcript()
  stream.on('data', (bytes: Buffer) => (transcript.text += bytes.toString('latin1', 0, 1000)))
  stream.on('error', ({ details }: grpc.ServiceError) => (transcript.text += details))
  stream.on('status', () => (transcript.isOver = true))
  for (const each of [request].flat())
    stream.write((method.request as { encode(message: object): Buffer }).encode(each))
  stream.end()
  return { stream, transcript }
}

function openWatch(client: TestClient, token?: string): Promise<Transcript> {
  const request = { requestUnion: { case: 'createRequest', value: { key } } }
  return openGrpc(client, methods.watch, request, token).transcript.opened()
}

async function openHttp(url: string, token: string | undefined, body?: string): Promise<Transcript> {
  const headers = token === undefined ? {} : { authorization: token }
  const response = await fetch(url, { headers, ...(body !== undefined && { method: 'POST', body }) })
  const transcript = new Transcript()
  const read = async (): Promise<void> => {
    for await (const chunk of response.body ?? []) transcript.text += Buffer.from(chunk)
    transcript.isOver = true
  }
  read().catch(assert.ifError)
  return transcript.opened()
}

function openWebSocket(url: string, token: string | undefined): Promise<Transcript> {
  const transcript = new Transcript()
  const socket = new WebSocket(url, { headers: token === undefined ? {} : { authorization: token } })
  socket.on('open', () => socket.send(jsonWatch))
  socket.on('message', (message: Buffer) => (transcript.text += message))
  socket.on('close', () => (transcript.isOver = true))
  return transcript.opened()
}

test('streams on every interface end with their access, and clients that still have access resume', async (t) => {
  await using data = await temporaryDirectory()
  await using member = await KeelsonProcess.start({ dataDir: data.path, args: ['--bcrypt-cost=4', '--http-api=meta'] })
  await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [`--endpoints=${member.endpoint}`])
  await using root = new Client({ endpoints: [member.endpoint], credentials: rootLogin })
  using direct = new TestClient(member.endpoint)
  using proxied = new TestClient(proxy.endpoint)
  const observe = (client: TestClient, token?: string) =>
    openGrpc(client, ElectionService.methods.observe, { name: 'ann' }, token).transcript.opened()
  const openAll = async (token?: string): Promise<[string, Transcript][]> =>
    Object.entries({
      watch: await openWatch(direct, token),
      observer: await observe(direct, token),
      gateway: await openHttp(`http://${member.endpoint}/v3/watch`, token, jsonWatch),
      webSocket: await openWebSocket(`ws://${member.endpoint}/v3/watch`, token),
      events: await openHttp(`http://${member.endpoint}/${key}?watch`, token),
      proxiedObserver: await observe(proxied, token),
      proxiedWatch: await openWatch(proxied, token),
    })
  const values: string[] = []
  /** Values are padded, so that their base64 is the same wherever it occurs. */
  const put = async (): Promise<string> => {
    const value = `value-${values.length}.`.padEnd(12, '.')
    values.push(value)
    await root.kv.put(key, value)
    return value
  }
  await put()

  // These clients log in as the chart's guide asks, before authentication is enabled. They never lose their access.
  const resumers = [member, proxy].map(({ endpoint }) => {
    const client = new Client({ endpoints: [endpoint], credentials: annLogin })
    const batches = client.watch(key, { startRevision: 1 })[Symbol.asyncIterator]()
    const flags = ['--user=ann:annpw', '--dial-timeout=60s', '--command-timeout=60s']
    const etcdctl = etcdctlMissing() ? undefined : etcdctlStream(endpoint, [...flags, 'watch', key, '--rev=1'])
    t.after(() => Promise.all([client[Symbol.asyncDispose](), etcdctl?.stop()]))
    return { batches, etcdctl }
  })
  let resumed = 0
  const assertResumed = async (): Promise<void> => {
    const expected = values.slice(resumed)
    resumed = values.length
    for (const { batches, etcdctl } of resumers) {
      const found: string[] = []
      while (found.length < expected.length)
        for (const { kv } of (await withDeadline('the client resumes', batches.next())).value.events)
          found.push(String(kv.value))
      assert.deepEqual(found, expected)
      const lines = expected.flatMap((value) => ['PUT', key, value])
      if (etcdctl !== undefined) assert.deepEqual(await etcdctl.take(lines.length), lines)
    }
  }
  await assertResumed()

  await t.test('authentication is enabled', async () => {
    const streams = await openAll()
    await enableTestAuth(member.endpoint)
    const secret = await put()
    for (const [name, stream] of streams)
      await stream.assertEnds(name, name === 'proxiedWatch' ? errorTable.UserEmpty.text : retryable, secret)
    await assertResumed()
  })

  const changes: Readonly<Record<string, readonly [(user: string) => Promise<unknown>, string, string]>> = {
    'loses a role': [(user) => root.auth.revokeRole(user, 'r'), retryable, retryable],
    'gets a new password': [(user) => root.auth.changePassword(user, 'new'), retryable, 'invalid auth token'],
    'is deleted': [(user) => root.auth.deleteUser(user), denied, denied],
  }
  for (const [user, [change, status, proxiedStatus]] of Object.entries(changes)) {
    await t.test(`the user ${user}`, async () => {
      await root.auth.addUser(user, 'old')
      await root.auth.grantRole(user, 'r')
      await root.auth.grantPermission('r', 'read', 'other')
      const streams = await openAll(await fetchAuthToken(direct, user, 'old'))
      await root.auth.revokePermission('r', 'other')
      const permitted = await put()
      for (const [name, stream] of streams) await stream.until(`${name} continues`, () => stream.has(permitted))
      await change(user)
      const secret = await put()
      for (const [name, stream] of streams)
        await stream.assertEnds(name, name === 'proxiedWatch' ? proxiedStatus : status, secret)
    })
  }

  await t.test('setting the same password ends no stream', async () => {
    const user = 'keeps a password'
    await root.auth.addUser(user, 'same')
    await root.auth.grantRole(user, 'r')
    const streams = await openAll(await fetchAuthToken(direct, user, 'same'))
    await root.auth.changePassword(user, 'same')
    const value = await put()
    for (const [name, stream] of streams) await stream.until(`${name} continues`, () => stream.has(value))
    await root.auth.deleteUser(user)
    const secret = await put()
    for (const [name, stream] of streams) await stream.assertEnds(name, denied, secret)
  })

  await t.test('the watches of real clients continue after their password is set again', async () => {
    await root.auth.changePassword(annLogin.user, annLogin.password)
    await put()
    await assertResumed()
  })

  await t.test('a stream that loses one of two ranges keeps the other watch', async () => {
    const first = values[0] ?? ''
    for (const client of [direct, proxied]) {
      await root.kv.put('other', 'public')
      await root.auth.grantPermission('r', 'read', 'other')
      const token = await fetchAuthToken(direct, annLogin.user, annLogin.password)
      const requests = ['other', key].map((each) => ({
        requestUnion: { case: 'createRequest', value: { key: each, startRevision: 1 } },
      }))
      const { transcript } = openGrpc(client, methods.watch, requests, token)
      await transcript.until('both watches get their history', () => transcript.has(first) && transcript.has('public'))
      // This invalidates the token, as an expiry would, so the proxy cannot reopen a watch.
      await root.auth.changePassword(annLogin.user, annLogin.password)
      await root.auth.revokePermission('r', 'other')
      const secret = `secret-${values.length}`
      await root.kv.put('other', secret)
      await transcript.until('one watch is canceled', () => transcript.has(denied) || transcript.isOver)
      const value = await put()
      await transcript.until('the other continues', () => transcript.has(value) || transcript.isOver)
      assert.ok(!transcript.isOver && !transcript.has(secret), transcript.text)
    }
  })

  await t.test("Go's client is asked once to log in again for a watch whose token is outdated", async () => {
    const token = await fetchAuthToken(direct, annLogin.user, annLogin.password)
    await root.auth.changePassword(annLogin.user, annLogin.password)
    for (const { endpoint } of [member, proxy]) {
      const options = { 'grpc.primary_user_agent': 'grpc-go/1.70', 'grpc.use_local_subchannel_pool': 1 }
      const client = new grpc.Client(endpoint, grpc.credentials.createInsecure(), options)
      t.after(() => client.close())
      for (const status of [retryable, errorTable.InvalidAuthToken.text]) {
        const request = { requestUnion: { case: 'createRequest', value: { key } } }
        const { transcript } = openGrpc({ grpc: client }, methods.watch, request, token, '3.6')
        assert.ok((await transcript.opened()).has(status), transcript.text)
      }
    }
  })

  await t.test('etcd3 loses the watch whose permission is revoked, and resumes the next one', async () => {
    for (const { endpoint } of [member, proxy]) {
      await root.auth.grantPermission('r', 'read', 'other')
      const client = new Etcd3({ hosts: endpoint, auth: { username: annLogin.user, password: annLogin.password } })
      t.after(() => client.close())
      const transcript = new Transcript()
      const lost = await client.watch().key('other').create()
      const kept = await client.watch().key(key).create()
      lost.on('error', ({ message }) => (transcript.text += message))
      kept.on('put', ({ value }) => (transcript.text += value))
      await root.auth.revokePermission('r', 'other')
      const during = await put()
      await transcript.until('one watch fails', () => transcript.has(denied))
      const after = await put()
      await transcript.until('the other resumes', () => transcript.has(during) && transcript.has(after))
      await kept.cancel()
    }
  })

  await t.test('a streamed range outlives the loss of another range, but not of its own', async () => {
    for (let i = 0; i < 24; i++) await root.kv.put(`large/${i}`, Buffer.alloc(1_000_000))
    for (const lost of ['other', 'large/']) {
      for (const prefix of ['other', 'large/']) await root.auth.grantPermission('r', 'read', prefix, { prefix: true })
      const token = await fetchAuthToken(direct, annLogin.user, annLogin.password)
      const { stream, transcript } = openGrpc(direct, methods.rangeStream, { key: 'large/', rangeEnd: 'large0' }, token)
      stream.once('data', () => stream.pause())
      await transcript.opened()
      await root.auth.revokePermission('r', lost, { prefix: true })
      stream.resume()
      await transcript.until('the range ends', () => transcript.has('large/9') || transcript.has(retryable))
      assert.equal(transcript.has('large/9'), lost === 'other')
    }
  })
})

test('a change that arrives in a snapshot ends a watch before its events, and leaves the others alone', async (t) => {
  const args = ['--bcrypt-cost=4', '--snapshot-count=20', '--snapshot-catchup-entries=5']
  await using cluster = await startCluster({ args, proxied: true })
  const leader = await cluster.leader()
  const [follower = leader] = await cluster.followers()
  await enableTestAuth(leader.endpoint)
  await using root = new Client({ endpoints: [leader.endpoint], credentials: rootLogin })
  const token = await fetchAuthToken(leader.client, rootLogin.user, rootLogin.password)
  const ofRoot = await openWatch(follower.client, token)
  const ofAnn = await openWatch(follower.client, await fetchAuthToken(leader.client, annLogin.user, annLogin.password))
  follower.proxy?.cut()
  await root.auth.revokeRole('ann', 'r')
  await root.kv.put(key, 'secret')
  await truncateLog(leader, { token })
  follower.proxy?.restore()
  await follower.running.waitForLine(({ msg }) => msg === 'applied database snapshot')
  await ofAnn.assertEnds('the watch', retryable, 'secret')
  await ofRoot.until("root's watch continues", () => ofRoot.has('secret'))

  await t.test('watches, snapshots and hashes still work without a quorum', async () => {
    const own = await eventually('root logs in', () => fetchAuthToken(follower.client, 'root', rootLogin.password))
    for (const member of cluster.running) if (member !== follower) await member.kill()
    const snapshot = openGrpc(follower.client, methods.snapshot, {}, own).transcript
    const watch = await openWatch(follower.client, own)
    await follower.client.call(methods.hashKv, {}, { metadata: { token: own } })
    await snapshot.until('the snapshot ends', () => snapshot.isOver)
    for (const { text } of [watch, snapshot]) assert.doesNotMatch(text, /etcdserver: |keelson: /)
    assert.equal(watch.isOver, false)
  })
})

test('a watch at a standby ends once the standby has copied the change', { skip: fullFormOnly }, async () => {
  await using source = await startCluster({ members: 1, args: ['--bcrypt-cost=4'] })
  await enableTestAuth(source.member(0).endpoint)
  await using root = new Client({ endpoints: source.endpoints, credentials: rootLogin })
  await using standby = await startReplica([source.member(0).clientUrl], { args: ['--follow-user=root:rootpw'] })
  const { client } = standby.member(0)
  const token = await eventually('ann logs in', () => fetchAuthToken(client, annLogin.user, annLogin.password))
  const watch = await openWatch(client, token)
  await root.auth.addRole('unrelated')
  await standby.member(0).running.waitForLine((line) => line['auth-revision'] === 8)
  await root.kv.put(key, 'public')
  await watch.until('the watch continues', () => watch.has('public'))
  await root.auth.revokeRole('ann', 'r')
  await watch.assertEnds('the watch', retryable, 'secret')
})
