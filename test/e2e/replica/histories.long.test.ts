/**
 * Random histories through a whole move: Keelson follows a source, is promoted, feeds a new etcd, and is demoted. After
 * each stage both clusters must have the same HashKV, leases, users and roles.
 *
 * `SEED=7 REPLICA_STEPS=5000 npm test -- test/e2e/replica/histories.long.test.ts` runs other and longer histories.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { test } from 'node:test'
import { readTlsFiles } from '../../../src/client/endpoint.ts'
import { Client } from '../../../src/client/index.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { fingerprintCluster } from '../../support/archive.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { startCluster } from '../../support/cluster.ts'
import { EtcdCluster, releaseMissing, startEtcdCluster } from '../../support/etcd-cluster.ts'
import type { EtcdRelease } from '../../support/etcd-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { demote, feedNewEtcd, promote } from '../../support/move.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { expireLease, type Pair, putMany, reuseLease, runHistory } from './history.ts'

const seed = Number(process.env['SEED'] ?? 1)
const stepsPerStage = Number(process.env['REPLICA_STEPS'] ?? 120)

interface Scenario {
  readonly source: EtcdRelease | 'Keelson'
  readonly target: EtcdRelease
  readonly base: 'empty' | 'small' | 'large'
  readonly security: 'none' | 'users' | 'client certificates'
}

const scenarios: readonly Scenario[] = [
  { source: '3.5', target: '3.5', base: 'small', security: 'users' },
  { source: '3.5', target: '3.6', base: 'large', security: 'none' },
  { source: '3.6', target: '3.6', base: 'empty', security: 'client certificates' },
  { source: '3.7', target: '3.7', base: 'large', security: 'users' },
  { source: 'Keelson', target: '3.7', base: 'small', security: 'users' },
]

const root = { user: 'root', password: 'rootpw' }
const cheapPasswords = '--bcrypt-cost=4'
/** A busy machine can exceed the default timeouts, for example when a replica hashes the large base. */
const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }

/** The settings of etcd, of the replica and of the test's clients. */
async function configureSecurity({ security }: Scenario, directory: string) {
  if (security !== 'client certificates') {
    const credentials = security === 'users' ? root : undefined
    const replicaArgs = credentials === undefined ? [] : [`--follow-user=${root.user}:${root.password}`]
    return { etcd: { args: [cheapPasswords] }, replicaArgs, credentials, tls: undefined }
  }
  const issuer = new TestCa('etcd')
  const ca = await replaceFile(join(directory, 'ca.pem'), issuer.cert)
  const server = await writePair(directory, 'server', issuer.issue({ hosts: ['127.0.0.1'] }))
  const client = await writePair(directory, 'client', issuer.issue({ cn: 'replica' }))
  const args = [
    '--client-cert-auth',
    `--trusted-ca-file=${ca}`,
    `--cert-file=${server.cert}`,
    `--key-file=${server.key}`,
  ]
  return {
    etcd: { scheme: 'https' as const, args: [...args, cheapPasswords] },
    replicaArgs: [`--follow-cacert=${ca}`, `--follow-cert=${client.cert}`, `--follow-key=${client.key}`],
    credentials: undefined,
    tls: readTlsFiles({ ca, ...client }),
  }
}

async function enableAuth(endpoints: readonly string[]): Promise<void> {
  await using client = new Client({ endpoints, ...timeouts })
  await client.auth.addUser(root.user, root.password)
  await client.auth.grantRole(root.user, 'root')
  await client.auth.enable()
}

async function readState(client: Client) {
  const { auth } = client
  const fingerprint = await fingerprintCluster(client)
  // For a revision that was just compacted, the fingerprint's hash depends on whether the server has restarted since.
  const { hash, compactRevision } = await client.maintenance.hashKv()
  const grants = await Promise.all(fingerprint.users.map((user) => auth.rolesOf(user)))
  const roles = await Promise.all((await auth.roles()).map(async (role) => [role, await auth.permissionsOf(role)]))
  const logIn = (name: string) => client.call(AuthService.methods.authenticate, { name, password: 'password' })
  const logins = (await Promise.allSettled(fingerprint.users.map(logIn))).map(({ status }) => status)
  return { ...fingerprint, hash, compactRevision, grants, roles, logins, auth: await auth.status() }
}

