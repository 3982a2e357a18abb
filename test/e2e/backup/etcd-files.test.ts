/**
 * Migration from and to etcd: each side reads the other's snapshot files and data directories. Uses a real etcd and
 * etcdutl.
 */

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { Client } from '../../../src/client/index.ts'
import { PermissionType } from '../../../src/generated/authpb/auth.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { readWriter } from '../../../src/operations/archive/source.ts'
import { methods as others, TestClient } from '../../support/client.ts'
import { TestCluster } from '../../support/cluster.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { assertStartFails, KeelsonProcess } from '../../support/keelson-process.ts'
import { migrationExamples } from '../../support/migration-guide.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const run = promisify(execFile)
const methods = { ...others, ...AuthService.methods }

function missing(): string | undefined {
  const { error } = spawnSync(etcdutlProgram(), ['version'])
  return (
    etcdMissing() ??
    (error === undefined ? undefined : `no etcdutl (\`npm run tools -- etcd\` builds one): ${error.message}`)
  )
}

async function etcdutl(...args: string[]): Promise<string> {
  return (await run(etcdutlProgram(), args)).stdout
}

async function keelsonctl(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await (isFullForm ? runKeelsonctl : runInProcess)(args)
  assert.equal(status, 0, `${args.join(' ')}\n${stderr}`)
  return stdout
}

/** Returns the flags of a command in the guide's offline move, without those that name the directory and the members. */
function findMoveFlags(command: string): string[] {
  const example = migrationExamples('migration.md', 'Move offline').find((block) => block.includes(command))
  const flags = example?.match(/--[\w-]+(?: [^-\s]\S*)?/g) ?? assert.fail(`the guide has no ${command}`)
  return flags.filter((flag) => !/^--(name|data-dir|initial-)/.test(flag)).flatMap((flag) => flag.split(' '))
}

/** Writes every kind of data that a store can hold. */
async function fill(client: TestClient): Promise<void> {
  await client.call(methods.leaseGrant, { ttl: 3600, id: 77n })
  for (let i = 0; i < 30; i++) await client.put(`k/${i % 7}`, `${i}`.repeat(200))
  await client.call(methods.put, { key: 'held', value: Buffer.from('x'), lease: 77n })
  await client.call(methods.deleteRange, { key: 'k/3' })
  await client.call(methods.compact, { revision: 8, physical: true })
  await client.call(methods.roleAdd, { name: 'reader' })
  const perm = { permType: PermissionType.READ, key: 'k/', rangeEnd: 'k0' }
  await client.call(methods.roleGrantPermission, { name: 'reader', perm })
  await client.call(methods.userAdd, { name: 'ann', password: 'secret' })
  await client.call(methods.userGrantRole, { user: 'ann', role: 'reader' })
}

/** Reads back the client-visible results of `fill`. */
async function seen(client: TestClient) {
  const { kvs } = await client.call(methods.range, { key: '\0', rangeEnd: '\0' })
  const { hash, compactRevision, hashRevision } = await client.call(methods.hashKv, { revision: 0 })
  const { grantedTtl, keys } = await client.call(methods.leaseTimeToLive, { id: 77n, keys: true })
  const { perm } = await client.call(methods.roleGet, { role: 'reader' })
  const { roles } = await client.call(methods.userGet, { name: 'ann' })
  return { kvs, hash, compactRevision, hashRevision, grantedTtl, keys, perm, roles }
}

test('a Keelson snapshot is a valid etcd snapshot: etcdutl reports the same status, and etcd starts from it', async (t) => {
  const reason = missing()
  if (reason !== undefined) return t.skip(reason)
  await using folder = await temporaryDirectory()
  const file = join(folder.path, 'state.snap')
  let before: Awaited<ReturnType<typeof seen>>
  {
    await using server = await KeelsonProcess.start({ dataDir: join(folder.path, 'keelson') })
    using client = new TestClient(server.endpoint)
    await fill(client)
    before = await seen(client)
    await keelsonctl('snapshot', 'save', file, '--endpoints', server.endpoint)
  }
  for (const format of ['simple', 'json', 'table']) {
    const ours = await keelsonctl('snapshot', 'status', file, '-w', format)
    const theirs = await etcdutl('snapshot', 'status', file, '-w', format)
    assert.equal(ours, theirs)
  }
  await etcdutl('snapshot', 'restore', file, '--data-dir', join(folder.path, 'etcd'))
  await using etcd = await EtcdProcess.start(folder.path)
  using client = new TestClient(etcd.endpoint)
  assert.deepEqual(await seen(client), before)
})

test("Keelson starts from an etcd snapshot, a directory restored by etcdutl, and a stopped etcd's directory", async (t) => {
  const reason = missing()
  if (reason !== undefined) return t.skip(reason)
  await using folder = await temporaryDirectory()
  const file = join(folder.path, 'state.snap')
  let before: Awaited<ReturnType<typeof seen>>
  {
    await using etcd = await EtcdProcess.start(folder.path)
    using client = new TestClient(etcd.endpoint)
    await fill(client)
    before = await seen(client)
    await keelsonctl('snapshot', 'save', file, '--endpoints', etcd.endpoint)
    await etcd.stop()
  }
  const ours = join(folder.path, 'ours')
  const theirs = join(folder.path, 'theirs')
  await keelsonctl('snapshot', 'restore', file, '--data-dir', ours, ...findMoveFlags('keelsonctl snapshot restore'))
  await etcdutl('snapshot', 'restore', file, '--data-dir', theirs)
  for (const dataDir of [ours, theirs, join(folder.path, 'etcd')]) {
    // The second start finds Keelson's data next to etcd's.
    for (const start of isFullForm ? [1, 2] : [1]) {
      await using server = await KeelsonProcess.start({ dataDir })
      using client = new TestClient(server.endpoint)
      if (start === 1) assert.deepEqual(await seen(client), before, dataDir)
      const { header } = await client.put('start', `${start}`)
      assert.equal(header?.revision, before.hashRevision + start, dataDir)
      await server.stop()
    }
  }
  const returned = join(folder.path, 'returned')
  const imported = join(folder.path, 'etcd/member/snap/db.imported')
  const undoFlags = findMoveFlags('etcdutl snapshot restore')
  await etcdutl('snapshot', 'restore', imported, '--data-dir', join(returned, 'etcd'), ...undoFlags)
  await using etcd = await EtcdProcess.start(returned)
  using client = new TestClient(etcd.endpoint)
  assert.deepEqual(await seen(client), before)
})

