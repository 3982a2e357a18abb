/** Quotas by prefix on real members: the API, `keelsonctl`, the protocol level, permissions and backups. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { Client, mirror, op, QuotasService } from '../../../src/client/index.ts'
import { Replay } from '../../../src/operations/archive/replay.ts'
import { buildSnapshot } from '../../../src/operations/archive/restore.ts'
import { Code } from '../../../src/rules/errors.ts'
import { openArchive, startArchiver } from '../../support/archive.ts'
import { startCluster, type TestCluster } from '../../support/cluster.ts'
import { EtcdProcess, etcdMissing, etcdUrls } from '../../support/etcd-process.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { scrape } from '../../support/metrics-session.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'
import { keelsonctlProgram, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'
import { annLogin, enableTestAuth, rootLogin } from '../security/auth-setup.ts'

const runAnywhere = isFullForm ? runKeelsonctl : runInProcess
const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const connect = (endpoint: string): Client => new Client({ endpoints: [endpoint], ...timeouts })
const exceeded = { reason: 'QuotaExceeded', code: Code.ResourceExhausted }
/** A busy machine must not cause an election. */
const calm = ['--election-timeout=5000']

async function usage(client: Client): Promise<Record<string, readonly [keys: number, bytes: number]>> {
  const { quotas } = await client.quotas.list()
  return Object.fromEntries(quotas.map(({ prefix, usage }) => [String(prefix), [usage.keys, usage.bytes]]))
}

async function assertUsageEverywhere(cluster: TestCluster, expected: Awaited<ReturnType<typeof usage>>): Promise<void> {
  for (const { endpoint, name } of cluster.running) {
    await using client = connect(endpoint)
    assert.deepEqual(await eventually(`${name} lists the quotas`, () => usage(client)), expected, name)
  }
}

