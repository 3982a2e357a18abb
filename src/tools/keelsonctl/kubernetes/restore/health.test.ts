import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { V1ContainerStatus, V1CronJob, V1Job, V1Pod } from '@kubernetes/client-node'
import { formatRetentionReport } from '../../../../operations/retention/report.ts'
import {
  describeHealth,
  findReportedProblems,
  judgeArchiver,
  judgeSilentArchiver,
  judgeSnapshots,
  toFindings,
} from './health.ts'

const at = (minute: number): Date => new Date(minute * 60_000)
const nowMs = at(60).getTime()
const advice = 'Likely cause: none.\nTo check the cluster, run: keelsonctl doctor --cacert=/in/the/pod\n'
const exit = { terminated: { exitCode: 1, message: `saving\nError: access denied\n${advice}` } }
const failed = { conditions: [{ type: 'Failed', status: 'True', message: 'too many attempts' }] }
const succeeded = { status: { lastSuccessfulTime: at(30) } }

function job(minute: number, status: V1Job['status'] = {}): V1Job {
  return { metadata: { name: 'j', creationTimestamp: at(minute) }, status }
}

function pod(name: string, phase: string, container: Partial<V1ContainerStatus>): V1Pod {
  const containerStatuses = [{ name, image: '', imageID: '', ready: false, restartCount: 0, ...container }]
  return { metadata: { labels: { 'job-name': 'j' }, creationTimestamp: at(59) }, status: { phase, containerStatuses } }
}

test('snapshots fail from a failed or stuck Job until a later success', () => {
  const noSecret = { state: { waiting: { reason: 'CreateContainerConfigError', message: 'no Secret' } } }
  const killed = { state: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }
  const cases: [Partial<V1CronJob>, V1Job[], V1Pod[], RegExp][] = [
    [
      { metadata: { creationTimestamp: at(10) } },
      [],
      [],
      /^none since the CronJob was created at 1970-01-01T00:10:00Z; .*backups/,
    ],
    [succeeded, [job(20, failed)], [], /^ok, last success 1970-01-01T00:30:00Z \(30m00s ago\)$/],
    [succeeded, [job(40, failed), job(50, { completionTime: at(51) })], [], /^ok, .*00:51/],
    [
      succeeded,
      [job(40, failed)],
      [pod('backup', 'Failed', { state: exit })],
      /^FAILING, last .*: Job j: access denied$/,
    ],
    [succeeded, [job(40, failed), job(59)], [], /too many attempts/],
    [succeeded, [job(40)], [pod('backup', 'Failed', killed)], /limits.memory/],
    [succeeded, [job(40)], [pod('backup', 'Running', { state: { running: {} } })], /^ok/],
    [succeeded, [job(59)], [pod('backup', 'Pending', noSecret)], /does not start: no Secret/],
    [succeeded, [job(59)], [], /^ok/],
    [{ status: { ...succeeded.status, active: [{ name: 'j' }] } }, [job(20)], [], /it has no pod/],
    [{ status: { lastScheduleTime: at(40) } }, [], [], /its Job is gone/],
    [{ spec: { suspend: true, schedule: '', jobTemplate: {} } }, [], [], /suspended/],
  ]
  for (const [cronJob, jobs, pods, expected] of cases)
    assert.match(
      describeHealth(judgeSnapshots({ spec: { schedule: '', jobTemplate: {} }, ...cronJob }, jobs, pods, nowMs), nowMs),
      expected,
    )
})

test('the archive fails while it lags, has damage, or its archiver retries or exits', () => {
  const status = { revision: 5, lagMs: 2000, intervalMs: 10_000, damagedFiles: 0 }
  const restarted = pod('archive', 'Running', { lastState: exit })
  const judge = (changes: object) => describeHealth(judgeArchiver(restarted, { ...status, ...changes }), nowMs)
  const lastFailure = { message: 'disk full', ageMs: 30_000 }
  assert.equal(judge({ lastFailure }), 'ok, revision 5, lag 2s')
  assert.equal(judge({ lastFailure, lagMs: 40_000 }), 'FAILING, revision 5, lag 40s: disk full')
  assert.match(judge({ lagMs: 200_000 }), /lacks recent changes/)
  assert.match(judge({ lagMs: 200_000, intervalMs: 300_000 }), /^ok/)
  assert.match(judge({ damagedFiles: 2 }), /^FAILING.*damaged/)
  assert.equal(judge({ revision: 0 }), 'FAILING: access denied')
  const silent = [restarted, undefined, pod('archive', 'Pending', {})]
  assert.deepEqual(
    silent.map((each) => judgeSilentArchiver(each, nowMs).state),
    ['failing', 'failing', 'pending'],
  )
})

test('doctor warns of a failure, but not of a missing permission', () => {
  const findings = toFindings({ snapshots: { state: 'failing' }, archive: { state: 'unknown' } }, nowMs)
  assert.deepEqual(
    findings.map(({ severity }) => severity),
    ['warning', 'note'],
  )
})

test('doctor warns that a restore would refuse, and names the command that settles it', () => {
  const terminated = { exitCode: 0, message: '{"notContinued":1,"doubt":"firstBackup"}' }
  const { doubt } = findReportedProblems([
    pod('backup', 'Succeeded', { state: { terminated } }),
    pod('backup', 'Running', {}),
  ])
  const findings = toFindings({ snapshots: { state: 'ok', doubt }, archive: { state: 'ok', doubt: 'overlap' } }, nowMs)
  const warnings = findings
    .filter(({ severity }) => severity === 'warning')
    .map((each) => `${each.finding} ${each.advice}`)
  assert.match(warnings.join('\n'), /only one backup.*keelson backup'.*\n.*overlap in time.*keelson set-aside'/)
})

test('doctor warns that the latest backup had to make room on its volume', () => {
  const findWarnings = (message: string): string => {
    const reported = findReportedProblems([
      pod('backup', 'Succeeded', { state: { terminated: { exitCode: 0, message } } }),
    ])
    const findings = toFindings({ snapshots: { state: 'ok', ...reported }, archive: { state: 'disabled' } }, nowMs)
    return findings.flatMap(({ severity, finding }) => (severity === 'warning' ? finding : [])).join()
  }
  const report = { notContinued: 0, example: '', reason: '' }
  assert.match(findWarnings(formatRetentionReport({ ...report, deletedForRoom: 2 })), /volume is full.*deleted 2 /)
  assert.equal(findWarnings(formatRetentionReport(report)), '')
})
