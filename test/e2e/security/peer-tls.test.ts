/** TLS between members, with real processes that each have their own certificate files. */

import assert from 'node:assert/strict'
import { get } from 'node:https'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { LifecycleClient } from '../../../src/consensus/peer/lifecycle-client.ts'
import { PeerClient } from '../../../src/consensus/peer/peer-client.ts'
import { realClock } from '../../../src/platform/io/clock.ts'
import { dialTlsOptions } from '../../../src/platform/tls/connect.ts'
import { type IssueOptions, type Pair, replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess, type LogLine } from '../../support/keelson-process.ts'
import { runCommand } from '../../support/run-command.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const host = '127.0.0.1'
const keelsonctl = fileURLToPath(new URL('../../../dist/cli/keelsonctl.js', import.meta.url))

/** Returns options for a cluster of `count` members with https peer URLs. */
async function optionsOf(path: string, count: number, rules: (name: string) => readonly string[]) {
  const ports = await freePorts(count)
  const members = ports.map((port, i) => ({ name: `m${i + 1}`, url: `https://${host}:${port}` }))
  const initialCluster = members.map(({ name, url }) => `${name}=${url}`).join(',')
  return members.map(({ name, url }) => ({
    dataDir: join(path, name),
    args: [
      `--name=${name}`,
      `--listen-peer-urls=${url}`,
      `--initial-advertise-peer-urls=${url}`,
      `--initial-cluster=${initialCluster}`,
      ...rules(name),
    ],
  }))
}

function rejection(server: KeelsonProcess, error: RegExp): Promise<LogLine> {
  return server.waitForLine(
    ({ msg, error: text }) => msg === 'rejected connection on peer endpoint' && error.test(String(text)),
  )
}

test('peer mutual TLS: a member with a rejected certificate connects as soon as its files are replaced', async () => {
  await using directory = await temporaryDirectory()
  const { path } = directory
  const authority = new TestCa('authority')
  const ca = await replaceFile(join(path, 'ca.pem'), authority.cert)
  const good: IssueOptions = { cn: 'member', hosts: [host] }
  for (const name of ['m1', 'm2']) await writePair(path, name, authority.issue(good))
  const stranger = new TestCa('another authority')
  await writePair(path, 'm3', stranger.issue(good))
  const [first, second, third] = await optionsOf(path, 3, (name) => [
    `--peer-cert-file=${join(path, `${name}.pem`)}`,
    `--peer-key-file=${join(path, `${name}-key.pem`)}`,
    `--peer-trusted-ca-file=${ca}`,
    '--peer-client-cert-auth',
    '--peer-cert-allowed-cn=member',
  ])
  assert.ok(first !== undefined && second !== undefined && third !== undefined)
  const starting = [first, second].map((options) => KeelsonProcess.start(options))
  await using m1 = await (starting[0] ?? assert.fail())
  await using m2 = await (starting[1] ?? assert.fail())
  using client = new TestClient(m1.endpoint)
  using other = new TestClient(m2.endpoint)
  await client.put('k', '1')
  assert.equal(String(await other.get('k')), '1')

  await using m3 = KeelsonProcess.spawn(third)
  const untrusted = await rejection(m1, /certificate signed by unknown authority/)
  assert.match(String(untrusted['remote-addr']), /^127\.0\.0\.1:\d+$/)

  await writePair(path, 'm3', authority.issue({ cn: 'somebody', hosts: [host] }))
  await rejection(m1, /^client certificate authentication failed$/)
  await writePair(path, 'm3', authority.issue({ cn: 'member', hosts: ['10.1.2.3'] }))
  await rejection(m1, /^x509: certificate is valid for 10\.1\.2\.3, not 127\.0\.0\.1$/)
  assert.ok(!m3.lines.some(({ msg }) => msg === 'ready to serve client requests'))

  await writePair(path, 'm3', authority.issue(good))
  const { bound } = await m3.waitForLine(({ msg }) => msg === 'now serving client')
  using last = new TestClient(String(bound))
  await client.put('k', '2')
  assert.equal(String(await last.get('k')), '2')

  // Existing connections survive a file change. New connections use the new files.
  for (const name of ['m1', 'm2', 'm3']) await writePair(path, name, authority.issue(good))
  await m2.kill()
  await eventually('m1 and m3 accept writes without m2', async () => {
    await client.put('k', '3')
    return true
  })
  await using again = await KeelsonProcess.start(second)
  using restarted = new TestClient(again.endpoint)
  assert.equal(String(await restarted.get('k')), '3')
})

