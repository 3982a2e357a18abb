/**
 * An in-memory disk that loses whatever a real disk may lose, determined by a seed.
 *
 * A write is visible to readers immediately, but is durable only after `sync` or when a durable write resolves. A power
 * failure keeps an arbitrary subset of the sectors of each unsynced write, possibly with a torn sector, and an
 * arbitrary subset of the creates, renames and removals since the last `syncDirectory`. Killing the process loses only
 * the rest of a write in progress. As on Linux, a failed sync leaves pages that stay readable but that no later sync
 * writes.
 *
 * `stopAt` crashes during one operation, counted from 1. `fail` makes operations fail. `capacityBytes` is the size of
 * the disk.
 */
import { assert } from '../../../src/base/assert.ts'
import type { FileLock, FileOpenOptions, FileStat, Files, OpenFile } from '../../../src/platform/io/files.ts'
import { DirectoryNode, DirectoryTree, failure } from './directory-tree.ts'
import { SeededEntropy } from './entropy.ts'
import { Inode } from './inode.ts'

/** The unit in which a write is copied into the page cache. */
const pageBytes = 4096

export type OperationName =
  | 'open'
  | 'read'
  | 'write'
  | 'sync'
  | 'truncate'
  | 'close'
  | 'list'
  | 'stat'
  | 'makeDirectory'
  | 'rename'
  | 'unlink'
  | 'remove'
  | 'syncDirectory'
  | 'lock'

/** The operations that modify the disk. */
export const changingOperations: ReadonlySet<OperationName> = new Set([
  'write',
  'sync',
  'truncate',
  'makeDirectory',
  'rename',
  'unlink',
  'remove',
  'syncDirectory',
])

export type Stop = 'power' | 'kill'

/** The machine or the process crashed during this operation. */
export class Stopped extends Error {
  override readonly name = 'Stopped'
}

interface Fault {
  readonly operation: OperationName
  readonly code: string
  /** Number of calls that still succeed before the fault triggers. */
  skip: number
}

/** The side effects of an operation that fails or is interrupted. */
interface InterruptEffects {
  readonly onFailure?: () => void
  readonly onStop?: (how: Stop) => void
}

export class SimulatedDisk {
  /** Number of operations so far. */
  operations = 0
  stopAt: { readonly operation: number; readonly how: Stop } | undefined
  capacityBytes = Number.POSITIVE_INFINITY
  /** Called when an operation begins. */
  onOperation: ((operation: OperationName, path: string) => void) | undefined
  readonly #random: SeededEntropy
  readonly #names = new DirectoryTree()
  readonly #identities = new WeakMap<object, string>()
  #lastIdentity = 0
  #faults: Fault[] = []
  /** Paths of the files that live processes have locked. */
  readonly #locked = new Set<string>()
  /** Incremented by each crash, which invalidates earlier handles and calls. */
  #generation = 0

  constructor(seed: number) {
    this.#random = new SeededEntropy(seed)
  }

  /** Makes a call of `operation` fail with `code`, after `skip` successful ones. */
  fail(operation: OperationName, code: string, { skip = 0 }: { skip?: number } = {}): void {
    this.#faults.push({ operation, code, skip })
  }

  /** Clears pending faults, `stopAt` and the capacity limit. */
  heal(): void {
    this.#faults = []
    this.stopAt = undefined
    this.capacityBytes = Number.POSITIVE_INFINITY
  }

  get usedBytes(): number {
    return this.#names.usedBytes()
  }

  /** Returns 0 if the file does not exist. */
  sizeOf(path: string): number {
    return this.#stat(path)?.bytes ?? 0
  }

