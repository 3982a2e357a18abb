/** What the dashboard shows in each state of a cluster. promtool evaluates the queries. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { goToolEnv } from '../support/go-environment.ts'
import { dashboard, findPanel, openDashboard, queries } from '../support/monitoring.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const promtool = process.env['PROMTOOL'] ?? 'promtool'
const skip = spawnSync(promtool, ['--version']).error === undefined ? false : 'promtool is not on the PATH'
const expand = await openDashboard((_, label) => (label === 'job' ? ['store'] : ['.+']))

/** Maps each series to its values, one per minute. The queries are evaluated at the tenth minute. */
type Series = Readonly<Record<string, number | string>>
/** Each query with its expected value, or undefined for no data. */
type Check = readonly [expr: string, value: number | undefined]

function evaluate(t: TestContext, cases: readonly { name: string; series: Series; checks: readonly Check[] }[]): void {
  const tests = cases.map(({ name, series, checks }) => ({
    name,
    interval: '1m',
    input_series: Object.entries(series).map(([series, values]) => ({
      series,
      values: typeof values === 'number' ? `${values}+0x10` : values,
    })),
    promql_expr_test: checks.map(([expr, value]) => ({
      expr: `sum(${expand(expr)})`,
      eval_time: '10m',
      exp_samples: value === undefined ? [] : [{ labels: '{}', value }],
    })),
  }))
  const file = join(testDirectory(t), 'tests.json')
  writeFileSync(file, JSON.stringify({ tests }))
  const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', file], { env: goToolEnv, encoding: 'utf8' })
  assert.equal(status, 0, `${stdout}${stderr}`)
}

const places = {
  pods: (index: number) => `namespace="a",job="store",pod="m${index}",instance="10.0.0.${index}",zone="z${index}"`,
  hosts: (index: number) => `job="store",instance="10.0.0.${index}"`,
}
type Role = 'leader' | 'follower' | 'learner' | 'leaderless' | 'stalled' | 'down' | 'pending'

function members(labelsOf: (index: number) => string, ...roles: readonly Role[]): Series {
  const series: Record<string, number> = {}
  for (const [index, role] of roles.entries()) {
    const labels = labelsOf(index)
    if (role !== 'pending') series[`up{${labels}}`] = Number(role !== 'down')
    if (role === 'pending' || role === 'down') continue
    series[`etcd_server_has_leader{${labels}}`] = Number(role !== 'leaderless')
    series[`etcd_server_is_leader{${labels}}`] = Number(role === 'leader')
    series[`etcd_server_is_learner{${labels}}`] = Number(role === 'learner')
    series[`keelson_member_condition_info{${labels},condition="${role === 'stalled' ? role : 'healthy'}"}`] = 1
    for (const peer of roles.keys()) series[`etcd_network_known_peers{${labels},Remote="${peer}"}`] = 1
  }
  return series
}

/** Expects the panel to show this text, and checks the text's color. */
function shows(title: string, text: string | undefined, color: string | undefined): Check {
  const { targets = [], fieldConfig } = findPanel(title)
  const mappings = Object.entries(fieldConfig?.defaults.mappings?.[0]?.options ?? {})
  const [value, mapping] = mappings.find(([, each]) => each.text === text) ?? []
  assert.equal(mapping?.color, color, `${title}: ${text}`)
  return [targets[0]?.expr ?? '', value === undefined ? undefined : Number(value)]
}

