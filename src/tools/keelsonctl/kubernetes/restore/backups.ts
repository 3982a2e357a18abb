/** Implements `backups`. */
import { posix } from 'node:path'
import { errorMessage } from '../../../../base/error-message.ts'
import { formatByteSize } from '../../../../base/format-size.ts'
import { formatTime } from '../../../../base/human-time.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { formatColumns } from '../../shared/table.ts'
import { startReaderPod } from './reader-pod.ts'
import type { ArchiveSpan } from './results.ts'
import type { Runner } from './runner.ts'
import { inspectVolumes, type Site } from './site.ts'
import {
  type BackupTarget,
  findArchiveTarget,
  findSnapshotTarget,
  listTargetArchive,
  listTargetSnapshots,
} from './targets.ts'

/** Prints what it can read, and then fails if a part could not be read. */
export async function printBackups(site: Site): Promise<void> {
  const { session, signal } = site
  const snapshotTarget = await findSnapshotTarget(site)
  const archiveTarget = await findArchiveTarget(site)
  const problems: string[] = []
  async function read<T>(
    target: BackupTarget | undefined,
    list: (runner: Runner, target: BackupTarget) => Promise<T>,
  ): Promise<T | undefined> {
    if (target === undefined) return undefined
    try {
      await using reader = await startReaderPod(site, target.template)
      return await list(reader.runner, target)
    } catch (error) {
      problems.push(`cannot list ${target.location}: ${errorMessage(error)}`)
      return undefined
    }
  }
  const volumes = await inspectVolumes(site)
  const [listed, archive] = await Promise.all([
    read(snapshotTarget, listTargetSnapshots),
    read(archiveTarget, listTargetArchive),
  ])
  signal.throwIfAborted()
  problems.push(...(archive?.problems ?? []))
  const snapshots = listed?.map(({ name, timeMs, isEncrypted, ...rest }) => ({
    name: posix.basename(name),
    time: formatTime(timeMs),
    encrypted: isEncrypted,
    ...rest,
  }))
  const kept = volumes.flatMap(({ name: pod, kept }) => kept.map(({ name, bytes }) => ({ name, pod, bytes })))

  const sections: string[] = []
  const add = (title: string, headers: readonly string[], rows: readonly (readonly unknown[])[]): void => {
    const cells = rows.map((row) => row.map((cell) => String(cell ?? '')))
    sections.push(rows.length === 0 ? `${title}: none\n` : `${title}:\n${formatColumns({ headers, rows: cells })}`)
  }
  if (snapshotTarget === undefined) sections.push('Snapshots: backup.enabled is not set\n')
  else if (snapshots !== undefined) {
    const rows = snapshots.map(({ name, time, revision, bytes, encrypted, problem }) => {
      return [name, time, revision, bytes && formatByteSize(bytes), problem ?? (encrypted ? 'encrypted' : '')]
    })
    add(`Snapshots in ${posix.dirname(snapshotTarget.location)}`, ['name', 'time', 'revision', 'size', 'note'], rows)
  }
  if (archiveTarget === undefined) sections.push('Archive: backup.archive.enabled is not set\n')
  else if (archive !== undefined) {
    const headers = ['from', 'to', 'from revision', 'to revision']
    const cells = (span: ArchiveSpan) => [span.from_time, span.to_time, span.from_revision, span.to_revision]
    const { generations, outages } = archive
    add(
      `Archive in ${archiveTarget.location}`,
      [...headers, 'cluster id'],
      generations.map((each) => [...cells(each), each.cluster_id]),
    )
    if (outages.length > 0)
      add(
        'Periods that cannot be restored by time',
        [...headers, 'cause'],
        outages.map((each) => [...cells(each), each.kind]),
      )
  }
  if (kept.length > 0)
    add(
      'Kept data',
      ['name', 'pod', 'size'],
      kept.map(({ name, pod, bytes }) => [name, pod, formatByteSize(bytes)]),
    )
  await session.print({ simple: () => [sections.join('\n')], json: () => ({ snapshots, archive, kept }) })
  if (problems.length > 0) throw new Failure(ExitCode.Error, problems.join('\n'))
}
