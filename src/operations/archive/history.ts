/** Reads the key history of a replay or a snapshot as rows of etcd's `key` bucket. */
import { inRange, type KeyRange } from '../../base/bytes.ts'
import type { EtcdDatabase } from '../../state/etcd-database/database.ts'
import type { KeyValue } from '../../state/mvcc/types/key-value.ts'
import { decodeRow, RowReader } from '../../state/mvcc/types/row.ts'
import { eventKeyValue } from '../../state/mvcc/write/copy-events.ts'
import { parseRevisionKey, type RevisionKey, spaceKey } from '../../storage/engine/keyspace.ts'
import type { Replay } from './replay.ts'
import { encodeEventRow, isDelete } from './rows.ts'

export interface HistoryRow extends RevisionKey {
  /** The user's key. */
  readonly key: string
  readonly row: Buffer
}

/** Yields all rows up to the replay's target time or revision, in revision order. */
export async function* readHistory(replay: Replay, progressLabel: string): AsyncGenerator<readonly HistoryRow[]> {
  for await (const rows of readSnapshotRows(replay.base)) {
    replay.throwIfAborted()
    yield rows
  }
  let main = 0
  let sub = 0
  for await (const records of replay.changes(progressLabel)) {
    for (const record of records) {
      if (!('events' in record)) continue
      yield record.events.map((event) => {
        const { key, modRevision } = eventKeyValue(event)
        sub = modRevision === main ? sub + 1 : 0
        main = modRevision
        return { main, sub, tombstone: isDelete(event), key, row: encodeEventRow(event) }
      })
    }
  }
}

/**
 * Returns the keys in `range` at the replay's target time or revision. `keep` converts each key-value pair and takes
 * ownership of it.
 */
export async function readKeys<T>(replay: Replay, range: KeyRange, keep: (kv: KeyValue) => T): Promise<Map<string, T>> {
  const keys = new Map<string, T>()
  for await (const rows of readHistory(replay, 'reading the archive'))
    for (const row of rows) applyRow(keys, row, range, keep)
  return keys
}

/** Returns the keys in `range` at a revision that the snapshot has not compacted. */
export async function readSnapshotKeys(
  database: EtcdDatabase,
  range: KeyRange,
  revision: number,
): Promise<Map<string, KeyValue>> {
  const keys = new Map<string, KeyValue>()
  for await (const rows of readSnapshotRows(database))
    for (const row of rows) if (row.main <= revision) applyRow(keys, row, range, (kv) => kv)
  return keys
}

async function* readSnapshotRows({ bolt }: EtcdDatabase): AsyncGenerator<readonly HistoryRow[]> {
  const reader = new RowReader()
  for await (const rows of bolt.scan('key')) {
    yield rows.map(({ key, value }) => {
      reader.read(value)
      const { main, sub, tombstone } = parseRevisionKey(spaceKey('revisions', key))
      return { main, sub, tombstone, key: reader.key, row: value }
    })
  }
}

function applyRow<T>(
  keys: Map<string, T>,
  { key, tombstone, row }: HistoryRow,
  range: KeyRange,
  keep: (kv: KeyValue) => T,
): void {
  // The row that `--bump-revision` leaves has no key.
  if (key === '' || !inRange(range, key)) return
  if (tombstone) keys.delete(key)
  else keys.set(key, keep(decodeRow(Buffer.from(row))))
}
