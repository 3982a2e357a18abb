/** A file system in memory, for members that must leave no files. Every write counts as durable. */
import { basename, dirname, resolve, sep } from 'node:path'
import type { FileLock, FileOpenOptions, FileStat, Files, OpenFile } from '../platform/io/files.ts'

export class MemoryFiles implements Files {
  /** Keyed by absolute path. A member has about ten entries, so directory operations simply scan them all. */
  readonly #entries = new Map<string, MemoryFile | 'directory'>()
  readonly #locked = new Set<string>()

  async open(path: string, { mode }: FileOpenOptions): Promise<OpenFile> {
    if (mode !== 'create') return this.#file(path)
    if (this.#entries.has(resolve(path))) throw fileError('EEXIST', path)
    this.#requireDirectory(dirname(path))
    const file = new MemoryFile()
    this.#entries.set(resolve(path), file)
    return file
  }

  async readFile(path: string): Promise<Buffer> {
    return Buffer.from(this.#file(path).content)
  }

  async list(directory: string): Promise<string[]> {
    this.#requireDirectory(directory)
    const children = [...this.#entries.keys()].filter(
      (path) => path !== dirname(path) && dirname(path) === resolve(directory),
    )
    return children.map((path) => basename(path)).sort()
  }

  async stat(path: string): Promise<FileStat | undefined> {
    const entry = this.#entries.get(resolve(path))
    if (entry === undefined) return undefined
    return entry === 'directory' ? { bytes: 0, isDirectory: true } : { bytes: entry.content.length, isDirectory: false }
  }

  async makeDirectory(path: string): Promise<void> {
    for (let at = resolve(path); !this.#entries.has(at); at = dirname(at)) this.#entries.set(at, 'directory')
    this.#requireDirectory(path)
  }

  async rename(from: string, to: string): Promise<void> {
    const moved = this.#tree(from)
    if (moved.length === 0) throw fileError('ENOENT', from)
    if (this.#tree(to).length > 1) throw fileError('ENOTEMPTY', to)
    this.#requireDirectory(dirname(to))
    for (const [path, entry] of moved) {
      this.#entries.delete(path)
      this.#entries.set(resolve(to) + path.slice(resolve(from).length), entry)
    }
  }

  async unlink(path: string): Promise<void> {
    this.#file(path)
    this.#entries.delete(resolve(path))
  }

  async remove(path: string): Promise<void> {
    for (const [each] of this.#tree(path)) this.#entries.delete(each)
  }

  async syncDirectory(path: string): Promise<void> {
    this.#requireDirectory(path)
  }

  async lock(path: string): Promise<FileLock | undefined> {
    const key = resolve(path)
    if (this.#locked.has(key)) return undefined
    if (!this.#entries.has(key)) this.#entries.set(key, new MemoryFile())
    this.#locked.add(key)
    return { release: async () => void this.#locked.delete(key) }
  }

  /** The entry at `root` and all entries below it. */
  #tree(root: string): [string, MemoryFile | 'directory'][] {
    const top = resolve(root)
    return [...this.#entries].filter(([path]) => path === top || path.startsWith(top + sep))
  }

  #file(path: string): MemoryFile {
    const entry = this.#entries.get(resolve(path))
    if (entry instanceof MemoryFile) return entry
    throw fileError(entry === undefined ? 'ENOENT' : 'EISDIR', path)
  }

  #requireDirectory(path: string): void {
    const entry = this.#entries.get(resolve(path))
    if (entry !== 'directory') throw fileError(entry === undefined ? 'ENOENT' : 'ENOTDIR', path)
  }
}

class MemoryFile implements OpenFile {
  /** The bytes after `#size` are spare capacity, and are always zero. */
  #bytes = Buffer.alloc(0)
  #size = 0

  get content(): Buffer {
    return this.#bytes.subarray(0, this.#size)
  }

  async read(buffer: Buffer, position: number): Promise<number> {
    return this.content.subarray(position).copy(buffer)
  }

  async write(buffers: readonly Buffer[], position: number): Promise<void> {
    let at = position
    for (const buffer of buffers) {
      this.#resize(Math.max(this.#size, at + buffer.length))
      at += buffer.copy(this.#bytes, at)
    }
  }

  async truncate(bytes: number): Promise<void> {
    this.#resize(bytes)
  }

  async sync(): Promise<void> {}

  async close(): Promise<void> {}

  #resize(size: number): void {
    if (size < this.#size) this.#bytes.fill(0, size, this.#size)
    if (size > this.#bytes.length) this.#bytes = Buffer.concat([this.content], Math.max(size, 2 * this.#bytes.length))
    this.#size = size
  }
}

function fileError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path} (in memory)`), { code })
}
