import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { User } from '../../../generated/authpb/auth.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { bootstrapMembers, Membership } from '../../../state/cluster/membership.ts'
import type { EtcdDatabase } from '../../../state/etcd-database/database.ts'
import { openSnapshotDatabase } from '../../../state/etcd-database/open-snapshot.ts'
import { openEtcdSnapshot } from '../../../state/etcd-database/snapshot.ts'
import { leaseRow } from '../../../state/lease/leases.ts'
import { hashStoredRows } from '../../../state/mvcc/hash/hash-kv.ts'
import { encodeRow } from '../../../state/mvcc/types/row.ts'
import { appliedKey, encodeApplied, RowCounter, readApplied, verifyRowCounts } from '../../../storage/engine/applied.ts'
import type { Row } from '../../../storage/engine/engine.ts'
import {
  finishedCompactionKey,
  replicatedSpaces,
  revisionKey,
  scheduledCompactionKey,
  spaceKey,
  spaceOf,
  spaceRange,
} from '../../../storage/engine/keyspace.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { BoltWriter } from '../../../storage/etcd-files/bolt/writer.ts'
import { SnapshotFile } from '../../../storage/etcd-files/snapshot-file.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import { decodeIdentity, loadRaftLog } from '../directory/bootstrap.ts'
import { lockDataDirectory } from '../directory/data-directory.ts'
import { type RestoreOptions, restoreBackup } from './restore-backup.ts'

const members = [
  { name: 'a', peerUrls: ['http://10.0.0.1:2380'] },
  { name: 'b', peerUrls: ['http://10.0.0.2:2380'] },
]

/** The rows that a restore keeps: keys up to revision 9, a lease, an alarm and a user. */
const kept: readonly Row[] = [
  { key: revisionKey(4, 0), value: encodeRow('k', 4, 4, 1, Buffer.from('old'), 0n) },
  { key: revisionKey(9, 1), value: encodeRow('k', 4, 9, 2, Buffer.alloc(300_000, 'x'), 7n) },
  leaseRow({ id: 7n, ttlSeconds: 60, remainingTtlSeconds: 20 }),
  { key: spaceKey('users', 'root'), value: User.encode({ name: Buffer.from('root'), roles: ['root'] }) },
  { key: spaceKey('alarms', Buffer.from('000000000000000800000001', 'hex')), value: Buffer.alloc(0) },
]

let directory = ''
let file = ''

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'keelson-restore-'))
  file = join(directory, 'backup.snap')
  await using engine = await openEngine({ kind: 'memory', directory: join(directory, 'source') })
  const membership = new Membership(new RowCounter())
  const old = bootstrapMembers([...members, { name: 'gone', peerUrls: ['http://10.0.0.3:2380'] }], 'old')
  membership.bootstrap(old.clusterId, old.members)
  membership.remove(old.members[2]?.id ?? 0n)
  membership.setVersion('3.7.0')
  const applied = {
    index: 12,
    term: 3,
    confState: encodeConfState(emptyConfState),
    rows: new RowCounter().toRowCounts(),
  }
  await engine.write([...kept, ...membership.takeOps(), { key: appliedKey, value: encodeApplied(applied) }])
  await writeFile(file, withDigest(await bytesOf(await openEtcdSnapshot(engine, '3.7.0'))))
})
after(() => rm(directory, { recursive: true }))

async function bytesOf({ chunks }: { readonly chunks: AsyncIterable<Buffer> }): Promise<Buffer> {
  const all: Buffer[] = []
  for await (const chunk of chunks) all.push(chunk)
  return Buffer.concat(all)
}

async function verified(path: string): Promise<EtcdDatabase> {
  const snapshot = await SnapshotFile.open(path)
  await snapshot.verify()
  return openSnapshotDatabase(snapshot)
}

function withDigest(content: Buffer): Buffer {
  return Buffer.concat([content, createHash('sha256').update(content).digest()])
}

function optionsFor(name: string, more: Partial<RestoreOptions> = {}): RestoreOptions {
  return {
    files: realFiles,
    clock: realClock,
    openState: () => verified(file),
    dataDir: join(directory, `data-${name}`),
    walDir: '',
    storageEngine: 'memory',
    name,
    initialCluster: members,
    token: 'new',
    bumpRevision: 0,
    ...more,
  }
}

async function stateOf(dataDir: string, walDir = join(dataDir, 'member', 'wal')) {
  await using engine = await openEngine({ kind: 'memory', directory: join(dataDir, 'member', 'state') })
  const rows: Row[] = []
  const counts = new RowCounter()
  for (const space of replicatedSpaces) {
    for await (const chunk of engine.scan(spaceRange(space))) {
      rows.push(...chunk)
      counts.add(space, chunk.length)
    }
  }
  const applied = await readApplied(engine)
  verifyRowCounts(applied?.rows ?? [], counts, dataDir)
  const membership = new Membership(new RowCounter())
  await membership.restore(engine)
  const log = await Wal.open({ files: realFiles, clock: realClock, directory: walDir })
  const raftLog = await loadRaftLog(engine, log)
  await log.wal.close()
  return {
    rows,
    membership,
    applied,
    identity: decodeIdentity(log.metadata),
    hardState: raftLog.durableState,
  }
}

