/**
 * Exports whether the backups succeed, and reports that this cluster does not continue the backups in its target.
 *
 * Only the backup Job can read the target, and it has no access to the API server. It leaves a report in its termination
 * message, which this monitor polls, apart from the reconcile loop.
 */
import { parseRetentionReport } from '../../../operations/retention/report.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { controllerMetricTable } from '../../../platform/telemetry/controller-table.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { CellsOf } from '../../../platform/telemetry/metrics.ts'
import type { Kube, KubeBackupPod, KubeBackups, KubeCronJob } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { noBackups, updateHistory } from './backup-history.ts'
import { findLongestIntervalMs } from './cron-schedule.ts'

export interface BackupMonitorOptions {
  readonly kube: KubeBackups & Pick<Kube, 'cached' | 'postEvent'>
  readonly clock: Clock
  readonly logger: Logger
  readonly isLeading: () => boolean
  readonly metrics: CellsOf<typeof controllerMetricTable>
}

const checkIntervalMs = 30_000

export class BackupMonitor {
  readonly #options: BackupMonitorOptions
  /** Deleting the newest Job must not bring back the report of an older one. */
  #reportedMs = Number.NEGATIVE_INFINITY
  #history = noBackups
  #isForbidden = false

  constructor(options: BackupMonitorOptions) {
    this.#options = options
  }

  /** Runs until the signal aborts. Failures are logged. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options
    while (!signal.aborted) {
      await this.#check(signal).catch((error: unknown) => {
        if (!signal.aborted) logger.warn('cannot read the results of the backups', { error })
      })
      await sleep(clock, checkIntervalMs, signal)
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { kube, isLeading } = this.#options
    if (!isLeading()) return this.#clearResults()
    const { set } = kube.cached()
    const name = set?.annotations[metadataKeys.backupCronJob]
    const cronJob = name === undefined ? undefined : await this.#readCronJob(name, signal)
    const pods = await kube.listBackupPods(signal)
    this.#clearResults()
    if (name !== undefined) this.#exportResults(name, cronJob, pods)
    this.#reportRetention(pods)
  }

  async #readCronJob(name: string, signal: AbortSignal): Promise<KubeCronJob | undefined> {
    const { kube, logger } = this.#options
    const found = await kube.readCronJob(name, signal)
    if (found === 'forbidden' && !this.#isForbidden)
      logger.warn(
        `the controller's Role lacks get on the CronJob ${name}, so only backups that have left a pod are reported`,
      )
    this.#isForbidden = found === 'forbidden'
    return found === 'forbidden' ? undefined : found
  }

  #clearResults(): void {
    const { backupLastSuccess, backupFailing, backupInterval, backupEnabled } = this.#options.metrics
    for (const family of [backupLastSuccess, backupFailing, backupInterval, backupEnabled]) family.clear()
  }

  #exportResults(name: string, cronJob: KubeCronJob | undefined, pods: readonly KubeBackupPod[]): void {
    const { metrics } = this.#options
    this.#history = updateHistory(this.#history, cronJob, pods)
    const { successMs, failureMs } = this.#history
    metrics.backupLastSuccess.with(name).value = successMs / 1000
    metrics.backupFailing.with(name).value = failureMs > successMs ? 1 : 0
    if (cronJob === undefined) return
    metrics.backupEnabled.with(name).value = cronJob.createdMs / 1000
    const intervalMs = cronJob.isSuspended ? undefined : findLongestIntervalMs(cronJob.schedule)
    if (intervalMs !== undefined) metrics.backupInterval.with(name).value = intervalMs / 1000
  }

  #reportRetention(pods: readonly KubeBackupPod[]): void {
    const { kube, logger, metrics } = this.#options
    const reports = pods.flatMap((pod) => {
      const report = pod.phase === 'Succeeded' ? parseRetentionReport(pod.message) : undefined
      return report === undefined ? [] : [{ ...pod, ...report }]
    })
    const [newest] = reports.sort((a, b) => b.finishedMs - a.finishedMs)
    if (newest === undefined) {
      metrics.backupsNotContinued.value = 0
      return
    }
    const { name, finishedMs, notContinued, replaced = 0, example, reason } = newest
    if (finishedMs <= this.#reportedMs) return
    this.#reportedMs = finishedMs
    metrics.backupsNotContinued.value = notContinued - replaced
    if (notContinued === 0) return
    const isExpected = replaced === notContinued
    const meaning = isExpected
      ? 'They are earlier recovery points, and need no action'
      : "The cluster may have lost its data, or share its target: compare it with 'kubectl keelson backups'"
    const message =
      `this cluster does not continue ${notContinued} of the backups in its target, so they are kept. ${meaning}. ` +
      `Pod ${name} kept ${example}, because ${reason}`
    logger[isExpected ? 'info' : 'warn'](message, { reason: 'BackupsNotContinued' })
    kube.postEvent({ type: isExpected ? 'Normal' : 'Warning', reason: 'BackupsNotContinued', message })
  }
}
