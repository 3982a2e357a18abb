/** Recovery with what is left: a data directory, or a member without a quorum. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { damageTables, fillStore } from '../../support/large-store.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const root = '--user=root:secret'

async function ctl(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await runKeelsonctl(args)
  assert.equal(status, 0, stderr)
  return stdout + stderr
}

async function enableAuth({ client }: ClusterMember): Promise<void> {
  const { userAdd, userGrantRole, authEnable } = AuthService.methods
  for (const name of ['root', 'guest']) await client.call(userAdd, { name, password: 'secret' })
  await client.call(userGrantRole, { user: 'root', role: 'root' })
  await client.call(authEnable, {})
}

test("a directory in use gives the member's own snapshot, and damaged rows need --skip-damaged", async (t) => {
  const file = join(testDirectory(t), 'saved.db')
  await using cluster = await startCluster({ members: 1, args: ['--bcrypt-cost=4', '--enable-fast-path'] })
  const member = cluster.member(0)
  const endpoint = `--endpoints=${member.endpoint}`
  await fillStore(member)
  const { id } = await member.client.call(methods.leaseGrant, { ttl: 3600 })
  await member.client.call(methods.put, { key: 'leased', lease: id })
  await ctl(endpoint, 'quota', 'set', 'app/', '--keys=5')
  await enableAuth(member)
  await ctl(endpoint, root, 'snapshot', 'save', file)
  const hashOf = async (source: string) => (await ctl('snapshot', 'status', source)).split(', ', 3)
  assert.deepEqual(await hashOf(member.dataDir), await hashOf(file))

  await member.stop()
  await rm(file)
  await rm(join(member.dataDir, 'member/wal'), { recursive: true })
  const save = ['snapshot', 'save', '--data-dir', member.dataDir]
  const { advice } = await member.spawn().waitForLine(({ level }) => level === 'fatal')
  assert.ok(String(advice).includes(`keelsonctl ${save.join(' ')} `))
  await member.ended()
  await damageTables(member)
  const failed = await runKeelsonctl([...save, file])
  assert.deepEqual([failed.status, existsSync(file)], [1, false])
  assert.match(failed.stderr, /"large\/\d+".*--skip-damaged/s)
  assert.match(await ctl(...save, '--skip-damaged', file), /"large\/\d+".*up to revision 22 /s)
  assert.deepEqual((await hashOf(file)).slice(1), ['22', '20'])
})

test("a region's log supplies the entries that the state and the ordinary log lack", async (t) => {
  await using cluster = await startCluster({
    members: 1,
    args: ['--storage-engine=memory', '--enable-c-raft', '--c-raft-cluster=east'],
  })
  const member = cluster.member(0)
  for (const key of ['a', 'b', 'c']) await member.client.put(key, 'value')
  await member.kill()
  const wal = join(member.dataDir, 'member/wal')
  for (const name of await readdir(wal)) if (name.endsWith('.wal')) await truncate(join(wal, name))
  const output = await ctl('snapshot', 'restore', join(member.dataDir, 'member/state'), '--data-dir', testDirectory(t))
  assert.match(output, /restored snapshot .* revision 1000000004,/)
})

test('a member that restarts without a quorum serves only status, members and snapshots, with permissions', async (t) => {
  const file = join(testDirectory(t), 'saved.db')
  await using cluster = await startCluster({ members: 2, args: ['--bcrypt-cost=4'] })
  const survivor = cluster.member(0)
  const lost = cluster.member(1)
  await enableAuth(survivor)
  await lost.kill()
  await survivor.stop()
  await survivor.spawn().waitForLine(({ msg }) => String(msg).startsWith('no quorum: serving only'))
  const endpoint = `--endpoints=${survivor.endpoint}`
  assert.match(await ctl(endpoint, root, 'endpoint', 'status'), /no leader/)
  assert.match(await ctl(endpoint, root, 'member', 'list'), new RegExp(`${lost.peerUrl}.*may be outdated`, 's'))
  await ctl(endpoint, root, 'snapshot', 'save', file)
  assert.match(
    (await runKeelsonctl([endpoint, '--user=guest:secret', 'snapshot', 'save', file])).stderr,
    /permission denied/,
  )

  using raw = survivor.connect()
  await assert.rejects(raw.call(methods.status, {}), /user name is empty/)
  await assert.rejects(
    raw.call(AuthService.methods.authenticate, { name: 'root', password: 'x' }),
    /authentication failed/,
  )
  await assert.rejects(raw.call(methods.range, { key: 'k', serializable: true }), /no quorum since its start/)
  await assert.rejects(raw.put('k', 'v'), /there is no connection available/)
  for (const path of ['/health?serializable=true', '/livez', '/ui/api/session'])
    assert.equal((await fetch(survivor.clientUrl + path)).status, 200)
  for (const path of ['/health', '/readyz', '/version'])
    assert.equal((await fetch(survivor.clientUrl + path)).status, 503)

  const credentials = { user: 'root', password: 'secret' }
  await using client = new Client({
    endpoints: survivor.endpoint,
    credentials,
    dialTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })
  await Promise.all([client.call(methods.put, { key: 'k' }), lost.start()])
})
