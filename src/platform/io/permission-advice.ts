/** Explains EACCES, as on a volume or a key that Docker or another image's user created. */
import { existsSync, lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { quoteShellWord } from '../../base/shell-word.ts'
import { errorCode } from './files.ts'
import { isInImage } from './in-image.ts'

/**
 * Names the owner, this process's user and both remedies. Returns undefined for any other error.
 * @param ownDirectories directories that belong to this process as a whole, so that one `chown` covers all their files
 */
export function adviseOnPermissions(error: unknown, ownDirectories: readonly string[] = []): string | undefined {
  const path = findDeniedPath(error)
  const uid = process.geteuid?.()
  if (path === undefined || uid === undefined) return undefined
  const { denied, obstacle } = findObstacle(path)
  const stats = statSync(obstacle)
  const owner = stats.uid
  const facts = `${obstacle} belongs to uid ${owner} and has mode ${(stats.mode & 0o777).toString(8)}, and this process runs as uid ${uid}`
  if (owner === uid) return `${facts}. Give the owner access with chmod, or check the SELinux or AppArmor policy`

  const directories = ownDirectories.filter((each) => each !== '').map((each) => resolve(each))
  const target = directories.find((each) => contains(each, denied) || contains(denied, each)) ?? denied
  const chown = `chown -R ${uid} ${quoteShellWord(target)}`
  // A parent, such as /var/lib, also holds the files of other programs, so its owner must not change.
  const change = contains(target, obstacle)
    ? `change the owner as root: ${chown}`
    : `make sure that ${target} exists${isInImage ? ' on a volume' : ''} and that uid ${uid} may enter ${obstacle}, and run as root: ${chown}`
  const setting = isInImage ? ` (user: '${owner}' in Compose, --user ${owner} for docker run, runAsUser in a pod)` : ''
  return `${facts}. Either run as uid ${owner}${setting}, or ${change}`
}

function findDeniedPath(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  const { path, syscall } = error as NodeJS.ErrnoException
  // A program's name is looked up in `PATH`, and the error does not say which directory denied access.
  if (syscall?.startsWith('spawn') && !path?.includes('/')) return undefined
  return errorCode(error) === 'EACCES' && path !== undefined ? resolve(path) : findDeniedPath(error.cause)
}

/** Linux's limit for one path. */
const linksMax = 40

/**
 * The last part of the path that this user can see is the one that denies access. A symbolic link is replaced by its
 * target, because a link such as certbot's `live/NAME/privkey.pem` can lead into a closed directory.
 */
function findObstacle(denied: string, links = 0): { denied: string; obstacle: string } {
  let obstacle = denied
  let hidden = denied
  while (!existsSync(obstacle) && obstacle !== dirname(obstacle)) [obstacle, hidden] = [dirname(obstacle), obstacle]
  if (links === linksMax || !isLink(hidden)) return { denied, obstacle }
  const target = resolve(realpathSync(dirname(hidden)), readlinkSync(hidden), relative(hidden, denied))
  return findObstacle(target, links + 1)
}

function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink()
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    // The path is missing, or its directory is the obstacle.
    return false
  }
}

function contains(directory: string, path: string): boolean {
  return `${path}/`.startsWith(`${directory}/`)
}
