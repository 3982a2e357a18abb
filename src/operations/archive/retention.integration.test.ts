import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { alterStore, commitBase, openArchive, startArchiver } from '../../../test/support/archive.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { TestServer } from '../../testing/index.ts'
import type { Archive } from './archive.ts'
import { saveBase } from './base.ts'
import { requestBase } from './base-request.ts'
import { applyRetention, expireOtherBranches } from './retention.ts'
import type { SegmentHeader } from './segment.ts'
import { selectState } from './select-state.ts'
import { verifyArchive } from './verify.ts'

const server = await TestServer.start()
after(() => server.stop())

/** Adds a sealed generation, and returns the name of its base. */
async function addGeneration(archive: Archive, id: number, fields: Partial<SegmentHeader> = {}): Promise<string> {
  const header = await saveBase({ archive, client: server.client() }, id, AbortSignal.timeout(120_000))
  await commitBase(archive, { ...header, sealed: true, ...fields })
  return header.base
}

test('retention deletes neither the last intact base nor the bases of a cluster that was just replaced', async (t) => {
  const directory = testDirectory(t)
  const archive = await openArchive(directory)
  const keepOne = () => applyRetention(archive, { generations: 1 }, Date.now())
  await addGeneration(archive, 1, { clusterId: 'other' })
  await addGeneration(archive, 2)
  assert.deepEqual(await keepOne(), [])
  await truncate(join(directory, await addGeneration(archive, 3)), 100)
  await assert.rejects(keepOne(), /no intact generation would remain.*snap is truncated/)
  await addGeneration(archive, 4)
  assert.deepEqual(await applyRetention(archive, { ms: 3_600_000 }, Date.now()), [])
  assert.deepEqual(await keepOne(), [1, 2, 3])
})

test('retention keeps the data of a cluster that was just wiped, although its ID is the same', async (t) => {
  const archive = await openArchive(testDirectory(t))
  const keepOne = () => applyRetention(archive, { generations: 1 }, Date.now())
  await addGeneration(archive, 1, { revision: 500 })
  await addGeneration(archive, 2, { revision: 1 })
  assert.deepEqual(await keepOne(), [])
  await addGeneration(archive, 3, { revision: 1 })
  assert.deepEqual(await keepOne(), [1, 2])
})

test("a failed read does not let a replaced cluster's generations expire", async (t) => {
  const archive = await openArchive(testDirectory(t))
  for (const [index, clusterId] of ['old', 'old', 'new'].entries())
    await addGeneration(archive, index + 1, { clusterId })
  const { read } = archive.store
  alterStore(archive, {
    read: (name) => (name.includes('/00000002-') ? Promise.reject(new Error('SlowDown')) : read(name)),
  })
  assert.deepEqual(await applyRetention(archive, { generations: 1 }, Date.now()), [])
  await addGeneration(archive, 4, { clusterId: 'new' })
  assert.deepEqual(
    await applyRetention(
      archive,
      { generations: 1, owner: { cluster: { clusterId: 'new', revision: 1 }, takeOverRestored: true } },
      Date.now(),
    ),
    [3],
  )
})

test('a base from a slow or fast clock neither expires recent generations nor keeps old ones', async (t) => {
  const archive = await openArchive(testDirectory(t))
  for (const [index, timeMs] of [100, 9999, 200, 950, 5, 990].entries())
    await addGeneration(archive, index + 1, { timeMs })
  assert.deepEqual(await applyRetention(archive, { ms: 100 }, 1000), [1, 2])
})

