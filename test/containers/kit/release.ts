/** A release of the chart, named `keelson`, in a namespace that enforces the `restricted` Pod Security Standard. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { V1Pod, V1PodList, V1StatefulSet } from '@kubernetes/client-node'
import { Client } from '../../../src/client/index.ts'
import { run, untilPasses } from './commands.ts'

export const smallValues = '--values=helm/keelson/examples/small.yaml'
const logLinesShown = 60

const asFlags = (settings: readonly string[]): string[] =>
  settings.map((setting) => (setting.startsWith('--') ? setting : `--set=${setting}`))

export class Release {
  readonly namespace: string

  constructor(namespace: string) {
    this.namespace = namespace
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return run('kubectl', `--namespace=${this.namespace}`, ...args)
  }

  helm(...args: readonly string[]): Promise<string> {
    return run('helm', `--namespace=${this.namespace}`, ...args)
  }

  async get<T>(...what: readonly string[]): Promise<T> {
    return JSON.parse(await this.kubectl('get', '--output=json', ...what))
  }

  /** Installs three members and waits for them. A setting is `value=text`, or a Helm flag. */
  async install(...settings: readonly string[]): Promise<void> {
    await this.helm('install', 'keelson', 'helm/keelson', '--wait', '--timeout=9m', ...asFlags(settings))
    await this.settled(3)
  }

  /** Upgrades with the previous values plus these. */
  async upgrade(...settings: readonly string[]): Promise<void> {
    await this.helm('upgrade', 'keelson', 'helm/keelson', '--reset-then-reuse-values', ...asFlags(settings))
  }

  async pods(...filter: readonly string[]): Promise<V1Pod[]> {
    return (await this.get<V1PodList>('pods', ...filter)).items
  }

  members(): Promise<V1Pod[]> {
    return this.pods('--selector=app.kubernetes.io/component=member')
  }

  /** Waits until there are exactly this many pods, and all are voters, available and of the latest template. */
  settled(voters: number): Promise<void> {
    return untilPasses(`${voters} voters are settled`, async () => {
      const { metadata, status } = await this.get<V1StatefulSet>('statefulset', 'keelson')
      assert.match(
        metadata?.annotations?.['keelson/membership'] ?? '',
        RegExp(`^${voters}/${voters} voters.*, synced$`),
      )
      assert.equal(status?.observedGeneration, metadata?.generation)
      assert.deepEqual([status?.replicas, status?.updatedReplicas, status?.availableReplicas], [voters, voters, voters])
    })
  }

  /** Host and port of the client Service. */
  async endpoint(): Promise<string> {
    return `${await this.kubectl('get', 'service', 'keelson', '--output=jsonpath={.spec.clusterIP}')}:2379`
  }

  async connect(): Promise<Client> {
    return connect(await this.endpoint())
  }

  /** The kubelet restarts a container that crashes, fails its liveness probe or exceeds its memory limit. */
  async assertNoRestarts(): Promise<void> {
    const containers = (await this.pods()).flatMap(({ status }) => status?.containerStatuses ?? [])
    assert.deepEqual(
      containers.filter(({ restartCount }) => restartCount > 0),
      [],
    )
  }

  async createNamespace(): Promise<void> {
    await run('kubectl', 'create', 'namespace', this.namespace)
    await run('kubectl', 'label', 'namespace', this.namespace, 'pod-security.kubernetes.io/enforce=restricted')
  }

  /** Deletes the pods first: if Kubernetes finds a pod in the namespace, it looks again only after half of the pod's grace period. */
  async deleteNamespace(): Promise<void> {
    await this.helm('uninstall', 'keelson', '--ignore-not-found', '--no-hooks')
    await this.kubectl('delete', 'pods', '--all', '--grace-period=1')
    await run('kubectl', 'delete', 'namespace', '--ignore-not-found', this.namespace)
  }

  /** The pods, the events and the end of each pod's log. */
  async describe(): Promise<string> {
    const logs = [
      'logs',
      '--selector=app.kubernetes.io/instance',
      '--prefix',
      '--ignore-errors',
      `--tail=${logLinesShown}`,
    ]
    const parts = [['get', 'pods', '--output=wide'], ['events'], logs].map((args) =>
      this.kubectl(...args).catch(String),
    )
    return (await Promise.all(parts)).join('\n\n')
  }
}

/** The timeouts allow for a slow machine. The client never repeats a write that a member may have received. */
export function connect(endpoint: string): Client {
  return new Client({ endpoints: endpoint, dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 })
}

/** Declares a test with a new namespace, which is described if the test fails, and deleted afterwards. */
export function releaseTest(
  name: string,
  namespace: string,
  body: (release: Release, t: TestContext) => Promise<void>,
): void {
  test(name, async (t) => {
    const release = new Release(namespace)
    await release.createNamespace()
    t.after(() => release.deleteNamespace())
    try {
      await body(release, t)
    } catch (error) {
      t.diagnostic(await release.describe())
      throw error
    }
  })
}
