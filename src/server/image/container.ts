/** What the image's conventions need to know about the container's files. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isLockName } from '../../platform/io/directory-lock.ts'
import { errorCode } from '../../platform/io/files.ts'
import { mountTablePath, parseMounts } from '../../platform/io/mounts.ts'
import { readIfExists } from '../../platform/io/text-file.ts'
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
}

export function currentContainer(): Container {
  const mountPoints = parseMounts(readIfExists(mountTablePath) ?? '').map(({ mountPoint }) => mountPoint)
  const volumes = mountPoints.filter((path) => !/^\/($|(dev|proc|sys)(\/|$))/.test(path))
  return { workingDirectory: process.cwd(), volumes, mayExist, inspect }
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