  /** See `Files.identify`. */
  identify(path: string): string | undefined {
    const node = this.#names.find(path)
    if (node !== undefined && !this.#identities.has(node)) this.#identities.set(node, String(++this.#lastIdentity))
    return node && this.#identities.get(node)
  }

  /** Returns the paths of all files below `directory`, sorted. */
  listFiles(directory: string): string[] {
    return this.#names
      .below(directory)
      .filter((path) => !this.#stat(path)?.isDirectory)
      .sort()
  }

  /**
   * Flips one bit, counted from the start of the file.
   * @returns a function that undoes it, or undefined if the file does not exist
   */
  flipBit(path: string, bit: number): (() => void) | undefined {
    const found = this.#names.find(path)
    if (!(found instanceof Inode)) return undefined
    found.flipBit(bit)
    return () => found.flipBit(bit)
  }

  /** Crashes the process, or with `power` the machine. The files are then as the next start will find them. */
  stop(how: Stop): void {
    this.#generation++
    this.#locked.clear()
    this.stopAt = undefined
    this.#faults = []
    if (how === 'power') this.#names.losePower(this.#random)
  }

  /** Returns a copy of the file's content as readers see it. */
  peek(path: string): Buffer {
    return Buffer.from(this.#names.inode(path).seen)
  }

  /** Replaces a file's content durably, as corruption or an operator would. */
  poke(path: string, bytes: Buffer): void {
    this.#names.put(path, new Inode(bytes))
  }

  /** Copies a directory as readers see it. The returned function puts the copy back, and needs a power failure first. */
  copy(directory: string): () => void {
    const paths = this.#names.below(directory).toReversed()
    const copies = paths.map((path) => ({ path, bytes: this.#stat(path)?.isDirectory ? undefined : this.peek(path) }))
    return () => {
      this.drop(directory)
      for (const { path, bytes } of copies) {
        if (bytes === undefined) this.#names.makeFolder(path)
        else this.poke(path, bytes)
      }
    }
  }

  /** Removes a file or a directory durably. */
  drop(path: string): void {
    this.#names.put(path, undefined)
  }

  /** True if a power failure now would lose none of the file's bytes. */
  isDurable(path: string): boolean {
    return this.#names.inode(path).isDurable
  }

  /** True if the synced directories list the file that is now at `path` as `name`. The two differ after an unsynced rename. */
  isDurableName(name: string, path: string): boolean {
    return this.#names.find(name, 'kept') === this.#names.inode(path)
  }

  /** Returns the file system for one process. All its calls fail after the next `stop`. */
  start(): Files {
    const life = this.#generation
    const names = this.#names
    const run = <T>(operation: OperationName, path: string, effect: () => T): Promise<T> =>
      this.#run(operation, path, life, effect)
    return {
      open: (path, how) => run('open', path, () => this.#open(path, how, life)),
      readFile: (path) => run('read', path, () => Buffer.from(this.#names.inode(path).seen)),
      list: (path) => run('list', path, () => [...names.folder(path).seen.keys()].sort()),
      stat: (path) => run('stat', path, () => this.#stat(path)),
      makeDirectory: (path) => run('makeDirectory', path, () => names.makeFolder(path)),
      rename: (from, to) => run('rename', from, () => names.rename(from, to)),
      unlink: (path) => run('unlink', path, () => this.#unlink(path)),
      remove: (path) => this.#remove(path, life),
      syncDirectory: (path) => run('syncDirectory', path, () => names.sync(names.folder(path))),
      lock: (path) => run('lock', path, () => this.#lock(path)),
    }
  }

  #open(path: string, { mode, durable = false }: FileOpenOptions, life: number): OpenFile {
    if (mode === 'create') {
      if (this.#names.find(path) !== undefined) throw failure('EEXIST', 'open', path)
      this.#names.set(path, new Inode())
    }
    return this.#handle(path, this.#names.inode(path), { life, writable: mode !== 'read', durable })
  }

  #stat(path: string): FileStat | undefined {
    const found = this.#names.find(path)
    return (
      found && {
        bytes: found instanceof DirectoryNode ? 0 : found.seen.length,
        isDirectory: found instanceof DirectoryNode,
      }
    )
  }

  #unlink(path: string): void {
    this.#names.inode(path)
    this.#names.set(path, undefined)
  }

  /** Removes file by file, so an interrupted call leaves some behind. */
  #remove(path: string, life: number): Promise<void> {
    const remove = (paths: readonly string[]): void => {
      for (const each of paths) this.#names.set(each, undefined)
    }
    const onStop = (): void => {
      const all = this.#names.below(path)
      remove(all.slice(0, this.#random.below(all.length + 1)))
    }
    return this.#run('remove', path, life, () => remove(this.#names.below(path)), { onStop })
  }

  #lock(path: string): FileLock | undefined {
    if (this.#names.find(path) === undefined) this.#names.set(path, new Inode())
    if (this.#locked.has(path)) return undefined
    this.#locked.add(path)
    return { release: async () => void this.#locked.delete(path) }
  }

  #handle(path: string, inode: Inode, how: { life: number; writable: boolean; durable: boolean }): OpenFile {
    const { life, writable, durable } = how
    let isOpen = true
    const run = <T>(operation: OperationName, effect: () => T, endings?: InterruptEffects): Promise<T> => {
      assert(isOpen, 'only an open file is used', path)
      assert(
        writable || operation === 'read' || operation === 'close',
        'a file to be changed is open for writing',
        path,
      )
      return this.#run(operation, path, life, effect, endings)
    }
    return {
      read: (buffer, position) => run('read', () => inode.seen.copy(buffer, 0, position, position + buffer.length)),
      write: (buffers, position) => {
        // Copy at call time. A caller that changes the buffers before the write resolves is caught when the data is
        // read back.
        const bytes = Buffer.concat(buffers)
        const write = (settled: boolean, part = bytes): void => {
          inode.change({ kind: 'write', position, bytes: part, settled })
        }
        const effect = (): void => {
          const room = this.#room(inode, position, bytes.length)
          if (room < bytes.length) {
            write(durable, bytes.subarray(0, room))
            throw failure('ENOSPC', 'write', path)
          }
          write(durable)
          if (durable) inode.settle()
        }
        return run('write', effect, {
          onFailure: () => {
            write(false)
            inode.lose(this.#random)
          },
          // After a kill only some pages were copied. At a power failure the whole write was in flight.
          onStop: (how) => write(false, how === 'kill' ? bytes.subarray(0, this.#pagesWritten(bytes.length)) : bytes),
        })
      },
      sync: () => run('sync', () => inode.sync(), { onFailure: () => inode.lose(this.#random) }),
      truncate: (size) => run('truncate', () => inode.change({ kind: 'truncate', size, settled: false })),
      close: async () => {
        await run('close', () => undefined)
        isOpen = false
      },
    }
  }

  async #run<T>(
    operation: OperationName,
    path: string,
    life: number,
    effect: () => T,
    endings?: InterruptEffects,
  ): Promise<T> {
    await null
    if (life !== this.#generation) throw new Stopped(`${operation} ${path}`)
    this.operations++
    this.onOperation?.(operation, path)
    const fault = this.#takeFault(operation)
    if (fault !== undefined) {
      endings?.onFailure?.()
      throw failure(fault.code, operation, path)
    }
    const stop = this.stopAt
    if (stop?.operation !== this.operations) return effect()
    // In half of the cases the operation completed, but the caller never saw the result.
    if (endings?.onStop !== undefined) endings.onStop(stop.how)
    else if (this.#random.chance(0.5)) effect()
    this.stop(stop.how)
    throw new Stopped(`${operation} ${path}`)
  }

  #takeFault(operation: OperationName): Fault | undefined {
    const fault = this.#faults.find((candidate) => candidate.operation === operation)
    if (fault === undefined) return undefined
    if (fault.skip > 0) {
      fault.skip--
      return undefined
    }
    this.#faults.splice(this.#faults.indexOf(fault), 1)
    return fault
  }

  #pagesWritten(bytes: number): number {
    return Math.min(bytes, this.#random.below(Math.ceil(bytes / pageBytes) + 1) * pageBytes)
  }

  #room(inode: Inode, position: number, bytes: number): number {
    if (this.capacityBytes === Number.POSITIVE_INFINITY) return bytes
    const free = Math.max(0, this.capacityBytes - this.#names.usedBytes())
    return Math.max(0, Math.min(bytes, inode.seen.length + free - position))
  }
}
