/** Other ways to authenticate: the common name of a client certificate, and JWTs. */

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { request as secureRequest } from 'node:https'
import { join } from 'node:path'
import { test } from 'node:test'
import type * as grpc from '@grpc/grpc-js'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { type PairFiles, replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { loopbackTls, methods, TestClient } from '../../support/client.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { enableTestAuth, fetchAuthToken } from './auth-setup.ts'

const cheap = '--bcrypt-cost=4'

async function credentials(ca: string, pair: PairFiles): Promise<grpc.ChannelCredentials> {
  return loopbackTls(ca, { cert: await readFile(pair.cert, 'utf8'), key: await readFile(pair.key, 'utf8') })
}

/** Calls the gateway with a client certificate. */
async function post(endpoint: string, path: string, ca: string, pair: PairFiles): Promise<string> {
  const tls = { ca, key: await readFile(pair.key), cert: await readFile(pair.cert), agent: false as const }
  return new Promise((resolve, reject) => {
    const sent = secureRequest(`https://${endpoint}${path}`, { method: 'POST', ...tls }, (answer) => {
      let body = ''
      answer.setEncoding('utf8').on('data', (text: string) => {
        body += text
      })
      answer.on('end', () => resolve(`${answer.statusCode} ${body.trim()}`))
    })
    sent.on('error', reject)
    sent.end('{}')
  })
}

for (const host of ['native', 'grpc-js']) {
  test(`the common name of a verified certificate identifies a user (${host})`, {
    skip: host !== 'native' && fullFormOnly,
  }, async () => {
    await using directory = await temporaryDirectory()
    const { path } = directory
    const authority = new TestCa('authority')
    const ca = await replaceFile(join(path, 'ca.pem'), authority.cert)
    const server = await writePair(path, 'server', authority.issue({ cn: 'server', hosts: ['127.0.0.1'] }))
    const issue = async (cn: string) => writePair(path, `of-${cn}`, authority.issue({ cn }))
    await using member = await KeelsonProcess.start({
      dataDir: join(path, 'data'),
      args: [
        cheap,
        `--grpc-host=${host}`,
        '--listen-client-urls=https://127.0.0.1:0',
        '--advertise-client-urls=https://127.0.0.1:0',
        `--cert-file=${server.cert}`,
        `--key-file=${server.key}`,
        `--trusted-ca-file=${ca}`,
        '--client-cert-auth',
      ],
    })
    const as = async (cn: string) => new TestClient(member.endpoint, await credentials(authority.cert, await issue(cn)))
    using root = await as('root')
    using ann = await as('ann')
    using stranger = await as('stranger')
    const options = { noPassword: true }
    await stranger.call(AuthService.methods.userAdd, { name: 'root', options })
    await stranger.call(AuthService.methods.userAdd, { name: 'ann', options })
    await stranger.call(AuthService.methods.userAdd, { name: 'bob', password: 'bobpw' })
    await stranger.call(AuthService.methods.userGrantRole, { user: 'root', role: 'root' })
    await root.call(AuthService.methods.roleAdd, { name: 'r' })
    await root.call(AuthService.methods.roleGrantPermission, { name: 'r', perm: { permType: 2, key: 'ann' } })
    await root.call(AuthService.methods.userGrantRole, { user: 'ann', role: 'r' })
    assert.match(await post(member.endpoint, '/v3/auth/status', authority.cert, await issue('ann')), /^200 /)
    await root.call(AuthService.methods.authEnable, {})

    const put = (client: TestClient, key: string, metadata: Record<string, string> = {}) =>
      client.call(methods.put, { key, value: Buffer.from('x') }, { metadata })
    await put(ann, 'ann')
    await put(root, 'other')
    await assert.rejects(put(ann, 'other'), { details: 'etcdserver: permission denied' })
    await assert.rejects(put(stranger, 'ann'), { details: 'etcdserver: permission denied' })
    await stranger.call(methods.status, {})
    await assert.rejects(put(ann, 'ann', { 'grpcgateway-accept': '*/*' }), {
      details: 'etcdserver: user name is empty',
    })
    // A token takes precedence over the certificate.
    const token = await fetchAuthToken(root, 'bob', 'bobpw')
    await assert.rejects(put(root, 'other', { token }), { details: 'etcdserver: permission denied' })
    // A gateway would act for clients under its own certificate, so the request is rejected rather than misattributed.
    const refused = await post(member.endpoint, '/v3/kv/put', authority.cert, await issue('ann'))
    assert.equal(
      refused,
      '400 CommonName of client sending a request against gateway will be ignored and not used as expected',
    )
  })
}

/** Writes a key pair and returns the file paths. */
async function jwtKeys(path: string): Promise<{ readonly pub: string; readonly priv: string }> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  return {
    pub: await replaceFile(join(path, 'jwt.pub'), publicKey.export({ type: 'spki', format: 'pem' })),
    priv: await replaceFile(join(path, 'jwt.key'), privateKey.export({ type: 'pkcs8', format: 'pem' })),
  }
}

