/** Backup and restore with the operator's commands: `snapshot save`, `status`, `hashkv` and `restore`. */

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { AlarmAction, AlarmType } from '../../../src/generated/etcdserverpb/maintenance.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { startCluster, TestCluster } from '../../support/cluster.ts'
import { etcdctl, etcdctlMissing } from '../../support/etcdctl.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { restoreFlags } from '../../support/restore.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const runAnywhere: typeof runKeelsonctl = isFullForm ? runKeelsonctl : runInProcess

async function succeed(args: readonly string[], run = runAnywhere): Promise<string> {
  const ran = await run(args)
  assert.equal(ran.status, 0, `${args.join(' ')}\n${ran.stderr}`)
  return ran.stdout
}

test('a snapshot of one member restores with its history to a new cluster of three, or of one', async () => {
  await using folder = await temporaryDirectory()
  const file = join(folder.path, 'state.snap')
  let hash = 0
  let revision = 0
  let oldMembers: readonly bigint[] = []
  {
    await using old = await startCluster()
    const { client } = old.member(0)
    await client.call(methods.leaseGrant, { ttl: 3600, id: 77n })
    for (let i = 0; i < 20; i++) await client.put(`k/${i % 7}`, `${i}`)
    await client.call(methods.put, { key: 'held', value: Buffer.from('x'), lease: 77n })
    await client.call(methods.deleteRange, { key: 'k/3' })
    await client.call(methods.compact, { revision: 8, physical: true })
    const alarm = { action: AlarmAction.ACTIVATE, memberId: old.member(2).id, alarm: AlarmType.NOSPACE }
    await client.call(methods.alarm, alarm)
    const hashed = await client.call(methods.hashKv, { revision: 0 })
    hash = hashed.hash
    revision = hashed.hashRevision
    oldMembers = old.members.map(({ id }) => id)
    if (etcdctlMissing() === undefined)
      assert.equal((await etcdctl(old.member(0).endpoint, ['snapshot', 'save', file])).status, 0)
    else await succeed(['snapshot', 'save', file, '--endpoints', old.member(0).endpoint])
  }
  const status = JSON.parse(await succeed(['snapshot', 'status', file, '-w', 'json']))
  assert.deepEqual([status.revision, status.totalKey, status.version], [revision, 7, '3.7.0'])
  assert.equal(await succeed(['snapshot', 'hashkv', file]), `${hash}, ${revision}, 8\n`)
  assert.deepEqual(JSON.parse(await succeed(['snapshot', 'hashkv', file, '--rev', `${revision}`, '-w', 'json'])), {
    hash,
    hashRevision: revision,
    compactRevision: 8,
  })
  const future = await runAnywhere(['snapshot', 'hashkv', file, '--rev', '1000'])
  assert.equal(future.stderr, 'Error: mvcc: required revision is a future revision\n')

  for (const size of isFullForm ? [3, 1] : [3]) {
    await using cluster = await TestCluster.create({ members: size, args: ['--auto-disarm-nospace=false'] })
    await Promise.all(
      cluster.members.map((member) =>
        succeed(['snapshot', 'restore', file, '--bump-revision=0', ...restoreFlags(cluster, member)], runKeelsonctl),
      ),
    )
    await cluster.startAll()
    const { client } = cluster.member(size - 1)
    const { members } = await client.call(methods.memberList, {})
    assert.equal(members.length, size)
    assert.ok(members.every(({ id }) => !oldMembers.includes(id)))
    for (const { client: each } of cluster.members) {
      assert.equal((await each.get('k/4'))?.toString(), '18')
      assert.equal((await each.get('k/4', 13))?.toString(), '11')
      const hashed = await each.call(methods.hashKv, { revision })
      assert.deepEqual([hashed.hash, hashed.compactRevision], [hash, 8])
    }
    const lease = await client.call(methods.leaseTimeToLive, { id: 77n, keys: true })
    assert.deepEqual([lease.grantedTtl, lease.keys.map(String)], [3600, ['held']])
    // An alarm persists until it is cleared, even if its member no longer exists.
    const { alarms } = await client.call(methods.alarm, { action: AlarmAction.GET, alarm: AlarmType.NONE })
    assert.deepEqual(alarms, [{ memberId: oldMembers[2], alarm: AlarmType.NOSPACE }])
    await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, ...alarms[0] })
    assert.equal((await client.put('new', 'x')).header?.revision, revision + 1)
    await client.call(methods.leaseRevoke, { id: 77n })
    await cluster.assertConsistent()
  }
})

