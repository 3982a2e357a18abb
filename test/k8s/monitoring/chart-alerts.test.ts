/**
 * The alerts and the dashboard, on the series that two releases export. The faults hit the release `keelson`, except
 * for those of the archiver, which belongs to `keelson-b`. Each test continues from the state of the previous one.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { chartFolder } from '../../support/kubernetes/chart.ts'
import { allPanels, findPanel, metricsIn, openDashboard, type Rule, rules } from '../../support/monitoring.ts'
import { skipWithoutAddons as skip } from '../addons.ts'
import { ChartRelease } from '../chart-release.ts'
import { type Labels, latencyAlerts, Prometheus, prometheusImages, stack } from '../prometheus.ts'

const release = new ChartRelease(skip, prometheusImages)
const jobPrefix = 'keelson/default/'
const members = `job="${jobPrefix}keelson"`
const controllers = `job="${jobPrefix}keelson-controller"`
const memberAway = 'keelson: KeelsonMemberAway'
let prometheus: Prometheus

const kubectl = (...words: string[]) => release.plane.kubectl(...words)
const values = async (query: string) => (await prometheus.query(query)).map(({ value }) => value)
const isRelevant = ({ labels }: { labels: Labels }) => !latencyAlerts.test(labels['alertname'] ?? '')
/** These alerts follow any fault that lasts. */
const isCatchAll = ({ labels }: { labels: Labels }) => /^Keelson(NotSettled|Degraded)$/.test(labels['alertname'] ?? '')
const describe = (labels: Labels) => `${labels['job']?.replace(jobPrefix, '')}: ${labels['alertname']}`

