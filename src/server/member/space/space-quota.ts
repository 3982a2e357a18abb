/**
 * Enforces the space quota (`BackendQuota` in etcd): requests that grow the store are rejected once the rows reach
 * `--quota-backend-bytes`. A member that has used up its memory budget (`memory-budget.ts`) behaves as if it had
 * reached the quota.
 *
 * The quota applies to the logical size, the uncompressed bytes of all rows. That size grows with each write and
 * shrinks with each compaction, immediately and identically on every member, whereas the size on disk follows on the
 * engine's schedule.
 *
 * A member that exceeds its quota raises its own alarm, which applies to the whole cluster. With `autoDisarm`, it also
 * disarms that alarm through the log once a compaction leaves a tenth of the quota free. Requiring both a compaction
 * and that margin keeps the alarm from flapping. The member waits a few seconds first, because scripts written for etcd
 * disarm after compacting and expect the alarm to still exist. The leader disarms the alarms of members that are
 * removed or down.
 *
 * A compaction that finished before the alarm was raised also allows disarming. That order occurs when the compaction
 * overtakes the alarm's proposal, or when one large request does not fit into a store that has free space. Waiting for
 * another compaction could take forever, because under the alarm no put creates a new revision to compact at.
 */
import { hexId } from '../../../base/bytes.ts'
import { AlarmAction } from '../../../generated/etcdserverpb/maintenance.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { AlarmType, type CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { SpaceLimit } from '../../../rules/space-limits.ts'
import type { Alarms } from '../../../state/cluster/alarms.ts'

interface SpaceUsage {
  /** A value of 0 or less disables the quota. */
  readonly quotaBytes: number
  /** The current size of all rows. */
  readonly logicalBytes: () => number
  /** The used fraction of the memory budget. */
  readonly memoryUsage: () => number
}

/** True if `costBytes` more would not fit. */
export function exceedsSpaceQuota({ quotaBytes, logicalBytes, memoryUsage }: SpaceUsage, costBytes: number): boolean {
  const fits = (quotaBytes <= 0 || logicalBytes() + costBytes < quotaBytes) && memoryUsage() < 1
  return !fits
}

export interface SpaceQuotaOptions extends SpaceUsage {
  readonly nowMs: () => number
  readonly memberId: bigint
  readonly autoDisarm: boolean
  readonly alarms: Alarms
  readonly logger: Logger
  readonly isLeader: () => boolean
  readonly isMember: (id: bigint) => boolean
  /** True if the member was removed or is not connected. */
  readonly isAbsent: (id: bigint) => boolean
  readonly propose: (request: CommandRequest, finish: (error: RequestError | undefined) => void) => void
}

/** Used for `--quota-backend-bytes=0`. */
const defaultQuotaBytes = 2 * 1024 ** 3

/** An alarm is disarmed when at most this fraction of the quota is used. */
export const disarmFraction = 0.9
/** The delay between the compaction and disarming. */
const disarmAfterMs = 5_000

export class SpaceQuota {
  readonly #options: SpaceQuotaOptions
  /** Set while this member's alarm proposal is in flight. */
  #raising: Promise<void> | undefined
  /** True until this member's alarm is applied, which can happen even after its proposal has timed out. */
  #awaitingAlarm = false
  #hasCompacted = false
  /** The start of the delay before disarming, usually the end of a compaction. Undefined if no check is pending. */
  #spaceFreedMs: number | undefined
  #disarming = false

  constructor(options: SpaceQuotaOptions) {
    this.#options = options
  }

  /** Logs the quota at startup, in etcd's words. */
  logQuota(): void {
    const { logger, quotaBytes } = this.#options
    const logFields = { 'quota-size-bytes': quotaBytes }
    if (quotaBytes <= 0) logger.info('disabled backend quota', logFields)
    else if (quotaBytes === defaultQuotaBytes) logger.debug('enabled backend quota with default value', logFields)
    else logger.debug('enabled backend quota', logFields)
  }

  get disarmsItself(): boolean {
    return this.#options.autoDisarm
  }

  get isRaisingAlarm(): boolean {
    return this.#raising !== undefined
  }

