/**
 * The real file system, accessed through the node:fs callback API, which costs about 30 us less per call than
 * FileHandle.
 *
 * On Linux, O_DSYNC is as strong as fdatasync, so a durable write takes one system call and one trip to the thread pool
 * instead of two. Median latency on ext4 for 4 KiB into preallocated blocks: 152 us with O_DSYNC, 201 us with write and
 * fdatasync callbacks, 210 us with FileHandle. Other platforms use write and fdatasync. On macOS, where O_DSYNC stops
 * at the drive's cache, Node turns fdatasync into F_FULLFSYNC.
 */
import fs from 'node:fs'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'
import { identifyPath } from './file-identity.ts'
import { lockFile } from './file-lock.ts'
import { errorCode, type FileOpenOptions, type FileStat, type Files, type OpenFile } from './files.ts'
import { pinDirectory } from './pinned-directory.ts'

const hasStrongDsync = process.platform === 'linux'

const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)
const fdatasyncFd = promisify(fs.fdatasync)
const fsyncFd = promisify(fs.fsync)
const truncateFd = promisify(fs.ftruncate)
const mkdir = promisify(fs.mkdir)

export const realFiles: Files = {
  async open(path, how) {
    return new RealFile(await openFd(path, toOpenFlags(how), 0o600), how.durable === true && !hasStrongDsync)
  },

  readFile: (path) => promisify(fs.readFile)(path),

  list: async (directory) => (await promisify(fs.readdir)(directory)).sort(),

  async stat(path): Promise<FileStat | undefined> {
    try {
      const found = await promisify(fs.stat)(path)
      return { bytes: found.size, isDirectory: found.isDirectory() }
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return undefined
      throw error
    }
  },

  identify: identifyPath,
  pin: pinDirectory,

  async makeDirectory(path) {
    const first = await mkdir(path, { recursive: true, mode: 0o700 })
    if (first === undefined) return
    // Sync the parent of each new directory, from the innermost up to the one that already existed.
    const outermost = dirname(resolve(first))
    for (let at = resolve(path); at !== outermost; at = dirname(at)) await realFiles.syncDirectory(dirname(at))
  },

  rename: (from, to) => promisify(fs.rename)(from, to),
  unlink: (path) => promisify(fs.unlink)(path),
  remove: (path) => promisify(fs.rm)(path, { recursive: true, force: true }),

  async freeBytes(path) {
    // Blocks are counted in units of `frsize`. `bsize` is the preferred transfer size, which is 1 MiB on virtiofs.
    const { bavail, bsize, frsize } = await promisify(fs.statfs)(path)
    return bavail * (frsize || bsize)
  },

  async syncDirectory(path) {
    const fd = await openFd(path, 'r')
    try {
      await fsyncFd(fd)
    } finally {
      await closeFd(fd)
    }
  },

  lock: lockFile,
}

function toOpenFlags({ mode, durable }: FileOpenOptions): number {
  const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_DSYNC } = fs.constants
  if (mode === 'read') return O_RDONLY
  return O_RDWR | (mode === 'create' ? O_CREAT | O_EXCL : 0) | (durable && hasStrongDsync ? O_DSYNC : 0)
}

class RealFile implements OpenFile {
  readonly #fd: number
  readonly #syncsEachWrite: boolean

  constructor(fd: number, syncsEachWrite: boolean) {
    this.#fd = fd
    this.#syncsEachWrite = syncsEachWrite
  }

  async read(buffer: Buffer, position: number): Promise<number> {
    let filled = 0
    while (filled < buffer.length) {
      const got = await readSome(this.#fd, buffer, filled, position + filled)
      if (got === 0) break
      filled += got
    }
    return filled
  }

  async write(buffers: readonly Buffer[], position: number): Promise<void> {
    let rest = skipBytes(buffers, 0)
    let at = position
    // The kernel may do a short write (after a signal, or on a full disk). The next call then reports any error.
    while (rest.length > 0) {
      const written = await writeSome(this.#fd, rest, at)
      at += written
      rest = skipBytes(rest, written)
    }
    if (this.#syncsEachWrite) await fdatasyncFd(this.#fd)
  }

  sync(): Promise<void> {
    return fsyncFd(this.#fd)
  }

  truncate(bytes: number): Promise<void> {
    return truncateFd(this.#fd, bytes)
  }

  close(): Promise<void> {
    return closeFd(this.#fd)
  }
}

function readSome(fd: number, buffer: Buffer, offset: number, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.read(fd, buffer, offset, buffer.length - offset, position, (error, got) =>
      error ? reject(error) : resolve(got),
    )
  })
}

function writeSome(fd: number, buffers: readonly Buffer[], position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.writev(fd, buffers, position, (error, written) => {
      if (error) reject(error)
      else if (written === 0) reject(Object.assign(new Error('EIO: zero bytes written, write'), { code: 'EIO' }))
      else resolve(written)
    })
  })
}

/** Drops the first `bytes` bytes and any empty buffers. */
function skipBytes(buffers: readonly Buffer[], bytes: number): readonly Buffer[] {
  const rest: Buffer[] = []
  let skip = bytes
  for (const buffer of buffers) {
    if (skip < buffer.length) rest.push(skip === 0 ? buffer : buffer.subarray(skip))
    skip = Math.max(0, skip - buffer.length)
  }
  return rest
}
