/** Runs a process's bulk jobs, and bounds their memory. At most one job scans a copy, and one verifies a snapshot. */
import { errorMessage } from '../../../base/error-message.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { memberItself } from '../../../resources/clients.ts'
import type { MemoryPool } from '../../../resources/memory-pool.ts'
import { RequestError } from '../../../rules/errors.ts'
import { type Applied, encodeApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import type { BulkJob, BulkTask, RunningJob, StartJob } from './jobs.ts'
import type { StateCopies, StateCopy } from './state-copies.ts'

/** A thread's heap, the memtables that it recovers from RocksDB's log, and its uncollected rows. */
const jobBytes = 96 * 1024 * 1024

export interface BulkJobsOptions {
  readonly copies: StateCopies
  readonly start: StartJob
  readonly memory: MemoryPool
  readonly logger: Logger
}

export interface ScanOutput {
  readonly first: Buffer
  /** The caller must iterate at least once, or call `close`. */
  readonly rest: AsyncIterable<Buffer>
  close(): Promise<void>
}

type Cleanup = () => Promise<void> | void

export class BulkJobs {
  readonly #options: BulkJobsOptions
  readonly #running = new Set<RunningJob>()
  #isScanning = false
  #isClosed = false

  constructor(options: BulkJobsOptions) {
    this.#options = options
  }

  /**
   * Checks every file and row of a closed database.
   * @throws Error that describes the first damage, or RequestError `Stopped`
   */
  async verify(directory: string, applied: Applied): Promise<void> {
    const job = this.#start({ task: { kind: 'verify' }, directory, applied: encodeApplied(applied) })
    try {
      await job.output[Symbol.asyncIterator]().next()
    } catch (error) {
      if (this.#isClosed) throw new RequestError('Stopped')
      throw new Error(`its files failed verification: ${errorMessage(error)}`)
    } finally {
      await job.stop()
    }
  }

  /**
   * Runs a task on a copy of `engine`, and waits for its first output.
   * @param createTask called once the copy exists; may decline by returning undefined
   * @returns undefined if the caller has to scan the engine itself
   */
  async scan(engine: Engine, createTask: () => Promise<BulkTask | undefined>): Promise<ScanOutput | undefined> {
    const { copies, memory, logger } = this.#options
    // A scan lasts as long as its client likes, and the main thread can do the same work with less memory.
    if (this.#isScanning || !memory.isPlentiful(jobBytes) || !copies.isWorthCopying(engine)) return undefined
    this.#isScanning = true
    const cleanups: Cleanup[] = [
      () => {
        this.#isScanning = false
      },
    ]
    const close = async (): Promise<void> => {
      for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
    }
    let output: ScanOutput | undefined
    try {
      const copy = await copies.copy(engine)
      if (copy === undefined) return undefined
      cleanups.push(copy.remove)
      const task = await createTask()
      if (task === undefined) return undefined
      const chunks = this.#runOnCopy(task, { copy, engine, cleanups })
      const first = await chunks.next().catch((error: unknown) => {
        if (this.#isClosed) throw error
        logger.warn('cannot scan a copy of the state: reading it on the main thread instead', { error })
      })
      if (first?.done === false) output = { first: first.value, rest: closeAfter(chunks, close), close }
      return output
    } finally {
      if (output === undefined) await close()
    }
  }

  /** Stops all jobs. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#running].map((job) => job.stop()))
  }

  async *#runOnCopy(
    task: BulkTask,
    { copy, engine, cleanups }: { readonly copy: StateCopy; readonly engine: Engine; readonly cleanups: Cleanup[] },
  ): AsyncGenerator<Buffer> {
    try {
      const job = this.#start({ task, directory: copy.directory, applied: encodeApplied(copy.applied) })
      cleanups.push(job.stop)
      yield* job.output
    } catch (error) {
      if (this.#isClosed) throw new RequestError('Stopped')
      // The copy shares its table files with the state, and is gone by the time that an operator reads the message.
      const text = errorMessage(error).replaceAll(copy.directory, () => engine.directory)
      // An error from another thread keeps its properties, but not its class.
      if (
        error instanceof Error &&
        'failure' in error &&
        (error.failure === 'Damaged' || error.failure === 'Unreadable')
      )
        throw engine.damage.report(new StorageError(error.failure, engine.directory, text, error))
      throw new Error(text, { cause: error })
    }
  }

  #start(description: BulkJob): RunningJob {
    if (this.#isClosed) throw new RequestError('Stopped')
    const { start, memory } = this.#options
    const started = start(description)
    const reservation = memory.reserve(memberItself, 'large-reads', memory.chargeFor(jobBytes))
    const job: RunningJob = {
      output: started.output,
      stop: async () => {
        await started.stop()
        reservation.release()
        this.#running.delete(job)
      },
    }
    this.#running.add(job)
    return job
  }
}

async function* closeAfter(chunks: AsyncIterable<Buffer>, close: () => Promise<void>): AsyncGenerator<Buffer> {
  try {
    yield* chunks
  } finally {
    await close()
  }
}
