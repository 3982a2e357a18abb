/** `backups` and `restore`. Their modules are imported lazily, because the Kubernetes client takes long to load. */
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { pointFlags, readPointFlags } from '../archive/flags.ts'
import { command } from '../shared/command.ts'
import { identity } from '../shared/encryption-flags.ts'
import { sourceFlags } from '../shared/snapshot-source.ts'
import type { Selection } from './source.ts'

const accessHelp = `It needs kubectl on the PATH, and reads the backups through a temporary pod, so you need no access to the bucket or volume.`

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
    await (await import('./backups.ts')).printBackups(session)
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
waits for a restore that is in progress.

${accessHelp}`,
  flags: {
    ...pointFlags,
    identity: {
      ...identity,
      help: "file with the age private key, or - for stdin (default: the release's restore.identitySecret)",
    },
    'allow-stale-users': bool('restore a revision even if users or roles changed at an unknown point of its outage'),
    confirm: text('the confirmation code that an earlier run has printed, instead of the prompt'),
  },
  async run({ session, args, flags, given }) {
    session.rejectFormats('fields', 'protobuf', 'table', 'json')
    const [name] = args
    const count = args.length + Object.keys(pointFlags).filter((flag) => given.has(flag)).length
    if (count > 1) throw badArguments('give only one of a name, a file, --to-time and --to-revision')
    if (name === '') throw badArguments("the backup's name is empty: see 'kubectl keelson backups'")
    const point = flags['to-time'] === 'latest' ? {} : readPointFlags(flags, given)
    const allowsStaleUsers = flags['allow-stale-users']
    if (allowsStaleUsers && point.revision === undefined) throw badArguments('--allow-stale-users needs --to-revision')
    const selection: Selection = name === undefined ? { point, allowsStaleUsers } : { name }
    await (await import('./restore.ts')).restoreInPlace(session, count === 0 ? undefined : selection, flags)
  },
})

export const k8sAgent = command({
  name: 'agent',
  usage: 'k8s agent <step> <path> [arguments]',
  summary: "Runs a step of 'backups' or 'restore' in a pod; not for direct use",
  flags: sourceFlags,
  async run({ session, args, flags }) {
    await (await import('./agent.ts')).runAgentStep(session, args, flags)
  },
})
