/** What the image's conventions need to know about the container's files. */
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isLockName } from '../../platform/io/directory-lock.ts'
import { errorCode } from '../../platform/io/files.ts'
import { mountTablePath, parseMounts } from '../../platform/io/mounts.ts'
import { readIfExists } from '../../platform/io/text-file.ts'
import { isEtcdLogHead, logHeadBytes } from '../../storage/etcd-files/etcd-wal.ts'
import { dataNames, memberDirectory } from '../member/data-files.ts'

/** `data` is etcd's or Keelson's. An `unreadable` directory may hold data too. */
export type DirectoryContent = 'data' | 'none' | 'unreadable'

export interface Container {
  readonly workingDirectory: string
  /** The mount points, except for the root and the kernel's file systems. */
  readonly volumes: readonly string[]
  /** Also true if a directory on the path denies access. */
  mayExist(path: string): boolean
  inspect(dataDir: string): DirectoryContent
  /** True if the directory has a log of etcd's, which an import would have moved aside. */
  awaitsImport(walDir: string): boolean
}

export function currentContainer(): Container {
  const mountPoints = parseMounts(readIfExists(mountTablePath) ?? '').map(({ mountPoint }) => mountPoint)
  const volumes = mountPoints.filter((path) => !/^\/($|(dev|proc|sys)(\/|$))/.test(path))
  return { workingDirectory: process.cwd(), volumes, mayExist, inspect, awaitsImport }
}

function mayExist(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined
  } catch (error) {
    // The member reports the error when it reads the file.
    return errorCode(error) !== 'ENOTDIR'
  }
}

function inspect(dataDir: string): DirectoryContent {
  if (existsSync(join(dataDir, dataNames.restoreStaging))) return 'data'
  try {
    return readdirSync(memberDirectory(dataDir)).every(isLockName) ? 'none' : 'data'
  } catch (error) {
    // The member reports the error if it uses this directory.
    return errorCode(error) === 'ENOENT' || errorCode(error) === 'ENOTDIR' ? 'none' : 'unreadable'
  }
}

function awaitsImport(walDir: string): boolean {
  try {
    return readdirSync(walDir).some((name) => name.endsWith('.wal') && isEtcdLogHead(readHead(join(walDir, name))))
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    // The member reports the error when it reads its log.
    return false
  }
}

function readHead(path: string): Buffer {
  const fd = openSync(path, 'r')
  const head = Buffer.alloc(logHeadBytes)
  try {
    return head.subarray(0, readSync(fd, head))
  } finally {
    closeSync(fd)
  }
}
