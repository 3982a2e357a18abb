/**
 * For stored data: detects a bad import by an earlier release. etcd's member list can wrongly show a voter as a learner (see
 * `configuration.ts`), and that release trusted the list. The resulting cluster has no voter and has never served
 * requests. Its only member therefore becomes a voter, as with `--force-new-cluster`.
 */
import type { Files } from '../../../platform/io/files.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { readLog } from '../../../storage/wal/reader.ts'
import { stateDirectories } from '../data-files.ts'
import { bootstrapIndex } from '../directory/bootstrap.ts'
import type { DataDirectory } from '../directory/data-directory.ts'
import { inspectState } from './interrupted-start.ts'

/** True if the imported cluster consists of one learner. Call it only if etcd's files are still in the directory. */
export async function hasNoVoter(files: Files, { member, wal }: DataDirectory): Promise<boolean> {
  // A voter would have written entries beyond the bootstrap index.
  if ((await readLog(files, wal)).state.lastIndex > bootstrapIndex) return false
  const state = await inspectState(files, stateDirectories(member).current)
  if (state === undefined) return false
  const { voters, learners } = decodeConfState(state.confState)
  return voters.length === 0 && learners.length === 1
}
