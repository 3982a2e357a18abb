/**
 * A running Kubernetes control plane moves from three etcd members to three Keelson members, and back to a new etcd.
 * The API server reaches its store through TCP proxies, which stand for a load balancer that is switched.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { EtcdCluster, releaseMissing, startEtcdCluster } from '../../support/etcd-cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { programsWithStore } from '../../support/kubernetes/api-server-store.ts'
import { ControlPlane, skipLong } from '../../support/kubernetes/control-plane.ts'
import { KubeApi, type KubeList, type KubeObject } from '../../support/kubernetes/kube-api.ts'
import { parseMetricSamples } from '../../support/metrics-session.ts'
import { demote, feedNewEtcd, promote } from '../../support/move.ts'
import { TcpProxy } from '../../support/peer/proxy.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'

const configMaps = '/api/v1/namespaces/default/configmaps'

/**
 * As kubeadm sets it. Without progress notifications, the watch on an idle resource resumes at a compacted revision
 * after any reconnect, and the API server relists that resource.
 */
const args = ['--watch-progress-notify-interval=5s']

interface Store {
  readonly members: readonly { readonly clientPort: number }[]
}

async function startLoadBalancer({ members }: Store) {
  const proxies = await Promise.all(
    members.map(({ clientPort }) => TcpProxy.start({ host: '127.0.0.1', port: clientPort })),
  )
  return {
    urls: proxies.map(({ port }) => `http://127.0.0.1:${port}`),
    /** Switches one endpoint at a time, so the API server uses both clusters in between. */
    async switchTo(store: Store, afterEach: () => Promise<void>): Promise<void> {
      for (const [i, proxy] of proxies.entries()) {
        proxy.retarget({ host: '127.0.0.1', port: store.members[i]?.clientPort ?? 0 })
        proxy.breakAll()
        await afterEach()
      }
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all(proxies.map((proxy) => proxy.close()))
    },
  }
}

const versionOf = ({ metadata }: KubeObject): string => `${metadata.name}@${metadata.resourceVersion}`

/** One watch request that is never resumed. */
function watchOnce(api: KubeApi, resourceVersion: string) {
  const seen: string[] = []
  const controller = new AbortController()
  let failure: unknown
  const read = async (): Promise<never> => {
    for await (const { type, object } of api.watch(configMaps, resourceVersion, controller.signal)) {
      assert.equal(type, 'ADDED', object.message)
      seen.push(versionOf(object))
    }
    throw new Error('the API server closed the watch')
  }
  read().catch((error: unknown) => {
    failure = error
  })
  return {
    async assertSaw(versions: readonly string[]): Promise<void> {
      await eventually(
        'the watch has caught up',
        () => failure !== undefined || seen.length >= versions.length || undefined,
      )
      assert.ifError(failure)
      assert.deepEqual(seen.toSorted(), versions.toSorted())
    },
    [Symbol.dispose]: () => controller.abort(),
  }
}

