/**
 * Kills a starting member, or cuts its power, at every disk modification, and checks the next start. The short form
 * takes every third modification.
 */

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { Readable } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { newMessage } from '../../../src/consensus/raft/message.ts'
import { PutRequest } from '../../../src/generated/etcdserverpb/kv.ts'
import { Command } from '../../../src/generated/keelson/raft.ts'
import type { Files } from '../../../src/platform/io/files.ts'
import { bootstrapEngine, encodeIdentity } from '../../../src/server/member/directory/bootstrap.ts'
import type { Host } from '../../../src/server/member/host.ts'
import { importBackup } from '../../../src/server/member/start/import-backup.ts'
import { restoreBackup } from '../../../src/server/member/start/restore-backup.ts'
import { swapInNextState } from '../../../src/server/member/transfer/incoming-state.ts'
import { receiveStateSnapshot } from '../../../src/server/member/transfer/snapshot-transfer.ts'
import { openStateStream } from '../../../src/server/member/transfer/state-stream.ts'
import { decodeConfState } from '../../../src/state/cluster/conf-state-record.ts'
import { bootstrapMembers } from '../../../src/state/cluster/membership.ts'
import { EtcdDatabase } from '../../../src/state/etcd-database/database.ts'
import type { BackupState } from '../../../src/state/etcd-database/open-snapshot.ts'
import { defaultRevisionBump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { RowCounter } from '../../../src/storage/engine/applied.ts'
import { openEngine } from '../../../src/storage/engine/open.ts'
import { moveEtcdLogAside } from '../../../src/storage/etcd-files/etcd-wal.ts'
import { readLog } from '../../../src/storage/wal/reader.ts'
import { Wal } from '../../../src/storage/wal/wal.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { assertRecoveredAt } from '../../support/recovery-revision.ts'
import { SimulatedClock } from '../../support/simulated/clock.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import { etcdFilesOf } from '../../support/starts/etcd-data-dir.ts'
import { dataDir, keysOf, openMemberOnDisk, put, self } from '../../support/starts/member-on-disk.ts'
import { withDrainedMember } from './drained-member.ts'
import { type CrashSweep, sweepCrashPoints } from './sweep.ts'

const walDir = `${dataDir}/member/wal`
const lost = { name: 'b', peerUrls: ['http://10.0.0.2:2380'] }

async function atEveryCrashPoint(t: TestContext, what: Omit<CrashSweep, 'stops'>): Promise<void> {
  t.diagnostic(`${await sweepCrashPoints({ ...what, stops: isFullForm ? 'both' : 'sampled' })} moments`)
}

/** Runs `work` on a member that holds `keys` and returns its result. */
function withKeys<T>(keys: readonly string[], work: (host: Host) => Promise<T>): Promise<T> {
  return withDrainedMember(new SimulatedDisk(1).start(), {}, async (host) => {
    for (const key of keys) await put(host, key, 'v')
    return work(host)
  })
}

async function backupOf(...keys: readonly string[]): Promise<() => Promise<BackupState>> {
  const database = (await withKeys(keys, etcdFilesOf)).get('member/snap/db') ?? Buffer.alloc(0)
  const file = {
    read: async (buffer: Buffer, position: number) => database.copy(buffer, 0, position),
    close: async () => undefined,
  }
  return () => EtcdDatabase.fromOpenFile(file, database.length)
}

async function segmentsIn(files: Files, directory = walDir): Promise<string[]> {
  if ((await files.stat(directory)) === undefined) return []
  return (await files.list(directory)).filter((name) => name.endsWith('.wal'))
}

test('an interrupted first start starts over with the current flags', async (t) => {
  const clusterId = (token: string): bigint => bootstrapMembers([self], token).clusterId
  await atEveryCrashPoint(t, {
    cut: (files) => openMemberOnDisk(files, { config: { initialClusterToken: 'mistaken' } }),
    after: async (disk) => {
      const files = disk.start()
      const token = (await segmentsIn(files)).length > 0 ? 'mistaken' : 'corrected'
      await withDrainedMember(files, { config: { initialClusterToken: 'corrected' } }, async (host) => {
        assert.equal(host.clusterId, clusterId(token))
        await put(host, 'k', 'v')
        assert.deepEqual(await keysOf(host), ['k=v@2'])
      })
    },
  })
})

test('a first start from a backup, retried with a newer one, has the rows of exactly one of them', {
  skip: fullFormOnly,
}, async (t) => {
  const older = await backupOf('a', 'b', 'gone')
  const newer = await backupOf('a', 'b2', 'c', 'd')
  await atEveryCrashPoint(t, {
    cut: (files) => openMemberOnDisk(files, { backup: older }),
    after: async (disk) => {
      const files = disk.start()
      const begun = (await segmentsIn(files)).length > 0
      await withDrainedMember(files, { backup: newer }, async (host) => {
        const want = begun ? ['a=v@2', 'b=v@3', 'gone=v@4'] : ['a=v@2', 'b2=v@3', 'c=v@4', 'd=v@5']
        assert.deepEqual(await keysOf(host), want)
      })
    },
  })
})

test("a first start skips to the floor or to a backup's higher minimum revision, and is empty without a backup", async () => {
  const open = await backupOf('a')
  for (const minRevision of [5, 8e13]) {
    const backup = async () => Object.assign(await open(), { minRevision })
    const sinceMs = Date.now()
    await withDrainedMember(new SimulatedDisk(1).start(), { backup }, async (host) => {
      assert.deepEqual(await keysOf(host), ['a=v@2'])
      assertRecoveredAt(host.revision, { from: Math.max(2, minRevision - defaultRevisionBump), sinceMs })
    })
  }
  await withDrainedMember(new SimulatedDisk(1).start(), { backup: async () => undefined }, async (host) => {
    await put(host, 'k', 'v')
    assert.deepEqual(await keysOf(host), ['k=v@2'])
  })
})

async function putDown(disk: SimulatedDisk, left: ReadonlyMap<string, Buffer>): Promise<void> {
  const files = disk.start()
  for (const folder of ['snap', 'wal']) await files.makeDirectory(`${dataDir}/member/${folder}`)
  for (const [path, bytes] of left) disk.poke(`${dataDir}/${path}`, bytes)
}

test("etcd's files stay unchanged until the migration is complete", async (t) => {
  const left = await withKeys(['a', 'b'], etcdFilesOf)
  const names = (files: Iterable<string>): string[] => [...files].map((path) => `${dataDir}/${path}`)
  await atEveryCrashPoint(t, {
    before: (disk) => putDown(disk, left),
    cut: (files) => openMemberOnDisk(files),
    after: async (disk) => {
      const files = disk.start()
      const logs = names(left.keys()).filter((path) => path.startsWith(walDir))
      const segments = (await segmentsIn(files)).map((name) => `${walDir}/${name}`)
      if (segments.every((path) => logs.includes(path))) {
        for (const [path, bytes] of left) assert.deepEqual(disk.peek(`${dataDir}/${path}`), bytes)
      }
      await withDrainedMember(files, {}, async (host) => assert.deepEqual(await keysOf(host), ['a=v@2', 'b=v@3']))
      const aside = await segmentsIn(files, `${walDir}/etcd`)
      assert.equal(aside.length, 1, 'its log stays')
      assert.deepEqual(await files.list(`${dataDir}/member/snap`), ['db.imported'])
      assert.deepEqual(disk.peek(`${dataDir}/member/snap/db.imported`), left.get('member/snap/db'))
    },
  })
})

/** Writes the state and then the WAL directly to their final locations, as early 0.1 builds did. */
async function beginInPlace(files: Files, backup?: () => Promise<BackupState>): Promise<void> {
  await using engine = await openEngine({ kind: 'memory', directory: `${dataDir}/member/state`, files })
  const counts = new RowCounter()
  if (backup !== undefined) await importBackup(await backup(), { engine, counts, bumpRevision: 0 })
  const { firstWrite, ...identity } = await bootstrapEngine({
    engine,
    counts,
    name: self.name,
    initialCluster: [self],
    token: 'test',
  })
  await moveEtcdLogAside(files, walDir)
  const metadata = encodeIdentity(identity)
  const log = await Wal.create({ files, clock: new SimulatedClock(), directory: walDir, metadata })
  await log.append(firstWrite)
  await log.close()
}

test('an incomplete bootstrap left by early 0.1 builds starts over', { skip: fullFormOnly }, async (t) => {
  const backup = await backupOf('a', 'b')
  const left = await withKeys(['a', 'b'], etcdFilesOf)
  const kinds = [
    { before: async () => undefined, backup: undefined, keys: [] },
    { before: async () => undefined, backup, keys: ['a=v@2', 'b=v@3'] },
    { before: (disk: SimulatedDisk) => putDown(disk, left), backup: undefined, keys: ['a=v@2', 'b=v@3'] },
  ]
  for (const { before, keys, ...start } of kinds) {
    await atEveryCrashPoint(t, {
      before,
      cut: async (files) => {
        // State is built from etcd's files in the same way as from a backup.
        await beginInPlace(files, keys.length > 0 ? backup : undefined)
        return undefined
      },
      after: (disk) =>
        withDrainedMember(disk.start(), start, async (host) => assert.deepEqual(await keysOf(host), keys)),
    })
  }
})

test('a received snapshot is installed together with its log, or not at all', async (t) => {
  const keys = ['a', 'b', 'c', 'd']
  const sent = await withDrainedMember(new SimulatedDisk(1).start(), {}, async (host) => {
    for (const key of ['x', 'y', 'z', 'x2', 'y2', 'z2']) await put(host, key, 'v')
    await host.member.machine.drain()
    const { applied, chunks } = await openStateStream(host.member.machine.engine)
    const all: Buffer[] = []
    for await (const chunk of chunks) all.push(chunk)
    return { applied, all }
  })
  const { index, term, confState } = sent.applied
  await atEveryCrashPoint(t, {
    before: (disk) => memberOfTwo(disk, keys),
    cut: async (files) => {
      const directory = `${dataDir}/member`
      const snapshot = { index, term, confState: decodeConfState(confState), data: Buffer.alloc(0) }
      await receiveStateSnapshot({
        files,
        directory,
        open: (folder) => openEngine({ kind: 'memory', directory: folder, files }),
        message: newMessage({ type: 'MsgSnap', to: 1n, from: 2n, term, snapshot }),
        chunks: Readable.from(sent.all),
      })
      const { wal } = await Wal.open({ files, clock: new SimulatedClock(), directory: walDir })
      const hardState = { term, vote: 0n, commit: index }
      await wal.append({ entries: [], snapshot: { index, term, data: confState }, hardState, mustSync: true })
      await wal.close()
      await swapInNextState(files, directory)
      return undefined
    },
    after: async (disk) => {
      const files = disk.start()
      const { snapshot } = await readLog(files, walDir).then(({ state }) => state)
      const want = snapshot.index === index ? ['x', 'y', 'z', 'x2', 'y2', 'z2'].toSorted() : keys
      await withDrainedMember(files, { config: { forceNewCluster: true } }, async (host) => {
        assert.deepEqual(
          (await keysOf(host)).map((shown) => shown.split('=')[0]),
          want,
        )
      })
      assert.deepEqual(await files.list(`${dataDir}/member`), [
        // Only the old state has another voter.
        ...(want === keys ? ['before-skip.5.snap'] : []),
        'compared.json',
        'force-new-cluster.done',
        'known.none.none',
        'state',
        'wal',
      ])
    },
  })
})

/** Creates one of two members, with `keys` in its log, of which it knows half to be committed. */
async function memberOfTwo(disk: SimulatedDisk, keys: readonly string[]): Promise<void> {
  const files = disk.start()
  await (await openMemberOnDisk(files, { config: { initialCluster: [self, lost] } })).stop()
  const { wal } = await Wal.open({ files, clock: new SimulatedClock(), directory: walDir })
  const entries = keys.map((key, i) => {
    const value = PutRequest.create({ key, value: Buffer.from('v') })
    const data = Command.encode({ id: 7n, term: 0n, request: { case: 'put', value } })
    return { term: 1, index: i + 2, type: 'normal' as const, data }
  })
  await wal.append({ entries, hardState: { term: 1, vote: 0n, commit: 1 + (keys.length >> 1) }, mustSync: true })
  await wal.close()
}

for (const { name, again } of [
  { name: 'with the flag', again: true },
  { name: 'without the flag', again: false },
]) {
  test(`an interrupted --force-new-cluster keeps all data, and skips revisions once, when restarted ${name}`, {
    skip: !again && fullFormOnly,
  }, async (t) => {
    const keys = ['a', 'b', 'c', 'd']
    await atEveryCrashPoint(t, {
      before: (disk) => memberOfTwo(disk, keys),
      cut: (files) => openMemberOnDisk(files, { config: { forceNewCluster: true } }),
      after: async (disk) => {
        const files = disk.start()
        const begun = (await files.list(`${dataDir}/member`)).some((entry) => entry.startsWith('going-alone'))
        const host = await openMemberOnDisk(files, { config: { forceNewCluster: again } })
        const members = host.cluster.members().length
        await host.stop()
        if (again || begun) assert.equal(members, 1)
        await withDrainedMember(files, { config: { forceNewCluster: members > 1 } }, async (alone) => {
          assert.deepEqual(
            await keysOf(alone),
            keys.map((key, i) => `${key}=v@${i + 2}`),
          )
          await assertSkippedOnce(files, alone, keys.length + 1)
        })
      },
    })
  })
}

/** Checks the revision, the origin and the kept history of a member that was forced at `revision`. */
async function assertSkippedOnce(files: Files, host: Host, revision: number): Promise<void> {
  assertRecoveredAt(host.revision, { from: revision, sinceMs: performance.timeOrigin })
  const { predecessors } = host.member.machine.membership.origin
  assert.deepEqual(
    predecessors.map((each) => [each.revision, each.timeMs]),
    [[revision, 0]],
  )
  const name = `before-skip.${revision}.snap`
  const kept = (await files.list(`${dataDir}/member`)).filter((each) => each.startsWith('before-skip'))
  assert.deepEqual(kept, [name])
  const path = `${dataDir}/member/${name}`
  const bytes = await files.readFile(path)
  assert.deepEqual(hash('sha256', bytes.subarray(0, -32), 'buffer'), bytes.subarray(-32))
  await using history = await EtcdDatabase.open(files, path, { bytes: bytes.length - 32 })
  assert.deepEqual([history.compactRevision, await history.revision()], [0, revision])
}

test('--force-new-cluster compacts nothing if the history does not fit the disk, and the next start continues', async () => {
  const disk = new SimulatedDisk(1)
  await memberOfTwo(disk, ['a', 'b'])
  disk.onOperation = (name, path) => {
    if (name === 'write' && path.endsWith('.snap.part')) disk.capacityBytes = disk.usedBytes + 100
  }
  const files = disk.start()
  await assert.rejects(
    openMemberOnDisk(files, { config: { forceNewCluster: true } }),
    /cannot save the history.*ENOSPC.*snapshot save --data-dir \/data .* ln -s \/PATH\/FILE \/data\/member\/before-skip.3.snap/,
  )
  assert.ok(!(await files.list(`${dataDir}/member`)).some((name) => name.startsWith('before-skip')))
  disk.onOperation = undefined
  disk.capacityBytes = Number.POSITIVE_INFINITY
  await withDrainedMember(files, {}, (host) => assertSkippedOnce(files, host, 3))
})

test('an interrupted restore with a separate WAL directory starts over, and no member starts on a partial one', {
  skip: fullFormOnly,
}, async (t) => {
  const older = await backupOf('a', 'b', 'gone')
  const newer = await backupOf('a', 'c')
  const restore = (files: Files, openState: () => Promise<BackupState>) =>
    restoreBackup({
      files,
      openState,
      clock: new SimulatedClock(),
      dataDir,
      walDir: '/wal',
      storageEngine: 'memory',
      name: self.name,
      initialCluster: [self],
      token: 'restored',
      bumpRevision: 0,
    })
  const config = { walDir: '/wal' }
  await atEveryCrashPoint(t, {
    cut: async (files) => {
      await restore(files, older)
      return undefined
    },
    after: async (disk) => {
      const files = disk.start()
      const isComplete = (await files.stat(`${dataDir}/member`)) !== undefined
      if (isComplete) await assert.rejects(restore(files, newer), /data-dir "\/data" not empty/)
      else await restore(files, newer)
      await withDrainedMember(files, { config }, async (host) => {
        assert.deepEqual(await keysOf(host), isComplete ? ['a=v@2', 'b=v@3', 'gone=v@4'] : ['a=v@2', 'c=v@3'])
      })
      assert.deepEqual(
        (await files.list('/wal')).filter((name) => name.startsWith('restoring')),
        [],
      )
    },
  })
})
