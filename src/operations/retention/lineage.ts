/**
 * Decides whether a snapshot is a later state of another snapshot's history.
 *
 * A snapshot has no ID for its history, and a reinstalled cluster can have the cluster ID and the revision of its predecessor. The
 * decision therefore rests on the contents. The newer snapshot must contradict the older one nowhere, and must still hold one of its
 * rows or keys. What it lacks, it must have compacted.
 */
import type { EtcdDatabase } from '../../state/etcd-database/database.ts'
import { defaultRevisionBump } from '../../state/mvcc/revision-bump.ts'
import { RowReader } from '../../state/mvcc/row.ts'
import type { Row } from '../../storage/engine/engine.ts'
import { parseRevisionKey, spaceRange } from '../../storage/engine/keyspace.ts'

/** Bounds the memory of a comparison. Rows are compared also for further keys, but creation revisions are not. */
const trackedKeysMax = 100_000

/** A key that exists in the older snapshot. `isInBoth` is true if its last row is also in the newer one. */
interface LiveKey {
  readonly createRevision: number
  readonly isInBoth: boolean
}

/**
 * Returns why `newer` is not known to continue `older`, as a clause about `older`, or undefined if it does.
 * @param rowsMax stops early, and then reports only a contradiction in these first rows
 * @throws BoltCorruptError, or the error of a read
 */
export async function findDiscontinuity(
  newer: EtcdDatabase,
  older: EtcdDatabase,
  rowsMax = Number.POSITIVE_INFINITY,
): Promise<string | undefined> {
  const end = await older.revision()
  const [revisions, entries] = [(await newer.revision()) - end, newer.appliedIndex - older.appliedIndex]
  if (revisions < 0) return `it has the higher revision ${end}`
  // A restore starts a new Raft log. It may also raise the revision, which otherwise takes about one entry per step.
  if (entries < 0 || revisions - entries > defaultRevisionBump / 2) return 'it precedes a restore or a reinstallation'

  const reader = new RowReader()
  const live = new Map<string, LiveKey>()
  let [tracksAll, isShared, rows] = [true, false, 0]
  const { compactRevision } = newer
  const newRows = revisionRows(newer)
  let next = (await newRows.next()).value
  for await (const row of revisionRows(older)) {
    const { main, tombstone } = parseRevisionKey(row.key)
    const order = next?.key.compare(row.key) ?? 1
    reader.read(row.value)
    // A compaction keeps a key's last row, and none before it.
    const isCompacted = order > 0 && main <= compactRevision && live.get(reader.key)?.isInBoth !== true
    if (order === 0 ? !next?.value.equals(row.value) : !isCompacted) return `its history differs by revision ${main}`
    if (++rows >= rowsMax) return undefined
    if (tombstone) live.delete(reader.key)
    else if (live.size >= trackedKeysMax && !live.has(reader.key)) tracksAll = false
    else live.set(reader.key, { createRevision: reader.createRevision, isInBoth: order === 0 })
    if (order !== 0) continue
    isShared = true
    next = (await newRows.next()).value
  }
  for (; next !== undefined; next = (await newRows.next()).value) {
    const { main, tombstone } = parseRevisionKey(next.key)
    if (main <= end) return `its history differs by revision ${main}`
    if (++rows >= rowsMax) return undefined
    reader.read(next.value)
    if (tombstone || reader.createRevision > end) continue
    const created = live.get(reader.key)?.createRevision
    if (created === reader.createRevision) isShared = true
    else if (created !== undefined || tracksAll) return `its history differs by revision ${reader.createRevision}`
  }
  return isShared || (tracksAll && live.size === 0) ? undefined : 'none of its keys is left in this cluster'
}

async function* revisionRows(database: EtcdDatabase): AsyncGenerator<Row, undefined> {
  for await (const rows of database.scan(spaceRange('revisions'))) yield* rows
}
