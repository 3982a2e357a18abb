/** All `keelsonctl` commands, in the order shown by help. */

import { access } from './access/commands.ts'
import { archiveBase } from './archive/base.ts'
import { archiveDiff } from './archive/diff.ts'
import { archiveList, archiveVerify } from './archive/inspect.ts'
import { archiveLog } from './archive/log.ts'
import { archivePrune } from './archive/prune.ts'
import { archiveRestore } from './archive/restore.ts'
import { archiveRevert } from './archive/revert.ts'
import { archiveRun } from './archive/run.ts'
import { auth } from './auth/auth.ts'
import { role } from './auth/role.ts'
import { user } from './auth/user.ts'
import { alarm } from './cluster/alarm.ts'
import { check } from './cluster/check.ts'
import { clients } from './cluster/clients.ts'
import { downgrade } from './cluster/downgrade.ts'
import { member } from './cluster/member.ts'
import { moveLeader } from './cluster/move-leader.ts'
import { quota } from './cluster/quota.ts'
import { regionCommands } from './cluster/region.ts'
import { elect } from './concurrency/elect.ts'
import { lock } from './concurrency/lock.ts'
import { webConsole } from './console/console.ts'
import { defrag } from './defrag/defrag.ts'
import { doctor } from './doctor/doctor.ts'
import { endpointHashKv } from './endpoint/hashkv.ts'
import { endpointHealth } from './endpoint/health.ts'
import { endpointStatus } from './endpoint/status.ts'
import { history } from './explore/history.ts'
import { search } from './explore/search.ts'
import { weigh } from './explore/weigh.ts'
import { completion } from './help/completion.ts'
import { help, options, version } from './help/help.ts'
import { compaction } from './keys/compaction.ts'
import { del } from './keys/del.ts'
import { get } from './keys/get.ts'
import { lease } from './keys/lease.ts'
import { put } from './keys/put.ts'
import { txn } from './keys/txn.ts'
import { watch } from './keys/watch.ts'
import { backup, backups, cleanup, k8sAgent, restore, setAside } from './kubernetes/restore/commands.ts'
import { k8sStatus } from './kubernetes/status.ts'
import { replica } from './replica/commands.ts'
import { revert } from './revert/revert.ts'
import type { Program } from './shared/program.ts'
import { snapshotHashKv } from './snapshot/hashkv.ts'
import { kept } from './snapshot/kept.ts'
import { snapshotRestore } from './snapshot/restore.ts'
import { snapshotSave } from './snapshot/save.ts'
import { snapshotStatus } from './snapshot/status.ts'
import { top } from './top/top.ts'
import { exportKeys } from './transfer/export.ts'
import { importKeys } from './transfer/import.ts'
import { makeMirror } from './transfer/make-mirror.ts'

export const program: Program = {
  name: 'keelsonctl',
  summary: 'Reads, writes and administers a Keelson or etcd cluster.',
  sections: [
    {
      title: 'Key-value commands',
      entries: [compaction, del, exportKeys, get, history, importKeys, lease, put, revert, search, txn, watch, weigh],
    },
    {
      title: 'Cluster maintenance commands',
      entries: [
        alarm,
        {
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
        },
        backup,
        backups,
        cleanup,
        setAside,
        clients,
        webConsole,
        defrag,
        doctor,
        downgrade,
        {
          name: 'endpoint',
          summary: 'Asks each endpoint for its own health, status or hash',
          commands: [endpointHashKv, endpointHealth, endpointStatus],
        },
        { name: 'k8s', summary: 'Inspects and serves a release on Kubernetes', commands: [k8sAgent, k8sStatus] },
        kept,
        member,
        moveLeader,
        quota,
        {
          name: 'region',
          summary: 'Manages the regions of a cluster that runs with --enable-c-raft',
          commands: regionCommands,
        },
        replica,
        restore,
        {
          name: 'snapshot',
          summary: 'Manages member snapshots',
          commands: [snapshotHashKv, snapshotRestore, snapshotSave, snapshotStatus],
        },
        top,
      ],
    },
    { title: 'Concurrency commands', entries: [elect, lock] },
    { title: 'Authentication commands', entries: [access, auth, role, user] },
    {
      title: 'Utility commands',
      entries: [check, completion, help, makeMirror, options, version],
    },
  ],
}

export const kubectlPlugin: Program = {
  ...program,
  name: 'kubectl keelson',
  summary: 'Runs the commands of keelsonctl on a Keelson release, with only a kubeconfig.',
  isKubectlPlugin: true,
}
