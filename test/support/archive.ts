/** Runs an archiver in this process, and checks restored points against a cluster. */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { Client, op } from '../../src/client/index.ts'
import { LeaseRow } from '../../src/generated/keelson/etcd_files.ts'
import { Archive } from '../../src/operations/archive/archive.ts'
import { Archiver, type ArchiverOptions } from '../../src/operations/archive/archiver.ts'
import { storeSegment } from '../../src/operations/archive/chain-writer.ts'
import { Replay, type ReplayOptions } from '../../src/operations/archive/replay.ts'
import { buildSnapshot } from '../../src/operations/archive/restore.ts'
import {
  compressRecords,
  type EncodedSegment,
  encodeSegment,
  type SegmentHeader,
} from '../../src/operations/archive/segment.ts'
import { defaultStoreFlags, type SnapshotStore } from '../../src/operations/backup/snapshot-store.ts'
import { silentLogger } from '../../src/platform/telemetry/log.ts'
import { readBucket } from '../../src/state/etcd-database/database.ts'
import { openSnapshotDatabase } from '../../src/state/etcd-database/open-snapshot.ts'
import { hashStoredRows } from '../../src/state/mvcc/hash/hash-kv.ts'
import { SnapshotFile } from '../../src/storage/etcd-files/snapshot-file.ts'
import { eventually } from './eventually.ts'
import { temporaryDirectory } from './temporary-directory.ts'

export const openArchive = (location: string, identityFiles: readonly string[] = []): Promise<Archive> =>
  Archive.open(location, defaultStoreFlags, {}, identityFiles)

/** Stores the segment 0 that `saveBase` has returned. */
export async function commitBase(archive: Archive, header: SegmentHeader): Promise<EncodedSegment> {
  const segment = await encodeSegment(header, await compressRecords([]))
  await storeSegment(archive, segment)
  return segment
}

/** Replaces methods of one archive's store, to simulate its faults. */
export function alterStore(archive: Archive, methods: Partial<SnapshotStore>): void {
  Object.assign(archive, { store: { ...archive.store, ...methods } })
}

export function startArchiver(archive: Archive, endpoints: readonly string[], options: Partial<ArchiverOptions> = {}) {
  const connection = options.connection ?? { endpoints }
  const client = new Client(connection)
  const controller = new AbortController()
  const defaults = {
    segmentIntervalMs: 20,
    baseIntervalMs: 86_400_000,
    verifyIntervalMs: 0,
    retention: {},
    logger: silentLogger,
  }
  const archiver = new Archiver({ archive, client, connection, ...defaults, signal: controller.signal, ...options })
  let isFinished = false
  const finished = archiver.run().finally(() => {
    isFinished = true
    client.close()
  })
  const until = (what: string, check: () => boolean) =>
    Promise.race([finished, eventually(what, () => isFinished || check() || undefined, 120_000)])
  const stop = (): Promise<void> => {
    controller.abort()
    return finished
  }
  /** Waits until a poll that began after this call has been archived. */
  const catchUp = async (): Promise<void> => {
    const calledMs = performance.now()
    await until(
      'the archiver has caught up',
      () => archiver.revision > 0 && performance.now() - archiver.lagMs > calledMs + 5,
    )
  }
  return {
    archiver,
    finished,
    until,
    stop,
    [Symbol.asyncDispose]: stop,
    catchUp,
    /** Returns a time that has all earlier changes, and that no later change can put into an outage. */
    async markTime(): Promise<number> {
      await catchUp()
      const timeMs = Date.now()
      await catchUp()
      return timeMs
    },
  }
}

/** What a point in a cluster's history must be restored to. */
export interface Fingerprint {
  readonly revision: number
  readonly hash: number
  readonly compactRevision: number
  readonly leases: readonly string[]
  readonly users: readonly string[]
}

export async function fingerprintCluster(client: Client): Promise<Fingerprint> {
  // A source that a promoted standby has superseded still serves this linearizable read.
  const { revision } = (await client.kv.get('\0', { countOnly: true })).header
  const { hash, compactRevision } = await client.maintenance.hashKv(revision)
  const { ids } = await client.leases.list()
  const leases = await Promise.all(
    ids.map(async (id) => `${id} ${(await client.leases.timeToLive(id)).grantedTtlSeconds}`),
  )
  return { revision, hash, compactRevision, leases: leases.sort(), users: await client.auth.users() }
}

export async function fingerprintArchive(archive: Archive, point: ReplayOptions): Promise<Fingerprint> {
  await using directory = await temporaryDirectory()
  await using replay = await Replay.open(archive, point)
  const path = `${directory.path}/restored.snap`
  await writeFile(path, buildSnapshot(replay))
  const file = await SnapshotFile.open(path)
  await file.verify()
  await using database = await openSnapshotDatabase(file)
  const { revision, hash, compactRevision } = await hashStoredRows(database, 0, async () => undefined)
  assert.equal(revision, replay.reached.revision)
  const leases = (await readBucket(database.bolt, 'lease')).map(({ value }) => LeaseRow.decode(value))
  const users = (await readBucket(database.bolt, 'authUsers')).map(({ key }) => key.toString())
  return { revision, hash, compactRevision, leases: leases.map(({ id, ttl }) => `${id} ${ttl}`).sort(), users }
}

/** Makes every kind of change: puts, transactions, range deletes, leases, and on some rounds users and compactions. */
export async function changeEverything(client: Client, round: number): Promise<void> {
  const { id } = await client.leases.grant(3000 + round)
  await client.leases.grant(5000 + round)
  await Promise.all(
    Array.from({ length: 20 }, (_, i) => client.kv.put(`k${(i * 7 + round) % 30}`, `v${round}`.repeat(i))),
  )
  await client.kv.put(`leased${round}`, Buffer.of(0, 255), { leaseId: id })
  await client.kv.txn({
    success: [op.put('a', String(round)), op.put(Buffer.of(255, round), ''), op.delete('k2', { prefix: true })],
  })
  if (round % 2 === 1) await client.leases.revoke(id)
  if (round % 3 === 1) await client.auth.addUser(`user${round}`, undefined)
  const { header } = await client.kv.delete('k1', { prefix: true })
  if (round % 3 === 2) await client.kv.compact(header.revision - 60, { physical: true })
}
