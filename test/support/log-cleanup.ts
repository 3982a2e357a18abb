/** What cleanup scripts do to every file named `*.log`. */
import { readdir, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'

export const logCleanups = ['deleted', 'emptied'] as const

export async function cleanUpLogs(directory: string, how: (typeof logCleanups)[number] = 'deleted'): Promise<void> {
  for (const name of await readdir(directory, { recursive: true })) {
    if (!name.endsWith('.log')) continue
    const path = join(directory, name)
    await (how === 'deleted' ? rm(path) : truncate(path)).catch((error: NodeJS.ErrnoException) => {
      // A running RocksDB deletes its old logs too.
      if (error.code !== 'ENOENT') throw error
    })
  }
}
