/**
 * Reclaims the disk space of compacted revisions, so that a manual defragmentation is never needed.
 *
 * The engine writes tombstones and merges them with the deleted rows on its own schedule, which can take very long
 * under a light write load. The bytes dropped by compactions are therefore summed, and once they are a significant
 * fraction of the remaining data, an engine compaction is triggered. It covers only the compacted revisions and runs in
 * chunks, so each call is short and the engine's own compactions can run in between. The bytes rewritten are at most a
 * few times the bytes reclaimed.
 *
 * The merging thread keeps its normal priority, because a lower one lets busy cores starve RocksDB's own merges, which
 * stalls writes.
 */

import { isStateDamage } from '../../../storage/engine/damage.ts'
import { revisionRange } from '../../../storage/engine/keyspace.ts'
import type { MemberParts } from '../member-parts.ts'

const MiB = 1 << 20
/** Reclaiming less than this is not worth rewriting files. */
const droppedBytesMin = 16 * MiB
/** The minimum ratio of dropped to remaining bytes. */
const droppedShareMin = 0.2
/** The approximate size of one engine compaction call. */
const chunkBytes = 64 * MiB

type ReclaimerParts = Pick<MemberParts, 'engine' | 'logger' | 'machine' | 'consensus'>

export class SpaceReclaimer {
  readonly #parts: ReclaimerParts
  #reclaimedBytes = 0
  #running: Promise<void> | undefined
  #stopped = false

  constructor(parts: ReclaimerParts) {
    this.#parts = parts
  }

  /** Called once a compaction's rows are deleted. */
  onCompacted(): void {
    const { machine, consensus } = this.#parts
    const dropped = machine.store.stats.compactedBytes - this.#reclaimedBytes
    const isWorthwhile = dropped >= Math.max(droppedBytesMin, droppedShareMin * machine.logicalBytes)
    if (this.#running !== undefined || !isWorthwhile) return
    this.#reclaimedBytes += dropped
    this.#running = this.#run().then(
      () => {
        this.#running = undefined
      },
      (error: Error) => {
        this.#running = undefined
        // The engine has reported any damage, and still accepts writes.
        if (!this.#stopped && !isStateDamage(error)) consensus.onDiskFailure(error)
      },
    )
  }

  /** Starts no further engine compactions, and resolves once the current one has finished. */
  async stop(): Promise<void> {
    this.#stopped = true
    await this.#running
  }

  async #run(): Promise<void> {
    const { engine, logger, machine } = this.#parts
    const before = engine.sizes().totalBytes
    const end = machine.store.compactRevision + 1
    const chunks = Math.max(1, Math.ceil(before / chunkBytes))
    for (let chunk = 0; chunk < chunks && !this.#stopped; chunk++) {
      const from = Math.floor((end * chunk) / chunks)
      const to = Math.floor((end * (chunk + 1)) / chunks)
      if (from < to) await engine.compact(revisionRange(from, to))
    }
    logger.info('reclaimed the disk space of compacted revisions', {
      'db-size-bytes-before': before,
      'db-size-bytes': engine.sizes().totalBytes,
    })
  }
}
