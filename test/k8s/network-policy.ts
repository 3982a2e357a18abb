/** Enforces NetworkPolicies on the test control plane, and observes their effect from a pod. */
import { eventually } from '../support/eventually.ts'
import type { ControlPlane } from '../support/kubernetes/control-plane.ts'
import { networkPolicyProgram } from './addons.ts'

/** The options of `up.sh`. The tests' own process is then outside the cluster, and cannot connect to a member. */
export const enforcePolicies = ['--network-policy', networkPolicyProgram]

/** An idle pod with the chart's image. */
export class ClientPod {
  readonly #plane: ControlPlane
  readonly #namespace: string

  private constructor(plane: ControlPlane, namespace: string) {
    this.#plane = plane
    this.#namespace = namespace
  }

  /** Creates the namespace too, if it is missing. */
  static async start(plane: ControlPlane, namespace: string): Promise<ClientPod> {
    await plane.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    const run = ['run', 'client', '--image=keelson', '--command', '--', 'sleep', 'infinity']
    await eventually('the namespace has its service account', () => plane.kubectl('-n', namespace, ...run))
    await plane.kubectl('-n', namespace, 'wait', '--for=condition=Ready', 'pod/client', '--timeout=2m')
    return new ClientPod(plane, namespace)
  }

  run(...command: readonly string[]): Promise<string> {
    return this.#plane.kubectl('-n', this.#namespace, 'exec', 'client', '--', ...command)
  }

  /** The ports of the members and controllers in `namespace` that accept a connection from this pod, such as `member:2381`. */
  async openPorts(namespace: string): Promise<string[]> {
    const open: string[] = []
    for (const [component, ports] of Object.entries({ member: '2379 2380 2381', controller: '8080' })) {
      const pods = ['-n', namespace, 'get', 'pods', `--selector=app.kubernetes.io/component=${component}`]
      const address = await this.#plane.kubectl(...pods, '--output=jsonpath={.items[0].status.podIP}')
      const tryPort = `if timeout 5 bash -c "</dev/tcp/${address}/$port"; then echo ${component}:$port; fi`
      open.push(...((await this.run('bash', '-c', `for port in ${ports}; do ${tryPort}; done`)).match(/\S+/g) ?? []))
    }
    return open
  }
}
