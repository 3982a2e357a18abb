import { writeFile } from 'node:fs/promises'
import { errorMessage, toError } from '../../base/error-message.ts'
import { hasReason } from '../../base/errors.ts'
import { DialError, isTransient, SnapshotDamaged } from '../../client/errors.ts'
import { openSnapshotStore } from '../../operations/backup/open-store.ts'
import {
  isOutOfSpace,
  isS3,
  snapshotFileChunks,
  storeFlags,
  storeHelp,
} from '../../operations/backup/snapshot-store.ts'
import type { Standing } from '../../operations/lineage/records.ts'
import type { Series } from '../../operations/retention/full-store.ts'
import type { NewSnapshot } from '../../operations/retention/new-snapshot.ts'
import type { SnapshotDescription } from '../../operations/retention/origin-file.ts'
import type { OpenNewSnapshot } from '../../operations/retention/replace.ts'
import { formatRetentionReport } from '../../operations/retention/report.ts'
import type { RetentionStep } from '../../operations/retention/retention.ts'
import { badArguments, ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { integer, text } from '../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../platform/command-line/go-text.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { singleArgument } from './shared/arguments.ts'
import { command } from './shared/command.ts'
import { readRecipients, recipientFlag } from './shared/encryption-flags.ts'
import { Interrupt } from './shared/interrupt.ts'
import type { Session } from './shared/session.ts'
import { directoryFlags, directoryHelp, rejectDirectoryFlags, snapshotDirectory } from './shared/snapshot-source.ts'
import { chooseMember, readStatus, type SnapshotMember } from './snapshot-member.ts'
import type { KeptStep } from './snapshot-report.ts'

const reportVariable = 'KEELSONCTL_REPORT_FILE'
const fullStoreRemedy =
  '. Enlarge the storage or lower --keep: it needs room for one snapshot more than --keep, besides those of other histories'

export const snapshotSave = command({
  name: 'save',
  usage: 'snapshot save <filename>',
  summary: "Saves a backup of a member's data to a file or a bucket",
  examples: ['snapshot save backup.db'],
  takesFile: true,
  description: `Saves a snapshot of one member to a file. Among the endpoints, the command chooses a member that has every acknowledged write.
If no member can confirm that with a quorum, it saves the newest data, and warns. With --keep, it then deletes nothing,
stores each revision only once, and fails.

If <filename> holds a snapshot with writes that the new one lacks, that file is renamed to <filename>.kept-TIME-ID, and is
never deleted.

The file is written as <filename>.ID.part, verified, synced and renamed, so <filename> is never incomplete. Its last 32
bytes are the SHA-256 of the preceding bytes. --command-timeout applies only if it is set explicitly.

With --recipient, the file is encrypted in the age format before it is written. If its name has a time, it is read back, and a second
file, <filename>.fingerprint, lets --keep compare it with later snapshots without the private key. For a fixed name,
<filename>.origin lets the next save compare it.

With --data-dir, the snapshot is made from files, without a server. Its working copy in TMPDIR is never encrypted.
${directoryHelp}

${storeHelp} An S3 object is also written atomically, and is read back.

{time} in the name is replaced by the time in UTC, such as 20260131T235959Z. With --keep, the snapshot is first read back,
and then the oldest snapshots whose names differ only in the time are deleted. Those of another history stay, such as
the snapshots from before a reinstallation or a restore:

  keelsonctl snapshot save 's3://backups/keelson-{time}.db' --keep 28`,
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
    const { hasTime, isSeries, nameSnapshot } = await import('../../operations/retention/catalog.ts')
    const fullStore = await import('../../operations/retention/full-store.ts')
    const { openNewHistory } = await import('../../operations/retention/new-snapshot.ts')
    const { writeOriginFile } = await import('../../operations/retention/origin-file.ts')
    const { AlreadyStored, NoTemporaryDirectory, storeSnapshot } = await import(
      '../../operations/retention/store-snapshot.ts'
    )
    const { applyRetention } = await import('../../operations/retention/retention.ts')
    const { exposeYoungCollector } = await import('../../platform/io/young-collector.ts')
    exposeYoungCollector()
    const { keep } = flags
    if (keep < 0) throw badArguments(`--keep must not be negative, is ${keep}`)
    if (keep > 0 && !isSeries(pattern)) {
      throw badArguments('--keep needs {time} in the last part of the name, to tell snapshots apart')
    }
    const recipients = await readRecipients(flags, given, (line) => session.printStderr(line))
    if (recipients.length === 0 && pattern.endsWith('.age'))
      session.printStderr(`Warning: ${pattern} is not encrypted, because --recipient is not given`)
    const isOffline = given.has('data-dir')
    if (!isOffline) rejectDirectoryFlags(flags)
    const store = await openSnapshotStore(pattern, flags, session.environment)
    const name = nameSnapshot(pattern, Date.now())
    const timeoutMs = given.has('command-timeout') ? session.globals['command-timeout'] : undefined
    using interrupt = new Interrupt({ once: isOffline })
    const { signal } = interrupt
    /** Adds a description of the current step to any error. */
    const runStep = <T>(step: string, done: Promise<T>): Promise<T> =>
      done.catch((cause: Error) => {
        if (signal.aborted) throw new Failure(interrupt.exitCode, `could not ${step}: interrupted`)
        if (cause instanceof AlreadyStored) throw outdatedFailure(`${doubt}, and ${cause.message}. No file was stored`)
        const remedy = keep > 0 && isOutOfSpace(cause) ? fullStoreRemedy : ''
        throw saveFailure(`could not ${step}: ${cause.message}${remedy}`, { cause })
      })
    // An error in the connection flags keeps its own exit code.
    if (!isOffline) await session.clientOptions()
    using member = isOffline ? undefined : await runStep(`save ${name}`, findMember(session, signal))
    const doubt = member?.doubt
    const deleted: string[] = []
    const series: Series = {
      ...{ store, pattern, keep: doubt === undefined ? keep : 0, signal },
      onDeleted: (older) => {
        deleted.push(older)
        return session.out(`Deleted ${escapeForTerminal(older)}\n`)
      },
      warn: (message) => session.printStderr(`Warning: ${message}`),
    }

    let version = ''
    async function save(writeChunks: (chunks: AsyncIterable<Buffer>) => Promise<NewSnapshot>): Promise<NewSnapshot> {
      const write = (chunks: AsyncIterable<Buffer>) => runStep(`save ${name}`, writeChunks(chunks))
      if (member === undefined) return snapshotDirectory(flags['data-dir'], flags, session, write)
      const snapshot = member.client.maintenance.snapshot({ timeoutMs, signal, token: member.token })
      using progress = showProgress({ label: `saving ${name}` })
      const written = await write(explainTransferFailure(snapshotFileChunks(snapshot, progress), member))
      version = snapshot.version
      return written
    }
    const isOncePerRevision = keep > 0 && doubt !== undefined
    const saveAndCompare = (describeSource?: OpenNewSnapshot): Promise<NewSnapshot> =>
      save((chunks) => storeSnapshot(series, chunks, { name, recipients, isOncePerRevision, describeSource }))
    const recordOrigin = (description: SnapshotDescription, purpose: string): Promise<void> =>
      writeOriginFile(store, name, description).catch((error: Error) =>
        series.warn(`could not write ${name}.origin, which ${purpose}: ${error.message}`),
      )

    await fullStore.deleteAbandonedParts(series)
    const saved = await saveAndCompare()
      .catch((error: Error) => {
        if (!(error.cause instanceof NoTemporaryDirectory)) throw error
        series.warn(`without room in TMPDIR, only revisions and origins are compared: ${error.cause.message}`)
        return saveAndCompare(() => describeMember(member, session, signal))
      })
      .catch(async (error: unknown) => {
        if (!isOutOfSpace(error) || !(await fullStore.hasSurplus(series))) throw error
        series.warn('the storage is full, so the snapshot waits in TMPDIR while --keep is applied')
        return save((chunks) => fullStore.writeToFullStore(series, name, chunks, recipients))
      })
    await session.out(`Snapshot saved at ${name}\n`)
    if (version !== '') await session.out(`Server version ${version}\n`)
    if (doubt !== undefined) series.warn(`${doubt}, so the snapshot may lack acknowledged writes`)
    const printResult = (revision: number, kept: readonly KeptStep[] = []): Promise<void> =>
      session.printResult({
        name,
        revision,
        sha256: saved.digest,
        version: version || undefined,
        doubt,
        deleted,
        kept: kept.map((step) => ({ name: step.name, reason: step.reason })),
      })
    if (!isS3(name) && keep === 0 && !(recipients.length > 0 && hasTime(name))) {
      if (recipients.length === 0 && session.format !== 'json') return
      await using history = await runStep(`read ${name} back`, openNewHistory(store, saved, signal))
      if (recipients.length > 0)
        await recordOrigin({ ...history, bytes: await store.size(name), isEncrypted: true }, 'the next save compares')
      return await printResult(history.revision)
    }
    const fingerprint =
      recipients.length === 0 ? '' : ' and store its fingerprint, without which --keep never deletes it'
    await using history = await runStep(`read ${name} back${fingerprint}`, fullStore.readBackMakingRoom(series, saved))
    await session.out(`Read back: SHA-256 ${saved.digest}, revision ${history.revision}\n`)
    if (isS3(name) && hasTime(name)) await recordOrigin(history, '--keep needs in cold storage')
    if (isOncePerRevision || keep === 0) await printResult(history.revision)
    if (isOncePerRevision) throw outdatedFailure(`${name} may be outdated, so no older snapshot was deleted`)
    if (keep === 0) return
    const steps = applyRetention(store, { pattern, newest: name, history, keep, signal })
    const kept = await runStep('delete older snapshots', printRetention(steps, series, session))
    await printResult(history.revision, kept)
    const report = await (await import('./snapshot-report.ts')).reportKept(session, kept, { pattern, name, flags })
    const reportFile = flags['report-file'] || session.environment[reportVariable]
    if (!reportFile) return
    // Written in place, because a container's termination log is a mount point. The backup is good even without it.
    await writeFile(reportFile, formatRetentionReport(report)).catch((error: Error) =>
      session.printStderr(`Warning: could not write the report: ${error.message}`),
    )
  },
})

