/** Names, compresses and deletes rotated log files. The names are etcd's: `server-2026-03-02T09-14-55.120.log`. */
import {
  closeSync,
  createReadStream,
  createWriteStream,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  openSync,
  type Stats,
} from 'node:fs'
import { readdir, rm, stat } from 'node:fs/promises'
import { join, parse, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { errorMessage } from '../../base/error-message.ts'

export interface LogRotation {
  readonly maxBytes: number
  readonly maxAgeDays: number
  readonly maxBackups: number
  /** Name files in local time instead of UTC. */
  readonly localTime: boolean
  readonly compress: boolean
}

const dayMs = 24 * 60 * 60 * 1000
const timePattern = /^(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3})/

/** Returns an unused name for the log file at `path`. */
export function chooseBackupPath(path: string, { localTime }: LogRotation, nowMs: number): string {
  const { dir, name, ext } = parse(path)
  const offsetMs = localTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0
  for (let ms = nowMs - offsetMs; ; ms++) {
    const backup = join(dir, `${name}-${new Date(ms).toISOString().slice(0, -1).replaceAll(':', '-')}${ext}`)
    if (!existsSync(backup) && !existsSync(`${backup}.gz`)) return backup
  }
}

/** Gives a new file the group, mode and owner of the file that it replaces, so that a log shipper can still read it. */
export function copyPermissions({ uid, gid, mode }: Stats, descriptor: number): void {
  const created = fstatSync(descriptor)
  try {
    if (created.gid !== gid) fchownSync(descriptor, -1, gid)
    // The umask may have removed bits.
    if (created.mode !== mode) fchmodSync(descriptor, mode)
    // The owner comes last, because only a privileged process may change it.
    if (created.uid !== uid) fchownSync(descriptor, uid, -1)
  } catch (cause) {
    throw new Error(`the new file has another owner or group: ${errorMessage(cause)}`, { cause })
  }
}

/** Applies the limits and the compression to the backups of `path`. Calls must not overlap. */
export async function cleanUpBackups(path: string, rotation: LogRotation, nowMs: number): Promise<void> {
  const kept: string[] = []
  for (const [backup, rotatedMs] of await listBackups(path, rotation)) {
    if (kept.length < rotation.maxBackups && nowMs - rotatedMs <= rotation.maxAgeDays * dayMs) kept.push(backup)
    else for (const file of [backup, `${backup}.gz`]) await rm(file, { force: true })
  }
  if (rotation.compress) for (const backup of kept.filter(existsSync)) await compress(backup)
}

/** Returns each backup's path without `.gz`, and its time. The newest comes first. */
async function listBackups(path: string, { localTime }: LogRotation): Promise<[string, number][]> {
  const { dir, name, ext } = parse(resolve(path))
  const backups = new Map<string, number>()
  for (const file of await readdir(dir)) {
    const match = timePattern.exec(file.slice(name.length + 1))
    if (match === null) continue
    const backup = `${name}-${match[0]}${ext}`
    const ms = Date.parse(match.slice(1).join(':') + (localTime ? '' : 'Z'))
    if ((file === backup || file === `${backup}.gz`) && !Number.isNaN(ms)) backups.set(join(dir, backup), ms)
  }
  return [...backups].sort(([, a], [, b]) => b - a)
}

/** The original is deleted last, so the next cleanup repeats an interrupted compression. */
async function compress(path: string): Promise<void> {
  const original = await stat(path)
  const { mode } = original
  await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`, { mode, flush: true }))
  const descriptor = openSync(`${path}.gz`, 'r')
  try {
    copyPermissions(original, descriptor)
  } finally {
    closeSync(descriptor)
    await rm(path)
  }
}
