/** Explains a start that failed with EACCES, as on a volume that Docker or another image's user created. */
import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { quoteShellWord } from '../../base/shell-word.ts'
import { errorCode } from '../../platform/io/files.ts'
import { isInImage } from '../../platform/process/in-image.ts'
import type { Config } from '../config/config.ts'

/** Names the owner, this process's user and both remedies. Returns undefined for any other error. */
export function adviseOnPermissions(config: Pick<Config, 'dataDir' | 'walDir'>, error: unknown): string | undefined {
  const denied = findDeniedPath(error)
  const uid = process.geteuid?.()
  if (denied === undefined || uid === undefined) return undefined
  // The last part of the path that this user can see is the one that denies access.
  let obstacle = denied
  while (!existsSync(obstacle) && obstacle !== dirname(obstacle)) obstacle = dirname(obstacle)
  const { uid: owner, mode } = statSync(obstacle)
  const facts = `${obstacle} belongs to uid ${owner} and has mode ${(mode & 0o777).toString(8)}, and this process runs as uid ${uid}`
  if (owner === uid) return `${facts}. Give the owner access with chmod, or check the SELinux or AppArmor policy`

  const directories = [config.dataDir, config.walDir].filter((path) => path !== '').map((path) => resolve(path))
  const target = directories.find((path) => contains(path, denied) || contains(denied, path)) ?? denied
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
  const { path } = error as NodeJS.ErrnoException
  return errorCode(error) === 'EACCES' && path !== undefined ? resolve(path) : findDeniedPath(error.cause)
}

function contains(directory: string, path: string): boolean {
  return `${path}/`.startsWith(`${directory}/`)
}
