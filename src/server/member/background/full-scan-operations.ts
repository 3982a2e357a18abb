/**
 * Operations that read a member's entire state: hashing, defragmentation and backups. They are timed and counted while
 * they run.
 */

import { SerialQueue } from '../../../base/serial-queue.ts'
import type { MaintenancePort } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { openEtcdSnapshot } from '../../../state/etcd-database/snapshot.ts'
import type { HashOffload, KvHash } from '../../../state/mvcc/hash/hash-kv.ts'
import type { BulkJobs } from '../bulk/bulk-jobs.ts'
import { type BulkTask, hashEngine } from '../bulk/jobs.ts'
import type { MemberParts } from '../member-parts.ts'
import type { TimedWork } from '../observer.ts'

type FullScanOptions = Pick<MemberParts, 'machine' | 'clock' | 'logger' | 'observe'> & {
  /** If undefined, or if it declines, the scan runs on this thread. */
  readonly bulkJobs?: Pick<BulkJobs, 'scan'>
  readonly isDiskStalled?: () => boolean
}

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

  /** A bulk job first writes and syncs a copy of the state, which would wait for a stalled disk. */
  get #bulkJobs(): FullScanOptions['bulkJobs'] {
    return this.#options.isDiskStalled?.() ? undefined : this.#options.bulkJobs
  }

  /** A CRC of the whole engine, for tests. Members flush at different times, so only `hashKv` is comparable. */
  async hash(): Promise<number> {
    const { engine } = this.#options.machine
    await this.#drain()
    return this.#timed('hash', async () => (await this.#hashCopy(async () => ({ kind: 'hash' }))) ?? hashEngine(engine))
  }

  async hashKv(revision: number): Promise<KvHash> {
    const { machine } = this.#options
    await this.#drain()
    const offload: HashOffload = (createPlan) =>
      this.#hashCopy(async () => {
        const plan = await createPlan()
        return plan && { kind: 'hashKv', plan }
      })
    return this.#timed('hashAtRevision', () => machine.store.hashKv(revision, undefined, offload))
  }

  async #hashCopy(createTask: () => Promise<BulkTask | undefined>): Promise<number | undefined> {
    const { machine } = this.#options
    const output = await this.#bulkJobs?.scan(machine.engine, createTask)
    await output?.close()
    return output?.first.readUInt32LE()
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
  async snapshot(version: string, onProgress?: () => void): ReturnType<MaintenancePort['snapshot']> {
    const { machine } = this.#options
    const { store } = machine
    store.requireKeys()
    const compacted = store.finishedCompactRevision
    await this.#drain()
    // `store.rowBytes` is an upper bound on the engine's revision rows, except during a compaction: the store stops
    // counting a row before the engine deletes it.
    const knownBytes = (): number | undefined => (store.compactRevision === compacted ? store.rowBytes : undefined)
    const output = await this.#bulkJobs?.scan(machine.engine, async () => ({
      kind: 'backup',
      storageVersion: version,
      knownBytes: knownBytes(),
    }))
    const { bytes, chunks } =
      output === undefined
        ? await openEtcdSnapshot(machine.engine, version, knownBytes)
        : { bytes: output.first.readDoubleLE(), chunks: output.rest }
    return { bytes, version, chunks: this.#timedChunks(chunks, bytes, onProgress) }
  }

  /** Waits until the engine holds everything applied. That fails only after a failed write. */
  async #drain(): Promise<void> {
    await this.#options.machine.drain().catch((cause: unknown) => {
      throw new RequestError('DiskFailed', { cause })
    })
  }

  /** Measures from the first chunk to the last, at the reader's pace, and warns while the reader has stopped. */
  async *#timedChunks(
    chunks: AsyncIterable<Buffer>,
    totalBytes: number,
    onProgress?: () => void,
  ): AsyncGenerator<Buffer> {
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
          advice: 'stop that client to free the space',
        })
      }
      timer = clock.setTimer(isStalled ? backupWarningMs : backupWarningMs - idleMs, check)
    }
    let timer = clock.setTimer(backupWarningMs, check)
    this.inProgress.backup++
    try {
      for await (const chunk of chunks) {
        progressMs = clock.monotonicMs()
        onProgress?.()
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
