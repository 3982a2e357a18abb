/**
 * Imports a backup into a new cluster: keys with their revisions, leases, users, roles, quotas and alarms. Membership is
 * not imported.
 *
 * The new cluster's revision starts far above the backup's, and everything below it counts as compacted. No revision
 * that a client has seen since the backup is reused, and watchers are forced to relist.
 */

import { defined } from '../../../base/assert.ts'
import type { BackupState } from '../../../state/etcd-database/open-snapshot.ts'
import { defaultRevisionBump } from '../../../state/mvcc/types/revision-bump.ts'
import { appliedKey, encodeApplied, RowCounter, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine, Row } from '../../../storage/engine/engine.ts'
import { scheduledCompactionKey, spaceOf } from '../../../storage/engine/keyspace.ts'
import { SnapshotDamaged } from '../../../storage/etcd-files/snapshot-file.ts'

/**
 * Fills an empty engine. `counts` receives the row counts for the first applied record.
 * @returns the new cluster's initial revision and the number of rows imported
 * @throws SnapshotDamaged; Error if the new revision is not a safe integer
 */
export async function importBackup(
  state: BackupState,
  { engine, counts, bumpRevision }: { engine: Engine; counts: RowCounter; bumpRevision: number },
): Promise<{ readonly revision: number; readonly rows: number }> {
  const oldRevision = await state.revision()
  const revision = oldRevision + bumpRevision
  if (!Number.isSafeInteger(revision)) {
    throw new Error(
      `--bump-revision ${bumpRevision} would raise revision ${oldRevision} above ${Number.MAX_SAFE_INTEGER}`,
    )
  }
  const rows = await copyState(state, engine, counts)
  if (bumpRevision > 0) await engine.write([await compactionMarkerRow(engine, counts, revision)])
  return { revision, rows }
}

const everything = { from: Buffer.of(0), to: Buffer.of(0xff) }

/**
 * Copies all rows of an old state.
 * @returns the number of rows
 */
export async function copyState(state: Pick<Engine, 'scan'>, engine: Engine, counts: RowCounter): Promise<number> {
  let copied = 0
  let last: Row | undefined
  for await (const chunk of state.scan(everything)) {
    for (const row of chunk) {
      if (last !== undefined && row.key.compare(last.key) <= 0) {
        throw new SnapshotDamaged(`the snapshot's rows are out of order after ${last.key.toString('hex')}`)
      }
      last = row
      const space = spaceOf(row.key)
      counts.add(defined(space, 'every imported row belongs to a known key space', row.key[0]), 1)
    }
    if (chunk.length > 0) await engine.write(chunk)
    copied += chunk.length
  }
  return copied
}

/**
 * Bumps the revision of an existing store, for `--force-new-cluster`. `revision` is the current revision. Takes effect
 * at the next start.
 */
export async function skipRevisions(engine: Engine, revision: number): Promise<void> {
  const applied = defined(await readApplied(engine), 'the engine has an applied record')
  const counts = new RowCounter(applied.rows)
  const marker = await compactionMarkerRow(engine, counts, revision + defaultRevisionBump)
  const record = encodeApplied({ ...applied, rows: counts.toRowCounts() })
  await engine.write([marker, { key: appliedKey, value: record }], { sync: true })
  await engine.memtables?.flush()
}

/** Returns a marker that makes the next start compact up to `revision`, which becomes the latest revision. */
export async function compactionMarkerRow(engine: Engine, counts: RowCounter, revision: number): Promise<Row> {
  if ((await engine.get(scheduledCompactionKey)) === undefined) counts.add('history', 1)
  const value = Buffer.alloc(8)
  value.writeBigUInt64BE(BigInt(revision))
  return { key: scheduledCompactionKey, value }
}
