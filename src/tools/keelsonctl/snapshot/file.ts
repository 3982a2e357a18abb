/** Opens snapshot files for the `snapshot` commands. The server's modules are loaded only when needed. */

import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import type { SnapshotFile } from '../../../storage/etcd-files/snapshot-file.ts'
import type { Session } from '../shared/session.ts'
import { openSource, type SourceFlags } from './source.ts'

/** Runs `use` on the named snapshot. Errors are wrapped in a Failure that names the snapshot. */
export async function withSnapshotFile<T>(
  name: string,
  flags: SourceFlags,
  session: Session,
  use: (file: SnapshotFile) => Promise<T>,
): Promise<T> {
  try {
    await using copy = await openSource(name, flags, session)
    const { SnapshotFile } = await import('../../../storage/etcd-files/snapshot-file.ts')
    return await use(await SnapshotFile.open(copy))
  } catch (cause) {
    if (!(cause instanceof Error) || cause instanceof Failure) throw cause
    throw new Failure(ExitCode.Error, `cannot read ${name}: ${cause.message}`, { cause })
  }
}
