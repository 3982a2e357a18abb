/**
 * The file system operations that the WAL and the member need. The interface is small so that a simulated
 * implementation can inject every kind of disk fault.
 *
 * Durability:
 * - A write to a file opened with `durable` is durable when it resolves. Any other write is durable after `sync`.
 * - Creating, renaming or unlinking a file is durable after `syncDirectory` on its directory.
 *
 * Errors are Node's, with a `code` such as ENOENT, ENOSPC or EIO. After a failed `sync` or durable write, the state of
 * the data is unknown: the kernel may drop it and report success next time, so a retry proves nothing.
 */

export interface FileOpenOptions {
  /** `create` fails if the file exists, and uses mode 0600. */
  readonly mode: 'read' | 'write' | 'create'
  /** Each write resolves only once its data is on disk, like a write followed by fdatasync. */
  readonly durable?: boolean
}

export interface OpenFile {
  /** Reads from `position` until `buffer` is full or the file ends. Returns the number of bytes read. */
  read(buffer: Buffer, position: number): Promise<number>
  /** Writes all buffers in order from `position`. The caller must not modify them until the promise resolves. */
  write(buffers: readonly Buffer[], position: number): Promise<void>
  /** Flushes the data and the file size to disk (fsync). */
  sync(): Promise<void>
  /** Truncates the file to `bytes`, or extends it with zeros. */
  truncate(bytes: number): Promise<void>
  close(): Promise<void>
}

export type ReadableFile = Pick<OpenFile, 'read' | 'close'>

export type SizedFile = ReadableFile & { readonly bytes: number }

/** The part of `Files` that verifying a file needs. */
export interface FileReader {
  open(path: string, how: { readonly mode: 'read' }): Promise<ReadableFile>
  readFile(path: string): Promise<Buffer>
}

export interface FileStat {
  readonly bytes: number
  readonly isDirectory: boolean
}

/** Held until `release` is called or the process exits for any reason. */
export interface FileLock {
  release(): Promise<void>
}

/** The system or file system does not support file locks. The message gives the reason. */
export class FileLocksUnsupported extends Error {
  override readonly name = 'FileLocksUnsupported'
}

export interface PinnedDirectory {
  /** The directory's ordinary path on a system without a usable `/proc`. */
  readonly path: string
  /** Call once, when nothing uses `path` any more. */
  release(): void
}

export interface Files {
  open(path: string, how: FileOpenOptions): Promise<OpenFile>
  readFile(path: string): Promise<Buffer>
  /** Returns the directory's entry names, sorted. */
  list(directory: string): Promise<string[]>
  /** Returns undefined if the path does not exist. */
  stat(path: string): Promise<FileStat | undefined>
  /** Durably creates the directory and any missing parents with mode 0700. An existing directory is left unchanged. */
  makeDirectory(path: string): Promise<void>
  rename(from: string, to: string): Promise<void>
  unlink(path: string): Promise<void>
  /**
   * Removes a file or a directory tree, and succeeds if the path does not exist. Not atomic: an interruption leaves
   * part of the tree.
   */
  remove(path: string): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** The space that is available on the file system of `path`. Absent if there is no limit. */
  freeBytes?(path: string): Promise<number>
  /**
   * Returns a value that changes when another file or directory takes the place of `path`, or undefined if the path does
   * not exist. Absent if the files exist only inside this thread.
   */
  identify?(path: string): Promise<string | undefined>
  /** Returns a path that keeps leading to this directory, even after another one has taken its name. */
  pin?(directory: string): Promise<PinnedDirectory>
  /**
   * Locks a file, creating it if necessary. Only the holder may delete the file. Returns undefined if the lock is
   * held by a process in any container on this machine or, on a network file system, on any machine.
   * @throws FileLocksUnsupported
   */
  lock(path: string): Promise<FileLock | undefined>
}

/** The errno name of a file system error, such as ENOENT, or undefined for other errors. */
export function errorCode(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined
  return typeof error.code === 'string' ? error.code : undefined
}

/** True if the process or the machine lacked descriptors or memory, which says nothing about the file. */
export function isResourceShortage(error: unknown): boolean {
  return ['EMFILE', 'ENFILE', 'ENOMEM'].includes(errorCode(error) ?? '')
}

/** True if a read failed because the data is gone: the file is missing, or the disk cannot read a sector. */
export function isDataLoss(error: unknown): boolean {
  return ['ENOENT', 'EIO'].includes(errorCode(error) ?? '')
}

/** A bad sector fails a read with EIO. A network volume that is briefly unreachable may use any of these codes. */
export const readErrorCodes: readonly string[] = ['EIO', 'ENOTCONN', 'ENXIO', 'EREMOTEIO', 'ETIMEDOUT']
const readingCalls = ['open', 'read', 'scandir', 'stat', 'lstat', 'fstat']

/** True if `error` or one of its causes is a read error. A failed write or sync has the same codes, but does not count. */
export function isFailedRead(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const { code = '', syscall = '' }: NodeJS.ErrnoException = error
  return (readErrorCodes.includes(code) && readingCalls.includes(syscall)) || isFailedRead(error.cause)
}

/**
 * Opens a file, reads from `position` into `buffer`, and closes the file. Returns the part of `buffer` that was filled.
 * @throws the file system's error
 */
export async function readPart(
  files: Pick<FileReader, 'open'>,
  path: string,
  buffer: Buffer,
  position = 0,
): Promise<Buffer> {
  const file = await files.open(path, { mode: 'read' })
  return buffer.subarray(0, await file.read(buffer, position).finally(() => file.close()))
}

/**
 * The space that is available on the file system of `path`, or infinity if that file system reports no limit.
 * @throws the file system's error
 */
export async function readFreeBytes(files: Pick<Files, 'freeBytes'>, path: string): Promise<number> {
  try {
    return (await files.freeBytes?.(path)) ?? Number.POSITIVE_INFINITY
  } catch (error) {
    if (['ENOSYS', 'ENOTSUP'].includes(errorCode(error) ?? '')) return Number.POSITIVE_INFINITY
    throw error
  }
}
