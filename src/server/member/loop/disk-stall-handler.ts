/**
 * Reacts to a stalled disk (`disk-stall-detector.ts`). The stall is logged. If committed entries are waiting for the
 * leader's disk, the leader transfers leadership to another member. Followers would never start an election themselves,
 * because the stalled leader still sends heartbeats.
 *
 * If all disks stall in turn, leadership must not circulate forever. The delay before a transfer therefore doubles each
 * time, and resets after ten minutes without a transfer.
 */
import { AlarmAction, AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Consensus } from './consensus.ts'
import type { DiskStallDetector } from './disk-stall-detector.ts'

export interface DiskStallHandlerOptions {
  readonly disk: DiskStallDetector
  readonly logger: Logger
  readonly heartbeatIntervalMs: number
  readonly isLeader: () => boolean
  /**
   * True after a write failed. That write never completes, but the disk did respond, and the failure is logged
   * elsewhere.
   */
  readonly hasDiskFailed: () => boolean
  /**
   * Transfers leadership to a member that has all committed entries. Resolves on success or failure, and never rejects.
   */
  readonly stepDown: () => Promise<void>
  readonly hasUncommittedEntries: () => boolean
  readonly propose: Consensus['propose']
}

/** Maximum backoff, as a multiple of the stall threshold. */
const maxBackoffFactor = 4
const backoffResetMs = 600_000

export class DiskStallHandler {
  readonly #options: DiskStallHandlerOptions
  #backoffFactor = 1
  #ticksSinceAttempt = 0
  /** The disk's `heldTicks` at the last attempt, or 0 if the disk has responded since. */
  #heldTicksAtAttempt = 0
  #transferring = false
  #wasStalled = false

  constructor(options: DiskStallHandlerOptions) {
    this.#options = options
  }

  /** Called after each tick of `disk`. */
  tick(): void {
    const { disk, isLeader, heartbeatIntervalMs } = this.#options
    this.#onStallChange()
    if (disk.heldTicks < this.#heldTicksAtAttempt) this.#heldTicksAtAttempt = 0
    if (++this.#ticksSinceAttempt * heartbeatIntervalMs >= backoffResetMs) this.#backoffFactor = 1
    if (!isLeader() || this.#transferring) return
    if (disk.heldTicks - this.#heldTicksAtAttempt < this.#backoffFactor * disk.thresholdTicks) return
    this.#heldTicksAtAttempt = disk.heldTicks
    this.#ticksSinceAttempt = 0
    this.#backoffFactor = Math.min(2 * this.#backoffFactor, maxBackoffFactor)
    void this.#transferLeadership() // never rejects
  }

  async #transferLeadership(): Promise<void> {
    this.#transferring = true
    await this.#options.stepDown()
    this.#transferring = false
  }

  #onStallChange(): void {
    const { disk, logger, heartbeatIntervalMs, hasDiskFailed } = this.#options
    if (disk.isStalled === this.#wasStalled || hasDiskFailed()) return
    this.#wasStalled = disk.isStalled
    if (disk.isStalled) {
      const silent = `${(disk.silentTicks * heartbeatIntervalMs) / 1000}s`
      logger.warn('the disk is not responding: this member should not be leader until it recovers', {
        'silent-for': silent,
      })
      this.#testOtherDisks()
    } else logger.info('the disk is responding again')
  }

  /** Only a commit shows that the other disks work, and an idle cluster has none. Listing the alarms changes nothing. */
  #testOtherDisks(): void {
    const { disk, logger, hasUncommittedEntries, propose } = this.#options
    if (disk.heldTicks > 0 || hasUncommittedEntries()) return
    propose(
      { case: 'alarm', value: { action: AlarmAction.GET, memberId: 0n, alarm: AlarmType.NONE, spaceLimit: '' } },
      (error) => {
        if (error !== undefined) logger.debug('the entry that tests the other disks was not applied here', { error })
      },
    )
  }
}
