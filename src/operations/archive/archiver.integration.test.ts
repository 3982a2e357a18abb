/** The archiver's guards against a wrong archive, a damaged one and an unsuitable store. */
import assert from 'node:assert/strict'
import { truncateSync } from 'node:fs'
import { truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { after, describe, test } from 'node:test'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import {
  alterStore,
  fingerprintArchive,
  fingerprintCluster,
  openArchive,
  startArchiver,
} from '../../../test/support/archive.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { freePorts } from '../../../test/support/free-port.ts'
import { fullFormOnly } from '../../../test/support/full-form.ts'
import { LongLink } from '../../../test/support/long-link.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { hexId } from '../../base/bytes.ts'
import { AlarmAction, AlarmType, MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { createLoggerTo, silentLogger } from '../../platform/telemetry/log.ts'
import { TestServer } from '../../testing/index.ts'
import type { SnapshotStore } from '../backup/snapshot-store.ts'
import { segmentName } from './archive.ts'
import { requestBase } from './base-request.ts'
import { checkStore } from './store-check.ts'
import { verifyArchive } from './verify.ts'

const server = await TestServer.start()
after(() => server.stop())
const client = server.client()

/** Makes the archiver store a few segments. */
async function archivePuts(running: ReturnType<typeof startArchiver>): Promise<number> {
  await running.until('the archive is open', () => running.archiver.revision > 0)
  for (let count = 0; count < 3; count++) {
    const { revision } = (await client.kv.put('key', 'value')).header
    await running.until('the put is archived', () => running.archiver.revision >= revision)
  }
  return running.archiver.revision
}

describe('an archiver', () => {
  test('waits at its start for a cluster that does not respond, and can be stopped meanwhile', async (t) => {
    await using link = await LongLink.start(server.endpoints.map((endpoint) => Number(endpoint.split(':').at(-1))))
    link.hold()
    const archive = await openArchive(testDirectory(t))
    const connection = { endpoints: link.urls, dialTimeoutMs: 500 }
    const stopped = startArchiver(archive, [], { connection })
    await using running = startArchiver(archive, [], { connection })
    for (const each of [stopped, running]) await each.until('it retries', () => each.archiver.totals.failures > 0)
    await stopped.stop()
    link.restore()
    await running.until('a base is saved', () => running.archiver.totals.baseSnapshots === 1)
  })

  test("falls behind while its cluster is fenced, but not during a member's CORRUPT alarm", async (t) => {
    await using source = await TestServer.start()
    const admin = source.client({ requestTimeoutMs: 60_000 })
    const setAlarm = (action: AlarmAction, memberId: bigint) =>
      admin.call(MaintenanceService.methods.alarm, { action, memberId, alarm: AlarmType.CORRUPT })
    const errors: string[] = []
    const sink = { write: (line: string) => void errors.push(line), close: () => undefined }
    const logger = createLoggerTo(sink, { level: 'error', format: 'json', caller: 'test' })
    await using running = startArchiver(await openArchive(testDirectory(t)), source.endpoints, { logger })
    await setAlarm(AlarmAction.ACTIVATE, (await admin.kv.get('any')).header.memberId)
    await running.catchUp()
    const fenceId = 1n << 24n
    await setAlarm(AlarmAction.ACTIVATE, fenceId)
    await running.until('the lag grows', () => errors.length > 0 && running.archiver.lagMs > 3000)
    await setAlarm(AlarmAction.DEACTIVATE, fenceId)
    await running.catchUp()
    assert.equal(errors.length, 1)
    assert.match(errors.join(), /has fenced the cluster.*--take-over/)
  })

  test('exits at its start if nothing listens at the endpoint', async (t) => {
    const [port] = await freePorts(1)
    const { finished } = startArchiver(await openArchive(testDirectory(t)), [`127.0.0.1:${port}`])
    await assert.rejects(finished, ({ cause }: Error) => /connection refused/.test(String(cause)))
  })

  test("rejects another cluster's archive, unless it is told to take over from that cluster", async (t) => {
    await using other = await TestServer.start()
    const archive = await openArchive(testDirectory(t))
    const owner = startArchiver(archive, server.endpoints)
    await archivePuts(owner)
    const takeOver = hexId((await client.kv.get('key')).header.clusterId)
    for (const options of [{}, { takeOver: '1234' }])
      await assert.rejects(
        startArchiver(archive, other.endpoints, options).finished,
        new RegExp(`--take-over ${takeOver}`),
      )
    await archivePuts(owner)
    await owner.stop()
    await using successor = startArchiver(archive, other.endpoints, { takeOver })
    await successor.until('a base is saved', () => successor.archiver.totals.baseSnapshots === 1)
    assert.deepEqual(await fingerprintArchive(archive, {}), await fingerprintCluster(other.client()))
    assert.ok(successor.archiver.lastGapMs > 0)
  })

  test('keeps to the cluster and the encryption of an archive whose first segment is damaged', async (t) => {
    await using other = await TestServer.start()
    const directory = testDirectory(t)
    const archive = await openArchive(directory)
    const recipients = [await identityToRecipient(await generateIdentity())]
    await using first = startArchiver(archive, server.endpoints, { recipients })
    await archivePuts(first)
    await first.stop()
    await truncate(join(directory, segmentName(1, 0)), 100)
    const start = async (endpoints: readonly string[], options = {}): Promise<void> => {
      const running = startArchiver(archive, endpoints, options)
      await running.until('a base is saved', () => running.archiver.totals.baseSnapshots === 1)
      await running.stop()
    }
    await assert.rejects(start(server.endpoints), /is encrypted: add --recipient/)
    await assert.rejects(start(other.endpoints, { recipients }), /--take-over/)
    await start(server.endpoints, { recipients })
  })

  test('does not archive the users of a member that is behind', async (t) => {
    await using cluster = await TestServer.start({ members: 3 })
    const behind = ((await cluster.leader()) + 1) % 3
    const endpoints = cluster.endpoints.filter((_, index) => index !== behind)
    const atMajority = cluster.client({ endpoints })
    const atBehind = cluster.client({ endpoints: cluster.endpoints[behind] ?? [] })
    await atBehind.auth.addUser('former-employee', undefined)
    cluster.isolate(behind)
    const archive = await openArchive(testDirectory(t))
    await using running = startArchiver(archive, endpoints)
    await running.catchUp()
    const { maintenance } = running.archiver.options.client
    t.mock.method(maintenance, 'snapshot', () => atBehind.maintenance.snapshot(), { times: 1 })
    await eventually('the user is deleted', async () => {
      if ((await atMajority.auth.users()).length > 0) await atMajority.auth.deleteUser('former-employee')
      return true
    })
    await running.catchUp()
    assert.deepEqual((await fingerprintArchive(archive, {})).users, [])
  })

  for (const part of ['base', 'middle segment', 'first segment']) {
    test(`does not resume a generation with a damaged ${part}`, {
      skip: part === 'first segment' && fullFormOnly,
    }, async (t) => {
      const directory = testDirectory(t)
      const archive = await openArchive(directory)
      await using first = startArchiver(archive, server.endpoints)
      await archivePuts(first)
      await first.stop()
      const base = (await archive.list()).names.at(-1) ?? ''
      await truncate(join(directory, part === 'base' ? base : segmentName(1, part === 'first segment' ? 0 : 2)), 100)
      await using second = startArchiver(archive, server.endpoints)
      await second.until('a base is saved', () => second.archiver.totals.baseSnapshots === 1)
      const revision = await archivePuts(second)
      assert.equal(second.archiver.upkeep.damagedFiles, 1)
      assert.equal((await fingerprintArchive(archive, {})).revision, revision)
    })
  }

  test('verifies on a schedule, and leaves a generation that is damaged while it runs', async (t) => {
    const directory = testDirectory(t)
    await using running = startArchiver(await openArchive(directory), server.endpoints, { verifyIntervalMs: 50 })
    const { upkeep, totals } = running.archiver
    const revision = await archivePuts(running)
    await running.until('the puts are verified', () => upkeep.verified?.revision === revision)
    assert.equal(upkeep.damagedFiles, 0)
    for (const number of [1, 2]) truncateSync(join(directory, segmentName(1, number)), 0)
    await running.until(
      'a new generation is verified',
      () => upkeep.verified?.generation === 2 && totals.baseSnapshots === 2,
    )
    assert.equal(upkeep.damagedFiles, 2)
  })

  test('saves a base on request, and a damaged generation blocks no point of another', async (t) => {
    const directory = testDirectory(t)
    const archive = await openArchive(directory)
    const { signal } = new AbortController()
    await using running = startArchiver(archive, server.endpoints)
    const revision = await archivePuts(running)
    const base = await requestBase(archive, 120_000, signal)
    assert.deepEqual([base.generation, base.history, base.revision], [2, 1, revision])
    await running.stop()
    await assert.rejects(requestBase(archive, 1, signal), /no archiver has accepted the request/)
    assert.deepEqual(
      (await archive.list()).names.filter((name) => name.includes('requested')),
      [],
    )

    const failing = await openArchive(directory)
    alterStore(failing, {
      read: (name) => (name.includes('00000002-') ? Promise.reject(new Error('status 500')) : archive.store.read(name)),
    })
    assert.equal((await fingerprintArchive(failing, { revision })).revision, revision)
    await assert.rejects(fingerprintArchive(failing, {}), /00000002-00000000.seg cannot be read: status 500/)
    await truncate(join(directory, (await archive.list()).names.find((name) => name.endsWith('.snap')) ?? ''), 0)
    assert.equal((await fingerprintArchive(archive, { revision })).revision, revision, 'from the second base')
  })

  const creates: Record<string, (store: SnapshotStore) => SnapshotStore['create']> = {
    rejects: () => () => Promise.reject(new Error('NotImplemented')),
    ignores: (store) => (name, bytes) => store.write(name, Readable.from([bytes])).then(() => true),
  }
  for (const [behavior, create] of Object.entries(creates)) {
    test(`warns and works if the store ${behavior} conditional writes`, async (t) => {
      const archive = await openArchive(testDirectory(t))
      alterStore(archive, { create: create(archive.store) })
      const warnings: string[] = []
      const sink = { write: (line: string) => void warnings.push(line), close: () => undefined }
      const logger = createLoggerTo(sink, { level: 'warn', format: 'json', caller: 'test' })
      await using running = startArchiver(archive, server.endpoints, { logger })
      await archivePuts(running)
      assert.match(warnings.join(), /does not support hard links/)
      assert.equal(await archive.create(segmentName(1, 1), Buffer.of(1)), false)
      assert.deepEqual((await verifyArchive(archive)).damage, [])
    })
  }

  test('rejects a store whose listing lacks a new file, and leaves no probe behind', async (t) => {
    const directory = testDirectory(t)
    const archive = await openArchive(directory)
    alterStore(archive, { list: async () => [] })
    await assert.rejects(
      checkStore(archive, silentLogger),
      /cannot hold an archive: probe-\w+ was written but is not listed/,
    )
    assert.deepEqual((await (await openArchive(directory)).list()).names, [])
  })
})
