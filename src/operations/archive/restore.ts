/**
 * Builds a snapshot of a point in an archive.
 *
 * An event carries its whole row, so no store is needed: the rows are appended to those of the base. It takes three
 * passes. The first finds the leases, the users and the compact revision. The second finds the rows that survive that
 * compaction, and the third writes them. Memory grows with the number of keys, but not with their values or history.
 */
import { createHash } from 'node:crypto'
import { LeaseRow } from '../../generated/keelson/etcd_files.ts'
import { encodeCompactionMarker, metaKeys, u64 } from '../../state/etcd-database/buckets.ts'
import { readBucket } from '../../state/etcd-database/database.ts'
import { isSavedForFeed } from '../../state/etcd-database/skip-marks.ts'
import { revisionKeyBytesMax, writeSmallBuckets } from '../../state/etcd-database/snapshot.ts'
import { handleEachKind } from '../../state/etcd-database/state-kinds.ts'
import { defaultRevisionBump } from '../../state/mvcc/types/revision-bump.ts'
import type { Row } from '../../storage/engine/engine.ts'
import { revisionKey } from '../../storage/engine/keyspace.ts'
import { BoltWriter, type BucketSize } from '../../storage/etcd-files/bolt/writer.ts'
import { hasRaisedRevision } from '../lineage/inference.ts'
import { type HistoryRow, readHistory } from './history.ts'
import type { Replay } from './replay.ts'
import type { StateChange } from './segment.ts'

/** For a lease that ended before the archiver could read its TTL. Its keys expire this long after a restore. */
const unknownTtlSeconds = 60

/**
 * Yields the bytes of a file as `snapshot save` would have written it at the replay's point.
 * @param highestRevision of the whole archive. If a later recovery has skipped revisions, the file tells a restore to skip those too.
 */
export async function* buildSnapshot(replay: Replay, highestRevision = 0): AsyncGenerator<Buffer> {
  const { buckets, compactRevision } = await replayState(replay)
  if (hasRaisedRevision({ revision: highestRevision - replay.reached.revision })) {
    const key = Buffer.from(metaKeys.minRevision)
    const others = (buckets.get('meta') ?? []).filter((row) => !row.key.equals(key))
    buckets.set('meta', sortRows([...others, { key, value: u64(BigInt(highestRevision + defaultRevisionBump)) }]))
  }
  const { survives, size } = await planCompaction(replay, compactRevision)
  const shape = writeSmallBuckets(new BoltWriter(), buckets, size).finish()
  const writer = writeSmallBuckets(new BoltWriter(shape), buckets, size)
  const hash = createHash('sha256')
  const takePages = function* (): Generator<Buffer> {
    const pages = Buffer.concat(writer.takePages())
    hash.update(pages)
    if (pages.length > 0) yield pages
  }
  for await (const rows of readHistory(replay, 'writing the snapshot (3 of 3)')) {
    for (const each of rows) {
      if (survives(each)) writer.add(revisionKey(each.main, each.sub, each.tombstone).subarray(1), each.row)
    }
    yield* takePages()
  }
  writer.finish()
  yield* takePages()
  yield hash.digest()
}

