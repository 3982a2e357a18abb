/**
 * Node.js's compile cache, which saves a program from parsing its modules again at each start. Node.js 20 has none.
 *
 * The cache holds executable code. Node.js's default directory is shared by all users and is not checked, so each user
 * gets a private directory instead. Without one, as on a read-only file system, the program runs without a cache.
 */
import { lstatSync, mkdirSync, realpathSync, statfsSync } from 'node:fs'
import nodeModule from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

const cache = nodeModule as { enableCompileCache?: (directory: string) => unknown; flushCompileCache?: () => void }

const writableByOthers = 0o022
const sticky = 0o1000
/** Node.js leaves a temporary file behind for each entry that it fails to write, at every start. */
const cacheBytesMax = 16 << 20

/** Caches the modules that are imported after this call. Node.js's own variables take precedence. */
export function enableCompileCache(): void {
  if (process.env['NODE_COMPILE_CACHE'] || process.env['NODE_DISABLE_COMPILE_CACHE'] !== undefined) return
  if (cache.enableCompileCache === undefined || process.geteuid === undefined) return
  const directory = openPrivateDirectory(tmpdir(), process.geteuid())
  if (directory !== undefined) cache.enableCompileCache(directory)
}

/** Writes the new entries now. Otherwise Node.js writes them only at a regular exit. */
export function flushCompileCache(): void {
  cache.flushCompileCache?.()
}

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
    if (error instanceof Error && 'code' in error) return undefined
    throw error
  }
}

/** True if only this user and root can rename the directory, its ancestors, and the user's entries in it. */
function protectsEntries(directory: string, uid: number): boolean {
  const { uid: owner, mode } = lstatSync(directory)
  if (owner !== uid && owner !== 0) return false
  if ((mode & writableByOthers) !== 0 && (mode & sticky) === 0) return false
  return dirname(directory) === directory || protectsEntries(dirname(directory), uid)
}
