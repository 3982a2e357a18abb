/** Provides a path that keeps leading to the same directory, even after another one has taken its name. */
import fs from 'node:fs'
import { promisify } from 'node:util'
import { identifyOpenFile, identifyPath } from './file-identity.ts'
import { errorCode, type PinnedDirectory } from './files.ts'

/** All pins of a directory share one path, because RocksDB recognizes its own process's locks by their paths. */
const pins = new Map<string, { readonly fd: number; users: number }>()

export async function pinDirectory(directory: string): Promise<PinnedDirectory> {
  const fd = await promisify(fs.open)(directory, 'r')
  let isKept = false
  try {
    const identity = await identifyOpenFile(fd)
    if (!(await leadsInto(descriptorPath(fd), identity))) return { path: directory, release: () => undefined }
    const pin = pins.get(identity) ?? { fd, users: 0 }
    pins.set(identity, pin)
    isKept = pin.users++ === 0
    const release = (): void => {
      if (--pin.users > 0) return
      pins.delete(identity)
      fs.closeSync(pin.fd)
    }
    return { path: descriptorPath(pin.fd), release }
  } finally {
    if (!isKept) fs.closeSync(fd)
  }
}

/** A sandbox may deny access to `/proc`, or emulate links that a path cannot pass through. */
async function leadsInto(path: string, identity: string): Promise<boolean> {
  try {
    return (await identifyPath(`${path}/.`)) === identity
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    return false
  }
}

function descriptorPath(fd: number): string {
  return `/proc/self/fd/${fd}`
}