  isExceededBy(costBytes: number): boolean {
    return exceedsSpaceQuota(this.#options, costBytes)
  }

  /** Returns true and raises the alarm if `costBytes` more would not fit. */
  raiseAlarmIfExceeded(costBytes: number): boolean {
    if (!this.isExceededBy(costBytes)) return false
    this.#raise()
    return true
  }

  /** Rejects a request that would grow a store that is over its quota. */
  check(costBytes: number): Promise<never> | undefined {
    if (costBytes <= 0 || !this.raiseAlarmIfExceeded(costBytes)) return undefined
    return this.waitForAlarm().then(() => Promise.reject(new RequestError('NoSpace')))
  }

  /**
   * Resolves once this member's alarm proposal, if any, is applied or has failed. `NoSpace` errors wait for that, as in
   * etcd, so that a client that has received one finds the alarm in this member's status and health.
   */
  waitForAlarm(): Promise<void> {
    return this.#raising ?? Promise.resolve()
  }

  /** Called once a compaction's rows are deleted from this member. */
  onCompacted(): void {
    this.#hasCompacted = true
    this.#spaceFreedMs ??= this.#options.nowMs()
    this.tick()
  }

  /** Call periodically. */
  tick(): void {
    if (this.#awaitingAlarm) this.#checkOwnAlarm()
    if (this.#spaceFreedMs === undefined && this.#hasCompacted) this.#checkOrphanedAlarms()
    if (this.#spaceFreedMs === undefined || this.#disarming) return
    const { nowMs, autoDisarm, quotaBytes, logicalBytes, memoryUsage, alarms } = this.#options
    const hasFreeSpace =
      (quotaBytes <= 0 || logicalBytes() <= disarmFraction * quotaBytes) && memoryUsage() <= disarmFraction
    const [alarmToDisarm] =
      hasFreeSpace && autoDisarm
        ? alarms.list(AlarmType.NOSPACE).filter(({ memberId }) => this.#mayDisarm(memberId))
        : []
    if (alarmToDisarm === undefined) {
      // Keep the timestamp while an alarm is active, because this follower may become leader and have to disarm it for
      // an absent member.
      if (!hasFreeSpace || !autoDisarm || !alarms.has(AlarmType.NOSPACE)) this.#spaceFreedMs = undefined
      return
    }
    if (nowMs() - this.#spaceFreedMs >= disarmAfterMs) this.#disarm(alarmToDisarm.memberId)
  }

  #checkOwnAlarm(): void {
    const { alarms, memberId, nowMs } = this.#options
    if (!alarms.list(AlarmType.NOSPACE).some((alarm) => alarm.memberId === memberId)) return
    this.#awaitingAlarm = false
    if (this.#hasCompacted) this.#spaceFreedMs = nowMs()
  }

  /** A member may have gone down before it could disarm its alarm. */
  #checkOrphanedAlarms(): void {
    const { alarms, isLeader, isAbsent, nowMs } = this.#options
    if (isLeader() && alarms.list(AlarmType.NOSPACE).some(({ memberId }) => isAbsent(memberId)))
      this.#spaceFreedMs = nowMs()
  }

  #mayDisarm(memberId: bigint): boolean {
    const { isLeader, isMember, isAbsent } = this.#options
    return memberId === this.#options.memberId || (isLeader() && (!isMember(memberId) || isAbsent(memberId)))
  }

  #disarm(memberId: bigint): void {
    const { propose, logger, quotaBytes, logicalBytes } = this.#options
    this.#disarming = true
    const value = { action: AlarmAction.DEACTIVATE, memberId, alarm: AlarmType.NOSPACE, spaceLimit: '' }
    propose({ case: 'alarm', value }, (error) => {
      this.#disarming = false
      const logFields = {
        'alarm-member-id': hexId(memberId),
        'quota-size-bytes': quotaBytes,
        'db-size-in-use-bytes': logicalBytes(),
      }
      if (error === undefined) logger.info('a compaction freed space; disarmed the NOSPACE alarm', logFields)
      else logger.warn('failed to disarm the NOSPACE alarm; retrying', { ...logFields, error })
    })
  }

  #raise(): void {
    const { alarms, logger, quotaBytes, logicalBytes, memoryUsage, memberId, propose } = this.#options
    if (this.isRaisingAlarm || alarms.has(AlarmType.NOSPACE)) return
    let onFinished: () => void
    this.#raising = new Promise((resolve) => {
      onFinished = resolve
    })
    this.#awaitingAlarm = true
    const logFields = { 'quota-size-bytes': quotaBytes, 'db-size-in-use-bytes': logicalBytes() }
    const spaceLimit: SpaceLimit = memoryUsage() < 1 ? 'quota' : 'memory'
    if (spaceLimit === 'quota') logger.warn('message exceeded backend quota; raising alarm', logFields)
    else {
      const advice = 'compact, delete keys and compact again, or give the members more memory'
      logger.warn('keys, revisions and leases have used up the memory budget; raising alarm', { ...logFields, advice })
    }
    const value = { action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.NOSPACE, spaceLimit }
    propose({ case: 'alarm', value }, (error) => {
      this.#raising = undefined
      onFinished()
      if (error !== undefined) logger.warn('failed to raise alarm', { error })
    })
  }
}
