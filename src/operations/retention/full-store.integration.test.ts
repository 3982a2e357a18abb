import assert from 'node:assert/strict'
import { existsSync, linkSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { after, type TestContext, test } from 'node:test'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { MemoryBucket, respondWithError } from '../../../test/support/memory-bucket.ts'
import { runKeelsonctl } from '../../../test/support/run-keelsonctl.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { TestServer } from '../../testing/index.ts'
import { fileStore, type SnapshotStore, snapshotFileChunks } from '../backup/snapshot-store.ts'
import { nameSnapshot } from './catalog.ts'
import { deleteAbandonedParts, readBackMakingRoom, type Series, writeToFullStore } from './full-store.ts'
import { readBack, writeSnapshot } from './new-snapshot.ts'

const server = await TestServer.start()
const other = await TestServer.start()
after(() => Promise.all([server.stop(), other.stop()]))
async function takeSnapshot(source: TestServer): Promise<Buffer> {
  await source.client().put('key', 'value')
  return buffer(snapshotFileChunks(source.client().maintenance.snapshot()))
}
const own = await takeSnapshot(server)
const foreign = await takeSnapshot(other)
const damaged = Buffer.concat([own.subarray(0, -32), Buffer.alloc(32)])
const recipients = [await identityToRecipient(await generateIdentity())]
const startMs = Date.now()

/** A series in a directory that holds `capacity` files. */
function createSeries(t: TestContext, keep: number, capacity: number, code = 'EDQUOT') {
  const directory = testDirectory(t)
  const full = Object.assign(new Error('no space left'), { code })
  const write: SnapshotStore['write'] = (name, chunks) =>
    readdirSync(directory).length < capacity ? fileStore.write(name, chunks) : Promise.reject(full)
  const pattern = join(directory, '{time}.db')
  const store = { ...fileStore, write }
  const deletedForRoom: string[] = []
  const series: Series = {
    store,
    pattern,
    keep,
    signal: t.signal,
    onDeleted: () => {},
    onDeletedForRoom: (name) => deletedForRoom.push(name),
    warn: () => {},
  }
  const name = (index: number): string => nameSnapshot(pattern, startMs + 1000 * (index + 1))
  return {
    series,
    name,
    deletedForRoom,
    remaining: () => [0, 1, 2, 3, 4, 5].filter((index) => existsSync(name(index))),
  }
}

// biome-ignore format: one row per case
const cases: readonly (readonly [name: string, stored: Buffer[], keep: number, capacity: number, remaining: number[]])[] = [
  ['the snapshots beyond the count make room', [own, own, own], 2, 3, [1, 2, 3]],
  ['an exceeded quota deletes nothing below the count', [own, own, own], 28, 3, [0, 1, 2]],
  ['the count remains if the save still fails', [own, own, own], 1, 1, [2]],
  ["a new cluster deletes none of its predecessor's snapshots", [foreign, foreign, foreign], 1, 3, [0, 1, 2]],
  ["another cluster's newer snapshot is not counted", [own, own, foreign], 1, 3, [1, 2, 3]],
  ['an intact snapshot remains if the newest is damaged', [own, own, damaged], 1, 1, [1]],
]
for (const [title, stored, keep, capacity, expected] of cases) {
  test(`in a full store, ${title}`, async (t) => {
    const { series, name, remaining } = createSeries(t, keep, capacity)
    for (const [index, content] of stored.entries()) writeFileSync(name(index), content)
    const saving = writeToFullStore(series, name(3), Readable.from([own]), [])
    if (expected.includes(3)) assert.deepEqual(readFileSync((await saving).name), own)
    else await assert.rejects(saving, /no space left/)
    assert.deepEqual(remaining(), expected)
  })
}

for (const part of ['snapshot', 'fingerprint']) {
  test(`an encrypted series makes room for a ${part} without the private key`, async (t) => {
    const { series, name, remaining } = createSeries(t, 1, part === 'snapshot' ? 4 : 5)
    const write = (index: number) => writeSnapshot(series.store, name(index), Readable.from([own]), recipients)
    for (const index of [0, 1])
      await (await readBack(series.store, await write(index), t.signal))[Symbol.asyncDispose]()
    const saving = part === 'snapshot' ? writeToFullStore(series, name(2), Readable.from([own]), recipients) : write(2)
    await using history = await readBackMakingRoom(series, await saving)
    assert.deepEqual([history.isEncrypted, remaining()], [true, [1, 2]])
  })
}

// biome-ignore format: one row per case
const diskCases: readonly (readonly [name: string, stored: Buffer[], remaining: number[]])[] = [
  ['the oldest snapshot makes room', [own, own, own, own], [1, 2, 3, 5]],
  ['two older snapshots stay', [own, own], [0, 1]],
  ['the snapshots from before a restore stay', [foreign, foreign, own, own, own], [0, 1, 3, 4, 5]],
  ["another cluster's snapshots are not the two that stay", [own, own, foreign, foreign], [0, 1, 2, 3]],
  ['a damaged snapshot is not one of the two that stay', [own, own, damaged], [0, 1, 2]],
]
for (const [title, stored, expected] of diskCases) {
  test(`on a full file system, ${title}`, async (t) => {
    const { series, name, remaining, deletedForRoom } = createSeries(t, 28, stored.length, 'ENOSPC')
    for (const [index, content] of stored.entries()) writeFileSync(name(index), content)
    const saving = writeToFullStore(series, name(5), Readable.from([own]), [])
    if (expected.includes(5)) assert.deepEqual(readFileSync((await saving).name), own)
    else await assert.rejects(saving, /no space left/)
    assert.deepEqual(remaining(), expected)
    assert.equal(deletedForRoom.length, expected.includes(5) ? 1 : 0)
  })
}

test('on a full file system, a snapshot that has another link stays, because its deletion frees nothing', async (t) => {
  const { series, name, remaining } = createSeries(t, 28, 4, 'ENOSPC')
  for (const index of [0, 1, 2, 3]) writeFileSync(name(index), own)
  linkSync(name(0), join(testDirectory(t), 'monthly.db'))
  await writeToFullStore(series, name(5), Readable.from([own]), [])
  assert.deepEqual(remaining(), [0, 2, 3, 5])
})

for (const part of ['snapshot', 'fingerprint']) {
  test(`on a full file system, an encrypted snapshot and its fingerprint make room for a ${part}`, async (t) => {
    const { series, name, remaining } = createSeries(t, 28, part === 'snapshot' ? 6 : 7, 'ENOSPC')
    const write = (index: number) => writeSnapshot(series.store, name(index), Readable.from([own]), recipients)
    for (const index of [0, 1, 2])
      await (await readBack(series.store, await write(index), t.signal))[Symbol.asyncDispose]()
    const saving = part === 'snapshot' ? writeToFullStore(series, name(3), Readable.from([own]), recipients) : write(3)
    await using _history = await readBackMakingRoom(series, await saving)
    assert.deepEqual([remaining(), existsSync(`${name(0)}.fingerprint`)], [[1, 2, 3], false])
  })
}

test('only the partial files of the series that no save is writing are deleted', async (t) => {
  const { series, name } = createSeries(t, 1, 0)
  const abandoned = ['.part', '.0123456789ab.part', '.age.part', '.age.fingerprint.part'].map(
    (suffix) => name(0) + suffix,
  )
  const kept = [name(0), `${name(0)}.copy.part`, `${name(0)}.part.age`, join(dirname(name(0)), 'manual.db.part')]
  const running = `${nameSnapshot(series.pattern, 0)}.part`
  for (const path of [...abandoned, ...kept, running]) writeFileSync(path, '')
  for (const path of [...abandoned, ...kept]) utimesSync(path, 0, 0)
  await deleteAbandonedParts(series)
  assert.deepEqual([...abandoned, ...kept, running].filter(existsSync), [...kept, running])
})

test('snapshot save resumes in a full bucket once --keep is lowered', async () => {
  await using bucket = await MemoryBucket.start()
  const stored = [3, 2, 1].map((age) => nameSnapshot('{time}.db', startMs - 1000 * age))
  for (const key of stored) bucket.put(key, own)
  const remaining = () => stored.filter((key) => bucket.has(key))
  bucket.intercept = ({ method }, response) =>
    method === 'PUT' && remaining().length === stored.length && respondWithError(response, 403, 'QuotaExceeded')
  const words = ['snapshot', 'save', 's3://backups/{time}.db', `--endpoints=${server.endpoints}`]
  const save = (keep: number) => runKeelsonctl([...words, `--keep=${keep}`], { env: bucket.environment })
  assert.match((await save(3)).stderr, /QuotaExceeded.*lower --keep/)
  assert.deepEqual(remaining(), stored)
  const { status, stderr } = await save(2)
  assert.deepEqual([status, remaining()], [0, stored.slice(2)], stderr)
})

test('a save to a fixed name deletes only its own abandoned partial files', async (t) => {
  const { series, name } = createSeries(t, 0, 0)
  const paths = ['.0123456789ab.part', '', '.part', '.old.0123456789ab.part'].map((suffix) => name(0) + suffix)
  for (const path of paths) writeFileSync(path, '')
  for (const path of paths) utimesSync(path, 0, 0)
  await deleteAbandonedParts({ ...series, pattern: name(0) })
  assert.deepEqual(paths.filter(existsSync), paths.slice(1))
})

test('an unusable temporary directory is reported with its remedy', async (t) => {
  const { series, name } = createSeries(t, 1, 0)
  const original = tmpdir()
  t.after(() => Object.assign(process.env, { TMPDIR: original }))
  process.env['TMPDIR'] = name(1)
  await assert.rejects(writeToFullStore(series, name(0), Readable.from([own]), []), /ENOENT.*Set TMPDIR/)
})
