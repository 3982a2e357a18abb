/**
 * `keelson grpc-proxy` between real clients and a real member.
 */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { TestCa, writePair } from '../../support/certificates.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { etcdctl, etcdctlMissing, etcdctlStream } from '../../support/etcdctl.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { assertStartFails, KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** Reads one value from a metrics page. */
async function metric(url: string, name: string): Promise<number> {
  const page = await (await fetch(url)).text()
  return Number(new RegExp(`^${name} (.+)$`, 'm').exec(page)?.[1])
}

test('all services are forwarded, fifty watchers of a range share one upstream watch, and metrics show both', async () => {
  await using data = await temporaryDirectory()
  await using member = await KeelsonProcess.start({ dataDir: data.path })
  const args = [`--endpoints=${member.endpoint}`, '--advertise-client-url=proxy.test:1']
  await using proxy = await KeelsonProcess.startProxy('grpc-proxy', args)
  await using client = new Client({ endpoints: [proxy.endpoint] })
  using raw = new TestClient(proxy.endpoint)

  const watchers = Array.from({ length: 50 }, () => {
    const stream = raw.stream(methods.watch)
    stream.write({ requestUnion: { case: 'createRequest', value: { key: 'k' } } })
    return new StreamReader<WatchResponse>(stream)
  })
  for (const watcher of watchers) assert.equal((await watcher.next()).created, true)
  await client.kv.put('k', 'v')
  for (const watcher of watchers) assert.equal(String((await watcher.next()).events[0]?.kv?.value), 'v')
  assert.equal(await metric(`http://${member.endpoint}/metrics`, 'etcd_debugging_mvcc_watcher_total'), 1)
  assert.equal(await metric(`http://${proxy.endpoint}/proxy/metrics`, 'etcd_grpc_proxy_watchers_coalescing_total'), 49)
  assert.equal(await metric(`http://${proxy.endpoint}/metrics`, 'etcd_debugging_mvcc_watcher_total'), 1)

  {
    await using session = await client.session({ ttlSeconds: 5 })
    assert.equal((await client.leases.keepAliveOnce(session.leaseId)).ttlSeconds, 5)
    await using lock = await session.mutex('jobs').lock()
    assert.match(String(lock.key), /^jobs\//)
  }
  const pieces: Buffer[] = []
  for await (const piece of client.maintenance.snapshot()) pieces.push(piece)
  assert.ok(pieces.length > 0)
  const { members } = await client.cluster.list()
  assert.deepEqual(
    members.map(({ clientUrls }) => clientUrls),
    [['proxy.test:1']],
  )
  for (const path of ['/health', '/proxy/health']) {
    const response = await fetch(`http://${proxy.endpoint}${path}`)
    assert.deepEqual([response.status, await response.json()], [200, { health: 'true', reason: '' }])
  }

  await member.stop()
  const response = await fetch(`http://${proxy.endpoint}/health`)
  assert.deepEqual([response.status, ((await response.json()) as { health: string }).health], [503, 'false'])
  assert.deepEqual(await proxy.stop(), { code: 0, signal: null })
})

test('proxies with the same prefix discover each other within their namespace, and a stopped one is removed', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using member = await KeelsonProcess.start({ dataDir: data.path })
  const args = (name: string): string[] => [
    `--endpoints=${member.endpoint}`,
    '--namespace=ns/',
    '--resolver-prefix=proxies',
    '--resolver-ttl=60',
    `--advertise-client-url=${name}:1`,
  ]
  await using first = await KeelsonProcess.startProxy('grpc-proxy', args('first'))
  await using second = await KeelsonProcess.startProxy('grpc-proxy', args('second'))
  await using client = new Client({ endpoints: [first.endpoint] })
  const listed = async (): Promise<string> => {
    const { members } = await client.cluster.list()
    return members
      .flatMap(({ clientUrls }) => clientUrls)
      .sort()
      .join()
  }
  await eventually('both are listed', async () => (await listed()) === 'first:1,second:1' || undefined)
  await second.stop()
  await eventually('one is left', async () => (await listed()) === 'first:1' || undefined)
  await client.kv.put('k', 'v')
  using direct = new TestClient(member.endpoint)
  assert.equal(String(await direct.get('ns/k')), 'v')
})

test('with TLS on both sides, users keep their identity through a proxy that has none', async () => {
  await using directory = await temporaryDirectory()
  const authority = new TestCa('proxy test')
  const { path } = directory
  const server = await writePair(path, 'server', authority.issue({ hosts: ['127.0.0.1'] }))
  const named = await writePair(path, 'named', authority.issue({ cn: 'root' }))
  const ca = join(path, 'ca.pem')
  await writeFile(ca, authority.cert)
  const shown = [`--cert-file=${server.cert}`, `--key-file=${server.key}`]
  const url = 'https://127.0.0.1:0'
  await using member = await KeelsonProcess.start({
    dataDir: join(path, 'data'),
    args: [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, '--bcrypt-cost=4', ...shown],
  })
  const upstream = [`--endpoints=https://${member.endpoint}`, `--cacert=${ca}`]
  await assertStartFails(
    KeelsonProcess.startProxy('grpc-proxy', [...upstream, `--cert=${named.cert}`, `--key=${named.key}`]),
    /cert has non empty Common Name \(root\)/,
  )
  await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [...upstream, ...shown])
  const connection = { endpoints: [`https://${proxy.endpoint}`], tls: { ca: Buffer.from(authority.cert) } }
  await using admin = new Client(connection)
  await admin.auth.addUser('root', 'secret')
  await admin.auth.grantRole('root', 'root')
  await admin.auth.addUser('guest', 'guest')
  await admin.auth.enable()
  await using root = new Client({ ...connection, credentials: { user: 'root', password: 'secret' } })
  await using guest = new Client({ ...connection, credentials: { user: 'guest', password: 'guest' } })
  await root.kv.put('k', 'v')
  await assert.rejects(guest.kv.get('k'), { reason: 'PermissionDenied' })
  const watch = root.watch('k', { startRevision: 1 })
  for await (const { events } of watch) {
    assert.equal(events.length, 1)
    // Permissions are checked even though the range is already watched.
    const refused = (async () => {
      for await (const _ of guest.watch('k')) assert.fail('the guest may not read')
    })()
    await assert.rejects(refused, { reason: 'PermissionDenied' })
    break
  }
})