test('each member of the new cluster gets the same state and a fresh membership', async () => {
  const a = optionsFor('a')
  const b = optionsFor('b', { walDir: join(directory, 'wal-b') })
  const restored = [await restoreBackup(a), await restoreBackup(b)]
  const states = [await stateOf(a.dataDir), await stateOf(b.dataDir, b.walDir)]
  const expected = bootstrapMembers(members, 'new')
  for (const [i, { rows, membership, applied, identity, hardState }] of states.entries()) {
    const membershipSpaces = ['cluster', 'members', 'removedMembers']
    const others = rows.filter(({ key }) => !membershipSpaces.includes(spaceOf(key) ?? ''))
    assert.deepEqual(
      others,
      kept.toSorted((x, y) => x.key.compare(y.key)),
    )
    assert.deepEqual(
      membership.members().map(({ volumeId: _, placement: _placement, ...member }) => member),
      expected.members.toSorted((x, y) => (x.id < y.id ? -1 : 1)),
    )
    assert.equal(rows.filter(({ key }) => spaceOf(key) === 'removedMembers').length, 0)
    assert.equal(membership.version, undefined)
    assert.equal(membership.clusterId, expected.clusterId)
    assert.deepEqual(identity, { memberId: expected.members[i]?.id, clusterId: expected.clusterId })
    assert.deepEqual(hardState, { term: 1, vote: 0n, commit: 1 })
    assert.equal(applied?.index, 1)
    assert.deepEqual([restored[i]?.revision, restored[i]?.rows], [9, kept.length])
  }
  assert.deepEqual(states[0]?.rows, states[1]?.rows)
  assert.deepEqual(await readdir(a.dataDir), ['member'])
})

test('a bumped revision is marked as compacted, and the first start performs the compaction', async () => {
  const options = optionsFor('a', { dataDir: join(directory, 'bumped'), bumpRevision: 1_000_000 })
  assert.equal((await restoreBackup(options)).revision, 1_000_009)
  const { rows } = await stateOf(options.dataDir)
  const marks = rows.filter(({ key }) => spaceOf(key) === 'history')
  assert.deepEqual(
    marks.map(({ key, value }) => [key, value.readBigUInt64BE()]),
    [[scheduledCompactionKey, 1_000_009n]],
  )
  assert.ok(!rows.some(({ key }) => key.equals(finishedCompactionKey)))
  const far = optionsFor('a', { dataDir: join(directory, 'far'), bumpRevision: Number.MAX_SAFE_INTEGER })
  await assert.rejects(restoreBackup(far), /--bump-revision 9007199254740991 would raise revision 9 above/)
})

