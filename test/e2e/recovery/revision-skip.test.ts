/** The skip of revisions after `--force-new-cluster` and a restore, and what it means for clients and for other copies. */
import assert from 'node:assert/strict'
import { readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Client } from '../../../src/client/index.ts'
import { CompareTarget } from '../../../src/generated/etcdserverpb/kv.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { ReplicaPhase } from '../../../src/generated/keelson/replica.ts'
import { defaultRevisionBump as billion } from '../../../src/state/mvcc/types/revision-bump.ts'
import { openArchive, startArchiver } from '../../support/archive.ts'
import { methods, StreamReader } from '../../support/client.ts'
import { type ClusterMember, startCluster, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { assertRecoveredAt } from '../../support/recovery-revision.ts'
import { assertSameState, replicaCalls, startReplica } from '../../support/replica.ts'
import { restoreFlags } from '../../support/restore.ts'
import { runCommand } from '../../support/run-command.ts'
import { keelsonctlProgram, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const force = ['--force-new-cluster']

/** Returns both outputs of a command that must succeed. */
async function ctl(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await (isFullForm ? runKeelsonctl : runInProcess)(args)
  assert.equal(status, 0, stderr)
  return stdout + stderr
}

const connect = ({ endpoint }: { endpoint: string }) => new Client({ endpoints: endpoint, requestTimeoutMs: 60_000 })
const parseRevision = (output: string): number => Number(/rows, revision (\d+),/.exec(output)?.[1])

async function readRevision({ client }: ClusterMember): Promise<number | undefined> {
  return (await client.call(methods.range, { key: 'any' })).header?.revision
}

/** Checks that a client that has seen the lost write of `key` at `seen` is not misled. */
async function assertLostRevisionIsCompacted({ client }: ClusterMember, key: string, seen: number): Promise<void> {
  await client.put(key, 'after the recovery')
  const watch = client.stream(methods.watch)
  const responses = new StreamReader<WatchResponse>(watch)
  watch.write({ requestUnion: { case: 'createRequest', value: { key, startRevision: seen + 1 } } })
  await client.put(key, 'watched')
  const first = await responses.next()
  assert.ok((first.canceled ? first : await responses.next()).compactRevision > seen)
  watch.cancel()
  await assert.rejects(client.get(key, seen), /required revision has been compacted/)
}

test('a survivor that lacks the last write skips revisions, and keeps its history in a file', async (t) => {
  const directory = testDirectory(t)
  const location = join(directory, 'archive')
  await using cluster = await startCluster()
  const survivor = cluster.member(0)
  const lost = cluster.member(1)
  const at = `--endpoints=${survivor.endpoint}`
  await survivor.client.put('/app/deleted', 'old')
  await survivor.client.call(methods.deleteRange, { key: '/app/deleted' })
  await survivor.client.put('/app/balance', '100')
  await ctl(at, 'snapshot', 'save', join(directory, 'k-20250101T000000Z.db'))
  await using standby = await startReplica(cluster.members.map(({ endpoint }) => endpoint))
  await using atStandby = connect(standby.member(0))
  await using archiver = startArchiver(await openArchive(location), cluster.endpoints)
  await archiver.catchUp()
  await survivor.stop()
  const seen = (await lost.client.put('/app/balance', '150')).header?.revision ?? assert.fail()
  await archiver.catchUp()
  await replicaCalls(atStandby).waitFor('the standby has the write', ({ revision }) => revision === seen)
  await Promise.all(cluster.running.map((member) => member.kill()))
  const sinceMs = Date.now()
  const { lines } = await survivor.start(force)
  assertRecoveredAt(await readRevision(survivor), { from: 4, sinceMs })

  await t.test('a stale compare-and-swap fails, and a resumed watch must list again', async () => {
    await survivor.client.put('/app/balance', '20')
    const targetUnion = { case: 'modRevision', value: seen } as const
    const compare = [{ key: '/app/balance', target: CompareTarget.MOD, targetUnion }]
    assert.equal((await survivor.client.call(methods.txn, { compare })).succeeded, false)
    await assertLostRevisionIsCompacted(survivor, '/app/balance', seen)
  })

  await t.test('the logged command reverts a key from before the skip', async () => {
    const advice = String(lines.find(({ msg }) => msg.startsWith('skipped revisions'))?.['advice'])
    const command = /keelsonctl (.*)/.exec(advice)?.[1] ?? assert.fail(advice)
    await ctl(at, ...command.replace('PREFIX', '/app/deleted').replace('REVISION', '2').split(' '))
    assert.equal(String(await survivor.client.get('/app/deleted')), 'old')
  })

  await t.test('the origin does not say that the old cluster has stopped, and --keep spares its backup', async () => {
    const { origin } = await survivor.client.call(methods.status, { withOrigin: true })
    assert.deepEqual(
      origin?.predecessors.map(({ revision, timeMs }) => [revision, timeMs]),
      [[4, 0]],
    )
    assert.match(await ctl(at, 'snapshot', 'save', join(directory, 'k-{time}.db'), '--keep=1'), /another history/)
    assert.ok((await readdir(directory)).includes('k-20250101T000000Z.db'))
  })

  await t.test('the standby keeps the lost write, and says what to do', async () => {
    const { revision } = await replicaCalls(atStandby).waitForPhase(ReplicaPhase.DIVERGED)
    assert.equal(revision, seen)
    const { stdout } = await runKeelsonctl([`--endpoints=${standby.member(0).endpoint}`, 'replica', 'status'])
    assert.match(stdout, /has compacted.*may have writes that the source has lost.*#replica-diverged/s)
  })

  await t.test(
    'the archiver continues, and a restore of the lost write starts above all that it has seen',
    async () => {
      const last = (await readRevision(survivor)) ?? assert.fail()
      await archiver.until('the new revisions are archived', () => archiver.archiver.revision === last)
      await archiver.catchUp()
      const file = join(directory, 'lost.db')
      await ctl('archive', 'restore', `file:${location}`, file, `--to-revision=${seen}`)
      assert.equal(parseRevision(await ctl('snapshot', 'restore', file, `--data-dir=${file}.data`)), last + billion)
    },
  )

  await t.test(
    'neither a forgotten flag nor another force of the only voter skips again',
    {
      skip: fullFormOnly,
    },
    async () => {
      const before = await readRevision(survivor)
      for (const isMeant of [false, true]) {
        await survivor.stop()
        if (isMeant) await rm(join(survivor.dataDir, 'member/force-new-cluster.done'))
        await survivor.start(force)
        assert.equal(await readRevision(survivor), before)
      }
      const names = await readdir(join(survivor.dataDir, 'member'))
      assert.deepEqual(
        names.filter((name) => name.startsWith('before-skip')),
        ['before-skip.4.snap'],
      )
    },
  )
})

test('a forced standby skips nothing, and goes on copying', { skip: fullFormOnly }, async () => {
  await using source = await startCluster({ members: 1 })
  await using standby = await startReplica(source.endpoints, { members: 2 })
  await Promise.all(standby.members.map((member) => member.kill()))
  await standby.member(0).start(force)
  await using atSource = connect(source.member(0))
  await using atStandby = connect(standby.member(0))
  await atSource.put('key', 'value')
  await replicaCalls(atStandby).waitFor('the standby has the write', ({ revision }) => revision === 2)
  await assertSameState(atSource, atStandby)
})

test('a plain restore skips revisions', async (t) => {
  const directory = testDirectory(t)
  const empty = join(directory, 'empty.db')
  const file = join(directory, 'backup.db')
  await using old = await KeelsonProcess.start({ dataDir: join(directory, 'old') })
  await using atOld = connect(old)
  await ctl(`--endpoints=${old.endpoint}`, 'snapshot', 'save', empty)
  await atOld.put('key', 'saved')
  await ctl(`--endpoints=${old.endpoint}`, 'snapshot', 'save', file)
  const seen = (await atOld.put('key', 'lost')).header.revision

  await t.test(
    'equally on all members, and a member with another skip never votes',
    {
      skip: fullFormOnly,
    },
    async () => {
      await using cluster = await TestCluster.create({})
      const a = cluster.member(0)
      const b = cluster.member(1)
      const odd = cluster.member(2)
      const restore = (member: ClusterMember, ...flags: string[]) =>
        ctl('snapshot', 'restore', file, ...restoreFlags(cluster, member), ...flags)
      const [output] = await Promise.all([
        restore(a),
        restore(b),
        restore(odd, `--bump-revision=${billion - 1}`, '--mark-compacted'),
      ])
      assert.match(output, /revision 1000000002,.*an earlier recovery.*Restart the clients.*gRPC resolver/s)
      const isRejection = ({ msg }: { msg: string }): boolean => msg.includes('skipped another number')
      const starting = a.start()
      const refused = odd.spawn()
      await Promise.all([a.running.waitForLine(isRejection), refused.waitForLine(isRejection)])
      const sinceMs = Date.now()
      await Promise.all([starting, b.start()])
      assertRecoveredAt(await readRevision(b), { from: 2, sinceMs })
      assert.equal((await odd.ended()).code, 3)
      await assertLostRevisionIsCompacted(a, 'key', seen)

      odd.spawn()
      assert.equal((await odd.ended()).code, 3, 'also once the others have written')
      await rm(odd.dataDir, { recursive: true })
      await restore(odd, `--bump-revision=${billion}`, '--mark-compacted')
      await odd.start()
      await cluster.assertConsistent()
    },
  )

  await t.test('past those of an earlier restore, once, and only without --bump-revision', async () => {
    await using cluster = await TestCluster.create({ members: 1 })
    const member = cluster.member(0)
    const recover = async (restoreArgs: string[], startArgs: string[] = []): Promise<void> => {
      await rm(member.dataDir, { recursive: true, force: true })
      await ctl('snapshot', 'restore', file, ...restoreFlags(cluster, member), ...restoreArgs)
      await member.start(startArgs)
    }
    await recover([])
    const seenAfterFirst = (await member.client.put('key', 'first')).header?.revision ?? assert.fail()
    await member.kill()
    await member.start()
    assert.equal(await readRevision(member), seenAfterFirst)
    await member.stop()
    const following = member.spawn([`--follow=${old.endpoint}`])
    await member.ended()
    assert.match(following.transcript(), /belongs to a cluster that is not a replica/)

    await recover([], force)
    await assertLostRevisionIsCompacted(member, 'key', seenAfterFirst)
    await member.stop()

    await recover([`--bump-revision=${billion}`, '--mark-compacted'])
    assert.equal(await readRevision(member), 2 + billion)
  })

  await t.test("except with the image's etcdutl, unless it is asked to", async () => {
    await symlink(keelsonctlProgram, join(directory, 'keelsonctl'))
    const env = { ...process.env, PATH: `${directory}:${process.env['PATH']}` }
    const etcdutl = fileURLToPath(new URL('../../../deploy/etcdutl', import.meta.url))
    const restore = async (...args: string[]) =>
      parseRevision((await runCommand('sh', [etcdutl, ...args], { env })).stderr)
    const revisions = await Promise.all([
      restore('snapshot', '--data-dir', join(directory, 'plain'), 'restore', file),
      restore('--bump-revision', '7', '--mark-compacted', 'snapshot', 'restore', file, `--data-dir=${directory}/seven`),
    ])
    assert.deepEqual(revisions, [2, 9])
  })

  await t.test(
    'and a store that has never held a key still gets its initial password',
    {
      skip: fullFormOnly,
    },
    async () => {
      const dataDir = join(directory, 'unwritten')
      const password = join(directory, 'password')
      await writeFile(password, 'secret')
      await ctl('snapshot', 'restore', empty, `--data-dir=${dataDir}`)
      const args = ['--bcrypt-cost=4', `--initial-root-password-file=${password}`]
      await using restored = await KeelsonProcess.start({ dataDir, args })
      await using anonymous = connect(restored)
      await assert.rejects(anonymous.get('key'), /user name is empty/)
    },
  )

  await t.test(
    'except for the target of a feed, and not in a later point of an archive',
    {
      skip: fullFormOnly,
    },
    async () => {
      await using target = await TestCluster.create({ members: 1 })
      const member = target.member(0)
      const forFeed = join(directory, 'feed.db')
      const location = join(directory, 'archive')
      await replicaCalls(atOld).feed([member.clientUrl])
      await ctl(`--endpoints=${old.endpoint}`, 'snapshot', 'save', forFeed)
      await using archiver = startArchiver(await openArchive(location), [old.endpoint])
      await archiver.catchUp()
      const output = await ctl('snapshot', 'restore', forFeed, ...restoreFlags(target, member))
      assert.match(output, /revision 3,.*target of a feed/s)
      await member.start()
      await atOld.put('key', 'fed')
      await eventually(
        'the target has the write',
        async () => String(await member.client.get('key')) === 'fed' || undefined,
      )

      await archiver.catchUp()
      const point = join(directory, 'point.db')
      await ctl('archive', 'restore', `file:${location}`, point)
      assert.equal(parseRevision(await ctl('snapshot', 'restore', point, `--data-dir=${point}.data`)), 4 + billion)
    },
  )
})
