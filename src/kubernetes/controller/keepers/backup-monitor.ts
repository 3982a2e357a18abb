/**
 * Reports that this cluster does not continue the backups in its target.
 *
 * Only the backup Job can read the target, and it has no access to the API server. It leaves a report in its termination
 * message, which this monitor polls, apart from the reconcile loop.
 */
import { parseRetentionReport } from '../../../operations/retention/report.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Kube, KubeBackups } from '../model/kube.ts'

export interface BackupMonitorOptions {
  readonly kube: KubeBackups & Pick<Kube, 'postEvent'>
  readonly clock: Clock
  readonly logger: Logger
  readonly isLeading: () => boolean
  /** Receives the number of snapshots that the cluster neither continues nor has replaced. */
  readonly onCount: (count: number) => void
}

const checkIntervalMs = 30_000

export class BackupMonitor {
  readonly #options: BackupMonitorOptions
  /** Deleting the newest Job must not bring back the report of an older one. */
  #reportedMs = Number.NEGATIVE_INFINITY

  constructor(options: BackupMonitorOptions) {
    this.#options = options
  }

  /** Runs until the signal aborts. Failures are logged. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options
    while (!signal.aborted) {
      await this.#check(signal).catch((error: unknown) => {
        if (!signal.aborted) logger.warn('cannot read the report of the latest backup', { error })
      })
      await sleep(clock, checkIntervalMs, signal)
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { kube, logger, isLeading, onCount } = this.#options
    if (!isLeading()) return
    const reports = (await kube.listBackupPods(signal)).flatMap((pod) => {
      const report = parseRetentionReport(pod.message)
      return report === undefined ? [] : [{ ...pod, ...report }]
    })
    const [newest] = reports.sort((a, b) => b.finishedMs - a.finishedMs)
    if (newest === undefined) return onCount(0)
    const { name, finishedMs, notContinued, replaced = 0, example, reason } = newest
    if (finishedMs <= this.#reportedMs) return
    this.#reportedMs = finishedMs
    onCount(notContinued - replaced)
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
