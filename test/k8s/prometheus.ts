/** The real Prometheus Operator and Prometheus, as pods of the test control plane. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../support/eventually.ts'
import { at, type Manifest, root } from '../support/kubernetes/chart.ts'
import type { ControlPlane, Images } from '../support/kubernetes/control-plane.ts'
import type { Rule, RuleGroup } from '../support/monitoring.ts'
import { addonsDirectory, operatorManifests } from './addons.ts'

export type Labels = Readonly<Record<string, string>>

/** The namespace and the release name in the README's command. */
export const stack = { namespace: 'monitoring', release: 'kube-prometheus-stack' }
/** These alerts are true on a busy test machine. */
export const latencyAlerts = /Slow$|Durations$|EventLoopLag|DiskStalled/
/** Includes the kubelet's update of a volume, a reload, and two of the stack's intervals. */
const limitMs = 300_000
const pollMs = 1000

const serverImage = 'quay.io/prometheus/prometheus'
const imageOf = (program: string) => ({ rootfs: addonsDirectory, command: [`/bin/${program}`] })
export const prometheusImages: Images = {
  [serverImage]: imageOf('prometheus'),
  'quay.io/prometheus-operator/prometheus-operator': imageOf('operator'),
  'quay.io/prometheus-operator/prometheus-config-reloader': imageOf('prometheus-config-reloader'),
}

const files = (pattern: RegExp) =>
  readdirSync(operatorManifests).flatMap((name) =>
    pattern.test(name) ? `--filename=${join(operatorManifests, name)}` : [],
  )

