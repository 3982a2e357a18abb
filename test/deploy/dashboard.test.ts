/** Which programs the dashboard shows in a shared Prometheus. `test/k8s/monitoring` runs its queries on a real one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { metricsIn, openDashboard, queries } from '../support/monitoring.ts'

interface Target {
  readonly metrics: RegExp
  readonly labels: Readonly<Record<string, string>>
}

const keelson = /^(?!keelson_controller_)/
const etcd = /^(etcd|grpc|process)_/
const other = /^(grpc|process|nodejs)_/
const targets: Readonly<Record<string, Target>> = {
  member: { metrics: keelson, labels: { namespace: 'a', job: 'keelson/a/store', instance: 'a:2381' } },
  controller: {
    metrics: /^(keelson_controller|process|nodejs)_/,
    labels: { namespace: 'a', job: 'keelson/a/store-controller', instance: 'b:8080' },
  },
  'member on a host': { metrics: keelson, labels: { job: 'shared', instance: 'c:2379' } },
  'etcd in the same job': { metrics: etcd, labels: { job: 'shared', instance: 'd:2379' } },
  'shop in the same job': { metrics: other, labels: { job: 'shared', instance: 'e:9000' } },
  etcd: { metrics: etcd, labels: { namespace: 'kube-system', job: 'kube-etcd', instance: 'f:2381' } },
  kubelet: { metrics: other, labels: { namespace: 'kube-system', job: 'kubelet', instance: 'f:10250' } },
}

function selects(selector: string, { metrics, labels }: Target): boolean {
  const matchers = [...selector.matchAll(/\b(namespace|job|instance)=~"([^"]*)"/g)]
  const names = /__name__=~"([^"]*)"/.exec(selector)?.[1]?.split('|') ?? metricsIn(selector)
  return (
    names.some((name) => metrics.test(name)) &&
    matchers.every(([, label = '', pattern]) => new RegExp(`^(?:${pattern})$`).test(labels[label] ?? ''))
  )
}

/** The targets whose series appear in any panel or annotation. */
async function shown(scraped: typeof targets, chosen = {}): Promise<string[]> {
  const labelValues = (selector: string, label: string) =>
    Object.values(scraped).flatMap((target) => (selects(selector, target) ? (target.labels[label] ?? []) : []))
  const expand = await openDashboard(labelValues, chosen)
  const selectors = queries()
    .filter(({ by }) => !by.startsWith('rule '))
    .flatMap(({ expr }) => expand(expr).match(/\b(etcd|grpc|keelson|process|nodejs)_\w+(\{[^}]*\}|(?=[[)]|$))/g) ?? [])
    .filter((selector) => !/^grpc_(code|method|service|type)$/.test(selector))
  return Object.entries(scraped).flatMap(([name, target]) =>
    selectors.some((each) => selects(each, target)) ? name : [],
  )
}

test('the dashboard opens with only Keelson, even in a job that it shares', async () => {
  assert.deepEqual(await shown(targets), ['member', 'controller', 'member on a host'])
})

test('the dashboard is empty if no member is scraped', async () => {
  const others = Object.entries(targets).filter(([, { metrics }]) => metrics !== keelson)
  assert.deepEqual(await shown(Object.fromEntries(others)), [])
})

test('a user can add etcd, or choose only an etcd', async () => {
  const all = ['member', 'controller', 'member on a host', 'etcd in the same job', 'etcd']
  assert.deepEqual(await shown(targets, { etcd: 'yes' }), all)
  assert.deepEqual(await shown(targets, { etcd: 'yes', cluster: 'kube-etcd' }), ['etcd'])
})
