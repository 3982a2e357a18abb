/** A release that follows a real etcd with mutual TLS and authentication, is scaled, and is promoted. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const skip = skipLong || (etcdMissing() ?? false)
const release = new ChartRelease(skip)
const credentials = { user: 'root', password: 'password-of-the-source' }
const options = { credentials, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }

/** The address at which pods reach this machine, which follows the API server's address (see plane/README.md). */
async function findHostAddress(): Promise<string> {
  const serviceIp = at<string>(await release.plane.json('service', 'kubernetes'), 'spec', 'clusterIP')
  const [a, b, c] = serviceIp.split('.').map(Number)
  return `${a}.${b}.${(c ?? 0) - 32}.2`
}

test('a release follows etcd while it is scaled, and is then promoted', { skip }, async () => {
  const { plane } = release
  await using data = await temporaryDirectory()
  const host = await findHostAddress()
  const url = `https://${host}:${(await freePorts(1))[0]}`
  const ca = new TestCa('etcd')
  const caFile = await replaceFile(`${data.path}/ca.crt`, ca.cert)
  const server = await writePair(data.path, 'server', ca.issue({ cn: 'etcd', hosts: [host] }))
  const { cert, key } = ca.issue({ cn: 'replica' })
  await using _source = await EtcdProcess.start(data.path, [
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, '--bcrypt-cost=4'],
    ...[`--cert-file=${server.cert}`, `--key-file=${server.key}`, `--trusted-ca-file=${caFile}`],
  ])
  const tls = { ca: Buffer.from(ca.cert), cert: Buffer.from(cert), key: Buffer.from(key) }
  await using source = new Client({ ...options, endpoints: url, tls })
  await source.auth.addUser(credentials.user, credentials.password)
  await source.auth.grantRole('root', 'root')
  await source.auth.enable()
  await source.kv.put('base', 'yes')

  const secret = {
    'ca.crt': ca.cert,
    'tls.crt': cert,
    'tls.key': key,
    username: 'root',
    password: credentials.password,
  }
  const literals = Object.entries(secret).map(([name, value]) => `--from-literal=${name}=${value}`)
  await plane.kubectl('create', 'secret', 'generic', 'etcd', ...literals)
  const notes = await release.install(
    'replicaCount=1',
    `follow.endpoints={${url}}`,
    'follow.tlsSecret=etcd',
    'follow.authSecret=etcd',
  )
  assert.match(notes, /kubectl keelson .* replica promote/)
  await plane.settled(1)
  const endpoint = await release.endpoint()
  await using replica = new Client({ ...options, endpoints: endpoint })
  assert.equal(await eventually('the base is served', () => replica.get('base')), 'yes')
  assert.ok(!(await plane.kubectl('logs', 'keelson-0')).includes(credentials.password), 'the password is logged')

  for (const replicas of [3, 5, 3]) {
    await plane.scale(replicas)
    await source.kv.put('at-source', `${replicas}`)
    await plane.settled(replicas, 240_000)
    await eventually('a write through the replica', () => replica.kv.put('at-replica', `${replicas}`))
    assert.deepEqual([await replica.get('at-source'), await source.get('at-replica')], [`${replicas}`, `${replicas}`])
  }

  await eventually(
    'the promotion',
    async () => {
      const login = `--user=root:${credentials.password}`
      const { status, stderr } = await runKeelsonctl([`--endpoints=${endpoint}`, login, 'replica', 'promote'])
      assert.equal(status, 0, stderr)
      return true
    },
    60_000,
  )
  await assert.rejects(source.kv.put('late', 'no'), /corrupt/)
  await replica.kv.put('promoted', 'yes')

  await release.upgrade('--set-json=follow.endpoints=[]', 'minReadySeconds=0')
  await release.rolledOut()
  assert.equal(await eventually('a read after the rollout', () => replica.get('promoted')), 'yes')
  await assert.rejects(release.upgrade(`follow.endpoints={${url}}`), /only a new cluster can start to follow/)
})
