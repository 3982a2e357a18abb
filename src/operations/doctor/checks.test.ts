import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf, type SeenMember } from '../../../test/support/fixtures/cluster-view.ts'
import { AlarmType } from '../../generated/etcdserverpb/maintenance.ts'
import { createReplicaStatus } from '../../generated/keelson/replica.ts'
import { errorTable, RequestError } from '../../rules/errors.ts'
import { checks } from './checks.ts'
import type { Evidence } from './evidence.ts'
import { findWorstSeverity } from './finding.ts'

const nowMs = Date.UTC(2026, 0, 1, 12)
const dayMs = 86_400_000
const three: readonly SeenMember[] = [{ name: 'a' }, { name: 'b' }, { name: 'c' }]
const [a = { name: '' }, b = { name: '' }, c = { name: '' }] = three

const fsync = (share: number) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="0.008"} ${share}
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.2"} 100
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 100
`

const recent = (p99Seconds: number, syncs: number, utilization = 0.1) => `keelson_recent_wal_fsyncs_count ${syncs}
keelson_recent_wal_fsync_p99_seconds ${p99Seconds}
keelson_recent_event_loop_utilization_ratio ${utilization}
`
const sick = (condition: string, cause: string, value = 1) =>
  `keelson_member_sick_count{condition="${condition}",cause="${cause}"} ${value}\n`
const release = (version: string) => `keelson_member_info{name="m",version="${version}"} 1\n`

const scrubbed = (daysAgo: number) => `process_start_time_seconds 1
keelson_scrub_last_completed_timestamp_seconds ${(nowMs - daysAgo * dayMs) / 1000}
`

const peerConnections = (open: number) => `keelson_connections_open_count{kind="client"} 30
keelson_connections_open_count{kind="peer"} ${open}
keelson_connections_limit_count{kind="client"} 88
keelson_connections_limit_count{kind="peer"} 32
`

function evidenceOf(members: readonly SeenMember[], more: Partial<Evidence> = {}): Evidence {
  return { view: clusterOf(members), certificates: [], hashes: undefined, nowMs, ...more }
}

function withFastPath(member: SeenMember, reason = ''): SeenMember {
  return { ...member, status: { fastPath: { open: reason === '', reason } } }
}

const certificate = (days: number) => ({
  presentedBy: 'x:1',
  subject: 'x',
  validToMs: nowMs + days * dayMs,
  trouble: '',
})
const hash = (memberId: bigint, value: number, compactRevision = 5, isEmpty = false) => {
  return { memberId, hash: value, revision: 9, compactRevision, isEmpty }
}

/** `says` lists the findings that are not `ok`, as `severity check member`. */
const rows: readonly { name: string; evidence: Evidence; says: readonly string[] }[] = [
  { name: 'three healthy members produce no findings', evidence: evidenceOf(three), says: [] },
  {
    name: 'one member is slow, one is cut off, and one is only far from its peers',
    evidence: evidenceOf([
      { ...a, metrics: `${sick('slow', 'link')}keelson_quorum_round_trip_seconds 0.2` },
      { ...b, metrics: sick('slow', 'cpu') + sick('cutOff', 'link') },
      { ...c, metrics: `${sick('stalled', 'disk', 0)}keelson_quorum_round_trip_seconds 0.2` },
    ]),
    says: ['warning sick a', 'critical sick b', 'warning network c'],
  },
  {
    name: 'one member is damaged, one is repairing itself, and one has done so',
    evidence: evidenceOf([
      { ...a, metrics: `${scrubbed(0)}keelson_state_damaged_count 1\n` },
      { ...b, metrics: `${scrubbed(0)}keelson_state_damaged_count 1\nkeelson_repair_in_progress_count 1\n` },
      { ...c, metrics: `${scrubbed(0)}keelson_repairs_total 1\n` },
    ]),
    says: ['critical damage a', 'warning damage b', 'note damage c'],
  },
  {
    name: 'a halted member that cannot validate the token counts towards the quorum',
    evidence: evidenceOf([a, { ...b, down: true, view: { reason: 'StateDamaged' } }, { ...c, down: true }]),
    says: ['warning quorum', 'warning members c', 'critical damage b'],
  },
  {
    name: 'one member keeps data',
    evidence: evidenceOf([
      { ...a, metrics: 'keelson_kept_data_count{kind="state"} 1\n' },
      { ...b, metrics: 'keelson_kept_data_count{kind="state"} 0\n' },
      c,
    ]),
    says: ['warning kept a'],
  },
  {
    name: 'a scrub is overdue',
    evidence: evidenceOf([{ ...a, metrics: scrubbed(4) }, { ...b, metrics: scrubbed(2) }, c]),
    says: ['warning damage a'],
  },
  {
    name: 'a requested scrub has no result',
    evidence: evidenceOf([a], { scrubs: new Map() }),
    says: ['note size', 'warning scrub a'],
  },
  {
    name: 'one member has the fast path disabled',
    evidence: evidenceOf([withFastPath(a), withFastPath(b), c]),
    says: ['warning fast-path c'],
  },
  {
    name: 'the fast path is closed only on a follower',
    evidence: evidenceOf([withFastPath(a), withFastPath(b), withFastPath(c, 'collided')]),
    says: [],
  },
  {
    name: 'the fast path is closed on the leader',
    evidence: evidenceOf([withFastPath(a, 'load'), withFastPath(b), withFastPath(c)]),
    says: ['note fast-path'],
  },
  {
    name: 'the replica status cannot be read',
    evidence: evidenceOf(three, { replica: { trouble: 'context deadline exceeded' } }),
    says: ['note replica'],
  },
  {
    name: 'the hashes of a replica were requested, but could not be compared',
    evidence: evidenceOf(three, { replica: { status: createReplicaStatus(), trouble: 'permission denied' } }),
    says: ['warning replica'],
  },
  { name: 'a single member produces a note', evidence: evidenceOf([a]), says: ['note size'] },
  { name: 'an even number of members', evidence: evidenceOf([a, b, c, { name: 'd' }]), says: ['note size'] },
  {
    name: 'one of three members is down, so no further failure is tolerated',
    evidence: evidenceOf([a, b, { name: 'c', down: true }]),
    says: ['warning quorum', 'warning members c'],
  },
  {
    name: 'one of five members is down, so one more failure is tolerated',
    evidence: evidenceOf([a, b, c, { name: 'd' }, { name: 'e', down: true }]),
    says: ['warning members e'],
  },
  {
    name: 'no quorum',
    evidence: evidenceOf([a, { name: 'b', down: true }, { name: 'c', down: true }]),
    says: ['critical quorum', 'critical members b', 'critical members c'],
  },
  {
    name: 'no leader',
    evidence: evidenceOf(three.map((each) => ({ ...each, status: { leader: 0n } }))),
    says: ['critical leader'],
  },
  {
    name: 'a member follows a different leader',
    evidence: evidenceOf([a, b, { name: 'c', status: { leader: 3n } }]),
    says: ['warning leader'],
  },
  {
    name: 'frequent leader changes',
    evidence: evidenceOf([
      {
        ...a,
        clockOffsetMs: 0,
        metrics: `etcd_server_leader_changes_seen_total 20\nprocess_start_time_seconds ${nowMs / 1000 - 7200}`,
      },
      b,
      c,
    ]),
    says: ['warning leader'],
  },
  ...[
    {
      name: 'twelve recent leader changes on an old member',
      hours: 720,
      total: 13,
      recent: 12,
      says: ['warning leader'],
    },
    { name: 'twelve leader changes on a new member', hours: 0.1, total: 13, recent: 13, says: ['warning leader'] },
    { name: 'the leader changes of a rolling restart', hours: 0.1, total: 5, recent: 5, says: [] },
    { name: 'leader changes that have stopped', hours: 3, total: 100, recent: 0, says: [] },
  ].map(({ name, hours, total, recent, says }) => {
    const metrics = `etcd_server_leader_changes_seen_total ${total}