test("etcdctl's watch continues after a member's restart has invalidated its token", {
  skip: fullFormOnly,
}, async (t) => {
  const missing = etcdctlMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  const [port = 0] = await freePorts(1)
  await using member = await KeelsonProcess.start({ dataDir: data.path, port })
  await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [`--endpoints=${member.endpoint}`])
  await using root = new Client({ endpoints: [member.endpoint], credentials: { user: 'root', password: 'secret' } })
  await root.auth.addUser('root', 'secret')
  await root.auth.grantRole('root', 'root')
  await root.auth.enable()
  await root.kv.put('k', 'before')
  const flags = ['--user=root:secret', '--dial-timeout=60s', '--command-timeout=60s']
  const watch = etcdctlStream(proxy.endpoint, [...flags, 'watch', 'k', '--rev=1'])
  t.after(watch.stop)
  assert.deepEqual(await watch.take(3), ['PUT', 'k', 'before'])

  await member.stop()
  await using restarted = await KeelsonProcess.start({ dataDir: data.path, port })
  assert.equal((await etcdctl(restarted.endpoint, [...flags, 'put', 'k', 'after'])).status, 0)
  assert.deepEqual(await watch.take(3), ['PUT', 'k', 'after'])
})

test("conflicting flags are rejected with etcd's messages", async () => {
  const rows = [
    { args: ['--resolver-prefix=p'], want: /invalid resolver-ttl 0/ },
    {
      args: ['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'],
      want: /min version \(TLS1.3\) is greater than max/,
    },
    { args: ['--experimental-leasing-prefix=l'], want: /not supported/ },
    { args: ['--nonsense'], want: /unknown flag: --nonsense/ },
  ]
  for (const { args, want } of isFullForm ? rows : rows.slice(0, 1))
    await assertStartFails(KeelsonProcess.startProxy('grpc-proxy', args), want)
})
