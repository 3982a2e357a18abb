/** `revert`: restores the keys under a prefix to their state at a revision. */

import { txnKeysMax } from '../../../operations/edits/model.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { integer, text } from '../../../platform/command-line/flags.ts'
import { command } from '../shared/command.ts'
import { parseKeyArgument } from '../shared/explorer.ts'
import { sourceFlags } from '../snapshot/source.ts'
import { backupRevertFlags, checkRevertArguments, revertFlags } from './preview.ts'

const snapshotFlags = { ...backupRevertFlags, ...sourceFlags }

export const revert = command({
  name: 'revert',
  usage: 'revert [options] <prefix> --to-revision <revision> | --from-snapshot <filename>',
  summary: 'Restores the keys under a prefix to their state at a revision or in a snapshot',
  description: `Restores changed and deleted keys, and deletes newly created ones. This creates a new revision, so a revert can itself be
reverted. A key that now has a lease, such as a held lock, is skipped, unless it existed without one at that revision.
The deleted key of a released lock or a resigned leader is skipped too. Before it writes, the command warns of later writes
that it discards, and of renamed keys that would remain under neither name.

Up to 10,000 keys or the member's --max-request-bytes are written in one transaction. A larger revert first copies the old
keys to a private file in $XDG_STATE_HOME/keelson (by default ~/.local/state/keelson), and then writes several transactions.
If a key changes concurrently, its transaction fails, and the command stops. After an interruption, the same command resumes
from the file, even if the revision has been compacted. Without a lasting directory, the command writes nothing if its own
writes could make --compact-to-fit remove the revision.

With --from-snapshot, the old keys come from a snapshot file, an s3:// name or a data directory. On Kubernetes, they can also
come from a name that 'backups' lists. This works after a compaction, and with etcd. A transaction then has up to ${txnKeysMax} keys,
and --to-revision defaults to the snapshot's revision.`,
  flags: {
    'to-revision': integer('the revision to restore'),
    'from-snapshot': { ...text('the snapshot that has the old keys'), isFile: true },
    ...revertFlags,
    ...snapshotFlags,
  },
  async run({ session, flags, args, given }) {
    const key = checkRevertArguments(session, args, flags, given)
    const revision = flags['to-revision']
    if (revision < 1 && (given.has('to-revision') || !given.has('from-snapshot')))
      throw badArguments('revert needs --to-revision, 1 or higher: keelsonctl history shows those of a key')
    if (given.has('from-snapshot')) {
      if (flags['from-snapshot'] === '') throw badArguments('--from-snapshot is empty: give the name of a snapshot')
      return (await import('./snapshot.ts')).revertFromSnapshot(session, parseKeyArgument(key), flags)
    }
    const unused = Object.keys(snapshotFlags).find((flag) => given.has(flag))
    if (unused !== undefined) throw badArguments(`--${unused} needs --from-snapshot`)
    await (await import('./run.ts')).revertToRevision(session, parseKeyArgument(key), revision, flags)
  },
})