test('the overview tells whether a cluster serves and can lose a member', { skip }, (t) => {
  const rows: readonly (readonly [roles: readonly Role[], serving?: string, margin?: string, alarm?: string])[] = [
    [['leader', 'follower', 'follower'], 'Yes', 'Yes, 1'],
    [['leader', 'follower', 'follower', 'follower', 'follower'], 'Yes', 'Yes, 2'],
    [['leader'], 'Yes', 'No'],
    [['leader', 'follower', 'down'], 'Yes', 'No'],
    [['leader', 'follower', 'pending'], 'Yes', 'No'],
    [['leader', 'follower', 'stalled'], 'Yes', 'No'],
    [['leader', 'follower', 'follower', 'learner'], 'Yes', 'Yes, 1'],
    [['leader', 'follower', 'down', 'learner'], 'Yes', 'No'],
    [['leaderless', 'down', 'down', 'learner'], 'No', 'No quorum'],
    [['leader', 'follower', 'follower'], 'Read-only', 'Yes, 1', 'NOSPACE'],
    [['leaderless', 'down', 'down'], 'No', 'No quorum', 'NOSPACE'],
    [['leader', 'follower', 'follower'], 'Corrupt', 'Yes, 1', 'CORRUPT'],
    [['down', 'down', 'down'], 'No response'],
    [[]],
  ]
  const verdict = (title: string, text?: string) =>
    shows(title, text, text && (text.startsWith('Yes') ? 'green' : 'red'))
  const cases = Object.entries(places).flatMap(([place, labelsOf]) =>
    rows.map(([roles, serving, margin, alarm]) => ({
      name: `${place}: ${roles} ${alarm ?? ''}`,
      series: {
        ...members(labelsOf, ...roles),
        ...(alarm && { [`etcd_debugging_server_alarms{${labelsOf(0)},alarm_type="${alarm}"}`]: 1 }),
      },
      checks: [verdict('Serving', serving), verdict('Can lose a member', margin)],
    })),
  )
  evaluate(t, cases)
})

test('the age of the last backup has exactly one color, which follows the schedule', { skip }, (t) => {
  const { targets = [] } = findPanel('Last backup')
  const backups = (last: number, failing: number, interval?: number): Series =>
    Object.fromEntries(
      Object.entries({
        last_success_timestamp_seconds: last,
        enabled_timestamp_seconds: 1,
        failing,
        interval_seconds: interval,
      })
        .filter((entry): entry is [string, number] => entry[1] !== undefined)
        .map(([name, value]) => [`keelson_controller_backup_${name}{job="store-controller",cronjob="b"}`, value]),
    )
  const archive = (lag: number): Series => ({ 'keelson_archive_lag_seconds{job="store-archive"}': lag })
  const rows: readonly (readonly [name: string, series: Series, color?: 'green' | 'red' | 'gray', age?: number])[] = [
    ['recent', backups(500, 0, 100), 'green', 100],
    ['overdue', backups(300, 0, 100), 'red', 300],
    ['failed', backups(500, 1, 100), 'red', 100],
    ['suspended', backups(500, 0), 'gray', 100],
    ['not yet due', backups(0, 0, 1000), 'gray', -1],
    ['never succeeded', backups(0, 0, 100), 'red', -1],
    ['only an archive', { ...members(places.hosts, 'leader'), ...archive(2) }, 'green', 2],
    ['an archive that lags', archive(500), 'red', 500],
    ['an archive does not hide a failure', { ...archive(2), ...backups(500, 1, 100) }, 'red', 100],
    ['no backups', members(places.hosts, 'leader'), 'gray', -2],
  ]
  const colors = ['green', 'red', 'gray']
  const cases = rows.map(([name, series, color, age]) => ({
    name,
    series,
    checks: targets.map(({ expr }, index): Check => [expr, colors[index] === color ? age : undefined]),
  }))
  evaluate(t, cases)
})

test('a short-lived certificate is green until its renewal is overdue', { skip }, (t) => {
  const [green = '', due = ''] = findPanel('Earliest certificate expiry').targets?.map(({ expr }) => expr) ?? []
  const certificate = (file: string, left: number, lifetime?: number): Series => {
    const name = (limit: string) => `keelson_tls_certificate_not_${limit}_seconds{${places.pods(0)},file="${file}"}`
    return { [name('after')]: 600 + left, ...(lifetime && { [name('before')]: 600 + left - lifetime }) }
  }
  const hour = 3600
  const day = 86_400
  const rows: readonly (readonly [name: string, series: Series, green: number | undefined, due?: number])[] = [
    ['about to be renewed', certificate('a', 8 * hour, day), 8 * hour],
    ['overdue', certificate('a', 3 * hour, day), undefined, 3 * hour],
    ['expired', certificate('a', -60, day), undefined, -60],
    ['long-lived', certificate('a', 8 * day, 90 * day), 8 * day],
    [
      'another is overdue',
      { ...certificate('a', day, day), ...certificate('b', 6 * day, 90 * day) },
      undefined,
      6 * day,
    ],
    ['a member of release 0.8', certificate('a', day), undefined, day],
  ]
  const cases = rows.map(([name, series, ...values]) => ({
    name,
    series,
    checks: [green, due].map((expr, index): Check => [expr, values[index]]),
  }))
  evaluate(t, cases)
})

