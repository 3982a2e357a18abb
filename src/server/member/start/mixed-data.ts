/**
 * Detects a restore that was copied over a member's files instead of replacing them. The member would ignore the restored
 * files, or take them for damage and repair them away, so this check precedes every other step of a start.
 */
import { dirname, join, resolve } from 'node:path'
import { toError } from '../../../base/error-message.ts'
import { errorCode, type Files, isDataLoss, isFailedRead } from '../../../platform/io/files.ts'
import { dumpName } from '../../../storage/engine/memory/dump.ts'
import { notWritableError } from '../../../storage/engine/rocksdb/errors.ts'
import { findOverriddenManifest } from '../../../storage/engine/rocksdb/files/directory.ts'
import { WalCorruptError } from '../../../storage/wal/errors.ts'
import { listSegments, type RecoveredLog, readSegments } from '../../../storage/wal/reader.ts'
import { segmentName } from '../../../storage/wal/segment.ts'
import { stateDirectories, walDirectory } from '../data-files.ts'
import { bootstrapIndex } from '../directory/bootstrap.ts'
import type { DataDirectory } from '../directory/data-directory.ts'
import type { EtcdData } from './import-etcd-data.ts'
import { inspectState, maxInitialWalBytes } from './interrupted-start.ts'
import { findNewBackups } from './known-backups.ts'

/**
 * Checks a directory that has a Keelson WAL.
 * @throws Error with the evidence and the remedy. It is not damage, so neither a repair nor the controller acts on it.
 */
export async function rejectMixedData(
  files: Files,
  directory: DataDirectory,
  etcd: EtcdData | undefined,
): Promise<void> {
  const { member, wal } = directory
  const old = dirname(wal) === member ? member : `${member} and ${wal}`
  const toRestore =
    `To restore the cluster, move ${old} away and run 'keelsonctl snapshot restore FILE --data-dir ${directory.path}' ` +
    "with the member's flags, on every member and from the same file"
  const added = [...(await findNewEtcdLog(files, wal, etcd)), ...(await findNewBackups(files, member))].join(' and ')
  if (added !== '') {
    throw new Error(
      `a backup was copied over this member's data, and would be ignored. To keep the current data, move ${added} away. ${toRestore}`,
    )
  }
  const evidence = (await findMixedState(files, member)) ?? (await findRestoredLog(files, directory, etcd))
  if (evidence === undefined) return
  throw new Error(
    `a restore or an older copy was copied over this member's data: ${evidence}. If the other members are healthy, ` +
      `replace this one, as in docs/runbooks.md#replace-a-member. ${toRestore}`,
  )
}

/** An import moves etcd's log aside before the member first runs, so only an interrupted import leaves both logs. */
async function findNewEtcdLog(files: Files, wal: string, etcd: EtcdData | undefined): Promise<readonly string[]> {
  const unmoved = etcd?.log.filter((path) => resolve(dirname(path)) === resolve(wal)) ?? []
  if (unmoved.length === 0) return []
  const log = await readIntactLog(files, wal, await listOwnSegments(files, wal, etcd))
  return log !== undefined && log.state.lastIndex <= bootstrapIndex ? [] : unmoved
}

/** etcd names its segments in the same way. */
async function listOwnSegments(files: Files, wal: string, etcd: EtcdData | undefined): Promise<string[]> {
  return (await listSegments(files, wal)).filter((name) => !etcd?.log.includes(join(wal, name)))
}

async function findMixedState(files: Files, member: string): Promise<string | undefined> {
  const { current } = stateDirectories(member)
  try {
    const names = await files.list(current)
    if (!names.includes('CURRENT')) return undefined
    const manifest = (await files.readFile(join(current, 'CURRENT'))).toString().trim()
    const other = findOverriddenManifest(names, manifest)
    return other && `${current} holds two databases, ${manifest} and ${other}`
  } catch (error) {
    // Opening the state reports the damage.
    if (isDataLoss(error)) return undefined
    throw errorCode(error) === 'EACCES' ? notWritableError(current, toError(error)) : error
  }
}

/** Finds the unused log and state of a restore next to a log that does not continue them. */
async function findRestoredLog(
  files: Files,
  { member, wal }: DataDirectory,
  etcd: EtcdData | undefined,
): Promise<string | undefined> {
  const first = segmentName({ sequence: 0, firstIndex: bootstrapIndex })
  const names = await listOwnSegments(files, wal, etcd)
  for (const directory of new Set([resolve(wal), resolve(walDirectory(member))])) {
    const isInUse = directory === resolve(wal)
    if (isInUse && names.length === 1) continue
    const path = join(directory, first)
    const found = await files.stat(path)
    if (found === undefined || found.bytes > maxInitialWalBytes) continue
    if ((await readIntactLog(files, directory, [first]))?.state.lastIndex !== bootstrapIndex) continue
    const log = await readIntactLog(files, wal, names)
    if (log !== undefined && (isInUse || log.state.lastIndex === bootstrapIndex)) continue
    if (await hasRestoredState(files, member)) return `${path} starts a new log, but ${wal} holds an older one`
  }
  return undefined
}

async function hasRestoredState(files: Files, member: string): Promise<boolean> {
  const { current } = stateDirectories(member)
  const state = await inspectState(files, current)
  if (state === undefined) return false
  const names = await files.list(current)
  // The memory engine's file hides a restore that was made for RocksDB.
  if (names.includes(dumpName) && names.includes('CURRENT')) return true
  return state.index === bootstrapIndex && state.revisions > 0
}

/** Returns undefined unless the named segments form one log. */
async function readIntactLog(
  files: Files,
  directory: string,
  names: readonly string[],
): Promise<RecoveredLog | undefined> {
  try {
    return await readSegments(files, directory, names, new Map())
  } catch (error) {
    if (error instanceof WalCorruptError && !isFailedRead(error)) return undefined
    throw error
  }
}
