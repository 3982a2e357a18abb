/**
 * Detects a bad import by an earlier release. etcd's member list can wrongly show a voter as a learner (see
 * `configuration.ts`), and that release trusted the list. The resulting cluster has no voter and has never served
 * requests. The member continues alone, as with `--force-new-cluster`.
 */
import type { Files } from '../../../platform/io/files.ts'
import { readApplied } from '../../../storage/engine/applied.ts'
import { detectEngineKind, openEngine } from '../../../storage/engine/open.ts'
import { readLog } from '../../../storage/wal/reader.ts'
import { bootstrapIndex } from '../start/bootstrap.ts'
import type { DataDirectory } from '../start/data-directory.ts'
import { decodeConfState } from '../state/conf-state-record.ts'
import { stateDirectories } from '../transfer/incoming-state.ts'

/** Called if etcd's files exist alongside Keelson's state and WAL. */
export async function hasNoVoter(files: Files, { member, wal }: DataDirectory): Promise<boolean> {
  // A voter would have written entries beyond the bootstrap index.
  if ((await readLog(files, wal)).state.lastIndex > bootstrapIndex) return false
  const { current } = stateDirectories(member)
  const kind = await detectEngineKind(current, files)
  if (kind === undefined) return false
  await using engine = await openEngine({ kind, directory: current, files })
  const applied = await readApplied(engine)
  if (applied === undefined) return false
  const { voters, learners } = decodeConfState(applied.confState)
  return voters.length === 0 && learners.length === 1
}
