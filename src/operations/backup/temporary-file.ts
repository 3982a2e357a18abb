/** Temporary files for snapshots, which are large and hold unencrypted secrets. */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'

export interface TemporaryFile extends AsyncDisposable {
  /** Valid only in this process, and only until disposal. */
  readonly path: string
}

/**
 * Creates an empty private file in `directory`, which is deleted on disposal.
 *
 * On Linux, the file is unlinked at once and reached through `/proc`, so the kernel frees it even if the process is
 * killed. Deleting leftovers at the next start would be unsafe, because other processes may share the directory.
 */
export async function createTemporaryFile(directory: string): Promise<TemporaryFile> {
  const name = join(directory, `keelson-snapshot-${randomBytes(8).toString('hex')}`)
  const file = await open(name, 'wx+', 0o600)
  const dispose = async (): Promise<void> => {
    await file.close()
    await rm(name, { force: true })
  }
  const descriptorPath = `/proc/self/fd/${file.fd}`
  if (process.platform !== 'linux' || !existsSync(descriptorPath)) return { path: name, [Symbol.asyncDispose]: dispose }
  try {
    await rm(name)
  } catch (error) {
    await file.close()
    throw error
  }
  return { path: descriptorPath, [Symbol.asyncDispose]: dispose }
}
