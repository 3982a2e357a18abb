/** Delays and fails the reads of the Raft log with which a running leader serves members that are behind. */
import type { Files } from '../../../src/platform/io/files.ts'
import { failure } from '../../support/simulated/directory-tree.ts'
import type { Process } from './platform/scheduler.ts'
import type { RunLog } from './run-log.ts'

interface LogReadContext {
  readonly owner: Process
  readonly runLog: RunLog
  /** False while a member is being opened, which cannot succeed without its log. */
  readonly isRunning: () => boolean
}

export function withUnreliableLogReads(files: Files, { owner, runLog, isRunning }: LogReadContext): Files {
  const { entropy } = owner
  const open: Files['open'] = async (path, how) => {
    const isLogRead = how.mode === 'read' && path.includes('/wal/') && isRunning()
    const file = await files.open(path, how)
    if (!isLogRead) return file
    const read: typeof file.read = async (buffer, position) => {
      await owner.sleep(entropy.below(entropy.chance(0.1) ? 2_000 : 20))
      const fails = entropy.chance(0.1)
      runLog.count(fails ? 'log reads failed' : 'log reads from disk')
      if (fails) throw failure('EIO', 'read', path)
      return file.read(buffer, position)
    }
    return { ...file, read }
  }
  return { ...files, open }
}
