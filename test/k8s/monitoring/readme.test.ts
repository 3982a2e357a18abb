/** The README's Kubernetes commands as they are written, under the real Prometheus Operator and enforced NetworkPolicies. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { eventuallyWhileRunning } from '../../support/eventually.ts'
import { installations } from '../../support/external-programs.ts'
import { root } from '../../support/kubernetes/chart.ts'
import { type ControlPlane, programsFolder } from '../../support/kubernetes/control-plane.ts'
import { readmeKubernetesCommands } from '../../support/kubernetes/guide-commands.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { rules } from '../../support/monitoring.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { skipWithoutAddons } from '../addons.ts'
import { ChartRelease } from '../chart-release.ts'
import { ClientPod, enforcePolicies } from '../network-policy.ts'
import { latencyAlerts, Prometheus, prometheusImages, stack } from '../prometheus.ts'

const commands = readmeKubernetesCommands()
const connectCommand = commands.find((command) => command.includes('metrics.prometheus')) ?? assert.fail()
const job = 'keelson/keelson/keelson'
const metricsPorts = ['member:2381', 'controller:8080']

/** A user's terminal in a clone. It is in the nodes' network namespace, where the README's local port is free. */
class Terminal {
  readonly #network: string
  readonly #env: Record<string, string>

  private constructor(network: string, env: Record<string, string>) {
    this.#network = network
    this.#env = env
  }

  static async open(plane: ControlPlane, home: string, helm: string): Promise<Terminal> {
    const { namespace, gateway } = await plane.network()
    const kubeconfig = join(home, 'kubeconfig')
    writeFileSync(kubeconfig, readFileSync(plane.kubeconfig, 'utf8').replace('127.0.0.1', gateway), { mode: 0o600 })
    const path = [dirname(helm), programsFolder(), process.env['PATH']].join(delimiter)
    return new Terminal(namespace, { HOME: home, KUBECONFIG: kubeconfig, PATH: path })
  }

  start(command: string): LoggedProcess {
    const shell = ['ip', 'netns', 'exec', this.#network, 'bash', '-o', 'pipefail', '-c', command]
    return new LoggedProcess(shell, { cwd: root, env: this.#env })
  }

  async run(command: string): Promise<string> {
    await using shell = this.start(command)
    assert.equal((await shell.ended(360_000)).code, 0, `${command}\n${shell.transcript()}`)
    return shell.stdout.join('\n')
  }
}

/** Waits until exactly these targets are up, every rule is evaluated, and no alert is pending. None may have fired. */
async function expectHealthy(prometheus: Prometheus, targets: Record<string, number>): Promise<void> {
  const up = Object.fromEntries(Object.entries(targets).map(([name, count]) => [`${name} up`, count]))
  await prometheus.until('all targets are up', () => prometheus.targets(), up)
  const loaded = await prometheus.awaitEvaluation()
  const missing = rules().filter(({ alert, record }) => !loaded.includes(alert ?? record ?? ''))
  // The chart omits the rules of an archiver that the release does not have.
  for (const { alert, record } of missing) assert.match(alert ?? record ?? '', /^KeelsonArchive/)
  const alertsIn = async (query: string) =>
    (await prometheus.query(query))
      .map(({ labels }) => labels['alertname'] ?? '')
      .filter((name) => !latencyAlerts.test(name))
  await prometheus.until('no alert is pending', () => alertsIn('ALERTS'), [])
  assert.deepEqual(await alertsIn('count_over_time(ALERTS{alertstate="firing"}[1h])'), [])
  assert.deepEqual(await prometheus.targets(), up)
}

const oldestHelm = installations['oldest-helm']
const helms = [
  { version: '4', helm: join(programsFolder(), 'helm'), skip: skipWithoutAddons },
  { version: '3.14', helm: oldestHelm.program('helm'), skip: skipWithoutAddons || oldestHelm.testOptions.skip },
]

for (const { version, helm, skip } of helms) {
  describe(`Helm ${version}`, { skip }, () => {
    const release = new ChartRelease(skip, prometheusImages, enforcePolicies)
    const home = testDirectory({ after })
    let terminal: Terminal
    let prometheus: Prometheus
    let neighbor: ClientPod
    const memberUids = () =>
      terminal.run('kubectl -n keelson get pod keelson-0 keelson-1 keelson-2 -o jsonpath={..metadata.uid}')

    before(async () => {
      terminal = await Terminal.open(release.plane, home, helm)
      assert.match(await terminal.run('helm version --short'), RegExp(`^v${version}\\b`))
      prometheus = await Prometheus.startStack(release.plane)
      neighbor = await ClientPod.start(release.plane, stack.namespace)
    })

    test("the README's commands end with all targets up and no alert", async () => {
      await using background = new AsyncDisposableStack()
      let output = ''
      for (const command of commands) {
        if (command === connectCommand) assert.deepEqual(await neighbor.openPorts('keelson'), [])
        if (command.includes('port-forward')) {
          const tunnel = background.use(terminal.start(command))
          await eventuallyWhileRunning([tunnel], 'the port is forwarded', () => tunnel.stdout[0])
        } else output += `${await terminal.run(command)}\n`
      }
      assert.match(output, /^etcd_server_has_leader 1$/m)
      await expectHealthy(prometheus, { [job]: 5, [`${job}-controller`]: 2 })
      assert.match(await terminal.run('kubectl -n keelson get configmaps -l grafana_dashboard=1'), /keelson-dashboards/)
      assert.deepEqual(await neighbor.openPorts('keelson'), metricsPorts)
    })

    test('the command completes a release from production.yaml, and keeps its peers and labels', async () => {
      // Kubernetes delays the deletion of a namespace according to the grace period of the pods that it finds there.
      await terminal.run('helm -n keelson uninstall keelson && kubectl -n keelson delete pods --all --grace-period=1')
      await terminal.run('kubectl delete namespace keelson')
      await prometheus.until('no target is left', () => prometheus.targets(), {})
      const plain = await Prometheus.startPlain(release.plane, 'plain')
      const values = [
        'tls.peer.mode=auto,tls.client.mode=auto', // this cluster has no cert-manager
        'backup.archive.enabled=true,metrics.serviceMonitor.labels.team=storage',
        'networkPolicy.monitoring[0].namespaceSelector.matchLabels.kubernetes\\.io/metadata\\.name=plain',
      ]
      const install =
        'helm install keelson helm/keelson -n keelson --create-namespace --wait -f helm/keelson/examples/production.yaml'
      assert.match(
        await terminal.run(`${install} --set '${values.join()}'`),
        /^- .*--set metrics\.prometheus\.release=/m,
      )
      const uids = await memberUids()

      assert.doesNotMatch(await terminal.run(connectCommand), /^- .*prometheus/im)
      const targets = { [job]: 3, [`${job}-controller`]: 2, [`${job}-archive`]: 1 }
      await Promise.all([expectHealthy(prometheus, targets), expectHealthy(plain, targets)])
      assert.equal(
        (await terminal.run('kubectl -n keelson get servicemonitors -l team=storage -o name')).split('\n').length,
        3,
      )
      assert.deepEqual(await neighbor.openPorts('keelson'), metricsPorts)
      assert.equal(await memberUids(), uids)
    })
  })
}