test("a migration continues etcd's response header: ids, revision and term", { skip: fullFormOnly }, async (t) => {
  const reason = missing()
  if (reason !== undefined) return t.skip(reason)
  await using folder = await temporaryDirectory()
  const headerAt = async ({ endpoint }: { endpoint: string }) => {
    using client = new TestClient(endpoint)
    return (await client.put('k', 'v')).header ?? assert.fail()
  }
  const runEtcd = async () => {
    await using etcd = await EtcdProcess.start(folder.path)
    return await headerAt(etcd).finally(() => etcd.stop())
  }
  // Each start of etcd holds an election.
  await runEtcd()
  const before = await runEtcd()
  await using server = await KeelsonProcess.start({ dataDir: join(folder.path, 'etcd') })
  assert.deepEqual(await headerAt(server), { ...before, revision: before.revision + 1, raftTerm: before.raftTerm + 1 })
  assert.deepEqual(readdirSync(join(folder.path, 'etcd/member/snap')), ['db.imported'])
})

test('the data of a running etcd is not migrated', async (t) => {
  const reason = missing()
  if (reason !== undefined) return t.skip(reason)
  await using folder = await temporaryDirectory()
  await using etcd = await EtcdProcess.start(folder.path)
  using client = new TestClient(etcd.endpoint)
  await client.put('before', '1')
  await using server = KeelsonProcess.spawn({ dataDir: join(folder.path, 'etcd') })
  assert.equal((await server.ended()).code, 1)
  assert.match(server.transcript(), /etcd is still running on .*member\/snap\/db: stop it/)
  const { header } = await client.put('after', '1')
  assert.equal(header?.revision, 3)
  await etcd.stop()
  // etcd's WAL is still in place.
  await using again = await EtcdProcess.start(folder.path)
  using reader = new TestClient(again.endpoint)
  assert.equal((await reader.call(methods.range, { key: 'a', rangeEnd: 'c' })).kvs.length, 2)
})

test('three directories restored by etcdutl from one snapshot form one cluster', { skip: fullFormOnly }, async (t) => {
  const reason = missing()
  if (reason !== undefined) return t.skip(reason)
  await using folder = await temporaryDirectory()
  const file = join(folder.path, 'state.snap')
  let before: Awaited<ReturnType<typeof seen>>
  {
    await using etcd = await EtcdProcess.start(folder.path)
    using client = new TestClient(etcd.endpoint)
    await fill(client)
    before = await seen(client)
    await keelsonctl('snapshot', 'save', file, '--endpoints', etcd.endpoint)
  }
  await using cluster = await TestCluster.create()
  const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')
  for (const { name, dataDir, peerUrl } of cluster.members) {
    const identity = ['--name', name, '--initial-advertise-peer-urls', peerUrl, '--initial-cluster', initialCluster]
    await etcdutl('snapshot', 'restore', file, '--data-dir', dataDir, ...identity)
  }
  await cluster.startAll()
  for (const { client } of cluster.members) assert.deepEqual(await seen(client), before)
  await cluster.member(2).client.put('new', 'x')
  await cluster.assertConsistent()
  const origins = new Set<string>()
  for (const { endpoint } of cluster.members) {
    await using client = new Client({ endpoints: endpoint, requestTimeoutMs: 60_000 })
    const { origin } = await readWriter(client)
    origins.add(`${origin?.kind} ${origin?.id}`)
  }
  assert.match([...origins].join(), /^restored \w+$/)
})

test('data from one member of a larger cluster, or from a killed etcd, is rejected with a remedy and left unchanged', async (t) => {
  const reason = missing()
  if (reason !== undefined) return t.skip(reason)
  await using folder = await temporaryDirectory()
  const dataDir = join(folder.path, 'etcd')
  {
    // By default, etcd commits its database every 100 ms. With this interval, the write is only in its WAL at the kill.
    await using etcd = await EtcdProcess.start(folder.path, ['--backend-batch-interval=1h'])
    using client = new TestClient(etcd.endpoint)
    await client.put('k', 'v')
  }
  await assertStartFails(KeelsonProcess.start({ dataDir }), /etcd was not shut down cleanly: its log ends at index \d+/)
  {
    await using etcd = await EtcdProcess.start(folder.path)
    using client = new TestClient(etcd.endpoint)
    assert.equal(String(await client.get('k')), 'v')
    await client.call(methods.memberAdd, { peerUrls: ['http://127.0.0.1:1'], isLearner: true })
    await etcd.stop()
  }
  await assertStartFails(
    KeelsonProcess.start({ dataDir }),
    /one of 2 members of a running etcd cluster: save a snapshot/,
  )
  await using etcd = await EtcdProcess.start(folder.path)
  using client = new TestClient(etcd.endpoint)
  assert.equal(String(await client.get('k')), 'v')
})
