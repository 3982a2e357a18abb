/** A standby of a source that is protected only by client certificates. The tests run in a network namespace of their own. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client, readTlsFiles } from '../../../src/client/index.ts'
import { ReplicaPhase } from '../../../src/generated/keelson/replica.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { type ClusterMember, startCluster, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { enterNetworkNamespace, namespaceAddress } from '../../support/network-namespace.ts'
import { replicaCalls } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { enableTestAuth, rootLogin } from '../security/auth-setup.ts'

const skip = enterNetworkNamespace()
const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const rejected = { reason: 'AnonymousOnReplica' }
const bothRemedies = /--client-cert-auth.*--follow-allow-anonymous.*Nothing was changed/

async function issueFiles(directory: string) {
  const issuer = new TestCa('source')
  const ca = await replaceFile(join(directory, 'ca.pem'), issuer.cert)
  const pair = await writePair(directory, 'pair', issuer.issue({ hosts: ['127.0.0.1', namespaceAddress] }))
  return {
    files: { ca, ...pair, client: pair },
    tls: readTlsFiles({ ca, ...pair }),
    serverFlags: [`--cert-file=${pair.cert}`, `--key-file=${pair.key}`, `--trusted-ca-file=${ca}`],
    followFlags: [`--follow-cacert=${ca}`, `--follow-cert=${pair.cert}`, `--follow-key=${pair.key}`],
  }
}

function listenEverywhere({ clientPort }: ClusterMember, schemes = ['http']): string {
  return `--listen-client-urls=${schemes.map((scheme) => `${scheme}://0.0.0.0:${clientPort}`)}`
}

function connect(host: string, { clientPort }: ClusterMember, tls?: ReturnType<typeof readTlsFiles>) {
  return new Client({ endpoints: [`${host}:${clientPort}`], tls, ...timeouts })
}

/** The two ends of this connection differ, as they do for a client on another machine, or behind a service mesh. */
async function statusFromElsewhere({ clientPort: port }: ClusterMember, path: string, body?: object) {
  const method = body === undefined ? 'GET' : 'POST'
  const sent = request({ host: namespaceAddress, localAddress: '127.0.0.1', port, path, method, agent: false })
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  response.destroy()
  return response.statusCode
}

test('a standby lends its certificate to no anonymous client beyond loopback', { skip }, async (t) => {
  const { files, tls, serverFlags, followFlags } = await issueFiles(testDirectory(t))
  await using source = await startCluster({ members: 1, tls: files, args: [`--trusted-ca-file=${files.ca}`] })
  await using atSource = connect('127.0.0.1', source.member(0), tls)
  await atSource.put('secret', 'kept')
  await using cluster = await TestCluster.create({ members: 1, args: followFlags })
  const standby = cluster.member(0)
  const features = ['--console=on', '--enable-pprof', '--http-api=vault', ...serverFlags]
  const listen = listenEverywhere(standby, ['http', 'https'])
  standby.args = [...standby.args, `--follow=${source.member(0).clientUrl}`, listen, ...features]

  await t.test('the first start is rejected, and succeeds with --follow-allow-anonymous', async () => {
    const failed = standby.spawn()
    assert.equal((await standby.ended()).code, 1)
    assert.match(failed.transcript(), bothRemedies)
    await standby.start(['--follow-allow-anonymous'])
    await using anonymous = connect(namespaceAddress, standby)
    assert.equal(await anonymous.get('secret'), 'kept')
  })

  for (const grpcHost of ['grpc-js', 'native']) {
    await t.test(
      `with data, it starts and serves only known clients (${grpcHost})`,
      {
        skip: grpcHost !== 'native' && fullFormOnly,
      },
      async () => {
        await standby.stop()
        await standby.start([`--grpc-host=${grpcHost}`])
        await using anonymous = connect(namespaceAddress, standby)
        await assert.rejects(anonymous.put('secret', 'overwritten'), rejected)
        await assert.rejects(anonymous.kv.get('secret', { serializable: true }), rejected)
        await using watch = anonymous.watch('secret', { startRevision: 1 })
        await assert.rejects(watch[Symbol.asyncIterator]().next(), rejected)
        await using local = connect('127.0.0.1', standby)
        await using certified = connect(namespaceAddress, standby, tls)
        assert.deepEqual([await local.get('secret'), await certified.get('secret')], ['kept', 'kept'])
      },
    )
  }

  await t.test('over HTTP, only health checks and metrics are open', async () => {
    for (const path of ['/key/secret', '/ui/api/snapshot', '/debug/pprof/heap'])
      assert.equal(await statusFromElsewhere(standby, path), 403, path)
    assert.equal(await statusFromElsewhere(standby, '/v3/kv/range', { key: btoa('secret') }), 403)
    assert.equal(await statusFromElsewhere(standby, '/v3/maintenance/status', {}), 403)
    for (const path of ['/livez', '/metrics']) assert.equal(await statusFromElsewhere(standby, path), 200, path)
  })

  await t.test('a process cannot join from another address', async () => {
    const joiner = await cluster.newMember([`--join=${standby.peerUrl}`])
    const peerUrl = joiner.peerUrl.replace('127.0.0.1', namespaceAddress)
    const failed = joiner.spawn([`--initial-advertise-peer-urls=${peerUrl}`])
    assert.equal((await joiner.ended()).code, 2)
    assert.match(failed.transcript(), /member add m2 --learner/)
  })

  await t.test(
    'without its source, it starts, is promoted from its own machine, and then serves everyone',
    async () => {
      await source.member(0).kill()
      await standby.stop()
      await standby.start()
      await using anonymous = connect(namespaceAddress, standby)
      await assert.rejects(anonymous.kv.get('secret', { serializable: true }), rejected)
      const endpoints = `--endpoints=${namespaceAddress}:${standby.clientPort}`
      const { status, stderr } = await runKeelsonctl([endpoints, 'replica', 'promote', '--source-lost'])
      assert.equal(status, 0, stderr)
      assert.equal(await anonymous.get('secret'), 'kept')
    },
  )
})