test('no alert counts as good only if the rules are loaded', { skip }, (t) => {
  const expr = findPanel('Alerts firing').targets?.[0]?.expr ?? ''
  const loaded = { [`instance:keelson_event_loop_active:ratio_rate5m{${places.pods(0)}}`]: 1 }
  const alert = (job: string, state: string) => ({
    [`ALERTS{job="${job}",alertname="KeelsonX",alertstate="${state}"}`]: 1,
  })
  evaluate(t, [
    { name: 'no rules', series: {}, checks: [[expr, undefined]] },
    {
      name: 'quiet',
      series: { ...loaded, ...alert('other', 'firing'), ...alert('store', 'pending') },
      checks: [[expr, 0]],
    },
    { name: 'firing', series: { ...loaded, ...alert('store-controller', 'firing') }, checks: [[expr, 1]] },
  ])
})

test('a member keeps its name and one series at a new address, and its replacement is marked', { skip }, (t) => {
  const memory = findPanel('Memory').targets?.[0]?.expr ?? ''
  const mark = (name: string) => dashboard().annotations.list.find((each) => each.name === name)?.expr ?? ''
  const overTime = (expr: string) => `count_over_time((${expr})[9m:1m])`
  const named = (expr: string) => `(${expr}) and on (name) label_replace(vector(1), "name", "m0", "", "")`
  const process = (labels: string, id: string, startTime: number, valuesOf: (value: number) => string): Series => ({
    [`keelson_member_info{${labels},name="m0",member_id="${id}"}`]: valuesOf(1),
    [`process_resident_memory_bytes{${labels}}`]: valuesOf(1),
    [`process_start_time_seconds{${labels}}`]: valuesOf(startTime),
  })
  const early = (value: number) => `${value}+0x3 stale`
  const late = (value: number) => `_x6 ${value}+0x4`
  const pod = places.pods(0)
  const newPod = pod.replace('10.0.0.0', '10.0.0.9').replace('z0', 'z9')
  const host = places.hosts(0)
  const rows = [
    ['a new pod', { ...process(pod, 'a', 1, early), ...process(newPod, 'a', 350, late) }, 1, undefined],
    ['a new member', { ...process(pod, 'a', 1, early), ...process(newPod, 'b', 350, late) }, 1, 1],
    ['a first start', process(pod, 'a', 350, late), undefined, undefined],
    [
      'a host',
      { ...process(host, 'a', 1, () => '1+0x10'), [`process_start_time_seconds{${host}}`]: '1+0x5 350+0x4' },
      1,
      undefined,
    ],
  ] as const
  const cases = rows.map(([name, series, restarts, replacements]) => ({
    name,
    series,
    checks: [
      [`count(${named(overTime(memory))})`, 1],
      [named(overTime(mark('restart'))), restarts],
      [named(overTime(mark('member replaced'))), replacements],
    ] as const,
  }))
  evaluate(t, cases)
})

test('every query is valid, and without data no figure has a value or a color', { skip }, (t) => {
  const checks = queries().flatMap(({ by, expr }): Check[] => (by.startsWith('rule ') ? [] : [[expr, undefined]]))
  evaluate(t, [{ name: 'no series', series: {}, checks }])
  for (const { type, title, fieldConfig } of dashboard().panels) {
    if (type === 'stat') assert.match(fieldConfig?.defaults.thresholds?.steps[0]?.color ?? '', /^#6b7280$/, title)
  }
})
