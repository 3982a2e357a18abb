/** The subcommands of `snapshot`. */
import type { Group } from '../shared/command.ts'
import { snapshotHashKv } from './hashkv.ts'
import { snapshotRestore } from './restore.ts'
import { snapshotSave } from './save.ts'
import { snapshotStatus } from './status.ts'

export const snapshot: Group = {
  name: 'snapshot',
  summary: 'Manages member snapshots',
  commands: [snapshotHashKv, snapshotRestore, snapshotSave, snapshotStatus],
}
