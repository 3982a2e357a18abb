/** A bad sector and a brief failure of a network volume cause the same read error. Only another read tells them apart. */
import { join } from 'node:path'
import type { FileReader, Files } from '../../../platform/io/files.ts'
import { findFaultError, isReadError } from '../../../storage/engine/damage.ts'
import type { Damage } from '../condition/transitions.ts'

const readBytes = 1 << 20

interface Disk {
  readonly files: Files
  readonly deviceReader?: FileReader
}

/**
 * Reads all files in `directory`, and returns the name of one that fails. Their checksums are left to the engine.
 * @param suspect is read first, so that a bad sector does not cost a pass over the whole state each time
 */
export async function findUnreadable(
  { files, deviceReader = files }: Disk,
  directory: string,
  suspect?: string,
): Promise<string | undefined> {
  const buffer = Buffer.allocUnsafeSlow(readBytes)
  const names = await files.list(directory)
  for (const name of new Set(suspect === undefined ? names : [suspect, ...names])) {
    const path = join(directory, name)
    const fault = await findFaultError(async () => {
      const found = await files.stat(path)
      // RocksDB's LOCK is empty. Closing any descriptor of that file would release this process's lock.
      if (found === undefined || found.isDirectory || found.bytes === 0) return
      const file = await deviceReader.open(path, { mode: 'read' })
      try {
        for (let at = 0; (await file.read(buffer, at)) === readBytes;) at += readBytes
      } finally {
        await file.close()
      }
    })
    // A running engine deletes files at any time.
    if (isReadError(fault)) return name
  }
  return undefined
}

/**
 * Returns a test of whether a state is worth trying again: after a read error, once its files are readable, and otherwise
 * once they have been replaced from outside, as when a volume is mounted over them.
 */
export async function watchForReturn(
  disk: Disk,
  directory: string,
  { mayPass }: Damage,
): Promise<() => Promise<boolean>> {
  if (!mayPass) {
    const names = await listNames(disk.files, directory)
    return async () => (await listNames(disk.files, directory)) !== names
  }
  let unreadable: string | undefined
  return async () => {
    unreadable = await findUnreadable(disk, directory, unreadable)
    return unreadable === undefined
  }
}

/** Returns '' if the directory is missing or empty. */
export async function listNames(files: Files, directory: string): Promise<string> {
  return (await files.stat(directory))?.isDirectory ? (await files.list(directory)).toSorted().join() : ''
}
