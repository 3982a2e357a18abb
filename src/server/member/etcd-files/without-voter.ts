/**
 * Detects a bad import by an earlier release. etcd's member list can wrongly show a voter as a learner (see
 * `configuration.ts`), and that release trusted the list. The resulting cluster has no voter and has never served
 * requests. The member continues alone, as with `--force-new-cluster`.
 */
import type { Files } from '../../../platform/io/files.ts'
import { readLog } from '../../../storage/wal/reader.ts'
import { bootstrapIndex } from '../start/bootstrap.ts'
import type { DataDirectory } from '../start/data-directory.ts'
import { inspectState } from '../start/interrupted-start.ts'
import { decodeConfState } from '../state/conf-state-record.ts'
import { stateDirectories } from '../transfer/incoming-state.ts'

/** Called if etcd's files exist alongside Keelson's state and WAL. */
export async function hasNoVoter(files: Files, { member, wal }: DataDirectory): Promise<boolean> {
  // A voter would have written entries beyond the bootstrap index.
  if ((await readLog(files, wal)).state.lastIndex > bootstrapIndex) return false
  const state = await inspectState(files, stateDirectories(member).current)
  if (state === undefined) return false
  const { voters, learners } = decodeConfState(state.confState)
  return voters.length === 0 && learners.length === 1
}