async function findMember(session: Session, signal: AbortSignal): Promise<SnapshotMember> {
  const endpoints = await session.endpoints()
  return chooseMember(session, signal).catch((cause: unknown) => {
    throw explainFailure(cause, { endpoint: endpoints.join(), doubt: undefined })
  })
}

/** The member's status has no member IDs, and precedes the snapshot, whose revision can only be higher. */
async function describeMember(
  member: SnapshotMember | undefined,
  session: Session,
  signal: AbortSignal,
): Promise<Standing> {
  if (member === undefined) throw new Error('TMPDIR has no room for the new snapshot')
  const { header, raftAppliedIndex, origin } = await readStatus(member, session, signal)
  return { revision: header?.revision ?? 0, appliedIndex: raftAppliedIndex, origin, memberIds: [] }
}

/** A store discards a write whose chunks fail. */
async function* explainTransferFailure(chunks: AsyncIterable<Buffer>, member: SnapshotMember): AsyncGenerator<Buffer> {
  try {
    yield* chunks
  } catch (cause) {
    throw explainFailure(cause, member)
  }
}

/** Adds the outcome and a remedy to a failure that another attempt may avoid. */
function explainFailure(
  cause: unknown,
  { endpoint, doubt, token }: Pick<SnapshotMember, 'endpoint' | 'doubt' | 'token'>,
): unknown {
  if (!(isTransient(cause) || cause instanceof SnapshotDamaged)) return cause
  const isTooSlow = hasReason(cause, 'DeadlineExceeded') && !(toError(cause).cause instanceof DialError)
  const remedy = isTooSlow
    ? 'Run the command again with a longer --command-timeout'
    : 'Check the member and run the command again, or select another member with --endpoints'
  const rescue =
    doubt === undefined || token !== undefined
      ? ''
      : ". The member may have no quorum, which a login needs: then run 'keelsonctl snapshot save --data-dir DIR FILE' on its machine"
  const message = `the transfer from ${endpoint} failed: ${errorMessage(cause)}. No file was kept. ${remedy}${rescue}`
  return new Error(message, { cause })
}

function outdatedFailure(problem: string): Failure {
  return saveFailure(`${problem}. Check the cluster with 'keelsonctl doctor', and list all its members in --endpoints`)
}

function saveFailure(message: string, options?: ErrorOptions): Failure {
  return new Failure(ExitCode.Interrupted, message, options)
}

/** Returns the steps that have left a snapshot in place. */
async function printRetention(
  steps: AsyncIterable<RetentionStep>,
  series: Series,
  session: Session,
): Promise<KeptStep[]> {
  const kept: KeptStep[] = []
  for await (const step of steps) {
    if (step.outcome === 'deleted') await series.onDeleted(step.name)
    else if (step.outcome !== 'kept') session.printStderr(`Warning: could not delete ${step.name}: ${step.reason}`)
    else await session.out(`Kept ${escapeForTerminal(step.name)}, because ${escapeForTerminal(step.reason)}\n`)
    if (step.outcome !== 'deleted') kept.push(step)
  }
  return kept
}
