/** The backup commands for Kubernetes. Their modules are imported lazily, because the Kubernetes client takes long to load. */
import { badArguments } from '../../../../platform/command-line/failure.ts'
import { bool, text } from '../../../../platform/command-line/flags.ts'
import { parseClusterId, parseFlag, pointFlags, readPointFlags } from '../../archive/flags.ts'
import { command } from '../../shared/command.ts'
import { identity } from '../../shared/encryption-flags.ts'
import { Interrupt } from '../../shared/interrupt.ts'
import type { Session } from '../../shared/session.ts'
import { sourceFlags } from '../../snapshot/source.ts'
import type { ConfirmationFlags } from './confirmation.ts'
import type { Site } from './site.ts'
import type { Selection } from './source.ts'

const accessHelp = `It needs kubectl on the PATH, and reads the backups through a temporary pod, so you need no access to the bucket or volume.`

const releaseIdentity = {
  ...identity,
  help: "file with the age private key, or - for stdin (default: the release's restore.identitySecret)",
}
const confirm = text('the confirmation code that an earlier run has printed, instead of the prompt')

function checkConfirmationFlags(flags: ConfirmationFlags): void {
  if (flags['dry-run'] && flags.confirm !== '') throw badArguments('give either --dry-run or --confirm, not both')
}

async function withSite(session: Session, run: (site: Site) => Promise<void>): Promise<void> {
  // At a login prompt, the first Ctrl-C must stop the command.
  await session.namespace()
  using interrupt = new Interrupt({ once: true })
  await run(await (await import('./site.ts')).findSite(session, interrupt.signal))
}