keelson_recent_leader_changes_count ${recent}
process_start_time_seconds ${nowMs / 1000 - hours * 3600}`
    return { name, evidence: evidenceOf([{ ...a, clockOffsetMs: 0, metrics }, b, c]), says }
  }),
  {
    name: 'a learner that has caught up',
    evidence: evidenceOf([...three, { name: 'd', learner: true }]),
    says: ['note learners d'],
  },
  {
    name: 'an alarm',
    evidence: {
      ...evidenceOf(three),
      view: clusterOf(three, { alarms: [{ memberId: 2n, alarm: AlarmType.NOSPACE }] }),
    },
    says: ['critical alarms b'],
  },
  {
    name: 'the alarms could not be listed',
    evidence: { ...evidenceOf(three), view: clusterOf(three, { alarms: undefined }) },
    says: ['note alarms'],
  },
  {
    name: 'a member that lags',
    evidence: evidenceOf([{ ...a, status: { raftIndex: 3000 } }, { ...b, status: { raftAppliedIndex: 2900 } }, c]),
    says: ['warning lag a', 'warning lag c'],
  },
  {
    name: 'a member far behind',
    evidence: evidenceOf([
      { ...a, status: { raftIndex: 9000, raftAppliedIndex: 9000 } },
      b,
      { name: 'd', learner: true },
    ]),
    says: ['warning quorum', 'warning size', 'note learners d', 'critical lag b', 'warning lag d'],
  },
  {
    name: 'databases at 85% and 96% of the quota',
    evidence: evidenceOf([{ ...a, status: { dbSizeInUse: 85_000 } }, { ...b, status: { dbSizeInUse: 96_000 } }, c]),
    says: ['warning quota a', 'critical quota b'],
  },
  {
    name: 'one member has another quota, or none',
    evidence: evidenceOf([a, b, { ...c, status: { dbSizeQuota: -1 } }]),
    says: ['warning quota'],
  },
  {
    name: 'a member that reports no quota is not compared',
    evidence: evidenceOf([a, b, { ...c, status: { dbSizeQuota: 0 } }]),
    says: [],
  },
  {
    name: 'requests wait for memory',
    evidence: evidenceOf([
      { ...a, metrics: 'keelson_memory_waiting_requests_count 3' },
      { ...b, metrics: 'keelson_memory_waiting_requests_count 0' },
      c,
    ]),
    says: ['warning overload a'],
  },
  {
    name: 'the memory budget is nearly used up',
    evidence: evidenceOf([
      { ...a, metrics: 'keelson_memory_headroom_ratio 0.15' },
      { ...b, metrics: 'keelson_memory_headroom_ratio 0' },
      { ...c, metrics: 'keelson_memory_headroom_ratio 0.5' },
    ]),
    says: ['warning memory a', 'critical memory b'],
  },
  {
    name: 'a large amount of unused space',
    evidence: evidenceOf([{ ...a, status: { dbSize: 200_000_000 } }, b, c]),
    says: ['note defrag a'],
  },
  {
    name: 'a slow disk',
    evidence: evidenceOf([{ ...a, metrics: fsync(100) }, { ...b, metrics: fsync(98) }, c]),
    says: ['critical disk b', 'note disk c'],
  },
  {
    name: 'a disk with a few slow syncs right after startup',
    evidence: evidenceOf([{ ...a, metrics: `${fsync(98)}etcd_disk_wal_fsync_duration_seconds_count 99` }, b, c]),
    says: ['note disk a', 'note disk b', 'note disk c'],
  },
  {
    name: 'a new member on a busy machine',
    evidence: evidenceOf([
      { ...a, clockOffsetMs: 0, metrics: `${fsync(98)}process_start_time_seconds ${nowMs / 1000 - 600}` },
      b,
      c,
    ]),
    says: ['warning disk a', 'note disk b', 'note disk c'],
  },
  {
    name: 'a disk that was slow has recovered, or is idle',
    evidence: evidenceOf([
      { ...a, metrics: fsync(50) + recent(0.002, 500) },
      { ...b, metrics: fsync(50) + recent(0, 0) },
      c,
    ]),
    says: [],
  },
  {
    name: 'a disk that has just become slow, even if it completes few syncs',
    evidence: evidenceOf([
      { ...a, metrics: fsync(100) + recent(0.506, 40) },
      { ...b, metrics: fsync(100) + recent(0.2, 300) },
      { ...c, metrics: fsync(100) + recent(0.03, 4) },
    ]),
    says: ['warning disk a', 'critical disk b', 'note disk c'],
  },
  {
    name: 'a saturated main thread',
    evidence: evidenceOf([{ ...a, metrics: recent(0, 0, 0.97) }, { ...b, metrics: recent(0, 0, 0.6) }, c]),
    says: ['warning cpu a'],
  },
  {
    name: 'two releases with the same etcd API version',
    evidence: evidenceOf([{ ...a, metrics: release('0.2.0') }, { ...b, metrics: release('0.3.0') }, c]),
    says: ['warning versions'],
  },
  {
    name: 'two versions, and a downgrade',
    evidence: evidenceOf([
      { ...a, status: { version: '3.6.5', downgradeInfo: { enabled: true, targetVersion: '3.6' } } },
      b,
      c,
    ]),
    says: ['warning versions', 'note versions'],
  },
  {
    name: 'a clock that runs ahead',
    evidence: evidenceOf([
      { ...a, clockOffsetMs: 0 },
      { ...b, clockOffsetMs: 900 },
      { ...c, clockOffsetMs: 5000 },
    ]),
    says: ['warning clocks c'],
  },
  {
    name: 'the local clock is wrong',
    evidence: evidenceOf(three.map((each) => ({ ...each, clockOffsetMs: -60_000 }))),
    says: ['note clocks'],
  },
  {
    name: 'certificates that expire soon, expire very soon, or have expired',
    evidence: evidenceOf(three, { certificates: [certificate(40), certificate(20), certificate(3), certificate(-1)] }),
    says: ['warning certificates', 'critical certificates', 'critical certificates'],
  },
  {
    name: 'a certificate for six days counts only once its renewal is due',
    evidence: evidenceOf(three, {
      certificates: [3, 1, 0.25, -1].map((days) => ({ ...certificate(days), validFromMs: nowMs + (days - 6) * dayMs })),
    }),
    says: ['warning certificates', 'critical certificates', 'critical certificates'],
  },
  {
    name: 'open files are close to the limit',
    evidence: evidenceOf([{ ...a, metrics: 'process_open_fds 900\nprocess_max_fds 1000' }, b, c]),
    says: ['warning files a', 'note disk b', 'note disk c'],
  },
  {
    name: 'leaked peer connections, far below the limit of open files',
    evidence: evidenceOf([{ ...a, metrics: peerConnections(32) }, { ...b, metrics: peerConnections(4) }, c]),
    says: ['warning connections a'],
  },
  {
    name: 'a disk that failed a write, and one that does not respond',
    evidence: evidenceOf([
      { ...a, status: { errors: [new RequestError('DiskFailed').message] } },
      { ...b, status: { errors: [new RequestError('DiskStalled').message] } },
      c,
    ]),
    says: ['critical disk a', 'critical disk b'],
  },
  {
    name: 'members have different data',
    evidence: evidenceOf(three, { hashes: [hash(1n, 7), hash(2n, 7), hash(3n, 8)] }),
    says: ['critical hash'],
  },
  {
    name: 'hashes with different compact revisions are not compared',
    evidence: evidenceOf(three, { hashes: [hash(1n, 7), hash(2n, 8, 6)] }),
    says: ['note hash'],
  },
  {
    name: 'the hashes of an emptied store may differ during a compaction',
    evidence: evidenceOf(three, { hashes: [hash(1n, 7, 5, true), hash(2n, 8, 5, true)] }),
    says: ['note hash'],
  },
  {
    name: 'an empty member differs from one that has keys',
    evidence: evidenceOf(three, { hashes: [hash(1n, 7), hash(2n, 7), hash(3n, 8, 5, true)] }),
    says: ['critical hash'],
  },
  {
    name: 'the hashes of some members do not vouch for the others',
    evidence: evidenceOf(three, { hashes: [hash(1n, 7)] }),
    says: ['note hash'],
  },
]

for (const { name, evidence, says } of rows) {
  test(`doctor: ${name}`, () => {
    const findings = checks.flatMap((check) => check(evidence))
    const told = findings
      .filter(({ severity }) => severity !== 'ok')
      // The fake members have no metrics page. Check that finding only in the cases about metrics.
      .filter(
        ({ check, finding }) =>
          says.some((each) => each.startsWith('note disk')) || !(check === 'disk' && /no metrics page/.test(finding)),
      )
      .map(({ severity, check, member }) => [severity, check, ...(member === undefined ? [] : [member])].join(' '))
    assert.deepEqual(told.toSorted(), says.toSorted())
    for (const { severity, advice, finding, check } of findings) {
      if (severity === 'warning' || severity === 'critical') assert.ok(advice !== undefined, `${check}: ${finding}`)
    }
  })
}

test('doctor: findings give the release, binary sizes, and the commands that replace a member', () => {
  const full = { ...a, metrics: release('0.3.0'), status: { dbSizeInUse: 1.9 * 2 ** 30, dbSizeQuota: 2 ** 31 } }
  const evidence = evidenceOf([full, { ...b, metrics: release('0.3.0') }, { ...c, down: true }])
  const text = JSON.stringify(checks.flatMap((check) => check(evidence)))
  assert.match(text, /all members run Keelson 0\.3\.0 \(etcd API 3\.7\.1\)/)
  assert.match(text, /uses 1\.9 GiB of its quota of 2 GiB/)
  assert.match(text, /keelsonctl member remove 3; .* --learner .* --join http:\/\/10\.0\.0\.1:2380/)
})

test('doctor: members are to be brought back only if some are down', () => {
  const advise = (members: readonly SeenMember[]) =>
    checks.flatMap((check) => check(evidenceOf(members))).find(({ check }) => check === 'quorum')?.advice ?? ''
  assert.match(advise([a, b, { ...c, down: true }]), /^bring the other members back/)
  assert.match(advise([a, b]), /^add a voting member/)
})

test('doctor: the overall severity is that of the worst finding', () => {
  assert.equal(findWorstSeverity([]), 'ok')
  assert.equal(
    findWorstSeverity(checks.flatMap((check) => check(evidenceOf([a, { name: 'b', down: true }])))),
    'critical',
  )
})

test("a CORRUPT alarm that names no member is described as a replica's fence", () => {
  const view = clusterOf(three, { alarms: [{ memberId: 0xfe0ce000001n, alarm: AlarmType.CORRUPT }] })
  const found = checks.flatMap((check) => check(evidenceOf(three, { view }))).find(({ check }) => check === 'alarms')
  assert.match(found?.advice ?? '', /keep the alarm/)
})

test('doctor: replacing members over their data is suggested only if a majority of the voters agrees', () => {
  const advise = (name: string, more: Partial<Evidence>): string =>
    checks.flatMap((check) => check(evidenceOf(three, more))).find(({ check }) => check === name)?.advice ?? ''
  assert.match(advise('hash', { hashes: [hash(1n, 7), hash(2n, 8), hash(3n, 7)] }), /majority agrees \(1, 3\)/)
  assert.match(advise('hash', { hashes: [hash(1n, 7), hash(2n, 8)] }), /do not replace/)
  const view = clusterOf(three, { alarms: [{ memberId: 0n, alarm: AlarmType.CORRUPT }] })
  assert.match(advise('alarms', { view }), /do not replace/)
})

test('doctor: a stalled disk that has not changed the condition still rules out "no member is stalled"', () => {
  const status = { errors: [errorTable.DiskStalled.text] }
  const evidence = evidenceOf([{ ...a, status, metrics: sick('stalled', 'disk', 0) }, b, c])
  assert.ok(checks.flatMap((check) => check(evidence)).every(({ check }) => check !== 'sick'))
})

test('doctor: says what a damaged member still does, unless its condition is unknown', () => {
  const describe = (condition: string): string | undefined => {
    const metrics = `keelson_state_damaged_count 1\nkeelson_member_condition_info{condition="${condition}"} 1\n`
    const findings = checks.flatMap((check) => check(evidenceOf([{ ...a, metrics }, b, c])))
    return findings.find(({ check }) => check === 'damage')?.finding
  }
  assert.equal(describe('halted'), 'has a damaged state: it votes, but serves only its status')
  assert.equal(describe('fromALaterRelease'), 'has a damaged state')
})