test('JWTs: a user change makes them stale for key access, and a verify-only member cannot use them', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const { pub, priv } = await jwtKeys(data.path)
  await using signs = await KeelsonProcess.start({
    dataDir: join(data.path, 'signs'),
    args: [cheap, `--auth-token=jwt,pub-key=${pub},priv-key=${priv},sign-method=PS384,ttl=10m`],
  })
  await using checks = await KeelsonProcess.start({
    dataDir: join(data.path, 'checks'),
    args: [cheap, `--auth-token=jwt,pub-key=${pub},sign-method=PS384`],
  })
  await enableTestAuth(signs.endpoint)
  await enableTestAuth(checks.endpoint)
  using client = new TestClient(signs.endpoint)
  using checking = new TestClient(checks.endpoint)
  const metadata = { token: await fetchAuthToken(client, 'ann', 'annpw') }
  const root = { token: await fetchAuthToken(client, 'root', 'rootpw') }
  await client.call(methods.put, { key: 'ann/1' }, { metadata })
  await checking.call(methods.put, { key: 'ann/1' }, { metadata })
  await assert.rejects(fetchAuthToken(checking, 'ann', 'annpw'), {
    code: 2,
    details: 'auth: token signing attempted with verify-only key',
  })
  await client.call(AuthService.methods.roleAdd, { name: 'new' }, { metadata: root })
  const old = { code: 3, details: 'etcdserver: revision of auth store is old' }
  await assert.rejects(client.call(methods.put, { key: 'ann/1' }, { metadata }), old)
  await assert.rejects(client.call(methods.range, { key: 'ann/1' }, { metadata }), old)
  // As in etcd, root can still administer the cluster with the stale token.
  await client.call(AuthService.methods.roleAdd, { name: 'newer' }, { metadata: root })
})

test('JWTs are interchangeable between etcd and Keelson', async (t) => {
  const missing = etcdMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  const { pub, priv } = await jwtKeys(data.path)
  const args = [cheap, `--auth-token=jwt,pub-key=${pub},priv-key=${priv},sign-method=RS256`]
  await using keelson = await KeelsonProcess.start({ dataDir: join(data.path, 'keelson'), args })
  await using etcd = await EtcdProcess.start(data.path, args)
  await enableTestAuth(keelson.endpoint)
  await enableTestAuth(etcd.endpoint)
  using ours = new TestClient(keelson.endpoint)
  using theirs = new TestClient(etcd.endpoint)
  for (const [from, to] of [
    [ours, theirs],
    [theirs, ours],
  ] as const) {
    const metadata = { token: await fetchAuthToken(from, 'ann', 'annpw') }
    await to.call(methods.put, { key: 'ann/1' }, { metadata })
    await assert.rejects(to.call(methods.put, { key: 'other' }, { metadata }), { code: 7 })
  }
})

test('a member does not start with unusable JWT keys', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  const { priv } = await jwtKeys(data.path)
  await using member = KeelsonProcess.spawn({
    dataDir: join(data.path, 'data'),
    args: [`--auth-token=jwt,priv-key=${priv},sign-method=ES256`],
  })
  assert.equal((await member.ended()).code, 1)
  assert.match(member.transcript(), /key is not a valid ECDSA private key/)
})
