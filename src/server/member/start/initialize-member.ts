/**
 * Creates a new member's state and WAL. The process can be interrupted at any point and then starts over, possibly with
 * different flags:
 *
 * 1. The state is built in `state.incoming` and renamed to `state.next` when complete (`incoming-state.ts`).
 * 2. The WAL is built in `wal/beginning`, including its initial records.
 * 3. Its segment is renamed into `wal`. **This is the commit point: the member now exists.**
 * 4. `state.next` becomes `state`.
 *
 * Before step 3 nothing has been acknowledged, and the next start discards what it finds. After step 3 the next start
 * completes step 4, as it does for a received snapshot. The source of the state, a backup or etcd's files, is never
 * modified.
 */
import { join } from 'node:path'
import { defined } from '../../../base/assert.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { type EngineKind, openEngine } from '../../../storage/engine/open.ts'
import { listSegments } from '../../../storage/wal/reader.ts'
import { Wal, type WalOptions } from '../../../storage/wal/wal.ts'
import { walNames } from '../data-files.ts'
import { encodeIdentity, type FirstWrite, type MemberIdentity } from '../directory/bootstrap.ts'
import { removeDirectoryFile } from '../identity/directory-file.ts'
import { buildNextState, moveCurrentStateAside, swapInNextState } from '../transfer/incoming-state.ts'

/** The initial contents of the WAL. There is no `firstWrite` for a member that receives everything from the leader. */
export interface InitialLog extends MemberIdentity {
  readonly firstWrite: FirstWrite | undefined
}

/**
 * @param options.directory the directory in which the `state` subdirectory is created
 * @param options.wal the options of the new WAL. Unrelated files in its directory are left alone.
 * @param options.fill durably writes the state into an empty engine
 * @returns the result of `fill`
 * @throws any error from `fill`, in which case no member was created
 */
export async function initializeMember<T extends InitialLog>(options: {
  readonly directory: string
  readonly wal: WalOptions
  readonly storageEngine: EngineKind
  readonly fill: (engine: Engine) => Promise<T>
}): Promise<T> {
  const { directory, wal, storageEngine, fill } = options
  const { files } = wal
  const open = (path: string) => openEngine({ kind: storageEngine, directory: path, files })
  const initialLog = await buildNextState({ files, directory, open, fill })
  await moveCurrentStateAside(files, directory) // see `interrupted-start.ts`
  await createInitialLog(wal, initialLog)
  await swapInNextState(files, directory)
  return initialLog
}

/** Steps 2 and 3. */
async function createInitialLog(wal: WalOptions, { firstWrite, ...identity }: InitialLog): Promise<void> {
  const { files, directory } = wal
  const stagingDirectory = join(directory, walNames.staging)
  await files.remove(stagingDirectory)
  await removeDirectoryFile(files, directory)
  const log = await Wal.create({ ...wal, directory: stagingDirectory, metadata: encodeIdentity(identity) })
  if (firstWrite !== undefined) await log.append(firstWrite)
  await log.close()
  const [name] = await listSegments(files, stagingDirectory)
  const segment = defined(name, 'a log has a segment')
  await files.rename(join(stagingDirectory, segment), join(directory, segment))
  await files.syncDirectory(directory)
  await files.remove(stagingDirectory)
}
