/**
 * Keeps what a broken transfer of files has delivered, so that the next transfer continues from there.
 *
 * Each file arrives in the directory of delivered files under its ID (`file-stream.ts`), and moves into the incoming state
 * only when the whole stream has arrived. The sender asks for the IDs and sizes, and leaves those bytes out.
 *
 * Invariants:
 *  1. A file named `ID` is a durable prefix of the sender's file. While it is written, it is named `ID.part`.
 *  2. Kept bytes are verified with the rest of the state. If that fails, nothing is left, and the next transfer starts over.
 */
import { join } from 'node:path'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import { errorCode, type Files, readFreeBytes } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { spareDiskBytes } from '../bulk/state-copies.ts'
import { memberNames } from '../data-files.ts'
import { isFileId, type ListedFile, requireEnd, writeStreamedFile } from './file-stream.ts'
import { stopBeforeDiskIsFull } from './receiver-space.ts'
import { SnapshotStreamError } from './state-stream.ts'

/** The files are deleted after this long without a transfer, or as soon as the disk is nearly full. */
const expiryMs = 10 * 60_000
const checkMs = 1_000

export interface DeliveredFilesOptions {
  readonly files: Files
  /** The directory that contains `state`. */
  readonly directory: string
  readonly clock: Pick<Clock, 'monotonicMs' | 'every'>
  readonly logger: Logger
}

export class DeliveredFiles {
  readonly #options: DeliveredFilesOptions
  readonly #path: string
  /** Runs while files wait for a transfer. */
  #expiry: Timer | undefined
  /** The latest deletion. It never rejects. */
  #deleting = Promise.resolve()
  #isStopped = false

  constructor(options: DeliveredFilesOptions) {
    this.#options = options
    this.#path = join(options.directory, memberNames.deliveredFiles)
  }

  /** Lets the files of an earlier process expire. */
  async start(): Promise<void> {
    if ((await this.#options.files.stat(this.#path)) !== undefined) this.#startExpiry()
  }

  /** Leaves the files for the next process. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelExpiry()
    await this.#deleting
  }

  /** The files that wait for a transfer. */
  async list(): Promise<{ readonly id: string; readonly bytes: number }[]> {
    if (this.#expiry === undefined) return []
    const { files } = this.#options
    const held: { id: string; bytes: number }[] = []
    try {
      for (const id of (await files.list(this.#path)).filter(isFileId))
        held.push({ id, bytes: (await files.stat(join(this.#path, id)))?.bytes ?? 0 })
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
    }
    return held
  }

  /** Never rejects. */
  discard(): Promise<void> {
    const { files, logger } = this.#options
    this.#cancelExpiry()
    this.#deleting = this.#deleting
      .then(() => files.remove(this.#path))
      .catch((error: unknown) => logger.warn('cannot delete the files of an unfinished snapshot', { error }))
    return this.#deleting
  }

  /**
   * Completes the listed files from `stream`, and moves them into the new directory `target`, durably.
   * @throws the stream's error, in which case the delivered bytes are kept. After any other error, they are deleted.
   */
  async receive(target: string, listed: readonly ListedFile[], stream: AsyncIterable<Buffer>): Promise<void> {
    const { files, directory } = this.#options
    let broken: { readonly error: unknown } | undefined
    async function* noteBreak(): AsyncGenerator<Buffer> {
      try {
        yield* stream
      } catch (error) {
        broken = { error }
        throw error
      }
    }
    this.#cancelExpiry()
    await this.#deleting
    try {
      await files.makeDirectory(this.#path)
      const continued = new Set(listed.filter(({ from }) => from > 0).map(({ id }) => id))
      for (const name of await files.list(this.#path))
        if (!continued.has(name)) await files.remove(join(this.#path, name))
      const chunks = stopBeforeDiskIsFull(files, directory, noteBreak())
      for (const entry of listed) await this.#complete(entry, chunks, (error) => error === broken?.error)
      await requireEnd(chunks)
      await files.makeDirectory(target)
      for (const { id, name } of listed) await files.rename(join(this.#path, id), join(target, name))
      await files.syncDirectory(target)
    } finally {
      if (broken !== undefined) this.#startExpiry()
      else await this.discard()
    }
  }

  async #complete(
    entry: ListedFile,
    chunks: AsyncIterator<Buffer>,
    isBreak: (error: unknown) => boolean,
  ): Promise<void> {
    const { files } = this.#options
    const { id, name, from, bytes } = entry
    const durable = join(this.#path, id)
    const growing = join(this.#path, `${id}.part`)
    if (from > 0) {
      if ((await files.stat(durable))?.bytes !== from)
        throw new SnapshotStreamError(`the first ${from} bytes of the snapshot's file ${name} are no longer here`)
      if (from === bytes) return
      await files.rename(durable, growing)
      await files.syncDirectory(this.#path)
    }
    const file = await files.open(growing, { mode: from > 0 ? 'write' : 'create' })
    try {
      await writeStreamedFile(file, entry, chunks)
    } catch (error) {
      if (isBreak(error)) await file.sync().then(() => files.rename(growing, durable))
      throw error
    } finally {
      await file.close()
    }
    await files.rename(growing, durable)
  }

  #startExpiry(): void {
    if (this.#isStopped || this.#expiry !== undefined) return
    const { files, directory, clock, logger } = this.#options
    const untilMs = clock.monotonicMs() + expiryMs
    const check = async (): Promise<void> => {
      const hasExpired = clock.monotonicMs() >= untilMs || (await readFreeBytes(files, directory)) < spareDiskBytes
      if (!hasExpired || this.#expiry !== timer) return
      logger.info('deleting the files of an unfinished snapshot')
      await this.discard()
    }
    const timer = clock.every(checkMs, () => {
      check().catch((error: unknown) => logger.debug('cannot read the free disk space', { error }))
    })
    this.#expiry = timer
  }

  #cancelExpiry(): void {
    this.#expiry?.cancel()
    this.#expiry = undefined
  }
}
