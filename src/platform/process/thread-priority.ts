/** Lowers the CPU priority of threads that a native library has started. Only Linux has a priority per thread. */
import { readdir, readFile } from 'node:fs/promises'
import { constants, getPriority, setPriority } from 'node:os'
import { errorCode } from '../io/files.ts'

/** @throws the system's error if the threads cannot be listed or changed */
export async function lowerThreadPriority(namePrefix: string): Promise<void> {
  if (process.platform !== 'linux') return
  const priority = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL)
  for (const id of await readdir('/proc/self/task')) {
    const name = await readFile(`/proc/self/task/${id}/comm`, 'utf8').catch((error: unknown) => {
      // The thread has exited since it was listed.
      if (['ENOENT', 'ESRCH'].includes(errorCode(error) ?? '')) return ''
      throw error
    })
    if (name.startsWith(namePrefix)) setPriority(Number(id), priority)
  }
}
