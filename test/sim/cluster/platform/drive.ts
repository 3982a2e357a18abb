/**
 * A `SimulatedDisk` whose calls take simulated time. They can be reordered, be slow or hang, and they die with their
 * process.
 */
import { errorCode, type Files, type OpenFile } from '../../../../src/platform/io/files.ts'
import { failure } from '../../../support/simulated/directory-tree.ts'
import { type OperationName, SimulatedDisk, Stopped } from '../../../support/simulated/disk.ts'
import { type Process, Valve } from './scheduler.ts'

const cachedCallMs = 0.2

type Observer = (operation: OperationName, path: string) => void

export class Drive {
  readonly disk: SimulatedDisk
  /** Writes and syncs wait while this is shut. */
  readonly valve = new Valve()
  /** Latency added to each sync. */
  extraMs = 0
  /** While this is above 0, every call that needs a new file descriptor fails. */
  descriptorShortages = 0
  /** See `Process.hasReadErrors`. */
  hasReadErrors = false
  /** True if the current process got an I/O error, found the disk full or ran out of descriptors, and has not recovered. */
  hasFailed = false
  /** The last completed durable write. */
  lastFlush: { readonly path: string; readonly position: number } | undefined
  readonly #syncMs: number
  readonly #observers = new Set<Observer>()

  constructor(seed: number, syncMs: number) {
    this.disk = new SimulatedDisk(seed)
    this.#syncMs = syncMs
    this.disk.onOperation = (operation, path) => {
      for (const observer of this.#observers) observer(operation, path)
    }
  }

  /** Calls `observer` at the start of each operation, until the returned function is called. */
  observe(observer: Observer): () => void {
    this.#observers.add(observer)
    return () => void this.#observers.delete(observer)
  }

  /** @param onStopped called when the disk's `stopAt` triggers */
  mount(owner: Process, onStopped: () => void): Files {
    const files = this.disk.start()
    this.hasFailed = false
    const timed: Timed = (kind, call) =>
      new Promise((resolve, reject) => {
        const onError = (error: unknown): void => {
          if (['EIO', 'ENOSPC', 'EMFILE'].includes(errorCode(error) ?? '')) this.hasFailed = true
          if (error instanceof Stopped) onStopped()
          else reject(error)
        }
        const ms = (kind === 'sync' ? this.#syncMs + this.extraMs : cachedCallMs) * (0.5 + owner.entropy.fraction())
        const begin = (): void => void owner.after(ms, () => call().then(resolve, onError))
        if (kind === 'cached') begin()
        else this.valve.pass(begin)
      })
    const opening: Opening = (kind, path, call) =>
      timed(kind, () => (this.descriptorShortages > 0 ? Promise.reject(failure('EMFILE', 'open', path)) : call()))
    return {
      open: async (path, how) =>
        this.#timedFile(await opening('cached', path, () => files.open(path, how)), timed, { path, ...how }),
      readFile: (path) => opening('cached', path, () => files.readFile(path)),
      list: (path) => opening('cached', path, () => files.list(path)),
      stat: (path) => timed('cached', () => files.stat(path)),
      identify: (path) => timed('cached', async () => this.disk.identify(path)),
      makeDirectory: (path) => timed('write', () => files.makeDirectory(path)),
      rename: (from, to) => timed('write', () => files.rename(from, to)),
      unlink: (path) => timed('write', () => files.unlink(path)),
      remove: (path) => timed('write', () => files.remove(path)),
      syncDirectory: (path) => opening('sync', path, () => files.syncDirectory(path)),
      lock: (path) => timed('cached', () => files.lock(path)),
    }
  }

  #timedFile(file: OpenFile, timed: Timed, { path, durable }: { path: string; durable?: boolean }): OpenFile {
    return {
      read: (buffer, position) => timed('cached', () => file.read(buffer, position)),
      write: async (buffers, position) => {
        await timed(durable ? 'sync' : 'write', () => file.write(buffers, position))
        if (durable) this.lastFlush = { path, position }
      },
      sync: () => timed('sync', () => file.sync()),
      truncate: (bytes) => timed('write', () => file.truncate(bytes)),
      close: () => timed('cached', () => file.close()),
    }
  }
}

type Opening = <T>(kind: 'cached' | 'sync', path: string, call: () => Promise<T>) => Promise<T>
type Timed = <T>(kind: 'cached' | 'write' | 'sync', call: () => Promise<T>) => Promise<T>