/** Shortens the ranges over which counters grow and conditions linger. Thresholds and selectors stay. */
function shortenRanges(rule: Rule): Rule {
  const expr = rule.expr.replaceAll(/(?<=keelson_controller_condition\{[^}]+\})\[2m\]/g, '[8s]')
  return { ...rule, expr: expr.replaceAll(/(?<=\b(?:rate|increase)\([^[]+)\[\w+\]/g, '[20s]') }
}

/** Also shortens the wait. `KeelsonMemberAway` has no `for`, and waits by counting the steps of a subquery. */
function shorten(rule: Rule): Rule {
  const { expr } = shortenRanges(rule)
  if (rule.alert !== 'KeelsonMemberAway') return { ...rule, expr, ...(rule.for === undefined ? {} : { for: '12s' }) }
  assert.match(expr, /\[20m:30s\]/)
  return { ...rule, expr: expr.replace('[20m:30s]', '[40s:1s]') }
}

function waitForValue(query: string, expected: number): Promise<void> {
  return prometheus.until(`${query} is ${expected}`, () => values(query), [expected])
}

/** Waits until exactly these alerts fire and no other is pending, so that a longer wait would add none. */
async function waitForAlerts(...expected: string[]): Promise<void> {
  await prometheus.awaitEvaluation()
  const read = async () => {
    const alerts = (await prometheus.alerts())
      .filter(isRelevant)
      .filter((alert) => expected.length === 0 || !isCatchAll(alert))
    return alerts.map(({ labels, state }) => `${describe(labels)} ${state}`).sort()
  }
  await prometheus.until('the expected alerts fire', read, expected.map((alert) => `${alert} firing`).sort())
}

/** The alerts that have fired at any time. */
async function history(selector = ''): Promise<string[]> {
  const query = `count by (job, alertname) (count_over_time(ALERTS{alertstate="firing", ${selector}}[1h]))`
  return (await prometheus.query(query)).filter(isRelevant).map(({ labels }) => describe(labels))
}

async function podOf(query: string): Promise<string> {
  return eventually(query, async () => (await prometheus.query(query))[0]?.labels['pod'])
}

/** The values of each query of a panel, for one cluster or for all. */
async function panelValues(title: string, chosen: { cluster?: string }): Promise<number[][]> {
  const { targets = [] } = findPanel(title)
  const expand = await openDashboard((selector, label) => prometheus.labelValues(selector, label), chosen)
  return Promise.all(targets.map(({ expr }) => values(expand(expr))))
}

test('two healthy releases raise no alert', { skip }, async () => {
  prometheus = await Prometheus.startStack(release.plane, '3s')
  // Only the monitors get the stack's label. `loadRules` gives it to copies of the rules.
  const monitors = `metrics.serviceMonitor.labels.release=${stack.release},metrics.serviceMonitor.interval=4s`
  const set = `--set=metrics.auto=true,${monitors},minReadySeconds=0,resources.requests.cpu=10m`
  await release.install(set)
  await release.plane.helm('install', 'keelson-b', chartFolder, set, '--set=backup.archive.enabled=true')
  await release.rolledOut()
  await waitForValue('sum(keelson_controller_membership_synced)', 2)
  await waitForValue('sum(up)', 11)
  await prometheus.loadRules((rule) => rule)
  await waitForAlerts()
})

test('every counter that a rule uses is exported before its first event', { skip }, async () => {
  const used = new Set(rules().flatMap(({ expr }) => metricsIn(expr).filter((name) => name.endsWith('_total'))))
  for (const name of used) assert.notDeepEqual(await values(name), [], name)
  assert.deepEqual(await values('sum by (cause) (keelson_controller_replacements_total)'), [0, 0, 0, 0])
})

test('the dashboard counts only members, and shows each controller series once', { skip }, async () => {
  const shows = (title: string, chosen: { cluster?: string }, expected: number[][]) =>
    prometheus.until(`${title} of ${chosen.cluster ?? 'all'}`, () => panelValues(title, chosen), expected)
  for (const { title, type } of allPanels()) if (type !== 'row') await panelValues(title, {})
  await shows('Members responding', {}, [[3, 3]])
  for (const cluster of [`${jobPrefix}keelson`, `${jobPrefix}keelson-b`]) {
    await shows('Members responding', { cluster }, [[3]])
    await shows('Can lose a member', { cluster }, [[1]])
    await shows('Desired and actual members', { cluster }, [[3], [3], [0], [0], [1]])
    await shows('Learner lag', { cluster }, [[0]])
  }
})

test('scaling and a rolling upgrade raise no alert', { skip }, async () => {
  for (const replicas of [5, 3]) {
    await release.plane.scale(replicas)
    await release.rolledOut()
  }
  await release.upgrade('podAnnotations.revision=second')
  await release.rolledOut()
  await waitForValue('sum(up)', 11)
  // A short range would hide this alert, whose range outlasts its wait.
  await waitForValue('absent(ALERTS{alertname="etcdHighNumberOfLeaderChanges"})', 1)
  // A restart takes real time, so the waits are shortened only afterwards.
  await prometheus.loadRules(shortenRanges)
  await waitForAlerts()
  assert.deepEqual(await history(), [])
})

test('an unreachable standby controller raises no alert, and the loss of both raises one', { skip }, async () => {
  await prometheus.loadRules(shorten)
  const standby = await podOf(`keelson_controller_lease_held{${controllers}} == 0`)
  await release.plane.fault('cut', standby)
  await waitForValue(`up{pod="${standby}"}`, 0)
  await waitForAlerts()
  await release.plane.fault('heal', standby)
  await kubectl('scale', 'deployment/keelson-controller', '--replicas=0')
  await waitForAlerts('keelson-controller: KeelsonControllerDown')
  await kubectl('scale', 'deployment/keelson-controller', '--replicas=2')
  await waitForAlerts()
})

test('an unreachable member puts the quorum at risk', { skip }, async () => {
  await release.plane.fault('cut', 'keelson-2')
  await waitForAlerts('keelson: etcdMembersDown', memberAway, 'keelson-controller: KeelsonQuorumAtRisk')
  await release.plane.fault('heal', 'keelson-2')
})

test('the quorum is reported as lost when two pods or all pods are pending', { skip }, async () => {
  const quorumLost = [
    'keelson: etcdInsufficientMembers',
    'keelson-controller: KeelsonMembershipNotSynced',
    'keelson-controller: KeelsonUnavailable',
  ]
  const nodes = (await kubectl('get', 'nodes', '--output=name')).trim().split('\n')
  await kubectl('cordon', ...nodes)
  await kubectl('delete', 'pod', 'keelson-1', 'keelson-2', '--grace-period=1')
  await waitForAlerts(...quorumLost, 'keelson: etcdMembersDown', 'keelson: etcdNoLeader', memberAway, memberAway)
  await kubectl('delete', 'pod', 'keelson-0', '--grace-period=1')
  await waitForAlerts(...quorumLost)
  await kubectl('uncordon', ...nodes)
  await waitForValue(`sum(etcd_server_has_leader{${members}})`, 3)
  await waitForAlerts()
})

test('the first replacement of a member raises its alert', { skip }, async () => {
  await kubectl('delete', 'pvc/data-keelson-2', 'pod/keelson-2', '--wait=false')
  const expected = ['keelson-controller: KeelsonMemberReplaced']
  await prometheus.until('the alert has fired', () => history('cause="dataLost"'), expected)
  await waitForAlerts()
})

test('none of these faults has raised an alert for the other release', { skip }, async () => {
  assert.deepEqual(await history(`job=~"${jobPrefix}keelson-b.*"`), [])
})

test('a hibernated release raises no alert', { skip }, async () => {
  await release.plane.scale(0)
  await waitForValue(`absent(up{${members}})`, 1)
  await waitForAlerts()
})

test('an archiver that is unreachable or has no pod raises only its own alert', { skip }, async () => {
  const archiver = await podOf('keelson_archive_lag_seconds')
  await release.plane.fault('cut', archiver)
  await waitForAlerts('keelson-b-archive: KeelsonArchiveBehind')
  await kubectl('scale', 'deployment/keelson-b-archive', '--replicas=0')
  await waitForValue(`absent(up{pod="${archiver}"})`, 1)
  await waitForAlerts('keelson-b-archive: KeelsonArchiveBehind')
})
