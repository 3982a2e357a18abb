/**
 * The simulated replacement for RocksDB. Every call takes simulated time, and a crash reverts it to a prefix of its
 * writes that includes all synced ones.
 *
 * Rows are stored in the memory engine, or in a real RocksDB in a temporary directory. Either is refilled from the
 * journal at each start, because RocksDB's own recovery is not under test here.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { Timer } from '../../../../src/platform/io/clock.ts'
import type { Files } from '../../../../src/platform/io/files.ts'
import { CheckpointFile, checkpointFileName } from '../../../../src/storage/engine/checkpoint-file.ts'
import { DamageLatch, damageError } from '../../../../src/storage/engine/damage.ts'
import type {
  Engine,
  EngineSizes,
  EngineView,
  EngineWrite,
  KeyRange,
  LastStop,
  LiveFiles,
  Row,
  ScanOptions,
} from '../../../../src/storage/engine/engine.ts'
import { openMemory } from '../../../../src/storage/engine/memory/memory.ts'
import { openRocksDb } from '../../../../src/storage/engine/rocksdb/rocksdb.ts'
import { type StorageError, writeFailedError } from '../../../../src/storage/engine/storage-error.ts'
import { SimulatedDisk } from '../../../support/simulated/disk.ts'
import { type BadBlock, badBlockFault, badTableName, keysOfBlock, readBadBlock, readFailure } from './bad-block.ts'
import { EngineJournal, journalName, writeNewFile } from './engine-journal.ts'
import { runningProcess } from './scheduler.ts'

/** The engines of one run. */
export class Engines implements AsyncDisposable {
  readonly #real: boolean
  readonly #lastStop: LastStop
  readonly #onRealDisk: Engine[] = []

  constructor({ real, provesCounts }: { readonly real: boolean; readonly provesCounts: boolean }) {
    this.#real = real
    // A run record proves that the files hold a prefix of the writes, which a journal always does.
    this.#lastStop = provesCounts ? { crashed: true } : { unproven: 'the simulation counts the rows' }
  }

  async open(directory: string, files: Files): Promise<Engine> {
    const { journal, found } = await EngineJournal.open(files, directory)
    const badBlock = await readBadBlock(files, directory)
    if (badBlock?.failsStart && basename(directory) === 'state') throw damageError(directory, badBlockFault)
    const rows = await this.#later(() => this.#openEmpty())
    await this.#later(() => rows.write(found))
    const engine = new JournaledEngine({
      directory,
      files,
      journal,
      rows,
      later: this.#later,
      lastStop: this.#lastStop,
    })
    if (badBlock !== undefined) engine.addBadBlock(badBlock)
    return engine
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const engine of this.#onRealDisk) {
      await engine.close()
      rmSync(engine.directory, { recursive: true })
    }
  }

  async #openEmpty(): Promise<Engine> {
    if (!this.#real) return openMemory('/rows', new SimulatedDisk(0).start())
    const engine = await openRocksDb(mkdtempSync(join(tmpdir(), 'keelson-sim-')))
    this.#onRealDisk.push(engine)
    return engine
  }

  readonly #later: Later = async (call, extraMs = 0) => {
    const owner = runningProcess()
    await owner.sleep(extraMs + owner.entropy.fraction() * (owner.entropy.chance(0.05) ? 50 : 1))
    return this.#real ? owner.scheduler.withFrozenTime(call) : call()
  }
}

type Later = <T>(call: () => Promise<T>, extraMs?: number) => Promise<T>

interface Parts {
  readonly directory: string
  readonly files: Files
  readonly journal: EngineJournal
  readonly rows: Engine
  readonly later: Later
  readonly lastStop: LastStop
}

export class JournaledEngine implements Engine {
  readonly damage = new DamageLatch()
  readonly kind = 'rocksdb'
  readonly directory: string
  readonly checkpointStorage: CheckpointFile
  readonly lastStop: LastStop
  /** Only a table with a bad block exists as a file, and the model has no metadata that could be damaged. */
  readonly liveFiles: LiveFiles = {
    tables: () => new Map(this.#badKeys === undefined ? [] : [[badTableName, this.#journal.bytes]]),
    checkDirectory: async () => {
      if ((await this.#files.stat(join(this.directory, journalName))) === undefined)
        this.damage.report(damageError(this.directory, `${journalName} is missing`))
    },
    verifyMetadata: async () => undefined,
  }
  failure: StorageError | undefined
  readonly #files: Files
  readonly #journal: EngineJournal
  readonly #rows: Engine
  readonly #later: Later
  readonly #owner = runningProcess()
  #badKeys: KeyRange | undefined
  #discovery: Timer | undefined
  #lastWrite: Promise<unknown> = Promise.resolve()
  readonly #reads = new Set<Promise<unknown>>()

  constructor({ directory, files, journal, rows, later, lastStop }: Parts) {
    this.directory = directory
    this.lastStop = lastStop
    this.#files = files
    this.#journal = journal
    this.#rows = rows
    this.#later = later
    this.checkpointStorage = new CheckpointFile(files, directory, {
      // Each machine is another owner, so that a received checkpoint is used only after it has been adopted.
      owner: Buffer.from(runningProcess().address),
      onSyncFailed: (error) => this.#fail(error),
    })
    Object.assign(this, this.#noteOf(rows))
  }

  addBadBlock(block: BadBlock): void {
    this.#badKeys = keysOfBlock(block)
    if (block.latentMs === undefined) return
    this.#discovery ??= this.#owner.after(block.latentMs, () => this.#reportBadBlock())
  }

  write(ops: readonly EngineWrite[], { sync = false } = {}): Promise<void> {
    return this.#inOrder(async () => {
      await this.#write(ops)
      if (sync) await this.#onDisk(() => this.#journal.sync())
    })
  }

  deleteRange(range: KeyRange): Promise<void> {
    return this.#inOrder(async () => {
      for await (const rows of this.scan(range)) await this.#write(rows.map(({ key }) => ({ key, value: undefined })))
    })
  }