export const backup = command({
  name: 'backup',
  usage: 'backup',
  summary: 'Backs up a release on Kubernetes now',
  description: `Runs a Job of the release's backup CronJob, waits for it, and prints its log or its error. Like a scheduled backup, the Job
saves and verifies a snapshot, and then deletes the oldest ones beyond backup.retention. On a full volume, it deletes
them sooner, and warns.`,
  async run({ session, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    if (args.length > 0 || session.globals.pod !== '')
      throw badArguments(
        "backup accepts no arguments and no --pod: 'backups' lists, and 'snapshot save' writes a local file",
      )
    const { runBackupJob } = await import('./backup-job.ts')
    await withSite(session, async (site) => session.printResult(await runBackupJob(site)))
  },
})

export const backups = command({
  name: 'backups',
  usage: 'backups',
  summary: 'Lists the backups of a release on Kubernetes',
  description: `Lists what 'restore' can restore: the release's snapshots, the times that its archive covers, and the data that members have kept.
It needs no private key and no quorum.

${accessHelp}`,
  async run({ session, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    if (args.length > 0) throw badArguments('backups accepts no arguments')
    await withSite(session, (await import('./backups.ts')).printBackups)
  },
})

export const restore = command({
  name: 'restore',
  usage: 'restore [<name> | <filename> | --to-time <time> | --to-revision <revision>]',
  summary: 'Replaces the data of a release on Kubernetes with a backup',
  takesFile: true,
  description: `Restores a name that 'backups' lists, a local snapshot file, or a point in the archive. A time is 2026-12-17T14:05:00Z,
'20m ago' or latest. The release keeps its name, Service, certificates and declared users. It needs no quorum.

The command verifies the backup, prints what will be lost, and asks for a confirmation code. All members then stop, and keep
their old data on their volumes. The revision is raised, so watchers list their keys again.

Once the members stop, the controller finishes the restore even if this command exits. Without an argument, the command
waits for a restore that is in progress. Repeating a confirmed command changes nothing.

${accessHelp}`,
  flags: {
    ...pointFlags,
    cluster: text("ID of the archive's history to use, if an error has listed several"),
    identity: releaseIdentity,
    'allow-stale-users': bool('restore a revision even if users or roles changed at an unknown point of its outage'),
    'dry-run': bool('decrypt and verify the backup, and check the free space, but change nothing'),
    confirm,
  },
  async run({ session, args, flags, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    checkConfirmationFlags(flags)
    if (session.globals.pod !== '') throw badArguments('a restore replaces all members: remove --pod')
    const [name] = args
    const count = args.length + Object.keys(pointFlags).filter((flag) => given.has(flag)).length
    if (count > 1) throw badArguments('give only one of a name, a file, --to-time and --to-revision')
    if (count === 0 && flags['dry-run'])
      throw badArguments("--dry-run needs a name that 'backups' lists, a file, or --to-time")
    if (name === '') throw badArguments("the backup's name is empty: see 'kubectl keelson backups'")
    const point = flags['to-time'] === 'latest' ? {} : readPointFlags(flags, given)
    const allowsStaleUsers = flags['allow-stale-users']
    if (allowsStaleUsers && point.revision === undefined) throw badArguments('--allow-stale-users needs --to-revision')
    const cluster = given.has('cluster') ? parseFlag('cluster', flags.cluster, parseClusterId) : undefined
    if (cluster !== undefined && count === args.length) throw badArguments('--cluster needs --to-time or --to-revision')
    const selection: Selection = name === undefined ? { point, allowsStaleUsers, cluster } : { name }
    const { restoreInPlace } = await import('./restore.ts')
    await withSite(session, (site) => restoreInPlace(site, count === 0 ? undefined : selection, flags))
  },
})

export const cleanup = command({
  name: 'cleanup',
  usage: 'cleanup [--dry-run]',
  summary: 'Deletes the data and the backups that a restore on Kubernetes has replaced',
  description: `Lists the kept data, the snapshots and the archive generations of the clusters that this release has replaced, asks for a
confirmation code, and deletes them. This cannot be undone. Anything else stays, and is listed with the reason,
including the volumes that a scale-down has left and their kept data.

The cluster must be healthy. The command backs it up first if it has no snapshot, and again after deleting snapshots.
After an interruption, run the command again.

${accessHelp}`,
  flags: {
    'dry-run': bool('show what would be deleted'),
    confirm,
    'keep-backups': bool("delete only the kept data on the members' volumes"),
    'source-is-gone': bool(
      "also delete the backups of this release's source, even those after the restored point; that cluster must never run again",
    ),
    identity: releaseIdentity,
  },
  async run({ session, args, flags }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    checkConfirmationFlags(flags)
    if (args.length > 0 || session.globals.pod !== '')
      throw badArguments("cleanup accepts no arguments and no --pod: 'kept remove' deletes one directory")
    const { cleanUp } = await import('./cleanup.ts')
    await withSite(session, (site) => cleanUp(site, flags))
  },
})

export const setAside = command({
  name: 'set-aside',
  usage: 'set-aside [--dry-run]',
  summary: 'Moves away the backups that make restore.from=latest refuse',
  description: `Declares that this release is the cluster in use. Lists the snapshots and archive generations that compete with its own, asks
for a confirmation code, and moves them into a new directory set-aside-TIME in the same bucket or volume. They can still be
restored by name. First stop any other cluster's backups into this target. After an interruption, run the command again.

${accessHelp}`,
  flags: { 'dry-run': bool('show what would be moved'), confirm },
  async run({ session, args, flags }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    checkConfirmationFlags(flags)
    if (args.length > 0 || session.globals.pod !== '') throw badArguments('set-aside accepts no arguments and no --pod')
    const { setRivalsAside } = await import('./set-aside.ts')
    await withSite(session, (site) => setRivalsAside(site, flags))
  },
})

export const k8sAgent = command({
  name: 'agent',
  usage: 'k8s agent <step> <path> [arguments]',
  summary: "Runs a step of 'backups', 'restore', 'cleanup' or 'set-aside' in a pod; not for direct use",
  flags: sourceFlags,
  async run({ session, args, flags }) {
    await (await import('./agent.ts')).runAgentStep(session, args, flags)
  },
})