/** The API server's counters also cover the controllers, the scheduler and the nodes. */
async function readCounters(plane: ControlPlane) {
  const samples = [...parseMetricSamples(await plane.kubectl('get', '--raw=/metrics'))]
  const select = (pattern: RegExp) => Object.fromEntries(samples.filter(([name]) => pattern.test(name)))
  return {
    /** A watch cache that relists closes all its watchers, and so makes every informer of that resource relist. */
    relists: select(/^apiserver_watch_cache_initializations_total|^apiserver_request_total\{code="410"/),
    serverErrors: select(/^apiserver_request_total\{code="5/),
  }
}

async function rollOut(plane: ControlPlane, replicas: number): Promise<void> {
  await plane.kubectl('scale', 'deployment/web', `--replicas=${replicas}`)
  await plane.kubectl('wait', 'deployment/web', `--for=jsonpath={.status.readyReplicas}=${replicas}`, '--timeout=150s')
}

test('Kubernetes moves from etcd to Keelson and back without a lost write or a relist', {
  skip: skipLong || (releaseMissing('3.7') ?? false),
}, async (t) => {
  await using source = await startEtcdCluster({ args })
  await using balancer = await startLoadBalancer(source)
  // Loading a snapshot must take less than the compaction interval.
  await using programs = await programsWithStore([`--etcd-servers=${balancer.urls}`, '--etcd-compaction-interval=30s'])
  await using plane = await ControlPlane.up(programs.path)
  using api = new KubeApi(plane.kubeconfig, 8)
  await plane.kubectl('create', 'deployment', 'web', '--image=busybox', '--', 'sleep', '3600')
  await rollOut(plane, 1)

  using watch = watchOnce(api, (await api.call('GET', configMaps)).body.metadata.resourceVersion)
  await using writes = new SteadyWrites({
    writers: 3,
    gapMs: 200,
    async write(id) {
      const { status, body } = await api.call('POST', configMaps, {
        metadata: { name: `c${id}`, labels: { app: 'load' } },
      })
      assert.equal(status, 201, body.message)
      return body
    },
  })
  const { relists } = await readCounters(plane)
  assert.notDeepEqual(relists, {})
  // A write that is in flight when its connection is reset may fail. A write during a cut-over may not.
  const cutOver = async (name: string, change: () => Promise<unknown>, replicas: number): Promise<void> => {
    const before = await readCounters(plane)
    const longestMs = await writes.assertUndisturbedBy(() => change().then(() => rollOut(plane, replicas)))
    assert.deepEqual(await readCounters(plane), before)
    t.diagnostic(`the longest write around the ${name} took ${Math.round(longestMs)} ms`)
  }

  await using cluster = await startReplica(source.urls, { members: 3, args })
  await using keelson = new Client({ endpoints: cluster.endpoints })
  await assert.rejects(replicaCalls(keelson).promote(), /the source still has clients/)
  await balancer.switchTo(cluster, () => writes.waitForProgress())
  await rollOut(plane, 2)
  await eventually('the API server compacts through the replica', async () => {
    const { compactRevision } = await keelson.maintenance.hashKv()
    if (compactRevision > 0) return true
    return writes.waitForProgress()
  })
  await cutOver('promotion', () => promote(keelson), 3)
  await source.kill()
  await replicaCalls(keelson).forget()

  await using target = await EtcdCluster.create({ args })
  await writes.assertUndisturbedBy(() => feedNewEtcd(keelson, target))
  await cutOver('demotion', () => demote(keelson), 4)
  await balancer.switchTo(target, () => writes.waitForProgress())
  const { hashes, stopReason } = await replicaCalls(keelson).status({ verify: true })
  assert.ok(hashes !== undefined && hashes.hash === hashes.remoteHash, stopReason)
  for (const member of cluster.running) await member.kill()
  await rollOut(plane, 5)
  await writes.stop()

  const { items } = (await api.call('GET', `${configMaps}?labelSelector=app%3Dload`)).body as KubeList
  const stored = new Set(items.map(versionOf))
  const lost = writes.acknowledged
    .flat()
    .map(versionOf)
    .filter((version) => !stored.has(version))
  assert.deepEqual(lost, [])
  for (const objects of writes.acknowledged) {
    const versions = objects.map(({ metadata }) => Number(metadata.resourceVersion))
    const steps = versions.slice(1).map((version, i) => version - (versions[i] ?? 0))
    assert.ok(
      steps.every((step) => step > 0 && step < 10_000),
      `resourceVersions do not continue: ${versions}`,
    )
  }
  await watch.assertSaw([...stored])
  assert.deepEqual((await readCounters(plane)).relists, relists)
  await using etcd = new Client({ endpoints: target.endpoints })
  const inEtcd = await etcd.kv.get('/registry/configmaps/default/c', { prefix: true, countOnly: true })
  assert.equal(inEtcd.count, stored.size)
})
