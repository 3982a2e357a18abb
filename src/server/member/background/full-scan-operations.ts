/**
 * Operations that read a member's entire state: hashing, defragmentation and backups. They are timed and counted while
 * they run.
 */
import { crc32c } from '../../../base/crc32c.ts'
import { RequestError } from '../../../base/errors.ts'
import { SerialQueue } from '../../../base/serial-queue.ts'
import type { HashKv, MaintenancePort } from '../../../protocols/api/member-port.ts'
import { openEtcdSnapshot } from '../../../state/etcd-database/snapshot.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { replicatedSpaces, spaceRange } from '../../../storage/engine/keyspace.ts'
import type { MemberParts } from '../member-parts.ts'
import type { TimedWork } from '../observer.ts'

type FullScanOptions = Pick<MemberParts, 'machine' | 'clock' | 'logger' | 'observe'>

/** As in etcd. */
const backupWarningMs = 30_000

export class FullScanOperations {
  readonly #options: FullScanOptions
  /** Defragmentations and backups in progress. */
  readonly inProgress = { defragment: 0, backup: 0 }
  readonly #defragmentations = new SerialQueue()
  /** The newest unfinished defragmentation. `compacted` is the last compaction that it covers, once it has started. */
  #defragmentation: { compacted: number | undefined; readonly finished: Promise<void> } | undefined

  constructor(options: FullScanOptions) {
    this.#options = options
  }

  /** A CRC of the whole engine, for tests. Members flush at different times, so only `hashKv` is comparable. */
  async hash(): Promise<number> {
    const { machine } = this.#options
    await this.#drain()
    return this.#timed('hash', () => hashEngine(machine.engine))
  }

  async hashKv(revision: number): Promise<HashKv> {
    const { machine } = this.#options
    await this.#drain()
    return this.#timed('hashAtRevision', () => machine.store.hashKv(revision))
  }

  /**
   * Calls share a run, because each run blocks a thread of the pool that also syncs the log. A call that follows a newer
   * compaction waits for one more run, which frees that space too.
   */
  defragment(): Promise<void> {
    const compacted = (): number => this.#options.machine.store.finishedCompactRevision
    const newest = this.#defragmentation
    if (newest !== undefined && (newest.compacted ?? compacted()) === compacted()) return newest.finished
    const finished = this.#defragmentations.run(() => {
      next.compacted = compacted()
      return this.#defragment().finally(() => {
        if (this.#defragmentation === next) this.#defragmentation = undefined
      })
    })
    const next = { compacted: undefined as number | undefined, finished }
    this.#defragmentation = next
    return finished
  }

  async #defragment(): Promise<void> {
    const { machine, clock, logger } = this.#options
    const before = machine.engine.sizes().totalBytes
    const startedMs = clock.monotonicMs()
    logger.info('starting defragment', { 'current-db-size-bytes': before })
    this.inProgress.defragment++
    try {
      await this.#drain()
      await this.#timed('defragment', () => machine.engine.compact())
    } finally {
      this.inProgress.defragment--
    }
    const after = machine.engine.sizes().totalBytes
    logger.info('finished defragment', {
      'current-db-size-bytes-diff': after - before,
      'current-db-size-bytes': after,
      'current-db-size-in-use-bytes': machine.logicalBytes,
      took: `${Math.round(clock.monotonicMs() - startedMs)}ms`,
    })
  }

  /** @param version the storage version, or '' until the members have agreed on one */
  async snapshot(version: string): ReturnType<MaintenancePort['snapshot']> {
    const { machine } = this.#options
    const { store } = machine
    const compacted = store.finishedCompactRevision
    await this.#drain()
    // `store.rowBytes` is an upper bound on the engine's revision rows, except during a compaction: the store stops
    // counting a row before the engine deletes it.
    const knownBytes = (): number | undefined => (store.compactRevision === compacted ? store.rowBytes : undefined)
    const { bytes, chunks } = await openEtcdSnapshot(machine.engine, version, knownBytes)
    return { bytes, version, chunks: this.#timedChunks(chunks, bytes) }
  }

  /** Waits until the engine holds everything applied. That fails only after a failed write. */
  async #drain(): Promise<void> {
    await this.#options.machine.drain().catch((cause: unknown) => {
      throw new RequestError('DiskFailed', { cause })
    })
  }

  /** Measures from the first chunk to the last, at the reader's pace, and warns while the reader has stopped. */
  async *#timedChunks(chunks: AsyncIterable<Buffer>, totalBytes: number): AsyncGenerator<Buffer> {
    const { clock, logger, observe } = this.#options
    const startMs = clock.monotonicMs()
    let sentBytes = 0
    let progressMs = startMs
    const check = (): void => {
      const idleMs = clock.monotonicMs() - progressMs
      const isStalled = idleMs >= backupWarningMs
      if (isStalled) {
        logger.warn('a client has stopped reading its snapshot, which keeps compacted data on disk', {
          'sent-bytes': sentBytes,
          'total-bytes': totalBytes,
          stalled: `${Math.round(idleMs / 1000)}s`,
        })
      }
      timer = clock.setTimer(isStalled ? backupWarningMs : backupWarningMs - idleMs, check)
    }
    let timer = clock.setTimer(backupWarningMs, check)
    this.inProgress.backup++
    try {
      for await (const chunk of chunks) {
        progressMs = clock.monotonicMs()
        yield chunk
        sentBytes += chunk.length
      }
    } finally {
      timer.cancel()
      this.inProgress.backup--
      observe?.onWork('backup', (clock.monotonicMs() - startMs) / 1000)
    }
  }

  async #timed<T>(work: TimedWork, run: () => Promise<T>): Promise<T> {
    const { clock, observe } = this.#options
    const startMs = clock.monotonicMs()
    const result = await run()
    observe?.onWork(work, (clock.monotonicMs() - startMs) / 1000)
    return result
  }
}

async function hashEngine(engine: Engine): Promise<number> {
  let hash = 0
  await using view = engine.view()
  for (const space of replicatedSpaces) {
    for await (const chunk of view.scan(spaceRange(space))) {
      for (const { key, value } of chunk) hash = crc32c(value, crc32c(key, hash))
    }
  }
  return hash
}
