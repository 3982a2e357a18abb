/** Installs the chart as the release `keelson`, on a control plane shared by the tests of one file. */
import assert from 'node:assert/strict'
import { after, before } from 'node:test'
import { fileURLToPath } from 'node:url'
import { eventually } from '../support/eventually.ts'
import { at, chartFolder } from '../support/kubernetes/chart.ts'
import { ControlPlane, full, type Images, programsFolder } from '../support/kubernetes/control-plane.ts'

const memberLabel = 'app.kubernetes.io/component=member'
const ofMembers = `--selector=${memberLabel}`
export const asFlags = (settings: readonly string[]): string[] =>
  settings.map((setting) => (setting.startsWith('--') ? setting : `--set=${setting}`))

/** With these settings, the short form notices a ready pod sooner. Probes tolerate failures as long as by default. */
export const quickProbes: readonly string[] = full
  ? []
  : [
      'probes.startup.periodSeconds=1,probes.startup.failureThreshold=300',
      'probes.readiness.periodSeconds=1,probes.readiness.failureThreshold=10',
    ]

export interface MemberPod {
  readonly metadata: { readonly uid: string; readonly annotations?: Readonly<Record<string, string>> }
  readonly spec: { readonly nodeName?: string }
  readonly status: { readonly podIP?: string; readonly conditions?: readonly { readonly message?: string }[] }
}

export class ChartRelease {
  #plane: ControlPlane | undefined

  /** Starts the control plane before the file's first test and stops it after the last. */
  constructor(skip: string | false, extraImages: Images = {}, planeOptions: readonly string[] = []) {
    before(async () => {
      if (!skip) this.#plane = await ControlPlane.up(programsFolder(), extraImages, planeOptions)
    })
    after(() => this.#plane?.[Symbol.asyncDispose]())
  }

  get plane(): ControlPlane {
    assert.ok(this.#plane !== undefined)
    return this.#plane
  }

  /**
   * @param settings `value=text`, or a Helm flag
   * @returns the release notes
   */
  install(...settings: readonly string[]): Promise<string> {
    return this.plane.helm('install', 'keelson', chartFolder, ...asFlags(settings))
  }

  /** Upgrades with the previous values plus these. */
  upgrade(...settings: readonly string[]): Promise<string> {
    return this.upgradeWithOnly('--reset-then-reuse-values', ...settings)
  }

  upgradeWithOnly(...settings: readonly string[]): Promise<string> {
    return this.plane.helm('upgrade', 'keelson', chartFolder, ...asFlags(settings))
  }

  /** A pod can be ready before the kubelet has delivered a generated password. */
  async loginDelivered(pod: string): Promise<void> {
    const read = () => this.plane.kubectl('exec', pod, '--', 'cat', '/login/password')
    await eventually(`${pod} has its login`, read, 120_000)
  }

  /** Creates the storage class `late`. */
  async addLateStorageClass(): Promise<void> {
    await this.plane.kubectl('apply', '--filename', fileURLToPath(new URL('late-storage-class.yaml', import.meta.url)))
  }

  async replicas(): Promise<number> {
    return at(await this.plane.statefulSet(), 'spec', 'replicas')
  }

  async members(): Promise<readonly MemberPod[]> {
    return at(await this.plane.readCore(`pods?labelSelector=${memberLabel}`), 'items')
  }

  /** Waits until all pods have the latest template, are available and are voters. */
  async rolledOut(): Promise<void> {
    const replicas = await this.replicas()
    await this.plane.kubectl('rollout', 'status', 'statefulset/keelson')
    await this.plane.kubectl(
      'wait',
      `--for=jsonpath={.status.availableReplicas}=${replicas}`,
      'statefulset/keelson',
      '--timeout=3m',
    )
    await this.plane.settled(replicas)
  }

  /** Host and port of the client Service. */
  async endpoint(): Promise<string> {
    return `${at(await this.plane.readCore('services/keelson'), 'spec', 'clusterIP')}:2379`
  }

  /** Returns a file of the client TLS Secret, once the controller has created it. */
  clientFile(name: 'ca.crt' | 'tls.crt' | 'tls.key'): Promise<Buffer> {
    return eventually(name, async () =>
      Buffer.from(at<string>(await this.plane.json('secret', 'keelson-client-tls'), 'data', name), 'base64'),
    )
  }

  /** Deletes all that a release leaves, however it was installed. */
  async emptyNamespace(): Promise<void> {
    const ofRelease = '--selector=app.kubernetes.io/instance=keelson'
    const workloads = 'statefulsets,deployments,cronjobs,jobs'
    const others = 'services,roles,rolebindings,serviceaccounts,poddisruptionbudgets,networkpolicies'
    await this.plane.kubectl('delete', `${workloads},${others}`, ofRelease)
    await this.plane.kubectl('delete', 'jobs,pods', '--all', '--grace-period=1')
    await this.plane.kubectl('delete', 'persistentvolumeclaims,secrets,leases', '--all', '--wait')
    await this.plane.kubectl('delete', 'configmaps', '--field-selector=metadata.name!=kube-root-ca.crt')
    await this.plane.kubectl('delete', '--raw', '/api/v1/namespaces/default/events')
  }

  /** Uninstalls the release and deletes its volumes. */
  async purge(): Promise<void> {
    await this.plane.helm('uninstall', 'keelson')
    await this.plane.kubectl('delete', 'pods,persistentvolumeclaims', ofMembers, '--force')
  }
}
