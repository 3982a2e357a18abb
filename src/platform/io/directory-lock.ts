/**
 * Ensures that only one process uses a directory. There are two mechanisms.
 *
 * The first is a kernel lock on `lock.flock`, held for the life of the process (`file-lock.ts`). It excludes processes
 * that cannot see each other, such as those in different containers or on different machines that share a volume. The
 * holder deletes the file just before it releases the lock.
 *
 * The second is a PID file, for operators and for releases that do not use the kernel lock:
 * 1. After taking the kernel lock, the process creates `lock.<pid>.<start>.<boot>`.
 * 2. It then lists the directory. If it finds the file of another running process, it deletes its own file and fails.
 * 3. It deletes the files of dead processes (kill -9, power loss).
 *
 * If two processes try at the same time, the one that lists the directory last sees the other's file. They therefore
 * never both succeed, even without kernel locks. Both may fail, which the supervisor's next restart resolves. All
 * information is in the file name, so a crash cannot leave partial content, and deleting a file never affects another
 * process's lock.
 */
import { join } from 'node:path'
import { errorCode, type FileLock, FileLocksUnsupported, type Files } from './files.ts'
import { type Processes, type ProcessIdentity, realProcesses } from './processes.ts'

const kernelLockName = 'lock.flock'

/** The directory is locked by a running process. */
export class DirectoryLocked extends Error {
  override readonly name = 'DirectoryLocked'
  readonly directory: string
  /** Undefined if the holder is not visible to this process. */
  readonly pid: number | undefined

  constructor(directory: string, pid: number | undefined) {
    const holder = pid === undefined ? 'a process in another container or on another machine' : `pid ${pid}`
    super(`${directory} is in use by ${holder}: stop that process, or choose another data directory`)
    this.directory = directory
    this.pid = pid
  }
}

export interface DirectoryLock extends AsyncDisposable {
  /**
   * Why the kernel lock is unavailable, or undefined if it is held. The PID file alone cannot exclude processes in
   * other containers or on other machines.
   */
  readonly limitation: string | undefined
  release(): Promise<void>
}

/** True if the file name belongs to the locking mechanism. */
export function isLockName(name: string): boolean {
  return name === kernelLockName || parseLockName(name) !== undefined
}

/**
 * Locks an existing directory until `release` is called or the process exits.
 * @param options.trustsKernelLock ignore other PID files if the kernel lock is free, as in a copy of a directory in use
 * @throws DirectoryLocked with the holder's PID, which may be this process's own
 */
export async function lockDirectory(
  files: Files,
  directory: string,
  processes: Processes = realProcesses,
  { trustsKernelLock = false } = {},
): Promise<DirectoryLock> {
  const kernel = await acquireKernelLock(files, directory, processes)
  try {
    const identity = await files.identify?.(directory)
    const isAlone = trustsKernelLock && !(kernel instanceof FileLocksUnsupported)
    const ownPath = await acquirePidFile(files, directory, isAlone ? { ...processes, isAlive: () => false } : processes)
    const release = async (): Promise<void> => {
      try {
        // The lock files of a new directory at this path belong to another process.
        if ((await files.identify?.(directory)) !== identity) return
        await removeIfExists(files, ownPath)
        await removeIfExists(files, join(directory, kernelLockName))
      } finally {
        await releaseKernelLock(kernel)
      }
    }
    const limitation = kernel instanceof FileLocksUnsupported ? kernel.message : undefined
    return { limitation, release, [Symbol.asyncDispose]: release }
  } catch (error) {
    await releaseKernelLock(kernel)
    throw error
  }
}

async function acquireKernelLock(
  files: Files,
  directory: string,
  processes: Processes,
): Promise<FileLock | FileLocksUnsupported> {
  try {
    const lock = await files.lock(join(directory, kernelLockName))
    if (lock !== undefined) return lock
  } catch (error) {
    if (error instanceof FileLocksUnsupported) return error
    throw error
  }
  const holders = (await files.list(directory)).map(parseLockName)
  throw new DirectoryLocked(directory, holders.find((holder) => holder !== undefined && processes.isAlive(holder))?.pid)
}

async function releaseKernelLock(kernel: FileLock | FileLocksUnsupported): Promise<void> {
  if (!(kernel instanceof FileLocksUnsupported)) await kernel.release()
}

/** @returns the path of this process's PID file */
async function acquirePidFile(files: Files, directory: string, processes: Processes): Promise<string> {
  const own = lockName(processes.self)
  const ownPath = join(directory, own)
  const file = await files.open(ownPath, { mode: 'create' }).catch((error: unknown) => {
    throw errorCode(error) === 'EEXIST' ? new DirectoryLocked(directory, processes.self.pid) : error
  })
  await file.close()
  for (const name of await files.list(directory)) {
    const holder = parseLockName(name)
    if (holder === undefined || name === own) continue
    if (processes.isAlive(holder)) {
      await files.unlink(ownPath)
      throw new DirectoryLocked(directory, holder.pid)
    }
    await removeIfExists(files, join(directory, name))
  }
  return ownPath
}

async function removeIfExists(files: Files, path: string): Promise<void> {
  try {
    await files.unlink(path)
  } catch (error) {
    // Another contender deleted the file first, or the holder deleted the whole directory.
    if (errorCode(error) !== 'ENOENT') throw error
  }
}

function lockName({ pid, startTicks, boot }: ProcessIdentity): string {
  return `lock.${pid}.${startTicks}.${boot}`
}

function parseLockName(name: string): ProcessIdentity | undefined {
  const [, pid, startTicks, boot] = /^lock\.(\d+)\.(\d+)\.([\w-]+)$/.exec(name) ?? []
  if (pid === undefined || startTicks === undefined || boot === undefined) return undefined
  return { pid: Number(pid), startTicks: Number(startTicks), boot }
}
