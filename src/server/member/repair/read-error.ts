/** A bad sector and a brief failure of a network volume cause the same read error. Only another read tells them apart. */
import { join } from 'node:path'
import type { FileReader, Files } from '../../../platform/io/files.ts'
import { findFault, isReadError } from '../../../storage/engine/damage.ts'

const readBytes = 1 << 20

interface Disk {
  readonly files: Files
  readonly deviceReader?: FileReader
}

/** Reads all files in `directory`. Their checksums are left to the engine. */
export async function isReadable({ files, deviceReader = files }: Disk, directory: string): Promise<boolean> {
  const buffer = Buffer.allocUnsafeSlow(readBytes)
  const fault = await findFault(async () => {
    for (const name of await files.list(directory)) {
      const path = join(directory, name)
      if ((await files.stat(path))?.isDirectory) continue
      const file = await deviceReader.open(path, { mode: 'read' })
      try {
        for (let at = 0; (await file.read(buffer, at)) === readBytes; ) at += readBytes
      } finally {
        await file.close()
      }
    }
  })
  return fault === undefined
}

/**
 * Returns a test of whether a state is worth opening again, or undefined if its damage cannot pass. A state that is not
 * open may also be replaced from outside, as when a volume is mounted over it.
 */
export async function watchForReturn(
  disk: Disk,
  directory: string,
  damage: string,
  isClosed: boolean,
): Promise<(() => Promise<boolean>) | undefined> {
  if (isReadError(damage)) return () => isReadable(disk, directory)
  if (!isClosed) return undefined
  const names = await listNames(disk.files, directory)
  return async () => (await listNames(disk.files, directory)) !== names
}

/** Returns '' if the directory is missing or empty. */
export async function listNames(files: Files, directory: string): Promise<string> {
  return (await files.stat(directory))?.isDirectory ? (await files.list(directory)).toSorted().join() : ''
}
