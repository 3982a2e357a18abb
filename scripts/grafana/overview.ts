/**
 * The rows that tell the state of each cluster at a glance, and the marks on the graphs.
 *
 * Bad is red, good is green, and missing data is gray. So a query returns a good value only on evidence, and never as a default.
 */
import {
  cluster,
  copyLabel,
  nameByTarget,
  ofActiveController,
  ofComponent,
  perMember,
  recentInfo,
  target,
} from './queries.ts'
import type { Row } from './types.ts'

export const gray = '#6b7280'

/** `value` for each cluster that has a series in `expr`. */
const when = (expr: string, value: number) => `${value} * group by (${cluster}) (${expr})`
/** For each cluster, the first of the expressions that has a value. */
const firstOf = (...exprs: string[]) => exprs.join(' or ')

const responding = 'etcd_server_has_leader{$clusters}'
/** The conditions in which a member serves no client, or does not count towards a quorum. */
const failing = 'outvoted|stateless|abstaining|halted|haltedAlone|diskFailed|disputed|uncompared|stalled|cutOff'
/** The voters that work and have a leader. A damaged follower cannot campaign, and so would not forget a lost leader. */
const working = [
  `${responding} == 1`,
  'etcd_server_is_learner{$clusters} == 1',
  `keelson_member_condition_info{$clusters,condition=~"${failing}"} == 1`,
  'keelson_state_damaged_count{$clusters} > etcd_server_is_leader{$clusters}',
].join(' unless on (job, instance) ')
const alarm = (type: string) => `etcd_debugging_server_alarms{$clusters,alarm_type="${type}"} == 1`

const serving = firstOf(
  when(alarm('CORRUPT'), 2),
  when(`${alarm('NOSPACE')} and on (${cluster}) (${working})`, 3),
  when(working, 4),
  when(responding, 1),
  when(`${ofComponent(ofActiveController('keelson_controller_desired_replicas'))} == 0`, 5),
  when('up{$clusters}', 0),
  // A pod that is pending is not a scrape target.
  when(`${ofComponent(ofActiveController('keelson_controller_quorum_margin'))} < 0`, 0),
)

const members = `max by (${cluster}) (sum by (${cluster}, instance) (etcd_network_known_peers{$clusters}))`
const voters = `${members} - sum by (${cluster}) (etcd_server_is_learner{$clusters})`
const margin = firstOf(
  `clamp_min(count by (${cluster}) (${working}) - floor((${voters}) / 2) - 1, 0)`,
  when(responding, -1),
)

const backup = (name: string) => ofComponent(`keelson_controller_backup_${name}{$controllers}`)
const lastBackup = backup('last_success_timestamp_seconds')
const backupAge = `time() - (${lastBackup} > 0)`
const overdue = `time() - (${lastBackup} > 0 or ${backup('enabled_timestamp_seconds')}) > 2 * ${backup('interval_seconds')}`
const backupIsBad = `(${backup('failing')} == 1 or ${overdue})`
/** The archive counts for a cluster without scheduled snapshots. */
const archiveLag = `(${ofComponent('keelson_archive_lag_seconds{$archivers}')} unless ${lastBackup})`
const archiveLagSecondsMax = 120
const ageOrNone = `(${backupAge} or ${lastBackup} - 1)`
const isNotDue = `${ageOrNone} unless ${backupIsBad} unless (${lastBackup} > 0 and ${backup('interval_seconds')})`
/** Otherwise the only value of the panel could be another cluster's, and Grafana shows no name beside a single value. */
const hasNoBackups = `${when(responding, -2)} unless ${lastBackup} unless ${archiveLag}`

const firing = 'ALERTS{$components,alertstate="firing",alertname=~"Keelson.*|etcd.*"}'
/** Exists only if Prometheus evaluates the rule file for a cluster. */
const rulesAreLoaded = 'instance:keelson_event_loop_active:ratio_rate5m{$clusters}'

const verdict = { type: 'stat', w: 4, h: 4, isFilled: true } as const
const figure = { type: 'stat', w: 4, h: 3 } as const
const fullness = { ...verdict, unit: 'percentunit', decimals: 0, steps: { green: 0, orange: 0.8, red: 0.95 } }
const daySeconds = 86_400

