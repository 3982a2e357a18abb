/** `archive revert`: like `revert`, but with the old keys from an archive. It uses only etcd's API. */

import { formatTime } from '../../../base/human-time.ts'
import { txnKeysMax } from '../../../operations/edits/model.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { hasReason } from '../../../rules/errors.ts'
import { readConnectedCluster } from '../revert/connected-cluster.ts'
import { backupRevertFlags, checkRevertArguments, revertFlags } from '../revert/preview.ts'
import { command } from '../shared/command.ts'
import { parseKeyArgument } from '../shared/explorer.ts'
import { readArchivedKeys } from './diff.ts'
import {
  archiveHelp,
  describeChoice,
  formatCompleteUntil,
  openState,
  pointFlags,
  readFlags,
  readPointFlags,
  timeHelp,
} from './flags.ts'

export const archiveRevert = command({
  name: 'revert',
  usage: 'archive revert <archive> <prefix> --to-time <time> | --to-revision <revision> [options]',
  summary: 'Restores the keys under a prefix of a running cluster from an archive',
  description: `Like 'revert', but works after compaction, and with etcd. Up to ${txnKeysMax} keys or 1 MiB are written in one transaction, and more in
several. If a key changes concurrently, its transaction fails, and the command stops. Run it again to continue.
If the archive has several histories, the command uses that of the cluster at --endpoints.

${timeHelp}

${archiveHelp}`,
  flags: {
    ...readFlags,
    ...revertFlags,
    ...pointFlags,
    ...backupRevertFlags,
  },
  async run({ session, flags, args: [location, ...args], given }) {
    if (location === undefined) throw badArguments('archive revert expects two arguments, the archive and a prefix')
    const prefix = parseKeyArgument(checkRevertArguments(session, args, flags, given))
    const point = readPointFlags(flags, given)
    if (Object.keys(point).length === 0)
      throw badArguments("archive revert needs --to-time or --to-revision: 'archive list' shows what is archived")
    const readConnected = () =>
      readConnectedCluster(session).catch((error: unknown) => {
        if (!hasReason(error, 'PermissionDenied')) throw error
        session.printStderr(
          "Warning: this user may not read the cluster's status, so the archive alone selects the history",
        )
        return undefined
      })
    const state = await openState(location, flags, session, point, { readConnected })
    const { keys, clusterId, ...reached } = await readArchivedKeys(
      state.archive,
      state.point,
      prefix,
      (kv) => kv,
      flags.exact,
    )
    const json = {
      to_revision: reached.revision,
      to_time: formatTime(reached.timeMs),
      complete_until: formatCompleteUntil(reached),
    }
    const old = { keys, revision: reached.revision, clusterId, description: describeChoice(point, reached), json }
    await (await import('../revert/run.ts')).revertKeys(session, prefix, old, flags)
  },
})
