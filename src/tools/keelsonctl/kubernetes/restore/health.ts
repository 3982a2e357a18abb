/** Judges whether a release's backups work, for `doctor` and `k8s status`. `read-health.ts` gathers the input. */
import type { V1CronJob, V1Job, V1Pod } from '@kubernetes/client-node'
import { formatTime } from '../../../../base/human-time.ts'
import type { ArchiverStatus } from '../../../../operations/archive/status.ts'
import { clusterFinding, type Finding } from '../../../../operations/doctor/finding.ts'
import { doubts } from '../../../../operations/lineage/lineage.ts'
import { parseRetentionReport } from '../../../../operations/retention/report.ts'
import { formatSeconds } from '../../../../platform/command-line/progress.ts'
import {
  findContainer,
  findExitError,
  findNewest,
  findStartProblem,
  getCreatedMs,
  podStartTimeoutMs,
} from './pod-problems.ts'

export type Health = {
  /** `pending`: nothing has succeeded or failed yet. `unknown`: this user cannot read the state. */
  readonly state: 'ok' | 'pending' | 'failing' | 'disabled' | 'unknown'
  /** In ISO 8601. */
  readonly lastSuccess?: string | undefined
  /** While `pending`: the creation of the CronJob, which knows nothing of earlier backups. In ISO 8601. */
  readonly since?: string | undefined
  readonly revision?: number
  readonly lagSeconds?: number
  readonly error?: string | undefined
  /** Why a restore of the latest backup would refuse: a key of `doubts`. */
  readonly doubt?: string | undefined
  /** How many snapshots the latest backup deleted before their time, because the volume was full. */
  readonly deletedForRoom?: number | undefined
}

export type BackupHealth = { readonly snapshots: Health; readonly archive: Health }

export const backupContainer = 'backup'
export const archiverContainer = 'archive'
export const jobNameLabel = 'job-name'

/** Beyond the archiver's interval. The alert `KeelsonArchiveBehind` has the same margin. */
const lagMsMax = 120_000
/** The archiver retries at least every five seconds, so an older failure has ended unless the archive lags. */
const recentFailureMs = 10_000

/** Returns why a Job that has not completed has failed or does not start, or undefined if it is making progress. */
export function findJobError(job: V1Job, pods: readonly V1Pod[], ageMs: number): string | undefined {
  const own = pods.filter(({ metadata }) => metadata?.labels?.[jobNameLabel] === job.metadata?.name)
  const failure = job.status?.conditions?.find(({ type, status }) => type === 'Failed' && status === 'True')
  if (failure?.reason === 'DeadlineExceeded') return 'it exceeded backup.timeoutSeconds'
  const failedPod = findNewest(own.filter(({ status }) => status?.phase === 'Failed'))
  const error = findExitError(failedPod, backupContainer) ?? failure?.message
  if (error !== undefined) return error
  const problem = findStartProblem(findNewest(own), backupContainer)
  return problem && (problem.isPermanent || ageMs >= podStartTimeoutMs)
    ? `it does not start: ${problem.message}`
    : undefined
}

/** A failure counts until a later backup succeeds. */
export function judgeSnapshots(
  { metadata, spec, status }: V1CronJob,
  jobs: readonly V1Job[],
  pods: readonly V1Pod[],
  nowMs: number,
): Health {
  const successes = [status?.lastSuccessfulTime, ...jobs.map((job) => job.status?.completionTime)]
  const successMs = Math.max(...successes.map((time) => time?.getTime() ?? 0))
  const lastSuccess = successMs === 0 ? undefined : formatTime(successMs)
  const failing = (error: string): Health => ({ state: 'failing', lastSuccess, error })
  if (spec?.suspend === true) return failing('the CronJob is suspended')
  // An active Job of the schedule blocks the next one, however old it is.
  const isActive = (job: V1Job): boolean => status?.active?.some(({ name }) => name === job.metadata?.name) === true
  const open = jobs.filter((job) => !job.status?.completionTime && (getCreatedMs(job) >= successMs || isActive(job)))
  for (const job of open.sort((a, b) => getCreatedMs(b) - getCreatedMs(a))) {
    const error = findJobError(job, pods, nowMs - getCreatedMs(job))
    if (error !== undefined) return failing(`Job ${job.metadata?.name}: ${error}`)
  }
  const scheduledMs = status?.lastScheduleTime?.getTime() ?? 0
  if (open.length === 0 && scheduledMs > successMs)
    return failing(`the backup of ${formatTime(scheduledMs)} did not succeed, and its Job is gone`)
  if (successMs !== 0) return { state: 'ok', lastSuccess }
  const created = metadata?.creationTimestamp
  return { state: 'pending', since: created && formatTime(created.getTime()) }
}

/** Returns the problems that the latest successful backup has reported. */
export function findReportedProblems(pods: readonly V1Pod[]): Pick<Health, 'doubt' | 'deletedForRoom'> {
  const pod = findNewest(pods.filter(({ status }) => status?.phase === 'Succeeded'))
  const report = parseRetentionReport(findContainer(pod, backupContainer)?.state?.terminated?.message)
  return { doubt: report?.doubt, deletedForRoom: report?.deletedForRoom }
}

