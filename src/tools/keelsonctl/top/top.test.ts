import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf, type SeenMember } from '../../../../test/support/fixtures/cluster-view.ts'
import { AlarmType } from '../../../client/index.ts'
import { buildFrame } from './frame.ts'
import { renderFrame } from './lines.ts'

const metrics = (puts: number, reads: number) => `etcd_mvcc_put_total ${puts}
etcd_mvcc_range_total ${reads}
keelson_member_info{name="a",version="0.3.0"} 1
etcd_debugging_mvcc_keys_total 12
etcd_debugging_mvcc_watcher_total 4
etcd_server_proposals_pending 0
process_cpu_seconds_total ${puts / 1000}
process_resident_memory_bytes 120000000
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"} ${puts}
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} ${puts}
`
const at = (puts: number, reads: number): SeenMember[] => [
  { name: 'a', metrics: metrics(puts, reads), roundTripMs: 1.25 },
  { name: 'b', metrics: metrics(puts, 0), status: { raftAppliedIndex: 890 }, roundTripMs: 2 },
  { name: 'c', down: true },
]
const before = clusterOf(at(100, 10), { atMs: 1000 })
const now = clusterOf(at(500, 30), { atMs: 3000, alarms: [{ memberId: 2n, alarm: AlarmType.NOSPACE }] })

test('top: rates span two observations, counting puts from one member and reads from all', () => {
  const { putsPerSecond, readsPerSecond, watchers, members, leader, alarms } = buildFrame(now, before)
  assert.deepEqual({ putsPerSecond, readsPerSecond, watchers }, { putsPerSecond: 200, readsPerSecond: 10, watchers: 8 })
  assert.deepEqual([leader, alarms], ['a', ['NOSPACE on b']])
  assert.deepEqual(
    members.map(({ role, lag, cpuPercent }) => [role, lag, cpuPercent?.toFixed(0)]),
    [
      ['leader', 0, '20'],
      ['follower', 10, '20'],
      ['unreachable', undefined, undefined],
    ],
  )
})

test('top: there are no rates in the first frame or after a member restarts', () => {
  assert.equal(buildFrame(now, undefined).putsPerSecond, undefined)
  assert.equal(buildFrame(before, now).members[0]?.putsPerSecond, undefined)
})

test('top: an idle member is not blamed for slow syncs of the past', () => {
  assert.equal(buildFrame(now, now).members[0]?.fsyncMs, undefined)
})

test('top: a wide terminal shows all columns', () => {
  const lines = renderFrame(buildFrame(now, before), '12:00:00', { columns: 170, colour: false })
  assert.deepEqual(lines, [
    'keelsonctl top 12:00:00  cluster abc  3 members, 2 responding  leader a  term 3',
    'revision 500 (0/s)  puts 200/s  reads 10.0/s  keys 12  watchers 8  pending proposals 0',
    'alarms: NOSPACE on b',
    '',
    'MEMBER  ENDPOINT       ROLE         KEELSON  ETCD API  TERM  INDEX  LAG      DB  QUOTA  PUT/S  READ/S    RTT  FSYNC P99  WATCHERS      MEM  CPU',
    'a       10.0.0.1:2379  leader       0.3.0    3.7.1        3    900    0  1000 B     1%    200    10.0  1.3ms      4.0ms         4  114 MiB  20%',
    'b       10.0.0.2:2379  follower     0.3.0    3.7.1        3    900   10  1000 B     1%    200       0  2.0ms      4.0ms         4  114 MiB  20%',
    'c       10.0.0.3:2379  unreachable  connect ECONNREFUSED',
  ])
})

test('top: no line exceeds the terminal width, and member, role and lag are never dropped', () => {
  const frame = buildFrame(now, before)
  for (const columns of [200, 100, 80, 60, 40, 20]) {
    const lines = renderFrame(frame, '12:00:00', { columns, colour: false })
    assert.ok(
      lines.every((line) => line.length <= columns),
      `${columns}: ${lines.join('\n')}`,
    )
  }
  assert.equal(renderFrame(frame, '12:00:00', { columns: 30, colour: false })[5], 'a       leader         0')
})

test('top: colours are used only when enabled', () => {
  const frame = buildFrame(now, before)
  const style = '\x1b['
  assert.ok(!renderFrame(frame, '', { columns: 80, colour: false }).join('').includes(style))
  assert.ok(renderFrame(frame, '', { columns: 80, colour: true }).join('').includes(style))
})
