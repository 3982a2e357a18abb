/**
 * Writes index checkpoints, if the storage engine supports them. Startup then reads the checkpoint and the newer rows
 * instead of all rows.
 *
 * A checkpoint costs about 0.5 microseconds per key and is written in slices between other work. A new one is written:
 * - when an eighth of the rows are newer than the last checkpoint, or up to a third in a small store
 * - under a light write load, when a thirty-second of the rows are newer
 * - when a compaction has passed the last checkpoint's revision
 * - at shutdown, if there is time; otherwise the previous one still works, with more rows to replay
 *
 * A checkpoint keeps pace with the writes, so that the rows grow by at most a sixteenth while it is written. Unless a
 * compaction intervenes, a start after a crash therefore reads at most about a fifth of a large store's rows.
 */
import { memberItself } from '../../resources/clients.ts'
import { blockRevisionsMax, type IndexCheckpointSource, unreachableRevision, writeIndex } from './index-checkpoint.ts'
import type { StoreState } from './state.ts'

/** Below this number of rows, startup is fast without a checkpoint. */
const rowsMin = 50_000
/** Startup reads this many rows in a second or two, so a small store need not be checkpointed as often. */
const quickRows = 250_000
/** At this write rate, a checkpoint for every thirty-second of the rows takes about 5% of a core. */
const lightRowsPerSecond = 2000
const lightLoadRowsMin = 10_000
/** A checkpoint that a concurrent transaction has made unusable is repeated after this many rows. */
const retryRows = 10_000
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
const blockRevisionsPerRead = 16
/** Each key is written twice, with its revisions and in its leaf, so this paces a checkpoint to a sixteenth of the rows. */
const blockRevisionsPerRow = 32
/** The largest block. Only a burst of writes, which takes longer than the block, raises it above `blockRevisionsMax`. */
const blockRevisionsLimit = 16 * blockRevisionsMax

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
  #rowsAddedForRetry = 0
  #rowsAddedAtLoadCheck = 0
  #running: Promise<void> | undefined
  #hasTime: () => boolean = () => true
  #isClosing = false
  /** True if a compaction waits for the checkpoint in progress. */
  #blocksCompaction = false
  /** The numbers of rows written and of ranges read when the last block began. */
  #rowsSeen = 0
  #readsSeen = 0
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

  /** Starts a checkpoint if one is due. Cheap enough to call after every write to the storage engine. */
  checkpointIfDue(): void {
    const rows = this.#options.rows()
    if (!this.#mayStart) return
    const passed = this.#state.compactRevision > this.#last.revision
    if (passed || this.#rowsBehind > Math.max(rows / 8, Math.min(rows / 3, quickRows))) this.#write()
  }

  /**
   * Starts a checkpoint early if there is time to spare, which shortens the next start.
   * @param seconds the time since the last call
   */
  checkpointIfLoadIsLight(seconds: number): void {
    const { rowsAdded } = this.#state.log
    const isLight = rowsAdded - this.#rowsAddedAtLoadCheck <= lightRowsPerSecond * seconds
    this.#rowsAddedAtLoadCheck = rowsAdded
    if (!isLight || !this.#mayStart || this.#state.engine.failure !== undefined) return
    if (this.#rowsBehind > Math.max(this.#options.rows() / 32, lightLoadRowsMin)) this.#write()
  }

  get #mayStart(): boolean {
    if (this.#options.rows() < rowsMin || this.#running !== undefined || this.#isClosing) return false
    return this.#state.log.rowsAdded >= this.#rowsAddedForRetry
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
    this.#rowsSeen = log.rowsAdded
    this.#blocksCompaction = false
    // Keep compaction from deleting rows in the meantime.
    const unpin = pins.pin(0, () => {
      this.#blocksCompaction = true
    })
    this.#running = engine
      .sync()
      .then(() => checkpointStorage.write(this.#paced(writeIndex(checkpoint))))
      .then(() => {
        if (usable) return
        this.#last = this.#noCheckpoint()
        this.#rowsAddedForRetry = log.rowsAdded + retryRows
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
    const { log, stats } = this.#state
    const rows = Math.max(0, log.rowsAdded - this.#rowsSeen)
    const reads = stats.ranges - this.#readsSeen
    this.#rowsSeen = log.rowsAdded
    this.#readsSeen = stats.ranges
    const isUrgent = this.#isClosing || this.#blocksCompaction
    const base = isUrgent
      ? blockRevisionsMax
      : Math.min(blockRevisionsMax, blockRevisionsMin + blockRevisionsPerRead * reads)
    return Math.min(blockRevisionsLimit, base + blockRevisionsPerRow * rows)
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
