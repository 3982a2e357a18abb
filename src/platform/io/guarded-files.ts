import { resolve, sep } from 'node:path'
import { errorCode, type Files } from './files.ts'

/**
 * Returns files that reject every change inside `directory` once another directory has taken its place, such as a
 * restored one. They also never create the directory again. Reads and open files are not affected.
 * @param identity the result of `files.identify` for the directory
 */
export function guardDirectory(files: Files, directory: string, identity: string | undefined): Files {
  if (identity === undefined) return files
  const root = resolve(directory)
  const isInside = (path: string): boolean => resolve(path).startsWith(root + sep)

  /**
   * The change goes through a pin, because the directory can also be replaced between the check and the change. A
   * missing directory cannot be pinned, and its replacement may appear at any moment, so the change is not attempted.
   */
  async function change<T>(path: string, run: (locate: Locate) => Promise<T>): Promise<T> {
    if (!isInside(path) && resolve(path) !== root) return run(unchanged)
    const reason = () =>
      `${directory} was deleted or replaced while this member was running, so ${path} is left unchanged`
    const missing = () => Object.assign(new Error(reason()), { code: 'ENOENT' })
    const pin = await files.pin?.(root).catch((error: unknown) => {
      throw errorCode(error) === 'ENOENT' ? missing() : error
    })
    const pinned = pin?.path ?? root
    try {
      const current = await files.identify?.(pinned)
      if (current === undefined) throw missing()
      if (current !== identity) throw new Error(reason())
      return await run((each) => (isInside(each) ? pinned + resolve(each).slice(root.length) : each))
    } catch (error) {
      if (error instanceof Error) renamePaths(error, pinned + sep, root + sep)
      throw error
    } finally {
      pin?.release()
    }
  }

  return {
    ...files,
    open: (path, how) =>
      how.mode === 'read' ? files.open(path, how) : change(path, (at) => files.open(at(path), how)),
    makeDirectory: (path) => change(path, (at) => files.makeDirectory(at(path))),
    rename: (from, to) => change(to, (at) => files.rename(at(from), at(to))),
    unlink: (path) => change(path, (at) => files.unlink(at(path))),
    // `remove` succeeds if the path does not exist.
    remove: (path) =>
      change(path, (at) => files.remove(at(path))).catch((error: unknown) => {
        if (errorCode(error) !== 'ENOENT') throw error
      }),
  }
}

type Locate = (path: string) => string

const unchanged: Locate = (path) => path

/** An operator must see the path that they know. */
function renamePaths(error: Error, from: string, to: string): void {
  for (const field of ['message', 'stack', 'path', 'dest']) {
    const text: unknown = Reflect.get(error, field)
    if (typeof text === 'string') Reflect.set(error, field, text.split(from).join(to))
  }
}