/** Returns all buckets except `key`, with sorted rows. */
async function replayState(replay: Replay): Promise<{ buckets: Map<string, readonly Row[]>; compactRevision: number }> {
  const { bolt } = replay.base
  const buckets = new Map<string, readonly Row[]>()
  for (const name of bolt.buckets) if (name !== 'key') buckets.set(name, await readBucket(bolt, name))
  const leases = new Map((buckets.get('lease') ?? []).map(({ value }) => [String(LeaseRow.decode(value).id), value]))
  let compactRevision = replay.base.compactRevision
  const replaceBuckets = (contents: StateChange['auth'] = {}): void => {
    for (const [name, rows] of Object.entries(contents)) {
      buckets.set(
        name,
        rows.map(([key, value]) => ({ key: Buffer.from(key, 'base64'), value: Buffer.from(value, 'base64') })),
      )
    }
  }
  const appliers = handleEachKind<(change: StateChange) => void>({
    keys: 'the later passes write them',
    leases: (change) => applyLeaseChanges(leases, change),
    compaction: (change) => {
      compactRevision = Math.max(compactRevision, change.compactRevision ?? 0)
    },
    auth: ({ auth }) => replaceBuckets(auth),
    quotas: ({ quotas }) => replaceBuckets(quotas && { keelson_quotas: quotas }),
    alarms: "they concern the old cluster's members, so even those of the base are dropped",
    membership: 'a restored cluster has new members',
  })
  for await (const records of replay.changes('reading leases and users (1 of 3)')) {
    for (const record of records) if ('state' in record) for (const apply of appliers) apply(record.state)
  }
  if (buckets.get('keelson_quotas')?.length === 0) buckets.delete('keelson_quotas')
  buckets.set('lease', sortRows([...leases].map(([id, value]) => ({ key: u64(BigInt(id)), value }))))
  // Only the base itself can start a feed's target. With its version, a restore would skip no revisions.
  const dropped = (await isSavedForFeed(replay.base)) ? metaKeys.storageVersion : undefined
  const meta = (buckets.get('meta') ?? []).filter(({ key }) => key.toString() !== dropped)
  buckets.set('meta', withCompactionMarkers(meta, compactRevision))
  buckets.set('alarm', [])
  return { buckets, compactRevision }
}

function applyLeaseChanges(
  leases: Map<string, Buffer>,
  { granted = [], ttlUnknown = [], revoked = [], leases: all }: StateChange,
): void {
  for (const [id, ttl] of granted) leases.set(id, LeaseRow.encode({ id: BigInt(id), ttl }))
  for (const id of ttlUnknown)
    if (!leases.has(id)) leases.set(id, LeaseRow.encode({ id: BigInt(id), ttl: unknownTtlSeconds }))
  for (const id of revoked) leases.delete(id)
  if (all === undefined) return
  const existing = new Set(all)
  for (const id of leases.keys()) if (!existing.has(id)) leases.delete(id)
}

function withCompactionMarkers(meta: readonly Row[], compactRevision: number): readonly Row[] {
  if (compactRevision === 0) return meta
  const names: readonly string[] = [metaKeys.scheduledCompaction, metaKeys.finishedCompaction]
  const value = encodeCompactionMarker(u64(BigInt(compactRevision)))
  const others = meta.filter(({ key }) => !names.includes(key.toString()))
  return sortRows([...others, ...names.map((name) => ({ key: Buffer.from(name), value }))])
}

function sortRows(rows: Row[]): Row[] {
  return rows.sort((a, b) => a.key.compare(b.key))
}

/**
 * Compaction keeps every row from the compact revision on. Below it, a key keeps its last row, unless that is a tombstone or the
 * key changes at the compact revision.
 */
async function planCompaction(
  replay: Replay,
  compactRevision: number,
): Promise<{ readonly survives: (row: HistoryRow) => boolean; readonly size: BucketSize }> {
  const kept = new Map<string, { readonly main: number; readonly sub: number; readonly bytes: number }>()
  const size = { rows: 0, bytes: 0, keyBytes: revisionKeyBytesMax }
  const count = (rowBytes: number): void => {
    size.rows++
    size.bytes += revisionKeyBytesMax + rowBytes
  }
  for await (const rows of readHistory(replay, 'compacting (2 of 3)')) {
    for (const { key, main, sub, tombstone, row } of rows) {
      if (main >= compactRevision) count(row.length)
      if (main > compactRevision) continue
      if (tombstone || main === compactRevision) kept.delete(key)
      else kept.set(key, { main, sub, bytes: row.length })
    }
  }
  for (const { bytes } of kept.values()) count(bytes)
  const survives = ({ key, main, sub }: HistoryRow): boolean => {
    const last = main >= compactRevision ? undefined : kept.get(key)
    return main >= compactRevision || (last?.main === main && last.sub === sub)
  }
  return { survives, size }
}