/** Creates the namespace, and in it the service account `prometheus` with these cluster-wide permissions. */
function createAccount(plane: ControlPlane, namespace: string, role: string): Promise<void> {
  const apiGroup = 'rbac.authorization.k8s.io'
  return plane.apply(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: 'prometheus' } },
    {
      apiVersion: `${apiGroup}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: `prometheus-${namespace}` },
      roleRef: { apiGroup, kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', namespace, name: 'prometheus' }],
    },
  )
}

export class Prometheus {
  readonly #plane: ControlPlane
  readonly #address: string
  #loads = 0

  private constructor(plane: ControlPlane, address: string) {
    this.#plane = plane
    this.#address = address
  }

  /** Installs the Operator, and a Prometheus with the default selectors and intervals of kube-prometheus-stack. */
  static async startStack(plane: ControlPlane, evaluationInterval = '30s'): Promise<Prometheus> {
    const definitions = files(/^monitoring\.coreos\.com_(prometheuses|prometheusrules|\w+monitors|probes)\./)
    await plane.kubectl('apply', '--server-side', ...definitions)
    await plane.kubectl('wait', '--for=condition=Established', '--timeout=2m', ...definitions)
    await plane.kubectl(
      'apply',
      ...files(/^prometheus-(cluster-role\.|operator-(cluster-role|deployment|service-account))/),
    )
    await createAccount(plane, stack.namespace, 'prometheus')
    const selectors = ['serviceMonitor', 'podMonitor', 'probe', 'rule'].flatMap((kind) => [
      [`${kind}Selector`, { matchLabels: { release: stack.release } }],
      [`${kind}NamespaceSelector`, {}],
    ])
    await plane.apply({
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'Prometheus',
      metadata: { namespace: stack.namespace, name: 'stack' },
      spec: {
        ...Object.fromEntries(selectors),
        serviceAccountName: 'prometheus',
        scrapeInterval: '30s',
        evaluationInterval,
      },
    })
    return Prometheus.#connect(plane, stack.namespace, 'prometheus-stack-0')
  }

  /** Starts a Prometheus without the Operator, with the configuration and the permissions of the monitoring guide. */
  static async startPlain(plane: ControlPlane, namespace: string): Promise<Prometheus> {
    const read = (path: string) => readFileSync(join(root, path), 'utf8')
    const [, config] =
      /without the Operator\n.*?```yaml\n(.*?)```/s.exec(read('docs/guides/monitoring.md')) ?? assert.fail()
    const copies = ['kubernetes.scrape.yaml', 'keelson.rules.yaml'].map((name) => [
      name,
      read(`deploy/prometheus/${name}`),
    ])
    const metadata = { namespace, name: 'prometheus' }
    const container = {
      name: 'prometheus',
      image: serverImage,
      args: ['--config.file=/config/prometheus.yml', '--storage.tsdb.path=/tmp/data'],
      volumeMounts: [{ name: 'config', mountPath: '/config' }],
    }
    await plane.kubectl('create', 'clusterrole', 'pod-reader', '--verb=list,watch', '--resource=pods')
    await createAccount(plane, namespace, 'pod-reader')
    await plane.apply(
      {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata,
        data: { 'prometheus.yml': config, ...Object.fromEntries(copies) },
      },
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        spec: {
          serviceAccountName: 'prometheus',
          containers: [container],
          volumes: [{ name: 'config', configMap: { name: 'prometheus' } }],
        },
      },
    )
    return Prometheus.#connect(plane, namespace, 'prometheus')
  }

  static async #connect(plane: ControlPlane, namespace: string, pod: string): Promise<Prometheus> {
    await plane.kubectl('-n', namespace, 'wait', '--for=create', `pod/${pod}`, '--timeout=150s')
    await plane.kubectl('-n', namespace, 'wait', '--for=condition=Ready', `pod/${pod}`, '--timeout=150s')
    const address = at(await plane.json('-n', namespace, 'pod', pod), 'status', 'podIP')
    const server = new Prometheus(plane, `${address}:9090`)
    await eventually('Prometheus is ready', () => server.query('up'))
    return server
  }

  /** Has the Operator load a copy of each PrometheusRule that it does not select, with each rule passed through `adapt`. */
  async loadRules(adapt: (rule: Rule) => Rule): Promise<void> {
    const load = ++this.#loads
    const originals = at<Manifest[]>(
      await this.#plane.json('prometheusrules', `--selector=release!=${stack.release}`),
      'items',
    )
    const copies = originals.map(({ apiVersion, kind, metadata: { name }, spec }) => {
      const groups = at<RuleGroup[]>(spec, 'groups').map((group) => ({ ...group, rules: group.rules.map(adapt) }))
      const marker = { name: 'marker', rules: [{ record: 'test:load', expr: `vector(${load})`, labels: { name } }] }
      const metadata = { name: `${name}-adapted`, labels: { release: stack.release } }
      return { apiVersion, kind, metadata, spec: { groups: [...groups, marker] } }
    })
    await this.#plane.apply(...copies)
    await this.until(
      'the rules are loaded',
      async () => (await this.query(`test:load == ${load}`)).length,
      copies.length,
    )
  }

  /** Waits until `read` returns `expected`. */
  async until<T>(what: string, read: () => Promise<T>, expected: T): Promise<void> {
    const check = async () => {
      await pause(pollMs)
      assert.deepEqual(await read(), expected)
      return true
    }
    await eventually(what, check, limitMs)
  }

  async query(query: string): Promise<{ labels: Labels; value: number }[]> {
    const { result } = await this.#get<{ result: { metric: Labels; value: [time: number, value: string] }[] }>(
      `query?${new URLSearchParams({ query })}`,
    )
    return result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }))
  }

  labelValues(selector: string, label: string): Promise<string[]> {
    return this.#get(`label/${label}/values?${new URLSearchParams({ 'match[]': selector })}`)
  }

  /** The number of targets by job and health, such as `{ 'keelson up': 3 }`. */
  async targets(): Promise<Record<string, number>> {
    const { activeTargets } = await this.#get<{ activeTargets: { labels: Labels; health: string }[] }>(
      'targets?state=active',
    )
    const counts: Record<string, number> = {}
    for (const key of activeTargets.map(({ labels, health }) => `${labels['job']} ${health}`))
      counts[key] = (counts[key] ?? 0) + 1
    return counts
  }

  /** The pending and firing alerts. An alert that two rules raise appears twice. */
  async alerts(): Promise<{ labels: Labels; state: string }[]> {
    return at(await this.#get('alerts'), 'alerts')
  }

  /** Waits until there are rules, and each has been evaluated again without an error. Returns their names. */
  async awaitEvaluation(): Promise<string[]> {
    const startMs = Date.now()
    const read = async () => {
      const { groups } = await this.#get<{ groups: { rules: LoadedRule[] }[] }>('rules')
      return groups.flatMap(({ rules }) => rules)
    }
    const isFresh = ({ health, lastEvaluation }: LoadedRule) => health === 'ok' && Date.parse(lastEvaluation) > startMs
    await this.until('rules are loaded', async () => (await read()).length > 0, true)
    await this.until('all rules are evaluated', async () => (await read()).filter((rule) => !isFresh(rule)), [])
    return (await read()).map(({ name }) => name)
  }

  async #get<T>(path: string): Promise<T> {
    const response = await fetch(`http://${this.#address}/api/v1/${path}`, { signal: AbortSignal.timeout(60_000) })
    const text = await response.text()
    assert.ok(response.ok, `${path}: ${text}`)
    return JSON.parse(text).data
  }
}

interface LoadedRule {
  readonly name: string
  readonly health: string
  readonly lastEvaluation: string
}
