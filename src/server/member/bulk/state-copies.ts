/**
 * Makes hard-linked copies of the state in `state.copy.N`, next to `state`. A copy takes almost no space at first, but it
 * keeps the files that RocksDB deletes meanwhile.
 */

import { join } from 'node:path'
import { defined } from '../../../base/assert.ts'
import { formatBinarySize } from '../../../base/format-size.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import { errorCode, type Files, readFreeBytes } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import { type Applied, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import { memberNames } from '../data-files.ts'

const MiB = 1024 * 1024
/** A smaller state is read row by row in less time than it takes to copy its files and start a thread. */
const stateBytesMin = 8 * MiB
/** Copies and received files leave this much space free: enough for a new WAL segment and a flush. */
export const spareDiskBytes = 128 * MiB

/** A file system blocks other syncs while it frees space, for about 25 ms per step. */
const freeStepBytes = 64 * MiB
const freePauseMs = 50

/** The errors of `link` on a file system without hard links. */
const noHardLinks = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EXDEV'])

export interface StateCopy {
  readonly directory: string
  readonly applied: Applied
  /** Idempotent. A failure is only logged. */
  remove(): Promise<void>
}

export interface StateCopiesOptions {
  readonly files: Files
  /** The directory that contains `state`. */
  readonly directory: string
  readonly clock: Pick<Clock, 'setTimer'>
  readonly logger: Logger
}

/** Removes the copies that a crash has left. An unfinished snapshot stays, unless the start may need its space. */
export async function removeLeftoverCopies(files: Files, directory: string): Promise<void> {
  for (const name of await files.list(directory)) {
    if (!name.startsWith(memberNames.stateCopyPrefix)) continue
    if (name === memberNames.deliveredFiles && (await readFreeBytes(files, directory)) >= spareDiskBytes) continue
    await files.remove(join(directory, name))
  }
}

export class StateCopies {
  readonly #options: StateCopiesOptions
  /** Removes each copy that exists or is being made. */
  readonly #removals = new Set<() => Promise<void>>()
  #count = 0
  #hasHardLinks = true
  #isClosed = false

  constructor(options: StateCopiesOptions) {
    this.#options = options
  }

  /** False if the engine should be read row by row instead. */
  isWorthCopying(engine: Engine): boolean {
    return engine.copyFiles !== undefined && engine.sizes().totalBytes >= stateBytesMin
  }

  /**
   * Copies an engine for which `isWorthCopying` is true.
   * @returns undefined if the caller has to read the engine itself. The reason is logged, a lack of hard links only once.
   * @throws RequestError `Stopped`, or StorageError `Closed`
   */
  async copy(engine: Engine): Promise<StateCopy | undefined> {
    if (this.#isClosed) throw new RequestError('Stopped')
    if (!this.#hasHardLinks) return undefined
    const { files, logger } = this.#options
    const directory = join(this.#options.directory, `${memberNames.stateCopyPrefix}${++this.#count}`)
    const filling = this.#fill(engine, directory)
    let removal: Promise<void> | undefined
    const remove = (): Promise<void> => {
      removal ??= Promise.allSettled([filling])
        .then(() => this.#freeInSteps(engine, directory))
        .finally(() => files.remove(directory))
        .catch((error: unknown) => logger.warn('cannot remove a copy of the state until the next start', { error }))
        .finally(() => this.#removals.delete(remove))
      return removal
    }
    this.#removals.add(remove)
    try {
      return { directory, applied: await filling, remove }
    } catch (error) {
      await remove()
      if (error instanceof StorageError && error.failure === 'Closed') throw error
      if (noHardLinks.has(errorCode(error) ?? '')) {
        this.#hasHardLinks = false
        logger.warn('the file system has no hard links: snapshots, backups and hashes will be slower', { error })
      } else logger.warn('cannot copy the state: reading it row by row instead', { error })
      return undefined
    }
  }

  /** Removes all copies, including those in use. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#removals].map((remove) => remove()))
  }

  /** After a compaction, a copy may hold the last links to gigabytes of files. */
  async #freeInSteps(engine: Engine, copy: string): Promise<void> {
    const { files, clock } = this.#options
    let freedBytes = 0
    for (const name of (await files.stat(copy)) === undefined ? [] : await files.list(copy)) {
      if (this.#isClosed) break
      if ((await files.stat(join(engine.directory, name))) !== undefined) continue
      freedBytes += (await files.stat(join(copy, name)))?.bytes ?? 0
      await files.remove(join(copy, name))
      if (freedBytes < freeStepBytes) continue
      freedBytes = 0
      await files.syncDirectory(copy)
      await sleep(clock, freePauseMs)
    }
  }

  async #fill(engine: Engine, copy: string): Promise<Applied> {
    const { files, directory } = this.#options
    const free = await readFreeBytes(files, directory)
    if (free < spareDiskBytes) throw new Error(`the disk of ${directory} has only ${formatBinarySize(free)} free`)
    await files.makeDirectory(copy)
    return defined(await engine.copyFiles?.(copy, () => readApplied(engine)), 'the engine holds a state to copy')
  }
}