test('a damaged snapshot is rejected and leaves no files behind', async () => {
  const bytes = await readFile(file)
  const changed = Buffer.from(bytes)
  changed[200_000] = (changed[200_000] ?? 0) ^ 1
  const content = bytes.subarray(0, -32)
  const cases: [string, Buffer, RegExp][] = [
    ['one bit', changed, /^expected sha256 [0-9a-f]{64}, got [0-9a-f]{64}: the snapshot file is damaged$/],
    ['no digest', content, /^snapshot missing hash but --skip-hash-check=false/],
    ['cut', bytes.subarray(0, 150_000), /^snapshot missing hash but --skip-hash-check=false: 150000 bytes/],
    [
      'cut at a block',
      withDigest(content.subarray(0, 512 * 100)),
      /^the database has \d+ pages of 4096 bytes, and only/,
    ],
    ['empty', Buffer.alloc(0), /^snapshot missing hash but --skip-hash-check=false/],
    ['another kind', withDigest(Buffer.alloc(1024, 'x')), /^not an etcd database: no valid meta page found$/],
    ['out of order', withDigest(outOfOrderBytes()), /^the snapshot's rows are out of order after 6b0000000000000009/],
  ]
  for (const [what, damaged, text] of cases) {
    const path = join(directory, 'damaged.snap')
    await writeFile(path, damaged)
    const options = optionsFor('a', {
      dataDir: join(directory, 'refused'),
      walDir: join(directory, 'refused-wal'),
      openState: () => verified(path),
    })
    await assert.rejects(restoreBackup(options), { message: text }, what)
    const left = (await readdir(directory)).filter((name) => name.startsWith('refused'))
    assert.deepEqual(left, [], what)
  }
})

/** Builds a database whose keys are out of order. */
function outOfOrderBytes(): Buffer {
  const fill = (writer: BoltWriter): BoltWriter => {
    writer.beginBucket('key')
    for (const main of [9, 4]) {
      writer.add(revisionKey(main, 0).subarray(1), encodeRow('k', main, main, 1, Buffer.from('x'), 0n))
    }
    return writer
  }
  const writer = fill(new BoltWriter(fill(new BoltWriter()).finish()))
  writer.finish()
  return Buffer.concat(writer.takePages())
}

test('directories that are in use are left alone', async () => {
  const full = join(directory, 'full')
  await mkdir(full)
  await writeFile(join(full, 'precious'), 'data')
  await assert.rejects(restoreBackup(optionsFor('a', { dataDir: full })), {
    message: `data-dir "${full}" not empty or could not be read`,
  })
  assert.deepEqual(await readdir(full), ['precious'])
  await assert.rejects(restoreBackup(optionsFor('a', { dataDir: join(directory, 'fresh'), walDir: full })), {
    message: `wal-dir "${full}" exists`,
  })
  assert.deepEqual(await readdir(full), ['precious'])
})

test("a second restore into the same WAL directory does not touch the first one's log", async () => {
  const walDir = join(directory, 'one-wal')
  const dataDirs = [join(directory, 'one'), join(directory, 'two')]
  const outcomes = await Promise.allSettled(
    dataDirs.map((dataDir) => restoreBackup(optionsFor('a', { dataDir, walDir }))),
  )
  assert.deepEqual(outcomes.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected'])
  assert.ok(await Wal.exists(realFiles, walDir))
})

test("a repeated restore removes its own partial log, but not another restore's", async () => {
  const disk = new SimulatedDisk(1)
  const restore = (dataDir: string) =>
    restoreBackup(optionsFor('a', { files: disk.start(), clock: new SimulatedClock(), dataDir, walDir: '/wal' }))
  disk.onOperation = (name, path) => {
    if (name === 'write' && path.startsWith('/wal/')) disk.stopAt = { operation: disk.operations, how: 'kill' }
  }
  await assert.rejects(restore('/one'))
  disk.onOperation = undefined
  // Remove the locks, because this process is still alive.
  for (const folder of ['/one', '/wal']) {
    const names = await disk.start().list(folder)
    for (const name of names.filter((each) => each.startsWith('lock.'))) disk.drop(`${folder}/${name}`)
  }
  await assert.rejects(restore('/two'), { message: 'wal-dir "/wal" exists' })
  await restore('/one')
  assert.ok(await Wal.exists(disk.start(), '/wal'))
  await assert.rejects(restore('/two'), { message: 'wal-dir "/wal" exists' })
})

test('lost+found neither blocks a restore nor is removed by a failed one', async () => {
  const dataDir = join(directory, 'volume')
  const walDir = join(directory, 'wal-volume')
  for (const volume of [dataDir, walDir]) await mkdir(join(volume, 'lost+found'), { recursive: true })
  const openState = () => Promise.reject(new Error('no backup'))
  await assert.rejects(restoreBackup(optionsFor('a', { dataDir, walDir, openState })), /no backup/)
  await restoreBackup(optionsFor('a', { dataDir, walDir }))
  assert.deepEqual(await readdir(dataDir), ['lost+found', 'member'])
  assert.ok((await readdir(walDir)).includes('lost+found'))
})

test('an interrupted restore blocks startup, and the next restore cleans it up', async () => {
  const dataDir = join(directory, 'interrupted')
  await mkdir(join(dataDir, 'member.restoring', 'state'), { recursive: true })
  await assert.rejects(
    lockDataDirectory(realFiles, dataDir, ''),
    /member\.restoring was left by an interrupted restore/,
  )
  assert.deepEqual(await readdir(dataDir), ['member.restoring'])
  await restoreBackup(optionsFor('a', { dataDir }))
  assert.deepEqual(await readdir(dataDir), ['member'])
  await (await lockDataDirectory(realFiles, dataDir, '')).release()
})

test("a snapshot file's hash equals the hash of its source engine", async () => {
  const yieldToLoop = async (): Promise<void> => undefined
  const options = optionsFor('a', { dataDir: join(directory, 'hashed') })
  await restoreBackup(options)
  await using engine = await openEngine({ kind: 'memory', directory: join(options.dataDir, 'member', 'state') })
  await using database = await verified(file)
  const hashes = new Set<number>()
  for (const revision of [0, 4, 9]) {
    const ofFile = await hashStoredRows(database, revision, yieldToLoop)
    assert.deepEqual(ofFile, await hashStoredRows(engine, revision, yieldToLoop))
    assert.deepEqual([ofFile.hashRevision, ofFile.compactRevision], [revision === 0 ? 9 : revision, -1])
    hashes.add(ofFile.hash)
  }
  assert.equal(hashes.size, 2)
  await assert.rejects(hashStoredRows(database, 10, yieldToLoop), { reason: 'FutureRevision' })
})
