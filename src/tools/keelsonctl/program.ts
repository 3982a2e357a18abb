/** All `keelsonctl` commands, in the order shown by help. Each is imported on demand, so that a run loads only its own command. */

import type { LazyProgram } from './shared/lazy-program.ts'

export const program: LazyProgram = {
  name: 'keelsonctl',
  summary: 'Reads, writes and administers a Keelson or etcd cluster.',
  sections: [
    {
      title: 'Key-value commands',
      loaders: {
        compaction: async () => (await import('./keys/compaction.ts')).compaction,
        del: async () => (await import('./keys/del.ts')).del,
        export: async () => (await import('./transfer/export.ts')).exportKeys,
        get: async () => (await import('./keys/get.ts')).get,
        history: async () => (await import('./explore/history.ts')).history,
        import: async () => (await import('./transfer/import.ts')).importKeys,
        lease: async () => (await import('./keys/lease.ts')).lease,
        put: async () => (await import('./keys/put.ts')).put,
        revert: async () => (await import('./revert/revert.ts')).revert,
        search: async () => (await import('./explore/search.ts')).search,
        txn: async () => (await import('./keys/txn.ts')).txn,
        watch: async () => (await import('./keys/watch.ts')).watch,
        weigh: async () => (await import('./explore/weigh.ts')).weigh,
      },
    },
    {
      title: 'Cluster maintenance commands',
      loaders: {
        alarm: async () => (await import('./cluster/alarm.ts')).alarm,
        archive: async () => (await import('./archive/commands.ts')).archive,
        backup: async () => (await import('./kubernetes/restore/commands.ts')).backup,
        backups: async () => (await import('./kubernetes/restore/commands.ts')).backups,
        cleanup: async () => (await import('./kubernetes/restore/commands.ts')).cleanup,
        'set-aside': async () => (await import('./kubernetes/restore/commands.ts')).setAside,
        clients: async () => (await import('./cluster/clients.ts')).clients,
        console: async () => (await import('./console/console.ts')).webConsole,
        defrag: async () => (await import('./defrag/defrag.ts')).defrag,
        doctor: async () => (await import('./doctor/doctor.ts')).doctor,
        downgrade: async () => (await import('./cluster/downgrade.ts')).downgrade,
        endpoint: async () => (await import('./endpoint/commands.ts')).endpoint,
        k8s: async () => (await import('./kubernetes/commands.ts')).k8s,
        kept: async () => (await import('./snapshot/kept.ts')).kept,
        member: async () => (await import('./cluster/member.ts')).member,
        'move-leader': async () => (await import('./cluster/move-leader.ts')).moveLeader,
        quota: async () => (await import('./cluster/quota.ts')).quota,
        region: async () => (await import('./cluster/region.ts')).region,
        replica: async () => (await import('./replica/commands.ts')).replica,
        restore: async () => (await import('./kubernetes/restore/commands.ts')).restore,
        snapshot: async () => (await import('./snapshot/commands.ts')).snapshot,
        top: async () => (await import('./top/top.ts')).top,
      },
    },
    {
      title: 'Concurrency commands',
      loaders: {
        elect: async () => (await import('./concurrency/elect.ts')).elect,
        lock: async () => (await import('./concurrency/lock.ts')).lock,
      },
    },
    {
      title: 'Authentication commands',
      loaders: {
        access: async () => (await import('./access/commands.ts')).access,
        auth: async () => (await import('./auth/auth.ts')).auth,
        role: async () => (await import('./auth/role.ts')).role,
        user: async () => (await import('./auth/user.ts')).user,
      },
    },
    {
      title: 'Utility commands',
      loaders: {
        check: async () => (await import('./cluster/check.ts')).check,
        completion: async () => (await import('./help/completion.ts')).completion,
        help: async () => (await import('./help/help.ts')).help,
        'make-mirror': async () => (await import('./transfer/make-mirror.ts')).makeMirror,
        options: async () => (await import('./help/help.ts')).options,
        version: async () => (await import('./help/help.ts')).version,
      },
    },
  ],
}

export const kubectlPlugin: LazyProgram = {
  ...program,
  name: 'kubectl keelson',
  summary: 'Runs the commands of keelsonctl on a Keelson release, with only a kubeconfig.',
  isKubectlPlugin: true,
}