export const overview: Row = {
  title: 'Overview',
  panels: [
    {
      ...verdict,
      title: 'Serving',
      text: '"Read-only" is a NOSPACE alarm. "No response" means that Prometheus reaches no member.',
      queries: [[serving, '{{job}}']],
      mappings: {
        0: { text: 'No response', color: 'red' },
        1: { text: 'No', color: 'red' },
        2: { text: 'Corrupt', color: 'red' },
        3: { text: 'Read-only', color: 'red' },
        4: { text: 'Yes', color: 'green' },
        5: { text: 'Scaled to 0', color: gray },
      },
    },
    {
      ...verdict,
      title: 'Can lose a member',
      text: 'The working voters beyond a quorum. A member that Prometheus cannot reach counts as lost. Three members show "No" while one restarts.',
      queries: [[margin, '{{job}}']],
      steps: { red: -1, green: 1 },
      mappings: {
        '-1': { text: 'No quorum', color: 'red' },
        0: { text: 'No', color: 'red' },
        ...Object.fromEntries([1, 2, 3, 4].map((count) => [count, { text: `Yes, ${count}`, color: 'green' }])),
      },
    },
    {
      ...fullness,
      title: 'Quota used',
      text: 'On the fullest member. Writes stop at 100%.',
      queries: [
        [
          `max by (${cluster}) (etcd_mvcc_db_total_size_in_use_in_bytes{$clusters} / (etcd_server_quota_backend_bytes{$clusters} > 0))`,
          '{{job}}',
        ],
      ],
    },
    {
      ...fullness,
      title: 'Memory budget used',
      text: 'By keys, revisions, leases and users, on the fullest member. Writes stop at 100%.',
      queries: [[`max by (${cluster}) (1 - keelson_memory_headroom_ratio{$clusters})`, '{{job}}']],
    },
    {
      ...verdict,
      title: 'Last backup',
      unit: 's',
      decimals: 0,
      text: "The age of the chart's last good snapshot, or else the lag of the archive. Red after a failed backup, or after two intervals of the schedule. Gray while the schedule is suspended.",
      // The age that is too old depends on the schedule, so each color has a query.
      queries: [
        [
          `(${backupAge} and ${backup('interval_seconds')} unless ${backupIsBad}) or ${archiveLag} <= ${archiveLagSecondsMax}`,
          '{{job}}',
        ],
        [`(${ageOrNone} and ${backupIsBad}) or ${archiveLag} > ${archiveLagSecondsMax}`, '{{job}}'],
        [firstOf(isNotDue, hasNoBackups), '{{job}}'],
      ],
      queryColors: ['green', 'red', gray],
      mappings: { '-2': { text: 'No data' }, '-1': { text: 'None yet' } },
    },
    {
      ...verdict,
      title: 'Alerts firing',
      text: 'Has no data unless Prometheus evaluates keelson.rules.yaml.',
      queries: [[firstOf(`count(${firing})`, `0 * group(${rulesAreLoaded})`)]],
      steps: { green: 0, red: 1 },
    },
    {
      title: 'Firing alerts',
      type: 'table',
      w: 24,
      h: 5,
      noValue: 'None found',
      queries: [[`max by (alertname, severity, job, name) (${nameByTarget(firing)})`]],
      columns: { alertname: 'alert', severity: 'severity', job: 'job', name: 'where' },
      hide: ['Time', 'Value'],
    },
  ],
}

const isLeader = 'etcd_server_is_leader{$members}'
const isLearner = 'etcd_server_is_learner{$members}'
const applied = 'etcd_server_proposals_applied_total{$members}'
const role = `(etcd_server_has_leader{$members} * (1 + ${isLeader} + 2 * ${isLearner}) + 1) or 0 * up{$members}`
const roles = {
  0: { text: 'no response', color: 'red' },
  1: { text: 'no leader', color: 'orange' },
  2: { text: 'follower', color: 'green' },
  3: { text: 'leader', color: 'blue' },
  4: { text: 'learner', color: 'purple' },
}
const roleByName = perMember(role, [], recentInfo('$members'))

const notAfter = 'keelson_tls_certificate_not_after_seconds{$clusters}'
const validFor = `${notAfter} - time()`
const lifetime = `${notAfter} - keelson_tls_certificate_not_before_seconds{$clusters}`
/** A short-lived certificate is always within a week of its expiry, and is renewed with a third of its lifetime left. */
const expiresSoon = `min by (${cluster}) (${validFor} < ${7 * daySeconds} unless ${validFor} > (${lifetime}) / 6)`