/** Judges an archiver that does not run or does not respond. */
export function judgeSilentArchiver(pod: V1Pod | undefined, nowMs: number): Health {
  const exitError = findExitError(pod, archiverContainer)
  const { message = 'it does not respond', isPermanent = false } = findStartProblem(pod, archiverContainer) ?? {}
  const isStarting =
    pod !== undefined && exitError === undefined && !isPermanent && nowMs - getCreatedMs(pod) < lagMsMax
  return { state: isStarting ? 'pending' : 'failing', error: `the archiver is not available: ${exitError ?? message}` }
}

export function judgeArchiver(pod: V1Pod, status: ArchiverStatus): Health {
  const { revision, lagMs, intervalMs, damagedFiles, lastFailure } = status
  const progress = revision === 0 ? {} : { revision, lagSeconds: Math.round(lagMs / 1000) }
  const failing = (error: string): Health => ({ state: 'failing', ...progress, error })
  if (lastFailure !== undefined && lastFailure.ageMs < Math.max(lagMs, recentFailureMs))
    return failing(lastFailure.message)
  // An archiver in a crash loop runs for a moment after each restart.
  const exitError = revision === 0 ? findExitError(pod, archiverContainer) : undefined
  if (exitError !== undefined) return failing(exitError)
  if (lagMs > intervalMs + lagMsMax) return failing('the archive lacks recent changes')
  if (damagedFiles > 0) return failing(`${damagedFiles} of its files are missing or damaged`)
  return { state: revision === 0 ? 'pending' : 'ok', ...progress }
}

/** Returns one line, such as `ok, revision 5302, lag 2s`. */
export function describeHealth(health: Health, nowMs: number): string {
  const { state, lastSuccess, since, revision, lagSeconds, error } = health
  if (since !== undefined)
    return `none since the CronJob was created at ${since.replace('.000', '')}; 'kubectl keelson backups' lists earlier ones`
  const parts = [
    { ok: 'ok', pending: 'none yet', failing: 'FAILING', disabled: 'not enabled', unknown: 'not known' }[state],
  ]
  if (lastSuccess !== undefined) {
    const age = formatSeconds(Math.max(0, Math.round((nowMs - Date.parse(lastSuccess)) / 1000)))
    parts.push(`last success ${lastSuccess.replace('.000', '')} (${age} ago)`)
  }
  if (lagSeconds !== undefined) parts.push(`revision ${revision}, lag ${formatSeconds(lagSeconds)}`)
  return parts.join(', ') + (error === undefined ? '' : `: ${error}`)
}

const setAsideAdvice = "if this cluster has the right data, run 'kubectl keelson set-aside'"
const remedies: Readonly<Record<string, string>> = {
  overlap: `stop the other cluster's backups into this target. Then, ${setAsideAdvice}`,
  firstBackup: `run 'kubectl keelson backup'. With a backup.retention of 1, and ${setAsideAdvice}`,
  unreadable: "find the file with 'kubectl keelson backups', and make it readable or move it out of the target",
}

/** Returns the warnings about backups that succeed. */
export function findBackupWarnings(health: BackupHealth): Finding[] {
  return [...warnOfFullVolume(health.snapshots), ...warnOfDoubts(health)]
}

function warnOfFullVolume({ deletedForRoom }: Health): Finding[] {
  if (deletedForRoom === undefined) return []
  const finding = `the backup volume is full, so the latest backup deleted ${deletedForRoom} of the snapshots that backup.retention would keep`
  const advice = 'enlarge the volume, or lower backup.retention: see docs/runbooks.md#backup-volume-full'
  return [clusterFinding('backups', 'warning', finding, advice)]
}

/** Returns a warning for each reason why a restore of the latest backup would refuse. */
function warnOfDoubts({ snapshots, archive }: BackupHealth): Finding[] {
  const problems: Readonly<Record<string, string>> = doubts
  return [...new Set([snapshots, archive].flatMap(({ doubt }) => doubt ?? []))].map((doubt) => {
    const finding = `restore.from=latest would refuse, because ${problems[doubt] ?? doubt}`
    const remedy = remedies[doubt] ?? `${setAsideAdvice}, and otherwise 'kubectl keelson restore'`
    return clusterFinding('backups', 'warning', finding, `${remedy}: see docs/runbooks.md#restore-would-refuse`)
  })
}

export function toFindings({ snapshots, archive }: BackupHealth, nowMs: number): Finding[] {
  const toFinding = (name: string, health: Health, runbook: string): Finding => {
    const finding = `${name}: ${describeHealth(health, nowMs)}`
    if (health.state === 'failing') return clusterFinding('backups', 'warning', finding, `see ${runbook}`)
    return clusterFinding('backups', health.state === 'ok' ? 'ok' : 'note', finding)
  }
  return [
    toFinding('snapshots', snapshots, 'docs/runbooks.md#stale-backup'),
    toFinding('archive', archive, 'docs/runbooks.md#archive-behind'),
    ...findBackupWarnings({ snapshots, archive }),
  ]
}
