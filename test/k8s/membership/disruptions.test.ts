/**
 * Drained and lost nodes, and a learner that never catches up, with client histories checked. Covers failure tests 11,
 * 12 and 18 of `test/k8s/README.md`.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { KubeApi } from '../../support/kubernetes/kube-api.ts'
import { settledSet } from '../loaded-set.ts'

const set = settledSet(skipLong)
const changes = ['MemberAdded', 'MemberPromoted', 'MemberReplaced', 'MemberRemoved'] as const

async function disruptionsAllowed(): Promise<number> {
  const { status } = (await set().plane.json('poddisruptionbudget', 'keelson')) as {
    status: { disruptionsAllowed: number }
  }
  return status.disruptionsAllowed
}

/** Evicts all pods at once and returns the API server's status codes. */
async function evictAll(): Promise<number[]> {
  using api = new KubeApi(set().plane.kubeconfig, 8)
  const pods = await set().members()
  const answers = pods.map(({ name }) =>
    api.call('POST', `/api/v1/namespaces/default/pods/${name}/eviction`, {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
    }),
  )
  return (await Promise.all(answers)).map(({ status }) => status)
}

for (const replicas of [3, 5, 2, 1]) {
  test(`${replicas} replicas: one pod at a time may be evicted, and draining every node removes no member`, {
    skip: skipLong,
  }, async (t) => {
    const { plane, journal } = set()
    await plane.scale(replicas)
    await plane.settled(replicas)
    const from = await set().countEvents()
    const before = await eventually('the pods of removed members are gone', async () => {
      const pods = await set().members()
      return pods.length === replicas ? pods : undefined
    })
    await eventually('one disruption is allowed', async () => ((await disruptionsAllowed()) === 1 ? true : undefined))
    assert.deepEqual((await evictAll()).sort(), [201, ...before.slice(1).map(() => 429)])

    const startMs = performance.now()
    for (const node of (await plane.kubectl('get', 'nodes', '-o', 'name')).trimEnd().split('\n')) {
      await plane.kubectl('drain', node, '--ignore-daemonsets', '--delete-emptydir-data', '--timeout=170s')
      await plane.kubectl('uncordon', node)
    }
    t.diagnostic(`three nodes drained in ${Math.round(performance.now() - startMs)} ms`)
    await plane.settled(replicas)
    await journal.waitForWrites(50)
    assert.deepEqual(await set().eventsSince(from, ...changes), [])
    for (const { name, uid } of before) assert.match(await plane.logsOf(name, uid), /"intent":"restart"/, name)
  })
}

test('a learner on a slow link never catches up, does not block writes, and is removed on scale-down', {
  skip: skipLong,
}, async () => {
  const { plane, journal } = set()
  await plane.scale(3)
  await plane.settled(3)
  const [first] = await set().members()
  using client = new TestClient(`${first?.ip}:2379`)
  for (let i = 0; i < 64; i++) await client.put(`large/${i}`, randomBytes(1024 * 1024))

  // Slow the link before the learner is added.
  const from = await set().countEvents()
  await plane.kubectl('annotate', 'statefulset', 'keelson', 'keelson/paused=true')
  await plane.scale(4)
  const newcomer = await eventually('there is a fourth pod', async () => {
    const pod = (await set().members())[3]
    return pod?.ip === '' ? undefined : pod
  })
  await plane.slow(newcomer, '1mbit')
  await plane.kubectl('annotate', 'statefulset', 'keelson', 'keelson/paused-')
  await eventually('the new pod is a learner', async () => (await set().eventsSince(from, 'MemberAdded'))[0])
  await journal.waitForWrites(500)
  assert.match(await plane.membershipSummary(), /^3\/4 voters, 1 learning, leader keelson-\d, not synced$/)

  await plane.scale(3)
  await plane.settled(3)
  assert.deepEqual(await set().waitForOrdinals(2, from, ...changes), [3, 3])
  assert.deepEqual(await set().eventsSince(from, 'MemberPromoted'), [])
  await eventually('its pod is gone', async () => ((await set().members()).length === 3 ? true : undefined))
})

test('a member awaiting removal loses its node: it is removed, and its pod exits when the node returns', {
  skip: skipLong,
}, async () => {
  const { plane, journal } = set()
  await plane.scale(5)
  // Two learners in turn copy the data of the previous test.
  await plane.settled(5, 240_000)
  const from = await set().countEvents()
  // The controllers can still tell the pod why it is terminating, but cannot reach any member that could remove it.
  const controllers = await plane.pods('keelson-controller')
  const staying = (await set().members()).slice(0, 4)
  const links = controllers.flatMap((controller) => staying.map((member) => [controller.name, member.name]))
  for (const link of links) await plane.fault('part', ...link)
  await plane.scale(4)
  const last = await eventually('the fifth pod awaits removal', async () => {
    const pod = (await set().members())[4]
    const told = pod !== undefined && /"intent":"decommission"/.test(await plane.logsOf(pod.name, pod.uid))
    return told ? pod : undefined
  })
  const node = await plane.kubectl('get', 'pod', last.name, '-o', 'jsonpath={.spec.nodeName}')
  await plane.fault('lose', node)
  for (const link of links) await plane.fault('join', ...link)
  await eventually('the member is removed', async () => (await set().eventsSince(from, 'MemberRemoved'))[0])
  await journal.waitForWrites(50)
  assert.equal((await set().members())[4]?.uid, last.uid)

  await plane.fault('find', node)
  await eventually('its pod is gone', async () => ((await set().members()).length === 4 ? true : undefined))
  await plane.settled(4)
  assert.deepEqual(await set().waitForOrdinals(1, from, ...changes), [4])
})

test('no acknowledged write was lost during these tests', { skip: skipLong }, async (t) => {
  t.diagnostic(await set().checkHistories())
})
