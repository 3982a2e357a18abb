/**
 * Decides for each snapshot whether to send files, and opens their stream.
 *
 * A receiver rejects files with any damage, even in a part that holds no live row, so the same files could fail forever.
 * After repeated failures the sender therefore alternates with the row stream, which reads only the live rows.
 */
import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { checkpointFileName } from '../../../storage/engine/checkpoint-file.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { StateCopies } from '../bulk/state-copies.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { offerFiles, type SnapshotSizes } from './file-offer.ts'
import { encodeFileStream } from './file-stream.ts'
import { estimateSpaceForRows } from './receiver-space.ts'
import type { StateStream } from './state-stream.ts'

const fileFailuresMax = 2
/** Raft retries after each heartbeat, which is too often to copy the state. */
const attemptIntervalMs = 1_000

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

/** The attempts since a member last installed a snapshot from this one. */
interface Attempts {
  /** Transfers whose files could not be read, or were sent in full and not installed. */
  fileFailures: number
  lastStartMs: number
}

export class FileSender {
  readonly #options: FileSenderOptions
  readonly #attempts = new Map<bigint, Attempts>()

  constructor(options: FileSenderOptions) {
    this.#options = options
  }

  /**
   * Opens the engine's current state as a stream of files, or returns undefined if `to` should get rows.
   * @throws PeerCallError if the receiver is unreachable, or has no space for the snapshot
   */
  async open(to: bigint): Promise<StateStream | undefined> {
    const { engine, copies, files, peers, clock, logger } = this.#options
    if (!copies.isWorthCopying(engine)) return undefined
    const attempts = this.#attempts.get(to) ?? { fileFailures: 0, lastStartMs: Number.NEGATIVE_INFINITY }
    this.#attempts.set(to, attempts)
    const waitMs = attempts.lastStartMs + attemptIntervalMs - clock.monotonicMs()
    if (waitMs > 0) await sleep(clock, waitMs)
    attempts.lastStartMs = clock.monotonicMs()

    if ((await offerFiles(peers, to, await this.#estimateSizes())) === 'rows') return undefined
    if (attempts.fileFailures >= fileFailuresMax) {
      attempts.fileFailures--
      logger.warn('snapshots of files keep failing: sending rows instead', { 'to-peer': hexId(to) })
      return undefined
    }
    const copy = await copies.copy(engine)
    if (copy === undefined) return undefined
    return {
      applied: copy.applied,
      chunks: countAsFailure(encodeFileStream(files, copy), attempts),
      close: copy.remove,
    }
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
