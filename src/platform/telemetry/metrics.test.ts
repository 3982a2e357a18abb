import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { FakeSpan } from '../../../test/support/fakes/spans.ts'
import { Histogram } from './metric-cells.ts'
import { extensiveMetricTable, type MetricRow, metricTable } from './metric-table.ts'
import { createMetrics } from './metrics.ts'
import { metricsPage, metricsPagePath } from './metrics-page.ts'

const rows: MetricRow[] = [...Object.values(metricTable), ...Object.values(extensiveMetricTable)]

/** Parses rendered metrics into a map from `name{labels}` to value. */
function samples(page: string): Map<string, string> {
  const found = new Map<string, string>()
  for (const line of page.split('\n')) {
    if (line === '' || line.startsWith('#')) continue
    const space = line.lastIndexOf(' ')
    found.set(line.slice(0, space), line.slice(space + 1))
  }
  return found
}

test('every metric is exported with its type and help', async () => {
  const page = await createMetrics({ extensive: true, process: false }).render()
  for (const row of rows) {
    assert.ok(page.includes(`# HELP ${row.name} ${row.help}\n# TYPE ${row.name} ${row.kind}\n`), row.name)
  }
})

test('metrics without labels start at 0', async () => {
  const found = samples(await createMetrics({ process: false }).render())
  for (const row of Object.values(metricTable) as MetricRow[]) {
    if (row.labels.length > 0) continue
    const name = row.kind === 'histogram' ? `${row.name}_count` : row.name
    assert.equal(found.get(name), row === metricTable.compactRevision ? '-1' : '0', row.name)
  }
})

for (const row of rows) {
  test(`the definition of ${row.name} is valid`, () => {
    assert.match(row.help, /^[A-Z].{8,}\.$/)
    assert.match(row.name, /^(etcd|grpc|keelson)_[a-z0-9_]+$/)
    assert.equal(rows.filter(({ name }) => name === row.name).length, 1)
    assert.equal(row.buckets.length > 0, row.kind === 'histogram')
    assert.deepEqual(
      [...row.buckets].sort((a, b) => a - b),
      row.buckets,
    )
    if (row.kind === 'histogram' && row !== metricTable.leaseTtl) {
      assert.match(row.name, /_(seconds|milliseconds|entries)$/)
    }
    if (row.name.startsWith('keelson_')) {
      assert.match(
        row.name,
        row.kind === 'counter' ? /_total$/ : /_(seconds|bytes|ratio|count|index|entries|slots|term|open|enabled|info)$/,
      )
    }
  })
}

test('counters, gauges and histograms export their recorded values', async () => {
  const metrics = createMetrics({ process: false })
  metrics.proposalsFailed.value++
  metrics.leaseGranted.inc(2)
  metrics.keysTotal.value = 7
  metrics.walFsync.observe(0.001) // upper bounds are inclusive
  metrics.walFsync.observe(0.0011)
  metrics.walFsync.observe(100)
  const found = samples(await metrics.render())
  assert.equal(found.get('etcd_server_proposals_failed_total'), '1')
  assert.equal(found.get('etcd_debugging_lease_granted_total'), '2')
  assert.equal(found.get('etcd_debugging_mvcc_keys_total'), '7')
  const bucket = (le: string) => found.get(`etcd_disk_wal_fsync_duration_seconds_bucket{le="${le}"}`)
  assert.deepEqual(['0.001', '0.002', '8.192', '+Inf'].map(bucket), ['1', '2', '2', '3'])
  assert.equal(found.get('etcd_disk_wal_fsync_duration_seconds_count'), '3')
  assert.equal(found.get('etcd_disk_wal_fsync_duration_seconds_sum'), String(0.001 + 0.0011 + 100))
})

test('each observation lands in the bucket a linear search finds', () => {
  const histogram = new Histogram([1, 2, 4, 8])
  const values = [0, 1, 1.5, 2, 3, 4, 4.01, 8, 9]
  for (const value of values) histogram.observe(value)
  assert.deepEqual([...histogram.counts], [2, 2, 2, 2, 1])
  assert.equal(histogram.count, values.length)
})

