/** Delays and fails the reads of the Raft log with which a running leader serves members that are behind. */
import type { Files } from '../../../src/platform/io/files.ts'
import { failure } from '../../support/simulated/directory-tree.ts'
import { readFailure } from './platform/bad-block.ts'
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
  // A start reads whole segments, and fails only while the volume does.
  const readFile: Files['readFile'] = (path) => {
    if (!owner.hasReadErrors() || !path.endsWith('.wal')) return files.readFile(path)
    runLog.count('log reads failed in a start')
    return Promise.reject(readFailure())
  }
  return { ...files, open, readFile }
}
