/**
 * Decides for each snapshot whether it is still needed and whether to send files, and opens their stream.
 *
 * After a failed transfer, the copy and the log after it are kept for a while, and the next transfer continues that copy. A new
 * copy would lack the delivered tables that RocksDB has merged meanwhile.
 *
 * A receiver rejects files with any damage, even in a part that holds no live row, so the same files could fail forever.
 * After repeated failures the sender therefore alternates with the row stream, which reads only the live rows.
 */
import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { type Clock, sleep, type Timer } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import { checkpointFileName } from '../../../storage/engine/checkpoint-file.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { StateCopies, StateCopy } from '../bulk/state-copies.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { offerFiles, type ReceiverStatus, readReceiverStatus, type SnapshotSizes } from './file-offer.ts'
import { encodeFileStream, identifyFiles, type ListedFile } from './file-stream.ts'
import { estimateSpaceForRows } from './receiver-space.ts'
import type { StateStream } from './state-stream.ts'

const fileFailuresMax = 2
/** Raft retries after each heartbeat, which is too often to copy the state. */
const attemptIntervalMs = 1_000
const suspendedMs = 60_000

export interface FileSenderOptions {
  readonly engine: Engine
  /** The size of the live rows, uncompressed. */
  readonly logicalBytes: () => number
  readonly copies: Pick<StateCopies, 'isWorthCopying' | 'copy'>
  readonly files: Files
  readonly peers: Pick<PeerLink, 'call'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer'>
  readonly logger: Logger
}

/** The sender's log, if the receiver can continue from it after a state of any age. */
export interface SenderLog {
  /** True if the entries after `index` can be sent. */
  continuesFrom(index: number): boolean
  /** Keeps the entries after `index`. The returned function is called with whether the snapshot was installed. */
  pin(index: number): (succeeded: boolean) => void
}

/** The receiver has installed a state, for example an earlier leader's, and the log continues from there. */
export class SnapshotNotNeeded extends Error {
  override readonly name = 'SnapshotNotNeeded'
  readonly index: number

  constructor(index: number) {
    super(`the member has committed index ${index}, from which the log continues`)
    this.index = index
  }
}

interface Transfer {
  readonly copy: StateCopy
  readonly listed: readonly ListedFile[]
  readonly unpin: ((succeeded: boolean) => void) | undefined
}

/** The attempts since a member last installed a snapshot from this one. */
interface Attempts {
  /** Transfers whose files could not be read, or were sent in full and not installed. */
  fileFailures: number
  lastStartMs: number
  /** The index of the last `SnapshotNotNeeded`. If the core asks again, the log did not suffice. */
  skippedIndex?: number
}

export class FileSender {
  readonly #options: FileSenderOptions
  readonly #attempts = new Map<bigint, Attempts>()
  readonly #suspended = new Map<bigint, Transfer & { readonly expiry: Timer }>()
  #isStopped = false

  constructor(options: FileSenderOptions) {
    this.#options = options
  }