test('a standby of a source with authentication needs no certificates, until that is disabled', {
  skip: fullFormOnly || skip,
}, async (t) => {
  const { files, tls, followFlags } = await issueFiles(testDirectory(t))
  await using source = await TestCluster.create({ members: 1, tls: files, args: ['--bcrypt-cost=4'] })
  const primary = source.member(0)
  await primary.start([listenEverywhere(primary, ['http', 'https'])])
  await enableTestAuth(primary.endpoint)
  const login = `${rootLogin.user}:${rootLogin.password}`
  await using cluster = await TestCluster.create({ members: 1, args: [...followFlags, `--follow-user=${login}`] })
  const standby = cluster.member(0)
  await standby.start([`--follow=${primary.clientUrl}`, listenEverywhere(standby)])
  const credentials = rootLogin
  await using root = new Client({ endpoints: [`${namespaceAddress}:${standby.clientPort}`], credentials, ...timeouts })
  await root.put('k', 'v')

  await using atSource = new Client({ endpoints: [primary.clientUrl], tls, credentials, ...timeouts })
  await atSource.auth.disable()
  await using anonymous = connect(namespaceAddress, standby)
  await eventually('anonymous clients are rejected', () =>
    assert.rejects(anonymous.get('k'), rejected).then(() => true),
  )
})

test('a demotion is rejected at an open leader, and ends the anonymous streams of an open follower', {
  skip: fullFormOnly || skip,
}, async (t) => {
  const directory = testDirectory(t)
  const { files, followFlags } = await issueFiles(directory)
  await using cluster = await TestCluster.create({ members: 2, args: followFlags })
  const open = cluster.member(0)
  const closed = cluster.member(1)
  open.args = [...open.args, listenEverywhere(open)]
  await cluster.startAll()
  await using target = await TestCluster.create({ members: 1, tls: files, args: [`--trusted-ca-file=${files.ca}`] })
  const { name, dataDir, peerUrl, clientUrl } = target.member(0)
  const ctl = async (...args: string[]): Promise<void> => {
    const { status, stderr } = await runKeelsonctl([`--endpoints=${cluster.endpoints}`, ...args])
    assert.equal(status, 0, stderr)
  }
  await using local = connect('127.0.0.1', open)
  const calls = replicaCalls(local)
  await local.put('k', 'before')
  await eventually('the feed starts', () => calls.feed([clientUrl]))
  const file = join(directory, 'back.snap')
  assert.equal((await runKeelsonctl([`--endpoints=${open.endpoint}`, 'snapshot', 'save', file])).status, 0)
  const identity = [
    `--name=${name}`,
    `--initial-cluster=${name}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ]
  await ctl('snapshot', 'restore', file, `--data-dir=${dataDir}`, '--bump-revision=0', ...identity)
  await target.startAll()

  await ctl('move-leader', open.idHex)
  await assert.rejects(calls.demote(), bothRemedies)
  await using anonymous = connect(namespaceAddress, open)
  await using watch = anonymous.watch('k', { startRevision: 1 })
  const events = watch[Symbol.asyncIterator]()
  await events.next()

  await ctl('move-leader', closed.idHex)
  await eventually('the demotion', () => calls.demote())
  await calls.waitForPhase(ReplicaPhase.FOLLOWING)
  await local.put('k', 'after')
  await assert.rejects(events.next(), rejected)
  await assert.rejects(anonymous.put('k', 'anonymous'), rejected)
})
