import type { Group } from '../shared/command.ts'
import { archiveDiff } from './diff.ts'
import { archiveList, archiveVerify } from './inspect.ts'
import { archiveRestore } from './restore.ts'
import { archiveRevert } from './revert.ts'
import { archiveRun } from './run.ts'

export const archive: Group = {
  name: 'archive',
  summary: 'Archives every revision, and recovers to any point in time',
  commands: [archiveDiff, archiveList, archiveRestore, archiveRevert, archiveRun, archiveVerify],
}
