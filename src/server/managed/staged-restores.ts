/** The snapshots that `kubectl keelson restore` has copied to this volume. Each is only a copy of a backup. */
import { join } from 'node:path'
import type { Clock } from '../../platform/io/clock.ts'
import type { Files } from '../../platform/io/files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { unbounded } from '../../state/cluster/origin.ts'
import { type BackupState, openSnapshotCopy, withProvenance } from '../../state/etcd-database/open-snapshot.ts'
import { spaceOf } from '../../storage/engine/keyspace.ts'
import { dataNames, stagedRestorePath } from '../member/data-files.ts'

/** A file that has not changed for this long was left by an interrupted command. */
const abandonedAfterMs = 60 * 60_000

export class StagedRestores {
  readonly #files: Files
  readonly #dataDir: string
  readonly #clock: Clock
  readonly #logger: Logger
  #ids: readonly string[] = []
  #refreshing: Promise<void> | undefined
  /** When each file was first seen with its current size. */
  #firstSeenMs = new Map<string, number>()

  constructor(dataDir: string, { files, clock, logger }: { files: Files; clock: Clock; logger: Logger }) {
    this.#files = files
    this.#dataDir = dataDir
    this.#clock = clock
    this.#logger = logger
  }

  /** Returns the IDs of the last listing and starts another, so that a stalled disk does not delay the pod's status. */
  ids(): readonly string[] {
    this.#refreshing ??= this.refresh()
      .catch((error: unknown) => this.#logger.warn('cannot list the snapshots to restore', { error }))
      .finally(() => {
        this.#refreshing = undefined
      })
    return this.#ids
  }

  async refresh(): Promise<void> {
    const ids = (await this.#list()).map((name) => name.slice(dataNames.stagedRestorePrefix.length))
    this.#ids = ids.filter((id) => /^[\da-f]+$/.test(id))
  }

  /**
   * Leaves out the alarms, which concern the old members and would block the restored cluster.
   * @param replacedIds the clusters and volumes that restores in place have stopped, the oldest first
   */
  async open(id: string, minRevision: number, replacedIds: readonly string[] = []): Promise<BackupState> {
    const path = stagedRestorePath(this.#dataDir, id)
    const state = await openSnapshotCopy({ path, [Symbol.asyncDispose]: async () => {} })
    const clusterIds = replacedIds.filter((each) => /^[\da-f]{1,16}$/.test(each)).toReversed()
    const predecessors = clusterIds.map((each) => ({ id: each, revision: unbounded, timeMs: unbounded }))
    return {
      ...withProvenance(state, { predecessors }),
      minRevision,
      async *scan(range) {
        for await (const rows of state.scan(range)) yield rows.filter(({ key }) => spaceOf(key) !== 'alarms')
      },
    }
  }

  async remove(id: string): Promise<void> {
    await this.#files.remove(stagedRestorePath(this.#dataDir, id))
    await this.refresh()
  }

  /** Call this periodically, but only while the pod has a healthy member. */
  async deleteAbandoned(): Promise<void> {
    const nowMs = this.#clock.monotonicMs()
    const seen = new Map<string, number>()
    for (const name of await this.#list()) {
      const key = `${name}/${(await this.#files.stat(join(this.#dataDir, name)))?.bytes}`
      const sinceMs = this.#firstSeenMs.get(key) ?? nowMs
      seen.set(key, sinceMs)
      if (nowMs - sinceMs < abandonedAfterMs) continue
      this.#logger.info('deleting the snapshot of a restore that did not start', { file: name })
      await this.remove(name.slice(dataNames.stagedRestorePrefix.length))
    }
    this.#firstSeenMs = seen
  }

  async #list(): Promise<string[]> {
    return (await this.#files.list(this.#dataDir)).filter((name) => name.startsWith(dataNames.stagedRestorePrefix))
  }
}