test("a bumped revision keeps the old cluster's watchers and readers from mistaking new revisions for old ones", {
  skip: fullFormOnly,
}, async () => {
  await using folder = await temporaryDirectory()
  const file = join(folder.path, 'state.snap')
  const dataDir = join(folder.path, 'restored')
  {
    await using old = await KeelsonProcess.start({ dataDir: join(folder.path, 'old') })
    await succeed(['put', 'k', 'saved', '--endpoints', old.endpoint])
    await succeed(['snapshot', 'save', file, '--endpoints', old.endpoint])
  }
  await succeed(['snapshot', 'restore', file, '--data-dir', dataDir, '--bump-revision=1000', '--mark-compacted'])
  for (const start of [1, 2]) {
    await using restored = await KeelsonProcess.start({ dataDir })
    using client = new TestClient(restored.endpoint)
    const watch = client.stream(methods.watch)
    const answers = new StreamReader<WatchResponse>(watch)
    watch.write({ requestUnion: { case: 'createRequest', value: { key: 'k', startRevision: 2 } } })
    const created = await answers.next()
    const canceled = created.canceled ? created : await answers.next()
    assert.deepEqual([canceled.canceled, canceled.compactRevision], [true, 1002])
    watch.cancel()
    await assert.rejects(client.get('k', 2), /required revision has been compacted/)
    assert.equal((await client.get('k'))?.toString(), start === 1 ? 'saved' : 'again')
    assert.equal((await client.put('k', 'again')).header?.revision, 1002 + start)
    await restored.stop()
  }
})

test("snapshot restore: follows etcdutl's rules and messages", async () => {
  await using folder = await temporaryDirectory()
  const file = join(folder.path, 'state.snap')
  const inUse = join(folder.path, 'in-use')
  {
    await using server = await KeelsonProcess.start({ dataDir: inUse })
    await succeed(['put', 'k', 'x'.repeat(5000), '--endpoints', server.endpoint])
    await succeed(['snapshot', 'save', file, '--endpoints', server.endpoint])
  }
  const cut = join(folder.path, 'cut.snap')
  await writeFile(cut, (await readFile(file)).subarray(0, 5000))
  const dataDir = join(folder.path, 'new')
  const cases: [readonly string[], number, RegExp][] = [
    [[], 128, /^Error: snapshot restore requires exactly one argument$/m],
    [[file, '--bump-revision=5'], 128, /^Error: --mark-compacted required if --revision-bump > 0$/m],
    [[file, '--mark-compacted'], 128, /^Error: --mark-compacted required if --revision-bump > 0$/m],
    [[file, '--name=x'], 1, /^Error: couldn't find local name "x" in the initial cluster configuration$/m],
    [
      [file, '--initial-cluster=default=http://a:1,b=http://a:1', '--initial-advertise-peer-urls=http://a:1'],
      1,
      /^Error: initial cluster b=http:\/\/a:1,default=http:\/\/a:1 has duplicate url$/m,
    ],
    [[file, '--data-dir', inUse], 1, /^Error: data-dir ".*in-use" not empty or could not be read$/m],
    [[file, '--data-dir', dataDir, '--wal-dir', inUse], 1, /^Error: wal-dir ".*in-use" exists$/m],
    [[cut, '--data-dir', dataDir], 1, /^Error: snapshot missing hash but --skip-hash-check=false: /m],
    [
      [cut, '--data-dir', dataDir, '--skip-hash-check'],
      1,
      /^Error: the database has \d+ pages of 4096 bytes, and only 5000 bytes are present: the file may be truncated$/m,
    ],
    [[join(folder.path, 'absent'), '--data-dir', dataDir], 1, /^Error: ENOENT: no such file or directory/m],
  ]
  for (const [args, code, text] of cases) {
    const ran = await runAnywhere(['snapshot', 'restore', ...args])
    assert.equal(ran.status, code, `${args.join(' ')}\n${ran.stderr}`)
    assert.match(ran.stderr, text)
  }
  const ran = await runKeelsonctl(['snapshot', 'restore', file, '--wal-dir', join(folder.path, 'wal')], {
    cwd: folder.path,
  })
  assert.equal(ran.stdout, '')
  assert.match(
    ran.stderr,
    /^restored snapshot .*state\.snap to default\.etcd: \d+ rows, revision 1000000002, member [0-9a-f]+ of/,
  )
})
