/**
 * Notices that a running member's files were deleted or replaced. Writes to the open files would still succeed, but a
 * restart would not find them.
 */
import { dirname, join } from 'node:path'
import type { Files } from '../../../platform/io/files.ts'
import type { WrittenSegment } from '../../../storage/wal/verify-segment.ts'
import { DirectoryLost } from '../directory/startup-error.ts'

/** FUSE and NFS keep a deleted file under such a name while it is open, so `rm -r` leaves its directories in place. */
const deletedName = /^\.(fuse_hidden|nfs)[0-9a-f]+$/

/** Compares each path with what it was at the first check. */
export class DirectoryCheck {
  readonly #files: Files
  readonly #member: string
  readonly #directories: Map<string, string | undefined>
  /** The open segment of each log, by directory. */
  readonly #segments = new Map<string, { readonly path: string; readonly identity: string | undefined }>()

  constructor(files: Files, member: string, logs: readonly string[]) {
    this.#member = member
    this.#files = files
    this.#directories = new Map([member, ...logs].map((path) => [path, undefined]))
  }

  /** Returns the error with which the member must stop, if a directory is gone. */
  async findLostDirectory(): Promise<Error | undefined> {
    for (const [path, known] of this.#directories) {
      const identity = await this.#files.identify?.(path)
      const isInPlace = identity !== undefined && identity === (known ?? identity)
      // A log that is emptied is written again from memory, and a state is repaired, as long as the rest is there.
      if (!isInPlace || (path === this.#member && !(await this.#containsFile(path)))) {
        // The exit code keeps a supervisor from restarting the member, which would bootstrap an empty store.
        return new DirectoryLost(path, path === this.#member)
      }
      this.#directories.set(path, identity)
    }
    return undefined
  }

  async #containsFile(directory: string): Promise<boolean> {
    for (const name of await this.#files.list(directory)) {
      const path = join(directory, name)
      const found = deletedName.test(name) ? undefined : await this.#files.stat(path)
      if (found !== undefined && (!found.isDirectory || (await this.#containsFile(path)))) return true
    }
    return false
  }

  /** Returns what is wrong with the file of the segment that is being written. */
  async findSegmentFault({ path, bytes }: WrittenSegment): Promise<string | undefined> {
    const identity = await this.#files.identify?.(path)
    const log = dirname(path)
    if (this.#segments.get(log)?.path !== path) this.#segments.set(log, { path, identity })
    if (identity === undefined || identity !== this.#segments.get(log)?.identity) return 'it was deleted or replaced'
    return ((await this.#files.stat(path))?.bytes ?? 0) < bytes ? 'it was truncated' : undefined
  }
}
