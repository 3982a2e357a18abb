/**
 * Writes index checkpoints, if the storage engine supports them. Startup then reads the checkpoint and the newer rows
 * instead of all rows.
 *
 * A checkpoint costs about 0.5 microseconds per key and is written in slices between other work. A new one is written:
 * - when a third of the rows are newer than the last checkpoint, which keeps the total cost low
 * - when a compaction has passed the last checkpoint's revision
 * - at shutdown, if there is time; otherwise the previous one still works, with more rows to replay
 */
import { memberItself } from '../../resources/clients.ts'
import { blockRevisionsMax, type IndexCheckpointSource, unreachableRevision, writeIndex } from './index-checkpoint.ts'
import type { StoreState } from './state.ts'

/** Below this number of rows, startup is fast without a checkpoint. */
const rowsMin = 50_000
/**
 * Reading one row at startup takes as long as writing 16 keys at shutdown. A new checkpoint pays off only if more than
 * 1/16 of the rows are new.
 */
const rowsPerRead = 16
/**
 * A request is delayed by one block in each event loop iteration that it needs, so under light load a block is limited
 * to about 0.1 ms of work.
 */
const blockRevisionsMin = 128
/** Blocks grow with the load, because a busy event loop would take too long to finish many small ones. */
const blockRevisionsPerOperation = 16

/** Encoding one byte of a block takes as long as sending this many. */
const costPerBlockByte = 4

export interface IndexCheckpointerOptions {
  /** The current number of rows in the store. */
  readonly rows: () => number
  /** The revision of the last compaction whose rows have all been deleted. */
  readonly finishedCompactRevision: () => number
  /** Called when a checkpoint could not be written. The next attempt may succeed. */
  readonly onCheckpointFailed: (error: Error) => void
  /** Called when the storage engine failed while syncing for or writing a checkpoint. It accepts no further writes. */
  readonly onFailure: (error: Error) => void
}

/**
 * `rowsAdded` is the value of `RowLog.rowsAdded` at the checkpoint. It is negative if rows were added between the
 * checkpoint and startup.
 */
interface LastCheckpoint {
  readonly revision: number
  readonly compactRevision: number
  readonly rowsAdded: number
}

export class IndexCheckpointer {
  readonly #state: StoreState
  readonly #options: IndexCheckpointerOptions
  /** The store's position when the last checkpoint was written. */
  #last: LastCheckpoint
  #running: Promise<void> | undefined
  #hasTime: () => boolean = () => true
  #isClosing = false
  /** The number of rows written and ranges read when the last block began. */
  #operationsSeen = 0
  /** Set when a checkpoint was abandoned for lack of time. */
  #timeoutError: Error | undefined

  constructor(state: StoreState, options: IndexCheckpointerOptions) {
    this.#state = state
    this.#options = options
    this.#last = this.#noCheckpoint()
  }

  /** Records the checkpoint found at startup. `rowsBehind` rows are newer than it. */
  recordExistingCheckpoint(checkpoint: {
    readonly revision: number
    readonly compactRevision: number
    readonly rowsBehind: number
  }): void {
    const { revision, compactRevision, rowsBehind } = checkpoint
    this.#last = { revision, compactRevision, rowsAdded: -rowsBehind }
  }

  /** Starts a checkpoint if one is due. Call it periodically. */
  checkpointIfDue(): void {
    const rows = this.#options.rows()
    if (rows < rowsMin || this.#running !== undefined) return
    const passed = this.#state.compactRevision > this.#last.revision
    if (passed || this.#rowsBehind > rows / 3) this.#write()
  }

  /**
   * Waits for the checkpoint in progress. From now on, a checkpoint is abandoned as soon as `hasTime` returns false.
   */
  async close(hasTime: () => boolean): Promise<void> {
    this.#hasTime = hasTime
    this.#isClosing = true
    await this.#running
  }

  /**
   * Writes a final checkpoint unless the last one is recent enough. Call it after `close`, once all rows are flushed.
   * @throws StorageError if the storage engine failed in the meantime
   */
  async finish(): Promise<void> {
    this.#isClosing = true
    const compacted = this.#state.compactRevision !== this.#last.compactRevision
    if (compacted || this.#rowsBehind > this.#options.rows() / rowsPerRead) this.#write()
    await this.#running
    const { failure } = this.#state.engine
    if (failure !== undefined) throw failure
    if (this.#timeoutError !== undefined) this.#options.onCheckpointFailed(this.#timeoutError)
  }

  /** A placeholder for when there is no checkpoint: every row counts as newer. */
  #noCheckpoint(): LastCheckpoint {
    return { revision: 0, compactRevision: -1, rowsAdded: this.#state.log.rowsAdded - this.#options.rows() }
  }

  get #rowsBehind(): number {
    return this.#state.log.rowsAdded - this.#last.rowsAdded
  }

  #write(): void {
    const state = this.#state
    const { engine, index, log, pins, compactRevision } = state
    const { checkpointStorage } = engine
    // Skip while a compaction has deleted only some of its rows. The next startup has to scan them.
    if (checkpointStorage === undefined || compactRevision !== this.#options.finishedCompactRevision()) return
    let usable = true
    const checkpoint: IndexCheckpointSource = {
      index,
      revision: log.flushedRevision,
      compactRevision,
      revisionNow: () => {
        const { indexRevision, revision, mayRollBack } = state
        usable &&= !(mayRollBack && indexRevision > revision)
        return usable ? indexRevision : unreachableRevision
      },
      nextBlockRevisions: () => this.#nextBlockRevisions(),
    }
    // Record the attempt even if it fails, so that a full disk is not retried immediately.
    this.#last = { revision: checkpoint.revision, compactRevision, rowsAdded: log.rowsAdded - log.unflushed.length }
    const unpin = pins.pin(0) // keep compaction from deleting rows in the meantime
    this.#running = engine
      .sync()
      .then(() => checkpointStorage.write(this.#paced(writeIndex(checkpoint))))
      .then(() => {
        if (!usable) this.#last = this.#noCheckpoint()
      })
      .catch((error: Error) => {
        if (engine.failure !== undefined) this.#options.onFailure(engine.failure)
        else if (error !== this.#timeoutError) this.#options.onCheckpointFailed(error)
      })
      .finally(() => {
        unpin()
        this.#running = undefined
      })
  }

  #nextBlockRevisions(): number {
    const operations = this.#state.log.rowsAdded + this.#state.stats.ranges
    const sinceLastBlock = Math.max(0, operations - this.#operationsSeen)
    this.#operationsSeen = operations
    if (this.#isClosing) return blockRevisionsMax
    return Math.min(blockRevisionsMax, blockRevisionsMin + blockRevisionsPerOperation * sinceLastBlock)
  }

  /** Builds each block in its turn, and gives up once there is no time left. */
  async *#paced(blocks: Iterable<Buffer>): AsyncGenerator<Buffer> {
    for (const block of blocks) {
      if (!this.#hasTime()) {
        this.#timeoutError = new Error('it was not finished in time')
        throw this.#timeoutError
      }
      yield block
      await this.#state.scheduler.turn(memberItself, block.length * costPerBlockByte)
    }
  }
}