test('an archiver that starts on a full disk frees space and continues', async (t) => {
  const directory = testDirectory(t)
  const archive = await openArchive(directory)
  for (const id of [1, 2, 3]) await addGeneration(archive, id)
  await writeFile(join(directory, '00000004-base-ab.snap.part'), 'left by a crash')
  // The disk rejects every new file, however small, until it has at most four besides the new segments.
  const requireSpace = (): void => {
    if (readdirSync(directory).filter((name) => !name.startsWith('00000004-0')).length > 4)
      throw Object.assign(new Error('no space left'), { code: 'ENOSPC' })
  }
  const { write, create } = archive.store
  alterStore(archive, {
    async write(name, chunks) {
      requireSpace()
      await write(name, chunks)
    },
    async create(name, bytes) {
      requireSpace()
      return create(name, bytes)
    },
  })
  await assert.rejects(startArchiver(archive, server.endpoints).finished, /cannot hold an archive: .* no space left/)
  await using running = startArchiver(archive, server.endpoints, { retention: { generations: 1 } })
  await running.until('only the new base remains', () =>
    readdirSync(directory).every((name) => name.startsWith('00000004-')),
  )
  assert.deepEqual((await verifyArchive(archive)).damage, [])
})

test("another cluster's branch expires only once it is named, and older than everything that is kept", async (t) => {
  const root = await openArchive(testDirectory(t))
  const own = root.subdirectory('branch-1')
  await own.createDirectory()
  await addGeneration(root, 1, { clusterId: 'old', timeMs: 150 })
  for (const id of [1, 2]) await addGeneration(own, id, { clusterId: 'new', timeMs: 100 * id })
  async function countRemaining(generations: number, takeOver?: string): Promise<number> {
    const owner = { cluster: { clusterId: 'new', revision: 1 }, takeOver }
    for await (const { location } of expireOtherBranches(root, own, { generations, owner }, 1000))
      assert.equal(location, root.location)
    return (await root.list()).generations.length
  }
  assert.equal(await countRemaining(1, 'unrelated'), 1)
  assert.deepEqual([await countRemaining(1), await countRemaining(2, 'old'), await countRemaining(1, 'old')], [1, 1, 0])
})

test('an archiver keeps the generation whose changes its cluster has lost, while later ones expire', async (t) => {
  const archive = await openArchive(testDirectory(t))
  await addGeneration(archive, 1, { revision: 500 })
  await using running = startArchiver(archive, server.endpoints, { retention: { generations: 1 } })
  await running.until('a base is saved', () => running.archiver.totals.baseSnapshots === 1)
  await requestBase(archive, 120_000, t.signal)
  await running.archiver.upkeep.deleteExpired(Date.now())
  const { extents, damage } = await verifyArchive(archive)
  assert.deepEqual([extents.map(({ generation }) => generation.id), damage], [[1, 3], []])
})

test('a starting archiver neither seals nor expires an open generation that its cluster contradicts', async (t) => {
  const archive = await openArchive(testDirectory(t))
  await addGeneration(archive, 1, { revision: 500, sealed: false })
  for (const bases of [1, 0]) {
    await using running = startArchiver(archive, server.endpoints, { retention: { generations: 1 } })
    await running.until('it has a branch', () => ![0, 500].includes(running.archiver.revision))
    await running.archiver.upkeep.deleteExpired(Date.now())
    assert.equal(running.archiver.totals.baseSnapshots, bases)
    assert.deepEqual((await archive.list()).generations, [{ id: 1, segments: [0] }])
  }
  await assert.rejects(selectState(archive, {}), /as after a rollback.*revision 500.*branch-/)
})

test('the choice of the newest state reads only the ends of each chain', async (t) => {
  const archive = await openArchive(testDirectory(t))
  for (const id of [1, 2, 3, 4, 5, 6]) await addGeneration(archive, id, { history: id < 4 ? 1 : 4, revision: 10 * id })
  const { read } = archive.store
  const seen = new Set<number>()
  alterStore(archive, {
    read(name) {
      seen.add(Number.parseInt(name.slice(archive.location.length), 10))
      return read(name)
    },
  })
  assert.deepEqual([(await selectState(archive, {})).point, seen], [{}, new Set([1, 3, 4, 6])])
})
