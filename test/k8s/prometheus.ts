/**
 * A real Prometheus that discovers its targets through the API server. This file takes the place of the Prometheus
 * Operator: it translates the installed ServiceMonitors and PrometheusRules into configuration files.
 */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventuallyWhileRunning } from '../support/eventually.ts'
import { installations } from '../support/external-programs.ts'
import { freePorts } from '../support/free-port.ts'
import { at, type Manifest } from '../support/kubernetes/chart.ts'
import type { ControlPlane } from '../support/kubernetes/control-plane.ts'
import { LoggedProcess } from '../support/logged-process.ts'
import type { Rule, RuleGroup } from '../support/monitoring.ts'

export type Labels = Readonly<Record<string, string>>

interface ServiceMonitorSpec {
  readonly namespaceSelector: { readonly matchNames: readonly string[] }
  readonly selector: { readonly matchLabels: Labels }
  readonly endpoints: readonly {
    readonly port: string
    readonly path: string
    readonly interval: string
    readonly relabelings: readonly { readonly targetLabel: string; readonly replacement: string }[]
  }[]
}

const discovered = (name: string) => ({ source_labels: [`__meta_kubernetes_${name.replaceAll(/\W/g, '_')}`] })
/** The target labels that the operator sets, and their sources in the service discovery. */
const operatorLabels = {
  namespace: 'namespace',
  service: 'service_name',
  pod: 'pod_name',
  container: 'pod_container_name',
  job: 'service_name',
  endpoint: 'endpoint_port_name',
}

function scrapeConfigs(monitor: Manifest, kubeconfig: string): object[] {
  const { namespaceSelector, selector, endpoints } = at<ServiceMonitorSpec>(monitor, 'spec')
  const namespaces = { names: namespaceSelector.matchNames }
  const keep = (name: string, regex: string) => ({ ...discovered(name), regex, action: 'keep' })
  return endpoints.map(({ port, path, interval, relabelings }, i) => ({
    job_name: `serviceMonitor/${monitor.metadata.name}/${i}`,
    metrics_path: path,
    scrape_interval: interval,
    kubernetes_sd_configs: [{ role: 'endpoints', kubeconfig_file: kubeconfig, namespaces }],
    relabel_configs: [
      ...Object.entries(selector.matchLabels).map(([name, value]) => keep(`service_label_${name}`, value)),
      keep('endpoint_port_name', port),
      { ...discovered('pod_phase'), regex: 'Failed|Succeeded', action: 'drop' },
      ...Object.entries(operatorLabels).map(([label, source]) => ({ ...discovered(source), target_label: label })),
      ...relabelings.map(({ targetLabel, ...rest }) => ({ target_label: targetLabel, ...rest })),
    ],
  }))
}

export class Prometheus extends LoggedProcess {
  readonly #plane: ControlPlane
  readonly #directory: string
  readonly #address: string

  private constructor(plane: ControlPlane, directory: string, address: string) {
    const program = installations.prometheus.program('prometheus')
    super([program, `--web.listen-address=${address}`, '--web.enable-lifecycle'], { cwd: directory })
    this.#plane = plane
    this.#directory = directory
    this.#address = address
  }

  /** Starts scraping, without rules. */
  static async start(plane: ControlPlane, directory: string): Promise<Prometheus> {
    const monitors = at<Manifest[]>(await plane.json('servicemonitors'), 'items')
    const config = {
      global: { evaluation_interval: '3s' },
      rule_files: ['*.rules'],
      scrape_configs: monitors.flatMap((monitor) => scrapeConfigs(monitor, plane.kubeconfig)),
    }
    // JSON is valid YAML.
    await writeFile(join(directory, 'prometheus.yml'), JSON.stringify(config))
    const [port] = await freePorts(1)
    const server = new Prometheus(plane, directory, `127.0.0.1:${port}`)
    await server.killOnFailure(eventuallyWhileRunning([server], 'Prometheus is ready', () => server.query('up')))
    return server
  }

  /** Loads the rules of every release, each passed through `adapt`. */
  async loadRules(adapt: (rule: Rule) => Rule): Promise<void> {
    for (const resource of at<Manifest[]>(await this.#plane.json('prometheusrules'), 'items')) {
      const installed = at<RuleGroup[]>(resource, 'spec', 'groups')
      const groups = installed.map((group) => ({ ...group, rules: group.rules.map(adapt) }))
      await writeFile(join(this.#directory, `${resource.metadata.name}.rules`), JSON.stringify({ groups }))
    }
    await this.#request('-/reload', 'POST')
  }

  async query(query: string): Promise<{ labels: Labels; value: number }[]> {
    const body = JSON.parse(await this.#request(`api/v1/query?${new URLSearchParams({ query })}`))
    const series = at<{ metric: Labels; value: [time: number, value: string] }[]>(body, 'data', 'result')
    return series.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }))
  }

  /** The pending and firing alerts. An alert that two rules raise appears twice. */
  async alerts(): Promise<{ labels: Labels; state: string }[]> {
    return at(JSON.parse(await this.#request('api/v1/alerts')), 'data', 'alerts')
  }

  /** True if every rule has been evaluated without an error after this wall clock time. */
  async hasEvaluatedSince(timeMs: number): Promise<boolean> {
    const body = JSON.parse(await this.#request('api/v1/rules'))
    return at<{ rules: { health: string; lastEvaluation: string }[] }[]>(body, 'data', 'groups')
      .flatMap(({ rules }) => rules)
      .every(({ health, lastEvaluation }) => health === 'ok' && Date.parse(lastEvaluation) > timeMs)
  }

  async #request(path: string, method = 'GET'): Promise<string> {
    const response = await fetch(`http://${this.#address}/${path}`, { method, signal: AbortSignal.timeout(60_000) })
    const text = await response.text()
    assert.ok(response.ok, `${path}: ${text}`)
    return text
  }
}
