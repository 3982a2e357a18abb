/** How the chart adapts the alert rules to a release. `test/k8s/monitoring/chart-alerts.test.ts` evaluates the result. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fullFormOnly } from '../support/full-form.ts'
import { at, parseManifests, noHelm as skip, template, valuesFiles } from '../support/kubernetes/chart.ts'
import { metricsIn, type Rule, type RuleGroup, rules } from '../support/monitoring.ts'

async function render(...settings: readonly string[]): Promise<Rule[]> {
  const options = { set: ['metrics.auto=true', ...settings].join(), apiVersions: ['monitoring.coreos.com/v1'] }
  const manifests = parseManifests(await template(valuesFiles().get('default') ?? '', options))
  const resource = manifests.find(({ kind }) => kind === 'PrometheusRule')
  return at<RuleGroup[]>(resource, 'spec', 'groups').flatMap((group) => group.rules)
}

test('every series in a rule is selected by the exact job of its component', { skip }, async () => {
  const rendered = await render('backup.archive.enabled=true', 'fullnameOverride=store')
  assert.equal(rendered.length, rules().length)
  for (const { expr } of rendered) {
    assert.doesNotMatch(expr, /job[=!]~/)
    for (const name of metricsIn(expr)) {
      const suffix = /^keelson(_controller|_archive)_/.exec(name)?.[1]?.replace('_', '-') ?? ''
      assert.doesNotMatch(expr, new RegExp(`\\b${name}\\b(?!\\{job="keelson/keelson/store${suffix}")`))
    }
  }
  const backup = rendered.find(({ alert }) => alert === 'KeelsonBackupStale')
  assert.match(backup?.expr ?? '', /\{namespace="keelson", cronjob="store-backup"\}/)
})

test('only an enabled component raises an alert by its absence', { skip }, async () => {
  const onAbsence = async (settings: string) =>
    (await render(settings)).filter(({ expr }) => expr.includes('absent(')).map(({ alert }) => alert)
  assert.deepEqual(await onAbsence('backup.archive.enabled=true'), ['KeelsonArchiveBehind', 'KeelsonControllerDown'])
  assert.deepEqual(await onAbsence('controller.enabled=false,tls.peer.mode=off'), [])
})

test('the rules are unchanged if the user chooses the job names', { skip: fullFormOnly || skip }, async () => {
  for (const setting of ['enabled=false', 'relabelings[0].targetLabel=job'])
    assert.deepEqual(await render(`metrics.serviceMonitor.${setting}`), rules(), setting)
})

test('metrics.jobName names the jobs of the monitors and of the rules', { skip: fullFormOnly || skip }, async () => {
  const set = 'metrics.auto=true,backup.archive.enabled=true,metrics.jobName=2027'
  const text = await template(valuesFiles().get('default') ?? '', { set, apiVersions: ['monitoring.coreos.com/v1'] })
  const jobs = ['2027', '2027-archive', '2027-controller']
  const monitors = parseManifests(text).filter(({ kind }) => kind === 'ServiceMonitor')
  const named = monitors.map((each) => at<{ relabelings: { replacement: string }[] }[]>(each, 'spec', 'endpoints')[0])
  assert.deepEqual(named.map((endpoint) => endpoint?.relabelings[0]?.replacement).sort(), jobs)
  for (const monitor of ['enabled=true', 'enabled=false']) {
    const rendered = await render(set, `metrics.serviceMonitor.${monitor}`)
    const selected = rendered.flatMap(({ expr }) => expr.match(/(?<=\bjob[=!]~?")[^"]+/g) ?? [])
    assert.deepEqual([...new Set(selected)].sort(), jobs)
  }
  for (const name of ['a b', 'a-controller'])
    await assert.rejects(render(`metrics.jobName=${name}`), /metrics.jobName is "a/)
})

test("the rules ignore the relabelings' labels of a pod or a node, and keep those of the release", {
  skip,
}, async () => {
  const steps = [
    { 'sourceLabels[0]': '__meta_kubernetes_pod_node_name', targetLabel: 'machine' },
    { 'sourceLabels[0]': 'machine', targetLabel: 'row' },
    { 'sourceLabels[0]': '__meta_kubernetes_pod_label_team', targetLabel: 'team' },
    { replacement: 'production', targetLabel: 'env' },
    { action: 'labelmap', regex: '__meta_kubernetes_pod_label_keelson_(.+)' },
  ]
  const settings = steps.flatMap((step, index) =>
    Object.entries(step).map(([key, value]) => `metrics.serviceMonitor.relabelings[${index}].${key}=${value}`),
  )
  const lists = (await render(...settings)).flatMap(({ expr }) => expr.match(/nodename.*?node_name/g) ?? [])
  assert.deepEqual([...new Set(lists)], ['nodename, machine, row, role, node_name'])
})

test('runbookBaseUrl makes every runbook URL absolute, and may be missing from reused values', { skip }, async () => {
  const urls = async (base: string) => {
    const rendered = await render(`metrics.prometheusRule.runbookBaseUrl=${base}`)
    return rendered.flatMap(({ annotations }) => annotations?.['runbook_url'] ?? [])
  }
  const expected = (await urls('null')).map((path) => `https://git.example/main/${path}`)
  assert.equal(expected[0], 'https://git.example/main/docs/runbooks.md#member-down')
  assert.deepEqual(await urls('https://git.example/main/'), expected)
  await assert.rejects(urls('git.example'), /runbookBaseUrl.*pattern/s)
})

test('runbookBaseUrl also makes the links in the remedies absolute', { skip }, async () => {
  const listLinks = (all: readonly Rule[]) =>
    all.flatMap(({ annotations }) => annotations?.['remedy']?.match(/\S*docs\/\S+/g) ?? [])
  const expected = listLinks(rules()).map((path) => `https://git.example/main/${path}`)
  assert.ok(expected.length > 20)
  const base = 'metrics.prometheusRule.runbookBaseUrl=https://git.example/main/'
  assert.deepEqual(listLinks(await render('backup.archive.enabled=true', base)), expected)
})