  /**
   * Opens the engine's current state as a stream of files, or returns undefined if `to` should get rows.
   * @throws PeerCallError if the receiver is unreachable, or has no space for the snapshot; RequestError `SnapshotBusy`;
   * SnapshotNotNeeded
   */
  async open(to: bigint, log?: SenderLog): Promise<StateStream | undefined> {
    const { engine, copies, files, peers, clock, logger } = this.#options
    const isLarge = copies.isWorthCopying(engine)
    const attempts = this.#attempts.get(to) ?? { fileFailures: 0, lastStartMs: Number.NEGATIVE_INFINITY }
    this.#attempts.set(to, attempts)
    const waitMs = attempts.lastStartMs + attemptIntervalMs - clock.monotonicMs()
    if (isLarge && waitMs > 0) await sleep(clock, waitMs)
    attempts.lastStartMs = clock.monotonicMs()

    const status = await readReceiverStatus(peers, to).catch((error: unknown): undefined => {
      // A small snapshot is cheap enough to send without knowing.
      if (isLarge) throw error
      logger.debug('cannot ask the receiver of a snapshot for its status', { 'to-peer': hexId(to), error })
    })
    if (status?.isBusy) throw new RequestError('SnapshotBusy')
    if (status !== undefined && status.commit !== attempts.skippedIndex && log?.continuesFrom(status.commit)) {
      attempts.skippedIndex = status.commit
      await this.#dropSuspended(to)
      throw new SnapshotNotNeeded(status.commit)
    }
    if (!isLarge || !(await this.#sendsFiles(to, attempts))) return this.#dropSuspended(to)
    const delivered = toSizes(status)
    const transfer = (await this.#resume(to, delivered, log)) ?? (await this.#begin(log))
    if (transfer === undefined) return undefined
    const listed = transfer.listed.map((file) => {
      const from = delivered.get(file.id) ?? 0
      return { ...file, from: from <= file.bytes ? from : 0 }
    })
    const close = async (): Promise<void> => {
      const isInstalled = this.#attempts.get(to) !== attempts
      if (isInstalled || this.#isStopped || status === undefined || log === undefined) return end(transfer, isInstalled)
      const replaced = this.#dropSuspended(to)
      const expiry = clock.setTimer(suspendedMs, () => void this.#dropSuspended(to)) // never rejects
      this.#suspended.set(to, { ...transfer, expiry })
      await replaced
    }
    const { copy } = transfer
    return { applied: copy.applied, chunks: countAsFailure(encodeFileStream(files, copy, listed), attempts), close }
  }

  stop(): void {
    this.#isStopped = true
    for (const to of this.#suspended.keys()) void this.#dropSuspended(to) // never rejects
  }

  async #sendsFiles(to: bigint, attempts: Attempts): Promise<boolean> {
    const { peers, logger } = this.#options
    if ((await offerFiles(peers, to, await this.#estimateSizes())) === 'rows') return false
    if (attempts.fileFailures < fileFailuresMax) return true
    attempts.fileFailures--
    logger.warn('snapshots of files keep failing: sending rows instead', { 'to-peer': hexId(to) })
    return false
  }

  async #begin(log: SenderLog | undefined): Promise<Transfer | undefined> {
    const { engine, copies, files } = this.#options
    const copy = await copies.copy(engine)
    if (copy === undefined) return undefined
    try {
      return { copy, listed: await identifyFiles(files, copy.directory), unpin: log?.pin(copy.applied.index) }
    } catch (error) {
      await copy.remove()
      throw error
    }
  }

  async #resume(to: bigint, delivered: ReadonlyMap<string, number>, log?: SenderLog): Promise<Transfer | undefined> {
    const transfer = this.#suspended.get(to)
    const isUseful =
      transfer?.listed.some(({ id }) => delivered.has(id)) && log?.continuesFrom(transfer.copy.applied.index)
    if (!isUseful) return this.#dropSuspended(to)
    return this.#takeSuspended(to)
  }

  #takeSuspended(to: bigint): Transfer | undefined {
    const transfer = this.#suspended.get(to)
    this.#suspended.delete(to)
    transfer?.expiry.cancel()
    return transfer
  }

  async #dropSuspended(to: bigint): Promise<undefined> {
    const transfer = this.#takeSuspended(to)
    if (transfer !== undefined) await end(transfer, false)
  }

  /** `to` has installed a snapshot in either format. */
  onInstalled(to: bigint): void {
    this.#attempts.delete(to)
  }

  async #estimateSizes(): Promise<SnapshotSizes> {
    const { engine, logicalBytes, files } = this.#options
    const checkpointBytes = (await files.stat(join(engine.directory, checkpointFileName)))?.bytes ?? 0
    // RocksDB's estimate of the live data is often too low, because it skips files whose key ranges overlap.
    const { totalBytes } = engine.sizes()
    // The receiver has two copies of the index checkpoint while it rewrites it.
    return { fileBytes: totalBytes + 2 * checkpointBytes, rowBytes: estimateSpaceForRows(totalBytes, logicalBytes()) }
  }
}

function toSizes(status: ReceiverStatus | undefined): Map<string, number> {
  return new Map(status?.files.map(({ id, bytes }) => [id, bytes]))
}

function end({ copy, unpin }: Transfer, isInstalled: boolean): Promise<void> {
  unpin?.(isInstalled)
  return copy.remove()
}

/**
 * Counts a failure in advance, which `onInstalled` erases. A transfer that is abandoned halfway does not count, because
 * a busy receiver or a broken connection says nothing about the files.
 */
async function* countAsFailure(chunks: AsyncIterable<Buffer>, attempts: Attempts): AsyncGenerator<Buffer> {
  try {
    yield* chunks
    attempts.fileFailures++
  } catch (error) {
    attempts.fileFailures++
    throw error
  }
}
