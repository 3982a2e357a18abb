import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { digestBytes } from '../../client/snapshot.ts'
import {
  hashSnapshot,
  isS3,
  openSnapshotStore,
  type SnapshotStore,
  snapshotFileChunks,
  storeHelp,
} from '../../operations/backup/snapshot-store.ts'
import type { RetentionOptions } from '../../operations/retention/retention.ts'
import { badArguments, ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { integer, text } from '../../platform/command-line/flags.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { singleArgument } from './shared/arguments.ts'
import { command } from './shared/command.ts'
import { Interrupt } from './shared/interrupt.ts'
import type { Session } from './shared/session.ts'
import { directoryHelp, rejectDirectoryFlags, snapshotDirectory, sourceFlags } from './shared/snapshot-source.ts'

/** Yields a database without its digest. The other fields are complete once it has been read. */
type Snapshot = Parameters<typeof snapshotFileChunks>[0] & { readonly version: string }

/** The placeholder in a name for the time of the snapshot. */
const timePlaceholder = '{time}'

export const snapshotSave = command({
  name: 'save',
  usage: 'snapshot save <filename>',
  summary: 'Stores a member snapshot to a given file',
  takesFile: true,
  description: `Saves a snapshot of one member to a file. It contains everything committed on that member when the command starts.

The file is written as <filename>.part, verified, synced and renamed, so <filename> is never incomplete. Its last 32
bytes are the SHA-256 of the preceding bytes. --command-timeout applies only if it is set explicitly.

With --data-dir, the snapshot is made from files, without a server.
${directoryHelp}

${storeHelp} An S3 object is also written atomically, and is read back.

${timePlaceholder} in the name is replaced by the time in UTC, such as 20260131T235959Z. With --keep, the snapshot is first read back,
and then the oldest snapshots whose names differ only in the time are deleted. Those of another history stay, such as
the snapshots from before a reinstallation or a restore:

  keelsonctl snapshot save 's3://backups/keelson-${timePlaceholder}.db' --keep 28`,
  flags: {
    ...sourceFlags,
    'data-dir': text('Read this data directory instead of calling a member'),
    keep: integer(`Number of snapshots to keep among those that differ only in ${timePlaceholder}; 0 keeps all`),
  },
  async run({ session, args, flags, given }) {
    const pattern = singleArgument(args, 'snapshot save expects one argument <filename>')
    const { keep } = flags
    if (keep < 0) throw badArguments(`--keep must not be negative, is ${keep}`)
    const [before = '', after] = pattern.split(timePlaceholder)
    if (keep > 0 && (after === undefined || after.includes('/'))) {
      throw badArguments(`--keep needs ${timePlaceholder} in the last part of the name, to tell snapshots apart`)
    }
    const isOffline = given.has('data-dir')
    if (!isOffline) rejectDirectoryFlags(flags)
    const endpoint = isOffline ? undefined : await selectEndpoint(session)
    const store = await openSnapshotStore(pattern, flags, session.environment)
    const name = pattern.replace(timePlaceholder, formatTimestamp(new Date()))
    const timeoutMs = given.has('command-timeout') ? session.globals['command-timeout'] : undefined
    await using copy = isOffline ? await snapshotDirectory(flags['data-dir'], flags, session) : undefined
    using interrupt = new Interrupt()
    const { signal } = interrupt
    const snapshot =
      copy !== undefined
        ? await readSnapshotFile(copy.path, signal)
        : (await session.client()).maintenance.snapshot({ endpoint, timeoutMs, signal })
    /** Adds a description of the current step to any error. */
    const runStep = <T>(step: string, done: Promise<T>): Promise<T> =>
      done.catch((cause: Error) => {
        if (signal.aborted) throw new Failure(interrupt.exitCode, `could not ${step}: interrupted`)
        throw saveFailure(`could not ${step}: ${cause.message}`, { cause })
      })

    await runStep(`save ${name}`, storeSnapshot(snapshot, store, name))
    await session.out(`Snapshot saved at ${name}\n`)
    if (snapshot.version !== '') await session.out(`Server version ${snapshot.version}\n`)
    if (!isS3(name) && keep === 0) return
    const found = await runStep(`read ${name} back`, readBack(snapshot, store, name, signal))
    await session.out(`Read back: ${found}\n`)
    if (keep === 0) return
    const retention = { newest: name, before, after: after ?? '', keep, signal }
    await runStep('delete older snapshots', deleteSuperseded(store, retention, session))
  },
})

/** As in etcdctl, the user selects the member. A deployment lists its most up-to-date member first. */
async function selectEndpoint(session: Session): Promise<string | undefined> {
  const endpoints = await session.endpoints()
  if ((await session.deployment()) !== undefined) return endpoints[0]
  if (endpoints.length > 1)
    throw saveFailure(`snapshot must be requested to one selected node, not multiple [${endpoints.join(' ')}]`)
  return undefined
}

async function readSnapshotFile(path: string, signal: AbortSignal): Promise<Snapshot> {
  const { size } = await stat(path)
  const end = size - digestBytes
  return {
    version: '',
    bytes: size,
    digest: await buffer(createReadStream(path, { start: end })),
    [Symbol.asyncIterator]: () => createReadStream(path, { end: end - 1, signal })[Symbol.asyncIterator](),
  }
}

function saveFailure(message: string, options?: ErrorOptions): Failure {
  return new Failure(ExitCode.Interrupted, message, options)
}

/** Formats a timestamp that sorts chronologically. */
function formatTimestamp(date: Date): string {
  return date.toISOString().replace(/[-:]|\.\d+/g, '')
}

async function storeSnapshot(snapshot: Snapshot, store: SnapshotStore, name: string): Promise<void> {
  using progress = showProgress({ label: `saving ${name}` })
  await store.write(name, snapshotFileChunks(snapshot, progress))
}

/**
 * Verifies the stored snapshot against the digest that was sent. A mismatching snapshot is deleted, so that it cannot
 * be mistaken for a backup.
 * @returns a description of the snapshot
 */
async function readBack(snapshot: Snapshot, store: SnapshotStore, name: string, signal: AbortSignal): Promise<string> {
  using progress = showProgress({ label: `reading back ${name}`, total: snapshot.bytes })
  const stored = await store.open(name)
  try {
    const databaseBytes = stored.bytes - digestBytes
    const { digest: found } = await hashSnapshot(stored, databaseBytes, signal, progress)
    const sent = snapshot.digest?.toString('hex')
    if (found !== sent) {
      await store.remove(name)
      throw new Error(`its SHA-256 is ${found}, not ${sent}; it was deleted`)
    }
    const { EtcdDatabase } = await import('../../state/etcd-database/database.ts')
    const database = await EtcdDatabase.fromOpenFile(stored, databaseBytes)
    return `SHA-256 ${found}, revision ${await database.revision()}`
  } finally {
    await stored.close()
  }
}

async function deleteSuperseded(store: SnapshotStore, options: RetentionOptions, session: Session): Promise<void> {
  const { applyRetention } = await import('../../operations/retention/retention.ts')
  let kept = 0
  for await (const { name, keptBecause } of applyRetention(store, options)) {
    await session.out(keptBecause === undefined ? `Deleted ${name}\n` : `Kept ${name}, because ${keptBecause}\n`)
    if (keptBecause !== undefined) kept++
  }
  if (kept === 0) return
  session.printStderr(
    'Warning: this cluster is not known to continue the snapshots that were kept. They may hold the only copy of other data, and stay until you delete them',
  )
}
