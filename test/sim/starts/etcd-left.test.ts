/** First starts on data left by etcd: complete, in the format of older releases, or with one half missing. */
import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { test } from 'node:test'
import type { Files } from '../../../src/platform/io/files.ts'
import { writeInitialState } from '../../../src/server/member/directory/bootstrap.ts'
import type { Host } from '../../../src/server/member/host.ts'
import { copyState } from '../../../src/server/member/start/import-backup.ts'
import { initializeMember } from '../../../src/server/member/start/initialize-member.ts'
import { forgetKnownBackups, recordKnownBackups } from '../../../src/server/member/start/known-backups.ts'
import { EtcdDatabase } from '../../../src/state/etcd-database/database.ts'
import { RowCounter } from '../../../src/storage/engine/applied.ts'
import { readEtcdLog } from '../../../src/storage/etcd-files/etcd-wal.ts'
import { SimulatedClock } from '../../support/simulated/clock.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import {
  databasePath,
  etcdFilesOf,
  importedPath,
  logPath,
  promotedFilesOf,
  v2FilesOf,
  withBucket,
} from '../../support/starts/etcd-data-dir.ts'
import { dataDir, keysOf, openMemberOnDisk, put } from '../../support/starts/member-on-disk.ts'
import { withDrainedMember } from './drained-member.ts'

function leftBy(make: (host: Host) => Promise<ReadonlyMap<string, Buffer>>): Promise<ReadonlyMap<string, Buffer>> {
  return withDrainedMember(new SimulatedDisk(1).start(), {}, async (host) => {
    for (const key of ['a', 'b']) await put(host, key, 'v')
    return make(host)
  })
}

async function diskWith(left: Iterable<readonly [path: string, bytes: Buffer]>): Promise<Files> {
  const disk = new SimulatedDisk(1)
  const files = disk.start()
  for (const [path, bytes] of left) {
    await files.makeDirectory(dirname(`${dataDir}/${path}`))
    disk.poke(`${dataDir}/${path}`, bytes)
  }
  return files
}

test('a sole etcd member that joined as a learner becomes a voter, despite its stored member list', async () => {
  const files = await diskWith(await leftBy(promotedFilesOf))
  for (const start of [1, 2]) {
    await withDrainedMember(files, {}, async (host) => {
      if (start === 1) assert.deepEqual(await keysOf(host), ['a=v@2', 'b=v@3'])
      const members = host.member.machine.membership.members()
      assert.deepEqual(
        members.map(({ name, isLearner }) => ({ name, isLearner })),
        [{ name: 'a', isLearner: false }],
      )
      await put(host, 'new', 'v')
    })
  }
})

test('an etcd whose log has rejected member additions still counts as a single member', async () => {
  const refused = [
    { type: 0, nodeId: 0xabcn },
    { type: 3, nodeId: 0xdefn },
  ]
  const files = await diskWith(await leftBy((host) => etcdFilesOf(host, refused)))
  await withDrainedMember(files, {}, async (host) => {
    assert.deepEqual(await keysOf(host), ['a=v@2', 'b=v@3'])
    assert.deepEqual(
      host.member.machine.membership.members().map(({ id }) => id),
      [host.memberId],
    )
    await put(host, 'new', 'v')
  })
})

test('a member that an earlier release migrated as a learner, with no voters, continues as a single member', async () => {
  const left = await leftBy(promotedFilesOf)
  const files = await diskWith(left)
  const member = `${dataDir}/member`
  await initializeMember({
    directory: member,
    wal: { files, clock: new SimulatedClock(), directory: `${member}/wal` },
    storageEngine: 'memory',
    fill: async (engine) => {
      const { memberId, clusterId } = await readEtcdLog(files, [`${dataDir}/${logPath}`])
      const path = `${dataDir}/${databasePath}`
      await using database = await EtcdDatabase.open(files, path, { bytes: left.get(databasePath)?.length ?? 0 })
      const counts = new RowCounter()
      await copyState(database, engine, counts)
      const self = { id: memberId, name: 'a', peerUrls: ['http://10.0.0.1:2380'], clientUrls: [], isLearner: true }
      return {
        memberId,
        clusterId,
        firstWrite: await writeInitialState({ engine, clusterId, members: [self], counts }),
      }
    },
  })
  for (const start of [1, 2]) {
    await withDrainedMember(files, {}, async (host) => {
      if (start === 1) assert.deepEqual(await keysOf(host), ['a=v@2', 'b=v@3'])
      assert.deepEqual(
        host.member.machine.membership.members().map(({ isLearner }) => isLearner),
        [false],
      )
      await put(host, 'new', 'v')
    })
  }
})

