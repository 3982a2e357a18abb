/** Identifies a file or directory by its device and inode, which a rename does not change. */
import fs from 'node:fs'
import { promisify } from 'node:util'
import { errorCode } from './files.ts'

/** Implements `Files.identify`. */
export async function identifyPath(path: string): Promise<string | undefined> {
  try {
    return formatIdentity(await fs.promises.stat(path, { bigint: true }))
  } catch (error) {
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ENOTDIR') return undefined
    throw error
  }
}

export async function identifyOpenFile(fd: number): Promise<string> {
  return formatIdentity(await promisify(fs.fstat)(fd, { bigint: true }))
}

function formatIdentity({ dev, ino }: fs.BigIntStats): string {
  return `${dev}:${ino}`
}
