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
import type { RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine, Row } from '../../../storage/engine/engine.ts'
import { scheduledCompactionKey, spaceOf } from '../../../storage/engine/keyspace.ts'
import { SnapshotDamaged } from '../../../storage/etcd-files/snapshot-file.ts'

/** Returns the number of revisions that a restore skips by default. It depends only on the backup, so that all members agree. */
export async function chooseSkip(state: BackupState): Promise<number> {
  return Math.max(defaultRevisionBump, (state.minRevision ?? 0) - (await state.revision()))
}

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

/** Returns a marker that makes the next start compact up to `revision`, which becomes the latest revision. */
export async function compactionMarkerRow(engine: Engine, counts: RowCounter, revision: number): Promise<Row> {
  if ((await engine.get(scheduledCompactionKey)) === undefined) counts.add('history', 1)
  const value = Buffer.alloc(8)
  value.writeBigUInt64BE(BigInt(revision))
  return { key: scheduledCompactionKey, value }
}