test('OpenMetrics includes the latest exemplar of each bucket and the same series as the text format', async () => {
  const metrics = createMetrics({ extensive: true })
  const method = metrics.grpcMethod({ type: 'unary', service: 'a.B', method: 'C', eager: true })
  const before = await metrics.render()
  method.handled(0, 0.7)
  const spanOf = (digit: string) => new FakeSpan('wal.fsync', `00-${digit.repeat(32)}-${digit.repeat(16)}-01`)
  for (const [digit, seconds] of [
    ['a', 0.0031],
    ['b', 0.0032],
    ['c', 100],
  ] as const) {
    metrics.walFsync.observe(seconds)
    metrics.walFsync.addExemplar(seconds, spanOf(digit))
  }
  const open = await metrics.render('openMetrics')
  const text = await metrics.render()
  assert.ok(open.endsWith('\n# EOF\n'))
  const shown = [...open.matchAll(/^(\S+) \d+ # (\{.*\}) (\S+) \d+(?:\.\d+)?$/gm)].map((found) => found.slice(1))
  const ids = (digit: string) => `{trace_id="${digit.repeat(32)}",span_id="${digit.repeat(16)}"}`
  assert.deepEqual(shown, [
    ['etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"}', ids('b'), '0.0032'],
    ['etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}', ids('c'), '100'],
  ])
  assert.ok(!text.includes('trace_id'))
  for (const page of [open, text]) {
    for (const bound of ['1', '0.0001', '5e-05', '524288', '1.048576e+06'])
      assert.ok(page.includes(`le="${bound}"`), bound)
  }
  // Counters keep their names, with or without a `_total` suffix. The runtime's labelled series come and go between two pages.
  const series = (page: string) =>
    [...samples(page.replaceAll(/ # .*$/gm, '')).keys()].filter((name) => !/^nodejs_(gc|active)_\w+\{/.test(name))
  assert.deepEqual(series(open), series(text))
  assert.deepEqual(series(text), series(before))
})

test('label values create removable series, and quotes in them are escaped', async () => {
  const metrics = createMetrics({ process: false })
  const cell = metrics.clientRequests.with('unary', '3.7')
  cell.value++
  metrics.clientRequests.with('unary', '3.7').value++
  metrics.clientRequests.with('stream', 'a"b').value++
  const found = samples(await metrics.render())
  assert.equal(cell.value, 2)
  assert.equal(found.get('etcd_server_client_requests_total{client_api_version="3.7",type="unary"}'), '2')
  assert.equal(found.get(String.raw`etcd_server_client_requests_total{client_api_version="a\"b",type="stream"}`), '1')
})

test('connected metrics are read when scraped', async () => {
  const metrics = createMetrics({ process: false })
  let leader = 0
  metrics.connect({ hasLeader: () => leader, putTotal: () => 41 + leader })
  leader = 1
  const found = samples(await metrics.render())
  assert.equal(found.get('etcd_server_has_leader'), '1')
  assert.equal(found.get('etcd_mvcc_put_total'), '42')
})

test('the series of an eager RPC start at 0 for each code, and others appear with the first call', async () => {
  const metrics = createMetrics({ process: false, extensive: true })
  metrics.grpcMethod({ type: 'unary', service: 'etcdserverpb.KV', method: 'Range', eager: true })
  const lock = metrics.grpcMethod({ type: 'unary', service: 'v3lockpb.Lock', method: 'Lock', eager: false })
  const series = (code: string, service = 'etcdserverpb.KV', method = 'Range') =>
    `grpc_server_handled_total{grpc_code="${code}",grpc_method="${method}",grpc_service="${service}",grpc_type="unary"}`
  const before = samples(await metrics.render())
  assert.equal([...before.keys()].filter((key) => key.startsWith('grpc_server_handled_total')).length, 17)
  assert.equal(before.get(series('OK')), '0')
  lock.start()
  lock.received()
  lock.handled(1, 0.3)
  lock.handled(99, 0.3)
  const after = samples(await metrics.render())
  assert.equal(after.get(series('Canceled', 'v3lockpb.Lock', 'Lock')), '1')
  assert.equal(after.get(series('Unknown', 'v3lockpb.Lock', 'Lock')), '1')
  const handling = 'grpc_server_handling_seconds_bucket{'
  const labels = 'grpc_method="Lock",grpc_service="v3lockpb.Lock",grpc_type="unary",le="0.5"}'
  assert.equal(after.get(handling + labels), '2')
})

test('process metrics are exported', async () => {
  const found = samples(await createMetrics().render())
  for (const name of ['process_resident_memory_bytes', 'process_cpu_seconds_total', 'process_start_time_seconds']) {
    assert.ok(Number(found.get(name)) > 0, name)
  }
})

test('a second set of metrics starts no further garbage collection observer', async (t) => {
  createMetrics()
  const observe = t.mock.method(PerformanceObserver.prototype, 'observe')
  assert.match(await createMetrics().render(), /nodejs_gc_duration_seconds/)
  assert.equal(observe.mock.callCount(), 0)
})

test('descriptor and virtual memory metrics are exported', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async () => {
  const found = samples(await createMetrics().render())
  for (const name of [
    'process_open_fds',
    'process_max_fds',
    'process_virtual_memory_bytes',
    'os_fd_used',
    'os_fd_limit',
  ]) {
    assert.ok(Number(found.get(name)) > 0, name)
  }
})

test('docs/reference/metrics.md is up to date (npm run generate -- docs)', () => {
  assert.equal(readFileSync(metricsPagePath, 'utf8'), metricsPage())
})

test('a long page lets other work run, and shows the values from the start of the scrape', async (t) => {
  const metrics = createMetrics({ process: false })
  const fill = (value: number) => {
    metrics.quotaUsedBytes.clear()
    for (let i = 0; i < 100; i++) metrics.quotaUsedBytes.with(`/${i}`).value = value
    metrics.walFsync.observe(0.001)
  }
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs++)
  fill(1)
  let turns = 0
  let timer = setImmediate(function refill() {
    turns++
    fill(2)
    timer = setImmediate(refill)
  })
  const page = await metrics.render().finally(() => clearImmediate(timer))
  assert.ok(turns >= 100, `${turns} turns`)
  assert.deepEqual(page.match(/(?<=^keelson_quota_used_bytes\{.*\} ).*/gm), Array(100).fill('1'))
  assert.equal(samples(page).get('etcd_disk_wal_fsync_duration_seconds_count'), '1')
})

test("line breaks, backslashes and special values follow the format's rules", async () => {
  const metrics = createMetrics({ process: false })
  const values = { 'a\nb': Number.POSITIVE_INFINITY, 'a\\nb': Number.NEGATIVE_INFINITY, '': Number.NaN }
  for (const [label, value] of Object.entries(values)) metrics.quotaUsedBytes.with(label).value = value
  assert.deepEqual((await metrics.render()).match(/(?<=^keelson_quota_used_bytes).*/gm), [
    String.raw`{prefix="a\nb"} +Inf`,
    String.raw`{prefix="a\\nb"} -Inf`,
    '{prefix=""} NaN',
  ])
})

test('OpenMetrics names a counter without its suffix, and has no empty line', async () => {
  const page = await createMetrics().render('openMetrics')
  assert.match(page, /^# TYPE etcd_mvcc_put counter\netcd_mvcc_put_total 0$/m)
  assert.match(page, /^# TYPE process_cpu_seconds counter\nprocess_cpu_seconds_total \d/m)
  assert.match(page, /^# TYPE etcd_server_health_success unknown$/m)
  assert.ok(!page.includes('\n\n'))
})