test('an etcd database without its WAL fails startup with an explanation instead of starting a new cluster', async () => {
  const left = await leftBy(etcdFilesOf)
  const database = left.get(databasePath) ?? Buffer.alloc(0)
  const log = left.get(logPath) ?? Buffer.alloc(0)
  const rows: readonly { left: readonly (readonly [string, Buffer])[]; walDir?: string; says: RegExp }[] = [
    { left: [[databasePath, database]], says: /snap\/db is an etcd database, but its log is missing/ },
    { left: [...left], walDir: '/elsewhere', says: /It is in \/data\/member\/wal: start without --wal-dir/ },
    { left: [[databasePath, database.subarray(0, 8192)]], says: /but its log is missing/ },
    { left: [[logPath, log]], says: /contains an etcd log, but its database \/data\/member\/snap\/db is missing/ },
    { left: [[importedPath, database]], says: /db.imported is etcd's database from before an import/ },
    { left: [['snap/db.imported', database]], says: /\/data is the `member` subdirectory/ },
    { left: [['snap/db', database]], says: /\/data is the `member` subdirectory .* use --data-dir=\// },
  ]
  for (const { left: found, walDir = '', says } of rows) {
    const files = await diskWith(found)
    await assert.rejects(openMemberOnDisk(files, { config: { walDir } }), says)
    for (const [path, bytes] of found) assert.deepEqual(await files.readFile(`${dataDir}/${path}`), bytes)
  }
})

test('an import that would leave v2 keys behind changes nothing, unless it is told to drop them', async () => {
  const left = await leftBy(v2FilesOf)
  const files = await diskWith(left)
  await assert.rejects(openMemberOnDisk(files, {}), /v2 API \("\/service\/config"\).*=write-only-drop-data/)
  for (const [path, bytes] of left) assert.deepEqual(await files.readFile(`${dataDir}/${path}`), bytes)
  assert.deepEqual((await files.list(`${dataDir}/member`)).toSorted(), ['snap', 'wal'])
  // Only the import needs the flag.
  for (const dropsV2Data of [true, false]) {
    await withDrainedMember(files, { config: { dropsV2Data } }, async (host) => {
      assert.deepEqual(await keysOf(host), ['a=v@2', 'b=v@3'])
    })
  }
})

test("a new cluster is created next to the empty database of etcd's failed first start", async () => {
  const left = await leftBy(etcdFilesOf)
  const database = left.get(databasePath) ?? Buffer.alloc(0)
  const empty = await withBucket(await withBucket(database, 'members', []), 'key', [])
  const files = await diskWith([[databasePath, empty]])
  await withDrainedMember(files, {}, async (host) => {
    await put(host, 'k', 'v')
    assert.deepEqual(await keysOf(host), ['k=v@2'])
  })
})

/** Returns the files of an import by release 0.9, which left the database in place, and recorded it as known. */
async function importLikeLastRelease(left: ReadonlyMap<string, Buffer>): Promise<Files> {
  const files = await diskWith(left)
  await withDrainedMember(files, {}, (host) => put(host, 'new', 'v'))
  await files.rename(`${dataDir}/${importedPath}`, `${dataDir}/${databasePath}`)
  await forgetKnownBackups(files, `${dataDir}/member`)
  await recordKnownBackups(files, `${dataDir}/member`)
  return files
}

async function writeDatabase(files: Files, bytes: Buffer): Promise<void> {
  const file = await files.open(`${dataDir}/${databasePath}`, { mode: 'create' })
  await file.write([bytes], 0)
  await file.close()
}

test('the database of an earlier import is renamed, and no later file replaces it', async () => {
  const left = await leftBy(etcdFilesOf)
  const database = left.get(databasePath) ?? Buffer.alloc(0)
  const files = await importLikeLastRelease(left)
  await withDrainedMember(files, {}, async (host) => assert.equal((await keysOf(host)).length, 3))
  assert.deepEqual(await files.list(`${dataDir}/member/snap`), ['db.imported'])
  // A failed start of etcd leaves an empty database.
  await writeDatabase(files, await withBucket(database, 'key', []))
  await withDrainedMember(files, {}, keysOf)
  assert.deepEqual((await files.list(`${dataDir}/member/snap`)).toSorted(), ['db.imported', 'db.imported.2'])
  assert.deepEqual(await files.readFile(`${dataDir}/${importedPath}`), database)
  // The site's old procedure restores the copy that its job made.
  await writeDatabase(files, database)
  await assert.rejects(openMemberOnDisk(files, {}), /a backup was copied over this member's data/)
})

test("a member starts although it may not rename etcd's database", async (t) => {
  const files = await importLikeLastRelease(await leftBy(etcdFilesOf))
  const rename = files.rename.bind(files)
  const denied = Object.assign(new Error('permission denied'), { code: 'EACCES' })
  t.mock.method(files, 'rename', (from: string, to: string) =>
    from.endsWith(databasePath) ? Promise.reject(denied) : rename(from, to),
  )
  for (const _start of [1, 2])
    await withDrainedMember(files, {}, async (host) => assert.equal((await keysOf(host)).length, 3))
})