test('three members enforce quotas alike', async (t) => {
  await using cluster = await startCluster({ args: [...calm, '--snapshot-count=20', '--snapshot-catchup-entries=1'] })
  const [first, second] = await cluster.followers()
  assert.ok(first !== undefined && second !== undefined)
  await using client = connect(first.endpoint)
  const ctl = (...args: string[]) => runAnywhere(['--endpoints', first.endpoint, ...args])

  await t.test('bad requests are rejected, and the first quota needs only a quorum', async () => {
    await assert.rejects(client.quotas.remove('/none/'), { reason: 'QuotaNotFound', message: /"\/none\/"/ })
    const invalid = client.call(QuotasService.methods.quotaSet, { prefix: '/a/', limits: { keys: -5 } })
    await assert.rejects(invalid, { reason: 'InvalidQuota', message: /keys is -5/ })
    await assert.rejects(client.quotas.set('', { keys: 1 }), { message: /the prefix is empty/ })
    await assert.rejects(client.quotas.set('/a/', {}), { message: /at least one limit/ })
    await assert.rejects(client.quotas.set('/a/', { bytes: 0 }), /bytes must be an integer above 0, got number 0/)
    await second.stop()
    await eventually('a quota is set', () => client.quotas.set('/a/', { keys: 5 }))
    await second.start()
  })

  await t.test('keelsonctl sets and lists quotas, warns, and rejects bad limits by value', async () => {
    await client.kv.txn({ success: [op.put('/a/1', 'x'), op.put('/a/2', 'x')] })
    await eventually('a quota is set', () => client.quotas.set('/a/', { writeBytesPerSecond: 2 ** 20 }))
    const set = await ctl('quota', 'set', '/a/', '--bytes', '2GiB', '--keys', '1')
    assert.deepEqual([set.status, set.stdout], [0, 'Quota of /a/ set\n'])
    assert.match(set.stderr, /already uses 2 keys, above the limit of 1.*--write-bytes-per-second 1 MiB no longer/s)
    assert.match((await ctl('quota', 'list')).stdout, /^\/a\/ +10 B of 2 GiB \(0%\) +2 of 1 \(200%\) +no limit$/m)
    const badLimits = [
      ['--bytes', '0'],
      ['--keys', '-1'],
      ['--write-bytes-per-second', 'fast'],
    ] as const
    for (const [flag, value] of isFullForm ? badLimits : badLimits.slice(0, 1)) {
      const { status, stderr } = await ctl('quota', 'set', '/a/', flag, value)
      assert.ok(status !== 0 && stderr.includes(`"${value}"`) && stderr.includes('expected'), stderr)
    }
  })

  await t.test(
    'errors show a non-ASCII prefix as text, and keelsonctl manages a binary prefix',
    {
      skip: fullFormOnly,
    },
    async () => {
      await client.quotas.set('/東京é/', { bytes: 1 })
      await assert.rejects(client.kv.put('/東京é/1', ''), { ...exceeded, message: /prefix "\/東京é\/" is limited/ })
      await client.quotas.remove('/東京é/')

      const key = Buffer.from([0x2f, 0xff, 0, 0x31])
      assert.equal((await ctl('quota', 'set', '--escaped', '/\\xff\\x00', '--bytes', '1')).status, 0)
      await assert.rejects(client.kv.put(key, ''), { ...exceeded, message: /prefix "\/\\xff\\x00" is limited/ })
      assert.match((await ctl('quota', 'remove', '--escaped', '/\\xf')).stderr, /invalid escape in the prefix/)
      assert.equal((await ctl('quota', 'remove', '--escaped', '/\\xff\\x00')).status, 0)
      await client.kv.put(key, '')
    },
  )

  await t.test('a rejected write changes nothing, and spares other tenants, deletes and smaller puts', async () => {
    const { revision } = (await client.kv.get('/a/1')).header
    const message = /prefix "\/a\/" is limited to 1 keys and uses 2, and the request adds 1/
    await assert.rejects(client.kv.put('/a/3', ''), { ...exceeded, message })
    await assert.rejects(client.kv.txn({ success: [op.put('/b/1', ''), op.put('/a/3', '')] }), exceeded)
    assert.equal((await client.kv.put('/b/1', '')).header.revision, revision + 1)
    await client.kv.put('/a/1', '')
    await client.kv.delete('/a/2')
    assert.deepEqual((await client.maintenance.alarms()).alarms, [])
  })

  await t.test('a lease expiry frees the usage of its keys', { skip: fullFormOnly }, async () => {
    await client.quotas.set('/leased/', { keys: 1 })
    const { id } = await client.leases.grant(3600)
    await client.kv.put('/leased/1', 'x', { leaseId: id })
    await assert.rejects(client.kv.put('/leased/2', 'x'), exceeded)
    await eventually('a short lease takes the key', async () =>
      client.kv.put('/leased/1', 'x', { leaseId: (await client.leases.grant(1)).id }),
    )
    await eventually('the lease expires', () => client.kv.put('/leased/2', 'x'))
  })

  await t.test("a write through one member uses up the tenant's rate on the others", async () => {
    await client.quotas.set('/slow/', { writeBytesPerSecond: 1 })
    await client.kv.put('/slow/k', Buffer.alloc(100_000))
    await using other = connect(second.endpoint)
    await other.kv.get('/slow/k')
    const message = /"\/slow\/" is limited to 1 bytes per second and has just written \d+: retry in \d+ ms/
    await assert.rejects(other.kv.put('/slow/k', ''), { ...exceeded, reason: 'QuotaRateExceeded', message })
    await other.kv.delete('/slow/k')
  })

  await t.test('the metrics show usage, limits and the rejections of this member', async () => {
    const lines = (await scrape(first.endpoint)).split('\n')
    const expected = [
      'used_bytes{prefix="/a/"} 4',
      'limit_bytes{prefix="/a/"} 2147483648',
      'used_keys_count{prefix="/a/"} 1',
      'limit_keys_count{prefix="/a/"} 1',
      'rejections_total{limit="keys",prefix="/a/"} 2',
      'rejections_total{limit="rate",prefix="/slow/"} 0',
      'written_bytes_total{prefix="/slow/"} 100007',
      'write_rate_limit_bytes{prefix="/slow/"} 1',
    ]
    for (const line of expected) assert.ok(lines.includes(`keelson_quota_${line}`), line)
    assert.match(await scrape(second.endpoint), /^keelson_quota_rejections_total{limit="rate",prefix="\/slow\/"} 1$/m)
    assert.equal((await runKeelsonctl(['--endpoints', first.endpoint, 'quota', 'remove', '/slow/'])).status, 0)
    assert.doesNotMatch(await scrape(first.endpoint), /\/slow\//)
  })

  await t.test(
    'a quota on many keys reaches a member that catches up from a snapshot',
    {
      skip: fullFormOnly,
    },
    async () => {
      await second.kill()
      for (let batch = 0; batch < 260; batch++) {
        const key = (i: number): string => `/many/${String(128 * batch + i).padStart(5, '0')}`
        await client.kv.txn({ success: Array.from({ length: 128 }, (_, i) => op.put(key(i), 'v')) })
      }
      await client.quotas.set('/many/', { keys: 1 })
      for (let i = 0; i < 50; i++) await client.kv.put('/b/1', '')
      await second.start()
      await assertUsageEverywhere(cluster, { '/a/': [1, 4], '/leased/': [1, 10], '/many/': [33_280, 33_280 * 12] })
      await second.running.waitForLine(({ msg }) => msg === 'applied database snapshot')
    },
  )

  await t.test('a downgrade needs the quotas removed, and then blocks new ones', async () => {
    assert.match(
      (await ctl('downgrade', 'enable', '3.6')).stderr,
      /a cluster with quotas cannot lower the etcd API version that it reports\. A rollback of Keelson needs no downgrade, and keeps the quotas/,
    )
    for (const { prefix } of (await client.quotas.list()).quotas) await client.quotas.remove(prefix)
    assert.equal((await ctl('downgrade', 'enable', '3.6')).status, 0)
    await assert.rejects(client.quotas.set('/a/', { keys: 1 }), { reason: 'DowngradeInProcess' })
  })
})

const modes: Readonly<Record<string, Parameters<typeof startCluster>[0]>> = {
  'the fast path': { args: [...calm, '--enable-fast-path', '--fast-path-min-round-trip=0'] },
  'C-Raft': { proxied: true, prepare: (cluster) => enableCRaft(splitIntoRegions(cluster)) },
}
for (const [name, options] of Object.entries(modes)) {
  test(`with ${name}, writers that race through all members fill a quota exactly`, { skip: fullFormOnly }, async () => {
    await using cluster = await startCluster(options)
    const [follower] = await cluster.followers()
    await using admin = connect(follower?.endpoint ?? '')
    await eventually('a quota is set', () => admin.quotas.set('/t/', { keys: 10 }))
    const fill = async ({ endpoint }: { endpoint: string }, member: number): Promise<void> => {
      await using client = connect(endpoint)
      let key = 0
      await eventually('a put is rejected', () =>
        client.kv.put(`/t/${member}${String(key++).padStart(4, '0')}`, '').then(
          () => undefined,
          (error) => error.reason === 'QuotaExceeded' || undefined,
        ),
      )
    }
    await Promise.all(cluster.members.map(fill))
    await assertUsageEverywhere(cluster, { '/t/': [10, 80] })
  })
}

test('quotas leave a cluster with its backups', async (t) => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: `${data.path}/source`, args: ['--bcrypt-cost=4'] })
  await using client = connect(server.endpoint)
  await client.quotas.set('ann/', { keys: 1, bytes: 6 })
  await client.kv.put('ann/1', 'x')
  const snapshot = `${data.path}/saved.snap`
  assert.equal((await runAnywhere(['--endpoints', server.endpoint, 'snapshot', 'save', snapshot])).status, 0)
  let restores = 0
  const restore = async (file: string): Promise<KeelsonProcess> => {
    const dataDir = `${data.path}/restored-${restores++}`
    assert.equal((await runAnywhere(['snapshot', 'restore', file, '--data-dir', dataDir])).status, 0)
    return KeelsonProcess.start({ dataDir })
  }

  await t.test('a restored cluster enforces them, with their allowance', async () => {
    await using restored = await restore(snapshot)
    await using other = connect(restored.endpoint)
    await assert.rejects(other.kv.put('ann/2', ''), exceeded)
    assert.deepEqual(await usage(other), { 'ann/': [1, 6] })
    await other.kv.put('ann/1', 'a small update')
  })

  await t.test('etcd starts from the snapshot', { skip: etcdMissing() ?? false }, async () => {
    const dataDir = `${data.path}/etcd`
    await promisify(execFile)(etcdutlProgram(), ['snapshot', 'restore', snapshot, '--data-dir', dataDir])
    await using etcd = await EtcdProcess.start(data.path, await etcdUrls())
    await using other = connect(etcd.endpoint)
    assert.equal(await other.get('ann/1'), 'x')
    await other.kv.put('ann/2', '')
  })

  await t.test('an archive has the changes since its base', { skip: fullFormOnly }, async () => {
    const archive = await openArchive(`${data.path}/archive/`)
    await using archiver = startArchiver(archive, [server.endpoint])
    await archiver.catchUp()
    await client.quotas.set('bob/', { bytes: 5 })
    await archiver.catchUp()
    await using replay = await Replay.open(archive, {})
    await writeFile(`${data.path}/point.snap`, buildSnapshot(replay))
    await using restored = await restore(`${data.path}/point.snap`)
    await using other = connect(restored.endpoint)
    assert.deepEqual(await usage(other), { 'ann/': [1, 6], 'bob/': [0, 0] })
  })

  await t.test(
    'import, both reverts and the mirror wait for a write rate, and finish once it is lifted',
    {
      skip: fullFormOnly,
    },
    async () => {
      const location = `${data.path}/bulk/`
      const { revision } = (
        await client.kv.txn({ success: ['slow/live', 'slow/archived'].map((key) => op.put(key, 'x')) })
      ).header
      await using archiver = startArchiver(await openArchive(location), [server.endpoint])
      await archiver.catchUp()
      await client.quotas.set('slow/', { writeBytesPerSecond: 1 })
      await client.kv.put('slow/debt', Buffer.alloc(100_000))
      await client.kv.delete('slow/', { prefix: true })
      await writeFile(`${data.path}/keys.json`, '{"slow/imported": "x"}')
      const stopped = new AbortController()
      const mirrored = mirror(client, client, {
        prefix: 'ann/',
        destinationPrefix: 'slow/',
        signal: stopped.signal,
        onCopied: () => stopped.abort(),
      })
      const commands = [
        ['import', `${data.path}/keys.json`],
        ['revert', '--exact', 'slow/live', `--to-revision=${revision}`],
        ['archive', 'revert', `file:${location}`, '--exact', 'slow/archived', `--to-revision=${revision}`],
      ].map((args) =>
        KeelsonProcess.spawnWith(
          [`--endpoints=${server.endpoint}`, '--dial-timeout=60s', '--command-timeout=60s', ...args],
          keelsonctlProgram,
        ),
      )
      for (const command of commands) t.after(() => command[Symbol.asyncDispose]())
      await eventually(
        'the commands wait',
        () => commands.every((command) => command.transcript().includes('Waiting for a write rate')) || undefined,
      )
      await client.quotas.remove('slow/')
      for (const command of commands) assert.equal((await command.exited).code, 0, command.transcript())
      await mirrored
      assert.equal((await client.kv.get('slow/', { prefix: true })).count, 4)
    },
  )

  await t.test(
    'both reverts delete first if that makes room, and delete nothing if it does not',
    {
      skip: fullFormOnly,
    },
    async () => {
      const location = `${data.path}/renamed/`
      const replaceAll = async (sizes: Record<string, number>): Promise<void> => {
        await client.kv.delete('full/', { prefix: true })
        for (const [key, bytes] of Object.entries(sizes)) await client.kv.put(`full/${key}`, Buffer.alloc(bytes))
      }
      const list = () => client.kv.get('full/', { prefix: true, keysOnly: true })
      const names = async () => (await list()).kvs.map(({ key }) => String(key).at(-1)).join('')
      // Each key needs a transaction of its own, but a and c would fit into one.
      await replaceAll({ a: 600_000, b: 1_000_000, c: 600_000, d: 1_000_000 })
      const flags = [`--endpoints=${server.endpoint}`, `--to-revision=${(await list()).header.revision}`]
      await using archiver = startArchiver(await openArchive(location), [server.endpoint])
      await archiver.catchUp()
      const bytes = 3_200_000 + 4 * 'full/a'.length
      for (const [command, tooLow, enough] of [
        [['revert'], { keys: 3 }, { keys: 4 }],
        [['archive', 'revert', `file:${location}`], { bytes: bytes - 1 }, { bytes }],
      ] as const) {
        const revert = () => runKeelsonctl([...command, 'full/', ...flags])
        await replaceAll({ b: 1, d: 1, y: 1_500_000, z: 1_500_000 })
        await client.quotas.set('full/', tooLow)
        assert.match((await revert()).stderr, /quota exceeded/)
        assert.equal(await names(), 'bdyz')
        await client.quotas.set('full/', enough)
        const { status, stderr } = await revert()
        assert.deepEqual([status, await names()], [0, 'abcd'], stderr)
      }
    },
  )

  await t.test('a tenant sees only its own quota, and cannot change it', async () => {
    await enableTestAuth(server.endpoint)
    await using ann = new Client({ endpoints: [server.endpoint], credentials: annLogin, ...timeouts })
    await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin, ...timeouts })
    await root.quotas.set('an', { keys: 9 })
    assert.deepEqual(await usage(ann), { 'ann/': [1, 6] })
    assert.ok('an' in (await usage(root)))
    await assert.rejects(ann.quotas.remove('ann/'), { reason: 'PermissionDenied' })
    await assert.rejects(ann.kv.put('ann/2', ''), exceeded)
  })
})
