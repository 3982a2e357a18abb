/** The subcommands of `archive`. */
import type { Group } from '../shared/command.ts'
import { archiveBase } from './base.ts'
import { archiveDiff } from './diff.ts'
import { archiveList, archiveVerify } from './inspect.ts'
import { archiveLog } from './log.ts'
import { archivePrune } from './prune.ts'
import { archiveRestore } from './restore.ts'
import { archiveRevert } from './revert.ts'
import { archiveRun } from './run.ts'

export const archive: Group = {
  name: 'archive',
  summary: 'Archives every revision, and recovers to any point in time',
  commands: [
    archiveBase,
    archiveDiff,
    archiveList,
    archiveLog,
    archivePrune,
    archiveRestore,
    archiveRevert,
    archiveRun,
    archiveVerify,
  ],
}