  sync(): Promise<void> {
    return this.#inOrder(() => this.#onDisk(() => this.#journal.sync()))
  }

  get(key: Buffer): Promise<Buffer | undefined> {
    return this.#read(() => this.#rows.get(key), [key])
  }

  getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.#read(() => this.#rows.getMany(keys), keys)
  }

  count(range: KeyRange): Promise<number> {
    return this.#read(() => this.#rows.count(range))
  }

  scan(options: ScanOptions): AsyncIterable<readonly Row[]> {
    return this.#chunks(this.#rows.scan(options))
  }

  view(range?: KeyRange): EngineView {
    const view = this.#rows.view(range)
    const close = (): Promise<void> => this.#read(() => view.close())
    return {
      scan: (options) => this.#chunks(view.scan(options)),
      get: (key) => this.#read(() => view.get(key), [key]),
      ...this.#noteOf(view),
      close,
      [Symbol.asyncDispose]: close,
    }
  }

  compact(range?: KeyRange): Promise<void> {
    return this.#read(() => this.#rows.compact(range))
  }

  /** The files are the journal, the index checkpoint and the table with a bad block. */
  async copyFiles<T>(directory: string, readState: () => Promise<T>): Promise<T> {
    for (const name of [checkpointFileName, badTableName]) {
      const path = join(this.directory, name)
      if ((await this.#files.stat(path)) === undefined) continue
      await writeNewFile(this.#files, join(directory, name), await this.#files.readFile(path))
    }
    return this.#inOrder(async () => {
      await this.#journal.copyTo(this.#files, directory)
      return readState()
    })
  }

  /** Reports the journal's size, because RocksDB's own figures depend on its background threads. */
  sizes(): EngineSizes {
    return { totalBytes: this.#journal.bytes, liveBytes: this.#journal.bytes }
  }

  async close(): Promise<void> {
    this.#discovery?.cancel()
    await Promise.allSettled([this.#lastWrite, ...this.#reads])
    await this.#later(() => this.#rows.close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #write(ops: readonly EngineWrite[]): Promise<void> {
    await this.#later(() => this.#rows.write(ops))
    await this.#onDisk(() => this.#journal.append(ops))
  }

  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#lastWrite.then(() => (this.failure === undefined ? work() : Promise.reject(this.failure)))
    this.#lastWrite = Promise.allSettled([done])
    return done
  }

  #onDisk(work: () => Promise<void>): Promise<void> {
    return work().catch((error: unknown) => Promise.reject(this.#fail(error)))
  }

  #fail(error: unknown): StorageError {
    this.failure ??= writeFailedError(this.directory, String(error), error)
    return this.failure
  }

  #requireReadable(keys: readonly Buffer[]): void {
    if (keys.length > 0 && this.#owner.hasReadErrors()) {
      const cause = readFailure()
      throw this.damage.report(damageError(this.directory, cause.message, cause))
    }
    if (keys.some((key) => this.#isBad(key))) throw this.#reportBadBlock()
  }

  #reportBadBlock(): StorageError {
    return this.damage.report(damageError(this.directory, badBlockFault))
  }

  #isBad(key: Buffer): boolean {
    return this.#badKeys !== undefined && key.compare(this.#badKeys.from) >= 0 && key.compare(this.#badKeys.to) < 0
  }

  #read<T>(call: () => Promise<T>, keys: readonly Buffer[] = []): Promise<T> {
    const verified = (): Promise<T> => {
      this.#requireReadable(keys)
      return call()
    }
    const read = this.#later(verified, runningProcess().engineReadMs).finally(() => this.#reads.delete(read))
    this.#reads.add(read)
    return read
  }

  #noteOf(source: Engine | EngineView): Pick<Engine, 'readRowNote'> {
    const note = source.readRowNote?.bind(source)
    return note === undefined ? {} : { readRowNote: (key) => this.#read(() => note(key), [key]) }
  }

  async *#chunks(source: AsyncIterable<readonly Row[]>): AsyncGenerator<readonly Row[]> {
    const chunks = source[Symbol.asyncIterator]()
    try {
      for (;;) {
        const next = await this.#read(() => chunks.next())
        if (next.done) return
        this.#requireReadable(next.value.map(({ key }) => key))
        yield next.value
      }
    } finally {
      await this.#read(async () => chunks.return?.())
    }
  }
}