export const membersAndRoles: Row = {
  title: 'Members and roles',
  panels: [
    {
      ...figure,
      title: 'Members with a leader',
      queries: [[`sum by (${cluster}) (${responding})`, '{{job}}']],
      steps: { red: 0, text: 1 },
    },
    {
      ...figure,
      title: 'Leaders',
      text: 'Should be 1, except briefly during an election.',
      queries: [[`sum by (${cluster}) (etcd_server_is_leader{$clusters})`, '{{job}}']],
      steps: { red: 0 },
      mappings: { 1: { color: 'green' } },
    },
    {
      ...figure,
      title: 'Members responding',
      queries: [[firstOf(`count by (${cluster}) (${responding})`, when('up{$clusters}', 0)), '{{job}}']],
      steps: { red: 0, text: 1 },
    },
    {
      ...figure,
      title: 'Leader changes, 1 d',
      decimals: 0,
      queries: [[`max by (${cluster}) (increase(etcd_server_leader_changes_seen_total{$clusters}[1d]))`, '{{job}}']],
      steps: { text: 0 },
    },
    {
      ...figure,
      title: 'Alarms',
      queries: [
        [
          firstOf(
            `sum by (${cluster}) (max by (${cluster}, server_id, alarm_type) (etcd_debugging_server_alarms{$clusters}))`,
            when(responding, 0),
          ),
          '{{job}}',
        ],
      ],
      steps: { green: 0, red: 1 },
    },
    {
      ...figure,
      title: 'Earliest certificate expiry',
      unit: 's',
      text: 'Green while each certificate has a week or a sixth of its lifetime left. Has no data without TLS.',
      queries: [
        [`min by (${cluster}) (${validFor}) unless ${expiresSoon}`, '{{job}}'],
        [expiresSoon, '{{job}}'],
      ],
      queryColors: ['green'],
      steps: { red: -36_500 * daySeconds, orange: daySeconds, green: 7 * daySeconds },
    },
    {
      title: 'Members',
      type: 'table',
      w: 24,
      h: 6,
      queries: [
        [roleByName],
        [perMember('keelson_member_info{$members}', ['member_id', 'version'])],
        [perMember('keelson_member_condition_info{$members} == 1', ['condition'])],
        [perMember('keelson_raft_term{$members}')],
        [perMember(applied)],
        [perMember(`etcd_server_proposals_committed_total{$members} - ${applied}`)],
        [perMember('etcd_mvcc_db_total_size_in_bytes{$members}')],
      ],
      columns: {
        name: 'member',
        job: 'cluster',
        'Value #A': 'role',
        condition: 'condition',
        member_id: 'ID',
        version: 'version',
        'Value #D': 'term',
        'Value #E': 'applied',
        'Value #F': 'lag',
        'Value #G': 'size',
      },
      hide: ['Time', 'namespace', 'Value #B', 'Value #C'],
      unit: 'none',
      columnStyles: { ID: { width: 170 }, role: { mappings: roles }, size: { unit: 'bytes' } },
    },
    { title: 'Who leads', type: 'state-timeline', w: 24, h: 5, mappings: roles, queries: [[roleByName, '{{name}}']] },
  ],
}

/** Grafana evaluates the marks once a minute, so each compares the present with the time before that minute. */
const before = (selector: string) => `max_over_time(${selector}[1h] offset 1m)`
/** Compares series that outlast a pod's address, because their other labels are dropped. */
const hasRisen = (selector: string, by: string) => `max by (${by}) (${selector}) > max by (${by}) (${before(selector)})`
const podRestart = hasRisen('process_start_time_seconds{$members,pod!=""}', `${cluster}, pod`)
const otherRestart = hasRisen('process_start_time_seconds{$members,pod=""}', target)
const leaderChanges = 'etcd_server_leader_changes_seen_total{$members}'
const info = 'keelson_member_info{$members}'

export const annotations = [
  {
    name: 'leader change',
    color: 'orange',
    text: '{{job}}',
    // The counter starts again in a new pod, and etcd does not export its term.
    expr: firstOf(
      hasRisen('keelson_raft_term{$members}', cluster),
      when(`${leaderChanges} > ${leaderChanges} offset 1m`, 1),
    ),
  },
  {
    name: 'restart',
    color: 'blue',
    text: '{{name}}',
    expr: firstOf(copyLabel(podRestart, 'pod', 'name'), perMember(otherRestart)),
  },
  {
    name: 'member replaced',
    color: 'purple',
    text: '{{name}} has the new ID {{member_id}}',
    expr: `${info} unless on (${cluster}, name, member_id) ${before(info)} and on (${cluster}, name) ${before(info)}`,
  },
]
