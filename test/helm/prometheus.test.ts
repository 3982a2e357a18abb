/** `metrics.prometheus`, and what the notes say about it. `test/k8s/monitoring` runs the result under the real Operator. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { fullFormOnly } from '../support/full-form.ts'
import {
  at,
  chartFolder,
  type Manifest,
  parseManifests,
  noHelm as skip,
  template,
  valuesFiles,
} from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { notesRenderer } from './notes.ts'

const apiVersions = ['monitoring.coreos.com/v1']
const defaults = valuesFiles().get('default') ?? ''
const production = join(chartFolder, 'examples/production.yaml')
const stack = 'metrics.prometheus.namespace=watch,metrics.prometheus.release=stack'
const namespacePeer = (name: string) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
})
const isSelectable = ({ apiVersion }: Manifest) => apiVersions.includes(apiVersion)

async function render(values: string, ...settings: readonly string[]): Promise<readonly Manifest[]> {
  return parseManifests(await template(values, { set: settings.join(), apiVersions }))
}

/** The ports that the policies open to this peer, once for each mention of the peer. */
function portsOpenTo(peer: object, manifests: readonly Manifest[]): string[] {
  return manifests
    .filter(({ kind }) => kind === 'NetworkPolicy')
    .flatMap((policy) => at<{ from: object[]; ports: { port: string }[] }[]>(policy, 'spec', 'ingress'))
    .flatMap(({ from, ports }) => from.filter((each) => isDeepStrictEqual(each, peer)).flatMap(() => ports))
    .map(({ port }) => port)
}

test('a namespace and a release name give monitors, alerts, the dashboard and only the metrics ports', {
  skip,
}, async () => {
  for (const values of [defaults, production]) {
    const manifests = await render(values, stack, 'backup.archive.enabled=true')
    assert.deepEqual(
      manifests.filter(isSelectable).map(({ kind, metadata }) => `${kind} ${metadata.labels?.['release']}`),
      ['PrometheusRule stack', 'ServiceMonitor stack', 'ServiceMonitor stack', 'ServiceMonitor stack'],
    )
    assert.ok(manifests.some(({ metadata }) => metadata.labels?.['grafana_dashboard'] === '1'))
    assert.deepEqual(portsOpenTo(namespacePeer('watch'), manifests), ['metrics', 'http'])
  }
})

test('a dashboard UID changes only the UID, the title and the file name', { skip: fullFormOnly || skip }, async () => {
  const filesOf = async (...settings: readonly string[]) => {
    const found = (await render(defaults, stack, ...settings)).find(
      ({ metadata }) => metadata.name === 'keelson-dashboards',
    )
    return Object.entries(at<Record<string, string>>(found, 'data')).map(([name, text]) => [name, JSON.parse(text)])
  }
  const [[name, dashboard] = []] = await filesOf()
  assert.deepEqual([name, dashboard.uid], ['keelson.json', 'keelson'])
  assert.deepEqual(await filesOf('metrics.dashboard.uid=2'), [
    ['2.json', { ...dashboard, uid: '2', title: 'Keelson (2)' }],
  ])
  await assert.rejects(filesOf('metrics.dashboard.uid=a/b'), /uid is "a\/b".*up to 40 letters/)
})

test('existing peers and labels stay, and no other object changes', { skip: fullFormOnly || skip }, async () => {
  const own =
    'metrics.serviceMonitor.labels.team=a,metrics.prometheusRule.labels.release=other,commonLabels.release=mine'
  const [before, after] = await Promise.all([render(production, own), render(production, own, stack)])
  assert.deepEqual(portsOpenTo(namespacePeer('monitoring'), after), ['metrics', 'http'])
  assert.deepEqual(
    after.filter(isSelectable).map(({ metadata: { labels } }) => `${labels?.['release']} ${labels?.['team']}`),
    ['other undefined', 'stack a', 'stack a'],
  )
  const isOther = (manifest: Manifest) => !isSelectable(manifest) && manifest.kind !== 'NetworkPolicy'
  assert.deepEqual(after.filter(isOther), before.filter(isOther))
  const repeated = await render(production, 'metrics.prometheus.namespace=monitoring')
  assert.deepEqual(portsOpenTo(namespacePeer('monitoring'), repeated), ['metrics', 'http'])
})

test('names may be numbers or missing, and an impossible name is rejected', {
  skip: fullFormOnly || skip,
}, async () => {
  const manifests = await render(defaults, 'metrics.prometheus.namespace=2027,metrics.prometheus.release=12345678')
  assert.deepEqual(portsOpenTo(namespacePeer('2027'), manifests), ['metrics', 'http'])
  assert.equal(manifests.find(isSelectable)?.metadata.labels?.['release'], '12345678')
  assert.deepEqual(await render(production, 'metrics.prometheus=null'), await render(production, 'metrics.auto=false'))
  await assert.rejects(
    render(defaults, 'metrics.prometheus.namespace=NAMESPACE'),
    /namespace is "NAMESPACE".*kubectl get/,
  )
  await assert.rejects(render(defaults, 'metrics.prometheus.release=a/b'), /release is "a\/b".*helm list/)
  await assert.rejects(render(defaults, 'metrics.prometheus.name=stack'), /name.* not allowed/)
})

test('the notes name what the monitoring still lacks', { skip: fullFormOnly || skip }, async (t) => {
  const notesOf = notesRenderer(testDirectory(t))
  const warnings = {
    label: /^- .*ignores the alert rules and the ServiceMonitors .*--set metrics\.prometheus\.release=/m,
    otherLabel: /^- .*ignores the ServiceMonitors, because metrics\.serviceMonitor\.labels\.release is old/m,
    policy: /^- the NetworkPolicy blocks Prometheus.*--set metrics\.prometheus\.namespace=/m,
    operator: /^- the cluster has no Prometheus Operator/m,
    disabled: /^- the release lacks the alert rules, because metrics\.prometheusRule\.enabled is false/m,
    etcd: /^- .*etcd alerts select the job keelson\/\w+\/my-etcd.*--set metrics\.jobName=keelson\/\w+\/my-kv$/m,
    everything: /^- no Prometheus is connected/m,
  }
  const rows = [
    { set: stack, want: [] },
    { set: stack, values: production, want: [] },
    { set: 'metrics.auto=false', want: ['everything'] },
    { set: 'metrics.auto=false', values: production, want: ['label'] },
    { set: 'metrics.auto=true', want: ['label', 'policy'] },
    { set: 'metrics.auto=true,commonLabels.release=stack,networkPolicy.enabled=false', want: [] },
    { set: 'metrics.prometheus.namespace=watch', want: ['label'] },
    { set: 'metrics.prometheus.release=stack', want: ['policy'] },
    { set: `${stack},metrics.serviceMonitor.labels.release=old`, want: ['otherLabel'] },
    { set: `${stack},metrics.prometheusRule.enabled=false`, want: ['disabled'] },
    { set: `${stack},fullnameOverride=my-etcd`, want: ['etcd'] },
    { set: `${stack},fullnameOverride=my-etcd,metrics.jobName=store`, want: [] },
    { set: stack, apiVersions: [], want: ['operator'] },
  ]
  for (const { set, want, ...options } of rows) {
    const notes = await notesOf(set, { apiVersions, ...options })
    const found = Object.entries(warnings).flatMap(([name, pattern]) => (pattern.test(notes) ? [name] : []))
    assert.deepEqual(found, want, `${set}\n${notes}`)
  }
})
