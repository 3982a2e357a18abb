/**
 * Keelson as the store of Kubernetes: a real `kube-apiserver` uses three members over mutual TLS while members are
 * killed. Runs if the control plane binaries are built, with fewer objects than `npm run suite -- kubernetes`.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { countCommits } from '../../support/fast-path.ts'
import { ApiServerStore } from '../../support/kubernetes/api-server-store.ts'
import { ConfigMaps, numbered } from '../../support/kubernetes/config-maps.ts'
import { ControlPlane, full, skip, skipLong } from '../../support/kubernetes/control-plane.ts'
import { KubeApi } from '../../support/kubernetes/kube-api.ts'

/** More than the 500 objects of a page of kubectl. */
const many = full ? 10_000 : 600
const callers = 32
/** A paged list expires after one to two intervals, so more objects need a longer one. */
const compactionSeconds = full ? 30 : 5

let store: ApiServerStore | undefined
let plane: ControlPlane | undefined
let api: KubeApi | undefined
let configMaps: ConfigMaps | undefined
/** The objects that the watch has reported, in order. */
const seen: string[] = []
const end = new AbortController()
let watching: Promise<void> = Promise.resolve()

function parts(): { store: ApiServerStore; plane: ControlPlane; configMaps: ConfigMaps } {
  assert.ok(store !== undefined && plane !== undefined && configMaps !== undefined)
  return { store, plane, configMaps }
}

before(async () => {
  if (skip) return
  store = await ApiServerStore.start([`--etcd-compaction-interval=${compactionSeconds}s`])
  plane = await ControlPlane.up(store.programs)
  api = new KubeApi(plane.kubeconfig, callers + 2)
  configMaps = new ConfigMaps(api)
})

after(async () => {
  end.abort()
  await watching
  api?.[Symbol.dispose]()
  await plane?.[Symbol.asyncDispose]()
  await store?.[Symbol.asyncDispose]()
})

/** Sorted names of all objects that this test created. */
async function listed(...words: readonly string[]): Promise<string[]> {
  const text = await parts().plane.kubectl('get', 'configmaps', '-l', 'app=many', '-o', 'name', ...words)
  return text
    .trimEnd()
    .split('\n')
    .map((line) => line.replace('configmap/', ''))
    .sort()
}

test('a Deployment rolls out through the controllers, scheduler and nodes', { skip: skipLong }, async () => {
  const { plane } = parts()
  await plane.kubectl('create', 'deployment', 'web', '--image=busybox', '--replicas=3', '--', 'sleep', '3600')
  await plane.kubectl('rollout', 'status', 'deployment/web', '--timeout=60s')
})

test(`${many} ConfigMaps: kubectl lists them with and without paging, and a watch sees each`, { skip }, async (t) => {
  const { configMaps } = parts()
  watching = configMaps.watch(await configMaps.resourceVersion(), seen, end.signal)
  const startMs = performance.now()
  await configMaps.create(numbered('first', many), callers)
  t.diagnostic(`created in ${Math.round(performance.now() - startMs)} ms`)
  const all = configMaps.created.toSorted()
  assert.equal(all.length, many)
  assert.deepEqual(await listed(), all)
  assert.deepEqual(await listed('--chunk-size=0'), all)
  await eventually('the watch has seen them', () => (seen.length >= many ? true : undefined))
  assert.deepEqual(seen.toSorted(), all)
  assert.ok((await countCommits('early', parts().store.cluster.running)) > 0, 'followers committed writes early')
})

test('the API server compacts, and reports old versions as gone', { skip }, async () => {
  const { store, configMaps } = parts()
  const old = await configMaps.resourceVersion()
  assert.equal(await configMaps.statusOfListAt(old), 200)
  await eventually('the API server returns 410 Gone', async () =>
    (await configMaps.statusOfListAt(old)) === 410 ? true : undefined,
  )
  await assert.rejects(
    store.cluster.member(0).client.call(methods.range, { key: 'compact_rev_key', revision: Number(old) }),
    /required revision has been compacted/,
  )
})

test('kill -9 of a follower and then the leader loses no objects and no watch events', {
  skip: skipLong,
}, async (t) => {
  const { store, configMaps } = parts()
  const { cluster } = store
  const creating = new AbortController()
  const names = function* () {
    for (const name of numbered('second')) {
      if (creating.signal.aborted) return
      yield name
    }
  }
  const created = configMaps.create(names(), 4)
  const more = (count: number): Promise<true> => {
    const enough = configMaps.created.length + count
    return eventually(`${count} more are created`, () => (configMaps.created.length >= enough ? true : undefined))
  }
  const killed = async (kind: string, member: ClusterMember | undefined): Promise<void> => {
    assert.ok(member !== undefined)
    await more(50)
    await member.kill()
    const startMs = performance.now()
    await more(50)
    t.diagnostic(`50 more after ${Math.round(performance.now() - startMs)} ms without the ${kind}`)
    await member.start()
  }
  await killed('follower', (await cluster.followers())[0])
  await killed('leader', await cluster.leader())
  await more(50)
  creating.abort()
  await created
  const all = configMaps.created.toSorted()
  assert.deepEqual(await listed('--chunk-size=0'), all)
  await eventually('the watch has seen them', () => (seen.length >= all.length ? true : undefined))
  assert.deepEqual(seen.toSorted(), all)
  await cluster.assertConsistent()
})
