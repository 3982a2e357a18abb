import { openSnapshotStore } from '../../../operations/backup/open-store.ts'
import { storeFlags, storeHelp } from '../../../operations/backup/snapshot-store.ts'
import { badArguments, Failure } from '../../../platform/command-line/failure.ts'
import { integer, text } from '../../../platform/command-line/flags.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { readRecipients, recipientFlag } from '../shared/encryption-flags.ts'
import { Interrupt } from '../shared/interrupt.ts'
import { directoryFlags, directoryHelp, rejectDirectoryFlags } from './source.ts'

const reportVariable = 'KEELSONCTL_REPORT_FILE'

export const snapshotSave = command({
  name: 'save',
  usage: 'snapshot save <filename>',
  summary: "Saves a backup of a member's data to a file or a bucket",
  examples: ['snapshot save backup.db'],
  takesFile: true,
  description: `Saves a snapshot of one member to a file. Among the endpoints, the command chooses a member that has every acknowledged write.
If no member confirms that with a quorum within --command-timeout, and at most 10 seconds, it saves the newest data, and warns.
With --keep, it then deletes nothing, stores each revision only once, and fails. At a standby that has lost its source, the command
only warns.

If <filename> holds a snapshot with writes that the new one lacks, that file is renamed to <filename>.kept-TIME-ID-rREVISION.
Only a later kept file of the same history replaces it, which in S3 needs the permissions of --keep. A kept file without a
revision in its name always stays, and so does an encrypted local one from etcd. Restore a kept file by its name.

The file is written as <filename>.ID.part, verified, synced and renamed, so <filename> is never incomplete. Its last 32
bytes are the SHA-256 of the preceding bytes. --command-timeout applies only if it is set explicitly.

If <filename> is - for standard output, a pipe, a device, or a link to one of them, the snapshot is streamed there, and all
messages go to standard error. If the command fails, the output is incomplete.

With --recipient, the file is encrypted in the age format before it is written. If its name has a time, it is read back, and a second
file, <filename>.fingerprint, lets --keep compare it with later snapshots without the private key. For a fixed name,
<filename>.origin lets the next save compare it.

With --data-dir, the snapshot is made from files, without a server. Its working copy in TMPDIR is never encrypted.
${directoryHelp}

${storeHelp} An S3 object is also written atomically, and is read back.

{time} in the name is replaced by the time in UTC, such as 20260131T235959Z. With --keep, the snapshot is first read back,
and then the oldest snapshots whose names differ only in the time are deleted. Those of another history stay, such as
the snapshots from before a reinstallation or a restore. If the file system is full, the command also deletes this
history's oldest snapshots until the new one fits, and warns. It does so only if that makes room and two of them stay:

  keelsonctl snapshot save 's3://backups/keelson-{time}.db' --keep 28

In the JSON of --report-file, notContinued counts the snapshots of other histories, and example and reason describe the newest
of them. The field replaced counts those whose cluster this one has replaced. The field doubt is present if a restore of the
latest backup would refuse, and deletedForRoom if a full file system made the command delete more than --keep would.`,
  flags: {
    ...storeFlags,
    ...directoryFlags,
    'data-dir': text('Read this data directory instead of calling a member'),
    keep: integer('Number of snapshots to keep among those that differ only in {time}; 0 keeps all'),
    recipient: recipientFlag('age public key (age1...) to encrypt the snapshot to; can be repeated'),
    'report-file': text(
      `File for a JSON report on the snapshots of other histories that --keep found (or ${reportVariable})`,
    ),
  },
  timeoutCause: 'the transfer is slow, or the member has no quorum',
  ignoresEtcdctlJson: true,
  async run({ session, args, flags, given }) {
    const pattern = singleArgument(args, 'snapshot save expects one argument <filename>')
    // Imported lazily, because no other command needs these modules.
    const { isSeries, nameSnapshot } = await import('../../../operations/retention/catalog.ts')
    const { saveSnapshot, StepFailure } = await import('../../../operations/retention/save-snapshot.ts')
    const { findStreamTarget, openOutputStream } = await import('../../../operations/backup/output-stream.ts')
    const { printSaveResult, reportRetention } = await import('./report.ts')
    const { openDirectorySource, openMemberSource } = await import('./transfer.ts')
    const { exposeYoungCollector } = await import('../../../platform/io/young-collector.ts')
    exposeYoungCollector()
    const { keep } = flags
    if (keep < 0) throw badArguments(`--keep must not be negative, is ${keep}`)
    const name = nameSnapshot(pattern, Date.now())
    const target = await findStreamTarget(name)
    const isStream = target !== undefined
    if (isStream && (keep > 0 || flags['report-file'] !== ''))
      throw badArguments(`--keep and --report-file apply to stored snapshots, but ${name} is a stream`)
    if (keep > 0 && !isSeries(pattern))
      throw badArguments('--keep needs {time} in the last part of the name, to tell snapshots apart')
    const warn = (message: string): void => session.printStderr(`Warning: ${message}`)
    const recipients = await readRecipients(flags, given)
    if (recipients.length === 0 && pattern.endsWith('.age'))
      warn(`${pattern} is not encrypted, because --recipient is not given`)
    const isOffline = given.has('data-dir')
    if (!isOffline) rejectDirectoryFlags(flags)
    const store = await openSnapshotStore(pattern, flags, session.environment)
    const timeoutMs = given.has('command-timeout') ? session.globals['command-timeout'] : undefined
    await using stream = isStream ? await openOutputStream(name, target) : undefined
    if (isStream) session.printOnlyToStderr()
    using interrupt = new Interrupt({ once: isOffline })
    // A stream leaves nothing to clean up, and a signal must stop the command even while the reader is stalled.
    if (isStream) interrupt[Symbol.dispose]()
    const { signal } = interrupt
    try {
      using source = isOffline
        ? openDirectorySource(session, flags['data-dir'], flags)
        : await openMemberSource(session, { name, isStream, timeoutMs, signal })
      const needsRevision = session.format === 'json'
      const result = await saveSnapshot({
        source,
        store,
        pattern,
        name,
        stream,
        keep,
        recipients,
        needsRevision,
        signal,
        warn,
      })
      await printSaveResult(session, name, source, result)
      if (result.failure !== undefined) throw result.failure
      const reportFile = flags['report-file'] || session.environment[reportVariable]
      if (keep > 0) await reportRetention(session, result, { pattern, name, flags, reportFile })
    } catch (error) {
      if (!(error instanceof StepFailure && signal.aborted)) throw error
      throw new Failure(interrupt.exitCode, `could not ${error.step}: interrupted`)
    }
  },
})
