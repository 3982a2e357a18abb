/**
 * Where compiled code may be cached. V8 executes a cache, so no other user may be able to write to it. Node.js's default directory is
 * shared by all users and is not checked, so each user gets a private directory instead.
 */
import { requireBuiltin } from './require-builtin.ts'

const { lstatSync, mkdirSync, realpathSync, statfsSync } = requireBuiltin('node:fs')
const { dirname, join } = requireBuiltin('node:path')

const writableByOthers = 0o022
const sticky = 0o1000
/** Node.js leaves a temporary file behind for each entry that it fails to write, at every start. */
const cacheBytesMax = 16 << 20

/**
 * Creates the user's cache directory. Returns undefined if that fails, if the disk is nearly full, or if another user
 * could change or replace the directory.
 */
export function openPrivateDirectory(parent: string, uid: number, freeBytesMin = cacheBytesMax): string | undefined {
  try {
    const realParent = realpathSync.native(parent)
    const { bavail, bsize } = statfsSync(realParent)
    if (bavail * bsize < freeBytesMin || !protectsEntries(realParent, uid)) return undefined
    const directory = join(realParent, `keelson-compile-cache-${uid}`)
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    const stats = lstatSync(directory)
    return stats.isDirectory() && stats.uid === uid && (stats.mode & 0o077) === 0 ? directory : undefined
  } catch (error) {
    // A missing, read-only or full temporary directory is normal in a container.
    if (isSystemError(error)) return undefined
    throw error
  }
}

/** True for a regular file that only this user and root can change or replace. Throws if the file is missing. */
export function isProtectedFile(path: string, uid: number): boolean {
  const stats = lstatSync(path)
  if (!stats.isFile() || (stats.uid !== uid && stats.uid !== 0)) return false
  return (stats.mode & writableByOthers) === 0 && protectsEntries(realpathSync.native(dirname(path)), uid)
}

export function isSystemError(error: unknown): boolean {
  return error instanceof Error && 'syscall' in error
}

/** True if only this user and root can rename the directory, its ancestors, and the user's entries in it. */
function protectsEntries(directory: string, uid: number): boolean {
  const { uid: owner, mode } = lstatSync(directory)
  if (owner !== uid && owner !== 0) return false
  if ((mode & writableByOthers) !== 0 && (mode & sticky) === 0) return false
  return dirname(directory) === directory || protectsEntries(dirname(directory), uid)
}
