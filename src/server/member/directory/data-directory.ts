/**
 * Locks the data directory.
 *
 *   DATA/lock.*               the outer lock, which restores also take
 *   DATA/member/lock.*        the member's lock, held for as long as the directory is in use
 *
 * etcd's tools expect DATA to be empty once `member` is moved away, even after a crash. A member therefore gives up the
 * outer lock while RocksDB has the state open: RocksDB's own lock then excludes other servers, and `member` excludes a restore.
 */
import { join, resolve } from 'node:path'
import { errorMessage } from '../../../base/error-message.ts'
import { type DirectoryLock, lockDirectory } from '../../../platform/io/directory-lock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { guardDirectory } from '../../../platform/io/guarded-files.ts'
import { realProcesses } from '../../../platform/io/processes.ts'
import { dataNames, memberDirectory, walDirectory } from '../data-files.ts'
import { DirectoryLost } from './startup-error.ts'

export interface DataDirectory {
  readonly path: string
  /** Set to the reason if the lock does not exclude other containers or machines. */
  readonly limitation: string | undefined
  /** The directory that contains `state`. */
  readonly member: string
  readonly wal: string
  release(): Promise<void>
}

export interface LockedDataDirectory extends DataDirectory {
  /** Files that never change a new directory at the path of this one. */
  readonly files: Files
  /** Returns the error with which the member must stop, if its directory or the WAL's is no longer the one that was locked. */
  findLoss(): Promise<DirectoryLost | undefined>
  /**
   * Takes or releases the outer lock, which is held at first. Calls must not overlap.
   * @throws DirectoryLocked, DirectoryLost
   */
  setOuterLock(isHeld: boolean): Promise<void>
}

function cannotAccess(cause: unknown): Error {
  return new Error(`cannot access data directory: ${errorMessage(cause)}`, { cause })
}

/**
 * Takes the lock, and only then inspects the directory and creates what is missing.
 * @throws DirectoryLocked with the pid of the lock holder; Error if the directory is inaccessible or a restore into it
 * was interrupted
 */
export async function lockDataDirectory(files: Files, path: string, walDir: string): Promise<LockedDataDirectory> {
  const member = memberDirectory(path)
  const wal = walDirectory(member, walDir)
  try {
    await files.makeDirectory(path)
    await files.list(path)
  } catch (cause) {
    throw cannotAccess(cause)
  }
  const locks: DirectoryLock[] = []
  const lockMember = () => lockDirectory(files, member, realProcesses, { trustsKernelLock: true })
  let hasMember = true
  const guards: { readonly directory: string; readonly identity: string | undefined }[] = []
  let outer: DirectoryLock | undefined
  const findLoss = async (): Promise<DirectoryLost | undefined> => {
    for (const { directory, identity } of guards) {
      if (identity !== (await files.identify?.(directory))) return new DirectoryLost(directory, directory === member)
    }
    return undefined
  }
  const setOuterLock = async (isHeld: boolean): Promise<void> => {
    const loss = isHeld ? await findLoss() : undefined
    if (loss !== undefined) throw loss
    const previous = outer
    outer = isHeld ? (previous ?? (await lockDirectory(files, path))) : undefined
    if (!isHeld) await previous?.release()
  }
  const release = async (): Promise<void> => {
    const hasCreatedMember = !hasMember && outer !== undefined && locks.length > 0
    for (const lock of locks.splice(0)) await lock.release()
    // A restore would reject what a failed first start has left.
    if (hasCreatedMember && (await files.stat(member)) && (await files.list(member)).length === 0)
      await files.remove(member)
    await setOuterLock(false)
  }
  try {
    // The member's lock comes first, so that a second process fails before it creates any file.
    hasMember = (await files.stat(member))?.isDirectory === true
    if (hasMember) locks.push(await lockMember())
    await setOuterLock(true)
    await rejectUnfinishedRestore(files, path, walDir)
    await files.makeDirectory(member).catch((cause: unknown) => {
      throw cannotAccess(cause)
    })
    if (!hasMember) locks.push(await lockMember())
    guards.push({ directory: member, identity: await files.identify?.(member) })
    if (walDir !== '' && resolve(walDir) !== resolve(member)) {
      // A separate WAL directory needs its own lock, because two data directories could point to it.
      await files.makeDirectory(walDir)
      locks.push(await lockDirectory(files, walDir))
      guards.push({ directory: walDir, identity: await files.identify?.(walDir) })
    }
    // The last guard hides the path from the others, so if one directory contains the other, the inner one comes last.
    const guarded = guards
      .toSorted((a, b) => resolve(a.directory).length - resolve(b.directory).length)
      .reduce((inner, guard) => guardDirectory(inner, guard.directory, guard.identity), files)
    const limitation = locks.find((lock) => lock.limitation !== undefined)?.limitation
    return { path, limitation, member, wal, files: guarded, findLoss, setOuterLock, release }
  } catch (error) {
    await release()
    throw error
  }
}

async function rejectUnfinishedRestore(files: Files, path: string, walDir: string): Promise<void> {
  const unfinished = join(path, dataNames.restoreStaging)
  if ((await files.stat(unfinished)) === undefined) return
  throw new Error(
    `${unfinished} was left by an interrupted restore, so this member would start without the restored data. ` +
      `Run the restore again, or remove that directory${walDir === '' ? '' : ` and the contents of ${walDir}`} to start an empty member`,
  )
}
