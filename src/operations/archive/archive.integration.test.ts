import assert from 'node:assert/strict'
import { cp, mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import {
  alterStore,
  changeEverything,
  commitBase,
  fingerprintArchive,
  fingerprintCluster,
  openArchive,
  startArchiver,
} from '../../../test/support/archive.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { hexId } from '../../base/bytes.ts'
import { op } from '../../client/index.ts'
import { revisionKey } from '../../storage/engine/keyspace.ts'
import { TestServer } from '../../testing/index.ts'
import { segmentName } from './archive.ts'
import { saveBase } from './base.ts'
import { readChain } from './chain.ts'
import { ArchiveInUse } from './chain-writer.ts'
import { Replay } from './replay.ts'
import { buildSnapshot } from './restore.ts'
import { verifyArchive } from './verify.ts'

describe('an archive', { concurrency: true }, () => {
  test('restores each point by time and by revision, across restarts and an outage of the store', async (t) => {
    await using server = await TestServer.start()
    const client = server.client()
    const archive = await openArchive(testDirectory(t))
    const points = []
    for (let round = 0; round < 3; round++) {
      await using running = startArchiver(archive, server.endpoints)
      await running.until('the archive is open', () => running.archiver.revision > 0)
      const { create } = archive.store
      let isDown = round === 1
      // The write succeeds, but its response is lost.
      const flaky = async (name: string, bytes: Buffer) => {
        const created = await create(name, bytes)
        if (isDown && name.startsWith(archive.location)) throw new Error('the store is down')
        return created
      }
      alterStore(archive, { create: flaky })
      await changeEverything(client, round)
      if (isDown) await running.until('a write has failed', () => running.archiver.totals.failures > 0)
      isDown = false
      points.push({ timeMs: await running.markTime(), wanted: await fingerprintCluster(client) })
    }
    assert.equal((await archive.list()).generations.length, 1, 'each archiver resumed')
    for (const { timeMs, wanted } of points) {
      assert.deepEqual(await fingerprintArchive(archive, { timeMs }), wanted)
      const { hash, revision } = await fingerprintArchive(archive, { revision: wanted.revision })
      assert.deepEqual([hash, revision], [wanted.hash, wanted.revision])
    }
    await assert.rejects(
      fingerprintArchive(archive, { timeMs: 0 }),
      /does not cover 1970.* It covers 20.*revisions 1 to/,
    )
    await assert.rejects(fingerprintArchive(archive, { revision: 9999 }), /does not cover revision 9999/)
  })

  test('restores every change of the compact revision', async (t) => {
    const archive = await openArchive(testDirectory(t))
    await using server = await TestServer.start()
    const client = server.client()
    await using running = startArchiver(archive, server.endpoints)
    await client.kv.put('key', 'old')
    await running.catchUp()
    const { header } = await client.kv.txn({ success: [op.delete('key', { rangeEnd: '\0' }), op.put('key', 'new')] })
    await client.kv.compact(header.revision)
    await client.kv.put('later', 'value')
    const point = { timeMs: await running.markTime() }
    assert.deepEqual(await fingerprintArchive(archive, point), await fingerprintCluster(client))
    await using replay = await Replay.open(archive, point)
    const snapshot = await buffer(buildSnapshot(replay))
    assert.ok(snapshot.includes(revisionKey(header.revision, 0, true).subarray(1)), 'the deletion has a row')
  })

  test('gets a new base after a compaction that it missed, and after a change of history', async (t) => {
    const archive = await openArchive(testDirectory(t))
    const archiveUntilCurrent = async (server: TestServer) => {
      await using running = startArchiver(archive, server.endpoints)
      await running.catchUp()
      assert.deepEqual(await fingerprintArchive(archive, {}), await fingerprintCluster(server.client()))
      return running.archiver.totals.gaps
    }
    await using server = await TestServer.start()
    const client = server.client()
    for (const value of ['1', '2']) await client.kv.put('key', value)
    assert.equal(await archiveUntilCurrent(server), 0)
    for (const value of ['3', '4', '5']) await client.kv.put('key', value)
    await client.kv.compact(5)
    assert.equal(await archiveUntilCurrent(server), 1)
    await assert.rejects(fingerprintArchive(archive, { revision: 4 }), /does not cover revision 4/)

    // Another cluster with more revisions.
    await using restored = await TestServer.start()
    for (const value of ['a', 'b', 'c', 'd', 'e', 'f']) await restored.client().kv.put('key', value)
    const takeOver = hexId((await client.kv.get('key')).header.clusterId)
    await using running = startArchiver(archive, restored.endpoints, { takeOver })
    await running.until('a new base is saved', () => running.archiver.totals.baseSnapshots === 1)
    assert.deepEqual((await verifyArchive(archive)).damage, [])
  })

  test('rotates bases without losing a revision, and deletes the oldest', async (t) => {
    await using server = await TestServer.start()
    const client = server.client()
    const archive = await openArchive(testDirectory(t))
    const running = startArchiver(archive, server.endpoints, { baseIntervalMs: 1, retention: { generations: 2 } })
    while (running.archiver.totals.baseSnapshots < 5) await client.kv.put('key', 'value')
    await running.stop()
    const { extents, damage } = await verifyArchive(archive)
    assert.deepEqual(damage, [])
    // Stopping may interrupt the last two deletions, but not the one before them.
    assert.ok((extents[0]?.generation.id ?? 0) > 1 && extents.length <= 4)
    const [older, newer] = extents
    assert.ok(older !== undefined && newer !== undefined && older.last.revision >= newer.first.revision)
    assert.equal(newer.first.history, 1)
  })

  test('rejects a time at which the archiver was down, and keeps the TTL of a lease that ended meanwhile', async (t) => {
    await using server = await TestServer.start()
    const client = server.client()
    const archive = await openArchive(testDirectory(t))
    const { id: leaseId } = await client.leases.grant(3600)
    const before = startArchiver(archive, server.endpoints)
    await before.catchUp()
    await before.stop()
    await client.kv.put('key', 'value', { leaseId })
    await client.leases.revoke(leaseId)
    const timeMs = Date.now() + 2100
    await eventually('the outage has lasted long enough', () => Date.now() > timeMs || undefined)
    await using after = startArchiver(archive, server.endpoints)
    const laterMs = await after.markTime()
    await after.stop()
    await assert.rejects(
      fingerprintArchive(archive, { timeMs }),
      /was disconnected or behind .* give a revision from 1 to 3/,
    )
    assert.deepEqual((await fingerprintArchive(archive, { revision: 2 })).leases, [`${leaseId} 3600`])
    assert.equal((await fingerprintArchive(archive, { timeMs: laterMs })).revision, 3)
  })

  test('does not go back to a base that is older than the end of the previous generation', async (t) => {
    await using server = await TestServer.start()
    const client = server.client()
    const archive = await openArchive(testDirectory(t))
    const running = startArchiver(archive, server.endpoints)
    await running.until('the base is saved', () => running.archiver.revision > 0)
    const base = await saveBase({ archive, client }, 2, AbortSignal.timeout(60_000))
    await client.kv.put('key', 'value')
    await running.catchUp()
    await running.stop()
    await commitBase(archive, { ...base, history: 1 })
    assert.equal((await fingerprintArchive(archive, {})).revision, 2)
  })

  test('stops the second of two archivers, and stays intact', async (t) => {
    await using server = await TestServer.start()
    const archive = await openArchive(testDirectory(t))
    const both = [startArchiver(archive, server.endpoints), startArchiver(archive, server.endpoints)]
    await assert.rejects(Promise.race(both.map(({ finished }) => finished)), ArchiveInUse)
    await Promise.allSettled(both.map(({ stop }) => stop()))
    assert.deepEqual((await verifyArchive(archive)).damage, [])
  })

  test('names each kind of damage, and restores the revisions before it', async (t) => {
    await using server = await TestServer.start()
    const intact = testDirectory(t)
    const running = startArchiver(await openArchive(intact), server.endpoints)
    await running.until('the base is saved', () => running.archiver.revision > 0)
    for (let revision = 2; revision <= 6; revision++) {
      await server.client().kv.put('key', 'value')
      await running.until('the put is archived', () => running.archiver.revision === revision)
    }
    await running.stop()
    const [generation] = (await running.archiver.options.archive.list()).generations
    assert.ok(generation)
    let number = 0
    for await (const { header } of readChain(running.archiver.options.archive, generation)) {
      number = header.number
      if (header.revision === 5) break
    }
    const name = segmentName(1, number)
    const flipBit = async (path: string) => {
      const bytes = await readFile(path)
      await writeFile(path, bytes.fill((bytes[60] ?? 0) ^ 1, 60, 61))
    }
    const kinds: readonly (readonly [RegExp, (path: string) => Promise<void>])[] = [
      [/is missing/, (path) => rm(path)],
      [/is truncated or modified/, (path) => truncate(path, 100)],
      [/is truncated or modified/, (path) => truncate(path, 0)],
      [/is truncated or modified/, flipBit],
      [
        /cannot be read: EISDIR/,
        (path) =>
          rm(path)
            .then(() => mkdir(join(path, 'child'), { recursive: true }))
            .then(() => {}),
      ],
      [/is a duplicate of 00000001-00000001.seg/, (path) => cp(join(intact, segmentName(1, 1)), path)],
    ]
    for (const [problem, apply] of kinds) {
      const copy = testDirectory(t)
      await cp(intact, copy, { recursive: true })
      await apply(join(copy, name))
      const archive = await openArchive(copy)
      const message = new RegExp(`${name} ${problem.source}.* can be restored up to 20\\S+Z \\(revision 4\\)`)
      assert.match((await verifyArchive(archive)).damage.join(), message)
      await assert.rejects(fingerprintArchive(archive, {}), message)
      await assert.rejects(fingerprintArchive(archive, { revision: 6 }), message)
      assert.equal((await fingerprintArchive(archive, { revision: 3 })).revision, 3)
    }
    const archive = await openArchive(intact)
    await cp(join(intact, name), join(intact, `${name} (copy)`))
    await flipBit(join(intact, (await archive.list()).names.find((each) => each.endsWith('.snap')) ?? ''))
    assert.match((await verifyArchive(archive)).damage.join(), /\(copy\) is a duplicate.*snap is truncated or modified/)
  })
})