test('--peer-auto-tls: members communicate with self-signed certificates', { skip: fullFormOnly }, async () => {
  await using directory = await temporaryDirectory()
  const [first, second] = await optionsOf(directory.path, 2, () => ['--peer-auto-tls'])
  assert.ok(first !== undefined && second !== undefined)
  const starting = [first, second].map((options) => KeelsonProcess.start(options))
  await using m1 = await (starting[0] ?? assert.fail())
  await using m2 = await (starting[1] ?? assert.fail())
  using client = new TestClient(m1.endpoint)
  using other = new TestClient(m2.endpoint)
  await client.put('k', 'v')
  assert.equal(String(await other.get('k')), 'v')
})

test('doctor warns of a CA that clients and peers share, unless the peer port accepts only its own key', {
  skip: fullFormOnly,
}, async () => {
  await using directory = await temporaryDirectory()
  const { path } = directory
  const authority = new TestCa('company')
  const ca = await replaceFile(join(path, 'ca.pem'), authority.cert)
  const names: IssueOptions = { cn: 'member', hosts: [host] }
  const member = authority.issue(names)
  const shop = authority.issue(names)
  await writePair(path, 'member', member)
  const files = (prefix: string) => [
    `--${prefix}cert-file=${join(path, 'member.pem')}`,
    `--${prefix}key-file=${join(path, 'member-key.pem')}`,
  ]
  const [clientPort] = await freePorts(1)
  const url = `https://${host}:${clientPort}`
  const [options = assert.fail()] = await optionsOf(path, 1, () => [
    ...files(''),
    ...files('peer-'),
    `--peer-trusted-ca-file=${ca}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
  ])
  const peerUrl = options.args.find((word) => word.startsWith('--listen-peer-urls='))?.split('=')[1]
  const status = ({ cert, key }: Pair) =>
    new Promise((resolve) => {
      const request = get(`${peerUrl}/members`, { ca: authority.cert, cert, key, agent: false }, (response) =>
        resolve(response.resume().statusCode),
      )
      request.on('error', () => resolve('rejected'))
    })
  for (const [flags, isOpen] of [
    [[], true],
    [['--peer-require-same-key'], false],
  ] as const) {
    await using server = await KeelsonProcess.start({ ...options, args: [...options.args, ...flags] })
    assert.deepEqual([await status(member), await status(shop)], [200, isOpen ? 200 : 'rejected'])
    const { stdout } = await runCommand(process.execPath, [
      keelsonctl,
      `--endpoints=${url}`,
      `--cacert=${ca}`,
      'doctor',
    ])
    assert.equal(/WARNING +shared-ca/.test(stdout), isOpen, stdout)
    if (!isOpen) await rejection(server, /"member" has another key/)
  }
})

test('while peer TLS is switched off, a pod without the secret gets a restart permit with its certificate', async (t) => {
  await using directory = await temporaryDirectory()
  const { path } = directory
  const authority = new TestCa('authority')
  const pair = authority.issue({ cn: 'member', hosts: [host] })
  await writePair(path, 'member', pair)
  const [port] = await freePorts(1)
  const plain = `http://${host}:${port}`
  const secure = `https://${host}:${port}`
  await using _pod = KeelsonProcess.spawn({
    dataDir: join(path, 'data'),
    args: [
      ...[
        '--name=k-0',
        '--membership=managed',
        `--listen-peer-urls=${plain},${secure}`,
        `--initial-advertise-peer-urls=${plain}`,
      ],
      ...[`--peer-cert-file=${join(path, 'member.pem')}`, `--peer-key-file=${join(path, 'member-key.pem')}`],
      `--peer-trusted-ca-file=${await replaceFile(join(path, 'ca.pem'), authority.cert)}`,
      `--lifecycle-secret-file=${await replaceFile(join(path, 'secret'), 'a secret of the whole cluster')}`,
    ],
  })
  const tls = { server: () => ({}), client: () => dialTlsOptions({ ...pair, ca: authority.cert }) }
  const client = new PeerClient({ clock: realClock, tls })
  t.after(() => client.close())
  const caller = (secret?: Buffer) =>
    new LifecycleClient({ client, signing: { secret, wallMs: Date.now }, timeoutMs: 10_000 })
  const controller = caller(Buffer.from('a secret of the whole cluster'))
  const oldPod = caller()
  const { volumeId } = await eventually('the pod responds', () => controller.status(plain))
  await controller.permit(plain, volumeId, 'token')
  const { leader } = await eventually('the pod leads', () => controller.members(plain))

  assert.equal((await oldPod.leave(secure, leader)).granted, true)
  await assert.rejects(oldPod.leave(plain, leader), { reason: 'NotAuthorized' })
  await assert.rejects(oldPod.members(secure), { reason: 'NotAuthorized' })
})