async function assertSameState(stage: string, keelson: Client, other: Client): Promise<void> {
  const stopReason = await eventually(
    `the clusters are equal ${stage}`,
    async () => {
      const { stopReason, error } = await replicaCalls(keelson).status()
      if (stopReason !== '') return stopReason
      assert.deepEqual({ ...(await readState(keelson)), error }, { ...(await readState(other)), error: '' })
      return ''
    },
    60_000,
  )
  assert.equal(stopReason, '', stage)
}

for (const [number, scenario] of scenarios.entries()) {
  const { source: from, target: to, base, security } = scenario
  const skip = (from === 'Keelson' ? undefined : releaseMissing(from)) ?? releaseMissing(to) ?? false
  test(`from ${from} to a replica and back to ${to} (base: ${base}, security: ${security}, SEED=${seed})`, {
    skip,
  }, async (t) => {
    let nextSeed = 1_000 * seed + 100 * number
    const change = (pair: Pair) => runHistory(pair, nextSeed++, stepsPerStage)
    const { etcd, replicaArgs, credentials, tls } = await configureSecurity(scenario, testDirectory(t))

    await using sourceCluster = await (from === 'Keelson'
      ? startCluster({ members: 1, args: [cheapPasswords] })
      : startEtcdCluster({ ...etcd, release: from, members: 1 }))
    const urls = 'urls' in sourceCluster ? sourceCluster.urls : sourceCluster.endpoints.map((at) => `http://${at}`)
    if (credentials !== undefined) await enableAuth(urls)
    await using source = new Client({ endpoints: urls, credentials, tls, ...timeouts })
    if (base !== 'empty') await change({ writable: [source], usersAt: source })
    if (base === 'large') for (let i = 0; i < 30; i++) await putMany(source, `base/${i}/`, 1_000, randomBytes(1_000))

    await using cluster = await startReplica(urls, { args: [...replicaArgs, cheapPasswords] })
    await using keelson = new Client({ endpoints: cluster.endpoints, credentials, ...timeouts })
    await assertSameState('after loading the base', keelson, source)
    await Promise.all([change({ writable: [source, keelson], copy: keelson, usersAt: source }), expireLease(source, 2)])
    // This revision is larger than a request may be, and has more events than the copy puts into one log entry.
    await keelson.kv.delete('base/1', { prefix: true })
    await assertSameState('while following', keelson, source)

    await promote(keelson)
    await assertSameState('after the promotion', keelson, source)
    await change({ writable: [keelson], usersAt: keelson })

    await using targetCluster = await EtcdCluster.create({ ...etcd, release: to, members: 1 })
    await feedNewEtcd(keelson, targetCluster)
    await using target = new Client({ endpoints: targetCluster.urls, credentials, tls, ...timeouts })
    await reuseLease(keelson, 10n, 3_000)
    await reuseLease(keelson, 11n, 6_000)
    await Promise.all([change({ writable: [keelson], copy: target }), expireLease(keelson, 5)])
    await keelson.kv.delete('base/2', { prefix: true })
    await reuseLease(keelson, 10n, 6_000)
    await reuseLease(keelson, 11n, 3_000)
    // A replica reads TTLs from its source, so its own have to be read before the demotion.
    const beforeDemotion = await readState(keelson)
    await demote(keelson)
    assert.deepEqual((await readState(target)).leases, beforeDemotion.leases)
    await assertSameState('after the demotion', keelson, target)
    await change({ writable: [keelson, target], copy: keelson, usersAt: target })
    await assertSameState('while following the target', keelson, target)
  })
}
