/** Opens the state in a snapshot file. */
import type { ReplicaState } from '../../generated/keelson/replica.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { SnapshotFile, type SnapshotSource } from '../../storage/etcd-files/snapshot-file.ts'
import type { Provenance } from '../cluster/origin.ts'
import { EtcdDatabase } from './database.ts'
import { readMinRevision } from './skip-marks.ts'

/**
 * Opens the database in a snapshot file. The caller must close it.
 * @throws BoltCorruptError if it is not an etcd database
 */
export async function openSnapshotDatabase({ openReader, databaseBytes, onRead }: SnapshotFile): Promise<EtcdDatabase> {
  const file = await openReader()
  return EtcdDatabase.fromOpenFile(file, databaseBytes, onRead).catch(async (error: unknown) => {
    await file.close()
    throw error
  })
}

/** The state of an old cluster, without its members. */
export interface BackupState extends Pick<Engine, 'scan'>, AsyncDisposable {
  revision(): Promise<number>
  /** What the new cluster records as its origin. */
  provenance(): Promise<Provenance>
  /** The lowest revision at which the new cluster may start. Set if clients may have seen revisions far above the backup's. */
  readonly minRevision?: number
  /** True if the snapshot was saved for the target of a feed, which must continue from its revision. */
  readonly isForFeedTarget?: boolean
  /** Set if the new cluster follows the old one. It then keeps the old cluster's revision. */
  readonly replica?: ReplicaState
}

/** Verifies and opens a snapshot file. `copy` is disposed of with the result, or if opening fails. */
export async function openSnapshotCopy(copy: AsyncDisposable & SnapshotSource): Promise<BackupState> {
  try {
    const file = await SnapshotFile.open(copy)
    await file.verify()
    const state = await openSnapshotDatabase(file)
    return {
      scan: (range) => state.scan(range),
      minRevision: await readMinRevision(state),
      revision: () => state.revision(),
      provenance: () => state.provenance(),
      async [Symbol.asyncDispose]() {
        await state[Symbol.asyncDispose]()
        await copy[Symbol.asyncDispose]()
      },
    }
  } catch (error) {
    await copy[Symbol.asyncDispose]()
    throw error
  }
}

/** Adds what only the caller knows to the origin that a restore records. The result owns `state`. */
export function withProvenance(state: BackupState, known: Pick<Provenance, 'name' | 'predecessors'>): BackupState {
  return { ...state, provenance: async () => ({ ...(await state.provenance()), ...known }) }
}
