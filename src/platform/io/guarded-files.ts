import { resolve, sep } from 'node:path'
import type { Files } from './files.ts'

/**
 * Returns files that reject every change inside `directory` once another directory has taken its place, such as a
 * restored one. They also never create the directory again. Reads and open files are not affected.
 * @param identity the result of `files.identify` for the directory
 */
export function guardDirectory(files: Files, directory: string, identity: string | undefined): Files {
  if (identity === undefined) return files
  const prefix = resolve(directory) + sep
  const check = async (path: string, { mustExist = false } = {}): Promise<void> => {
    if (!(resolve(path) + sep).startsWith(prefix)) return
    const current = await files.identify?.(directory)
    if (current === identity || (current === undefined && !mustExist)) return
    throw new Error(`${directory} was deleted or replaced while this member was running, so ${path} is left unchanged`)
  }
  return {
    ...files,
    open: (path, how) => (how.mode === 'read' ? files.open(path, how) : check(path).then(() => files.open(path, how))),
    makeDirectory: (path) => check(path, { mustExist: true }).then(() => files.makeDirectory(path)),
    rename: (from, to) => check(to).then(() => files.rename(from, to)),
    unlink: (path) => check(path).then(() => files.unlink(path)),
    remove: (path) => check(path).then(() => files.remove(path)),
  }
}
