/**
 * Tracks whether the scheduled backups succeed.
 *
 * The CronJob's status outlasts its Jobs and this process, so it is the main source. The Jobs' pods add manual backups that failed,
 * and are the only source if the controller may not read the CronJob.
 */
import type { KubeBackupPod, KubeCronJob } from '../model/kube.ts'

/** In Unix milliseconds, and 0 for "never". A failure counts until a backup succeeds after it. */
export interface BackupHistory {
  /** When the last good backup finished. */
  readonly successMs: number
  /** When the last failed backup began. */
  readonly failureMs: number
  /** When the last scheduled backup was due. */
  readonly scheduledMs: number
}

export const noBackups: BackupHistory = { successMs: 0, failureMs: 0, scheduledMs: 0 }

export function updateHistory(
  before: BackupHistory,
  cronJob: KubeCronJob | undefined,
  pods: readonly KubeBackupPod[],
): BackupHistory {
  const { lastSuccessMs = 0, lastScheduleMs: scheduledMs = 0, isActive = false } = cronJob ?? {}
  const podsIn = (phase: string): KubeBackupPod[] => pods.filter((pod) => pod.phase === phase)
  // A Job that is still active retries its failed pods. If every Job hangs until the next begins, one is always active.
  const isRetrying = isActive || podsIn('Pending').length + podsIn('Running').length > 0
  const endedMs = [
    isActive ? 0 : scheduledMs,
    scheduledMs > before.scheduledMs ? before.scheduledMs : 0,
    ...(isRetrying ? [] : podsIn('Failed').map(({ createdMs }) => createdMs)),
  ]
  const successMs = Math.max(
    before.successMs,
    lastSuccessMs,
    ...podsIn('Succeeded').map(({ finishedMs }) => finishedMs),
  )
  return { successMs, failureMs: Math.max(before.failureMs, ...endedMs.filter((ms) => ms > successMs)), scheduledMs }
}
