/**
 * Every metric that the rules and the dashboard query must exist: on a running cluster, as a recording rule, or in the
 * controller or the archiver.
 */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { dashboardPath, dashboardText } from '../../scripts/grafana/write-dashboard.ts'
import { archiveMetricTable } from '../../src/platform/telemetry/archive-table.ts'
import { controllerMetricTable } from '../../src/platform/telemetry/controller-table.ts'
import { createMetricSet } from '../../src/platform/telemetry/metrics.ts'
import { startCluster } from '../support/cluster.ts'
import { scrape, smallSession } from '../support/metrics-session.ts'
import { allPanels, dashboard, metricsIn, queries, recordedNames } from '../support/monitoring.ts'

/** Metric names on a page, including those that have a type but no sample yet. */
function namesOn(page: string): Set<string> {
  const names = new Set<string>()
  for (const line of page.split('\n')) {
    const typed = /^# TYPE (\S+) (\S+)$/.exec(line)
    if (typed !== null) {
      const [, name = '', type] = typed
      names.add(name)
      if (type === 'histogram') for (const end of ['_bucket', '_sum', '_count']) names.add(name + end)
    } else if (line !== '' && !line.startsWith('#')) {
      names.add(line.replace(/[{ ].*/, ''))
    }
  }
  return names
}

test('metric names are extracted from queries, but labels and keywords are not', () => {
  const query =
    'sum by (grpc_method, le) (rate(grpc_server_handled_total{grpc_code="etcd_no"}[5m])) / on (job) a:etcd_x:rate5m > time()'
  assert.deepEqual(metricsIn(query), ['grpc_server_handled_total', 'a:etcd_x:rate5m'])
})

test('every metric that a rule or panel queries exists on a running cluster', async () => {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  await smallSession(leader.client, leader.endpoint)
  const pages = await Promise.all(cluster.members.map(({ endpoint }) => scrape(endpoint)))
  const there = new Set([...pages.flatMap((page) => [...namesOn(page)]), ...recordedNames()])
  for (const name of namesOn(await createMetricSet({ ...controllerMetricTable, ...archiveMetricTable }).render()))
    there.add(name)
  const asked = queries().flatMap(({ by, expr }) => metricsIn(expr).map((name) => ({ by, name })))
  assert.ok(asked.length > 120, 'queries are found')
  assert.deepEqual(
    asked.filter(({ name }) => !there.has(name)),
    [],
  )
})

test('deploy/grafana/keelson.json is up to date (npm run generate -- docs)', () => {
  assert.equal(readFileSync(dashboardPath, 'utf8'), dashboardText())
})

test('dashboard panels do not overlap and use only known types', () => {
  const { panels } = dashboard() as unknown as {
    panels: readonly {
      id: number
      title: string
      type: string
      gridPos: { x: number; y: number; w: number; h: number }
    }[]
  }
  assert.equal(new Set(allPanels().map(({ id }) => id)).size, allPanels().length)
  for (const { type, title } of allPanels()) {
    assert.ok(['row', 'stat', 'table', 'timeseries', 'state-timeline'].includes(type), `${title}: ${type}`)
  }
  for (const a of panels) {
    assert.ok(a.gridPos.x + a.gridPos.w <= 24, a.title)
    for (const b of panels) {
      if (a.id >= b.id) continue
      const apart =
        a.gridPos.x + a.gridPos.w <= b.gridPos.x ||
        b.gridPos.x + b.gridPos.w <= a.gridPos.x ||
        a.gridPos.y + a.gridPos.h <= b.gridPos.y ||
        b.gridPos.y + b.gridPos.h <= a.gridPos.y
      assert.ok(apart, `${a.title} lies on ${b.title}`)
    }
  }
})
