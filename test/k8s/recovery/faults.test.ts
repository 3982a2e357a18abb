/**
 * Frozen controllers, API server outages, partitioned members and failed rollouts, with client histories checked.
 * Covers failure tests 6, 8, 13, 14 and 20 of `test/k8s/README.md`.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { type LoadedSet, settledSet } from '../loaded-set.ts'

const set = settledSet(skipLong)
/** Returns to three voters, whatever the previous test left behind. */
async function atRest(): Promise<LoadedSet> {
  await set().plane.scale(3)
  await set().plane.settled(3)
  return set()
}

const changes = ['MemberAdded', 'MemberPromoted', 'MemberReplaced', 'MemberRemoved'] as const

/** Waits for an event with this reason, skipping the first `from` events. */
function happened(from: number, reason: string): Promise<string> {
  return eventually(reason, async () => (await set().eventsSince(from, reason))[0])
}

async function leadingController(): Promise<string> {
  const { spec } = (await set().plane.json('lease', 'keelson-controller')) as { spec: { holderIdentity: string } }
  return spec.holderIdentity
}

async function leadingMember(): Promise<string> {
  const [, leader] = /leader (keelson-\d+)/.exec(await set().plane.membershipSummary()) ?? []
  assert.ok(leader !== undefined)
  return leader
}

test('the leading controller freezes during scaling: the other takes over, and running both is harmless', {
  skip: skipLong,
}, async () => {
  const { plane, journal } = await atRest()
  const from = await set().countEvents()
  await plane.scale(5)
  await happened(from, 'MemberAdded')
  const frozen = await leadingController()
  await plane.fault('freeze', frozen)
  await eventually('another controller leads', async () => ((await leadingController()) === frozen ? undefined : true))
  await happened(from, 'MemberPromoted')
  await plane.fault('thaw', frozen)
  await plane.settled(5)
  // The pods start in parallel, so either may be added first. Each is added and promoted once, before the other.
  const ordinals = await set().waitForOrdinals(4, from, ...changes)
  assert.deepEqual(ordinals, ordinals[0] === 4 ? [4, 4, 3, 3] : [3, 3, 4, 4])
  await plane.scale(3)
  await plane.settled(3)
  await journal.waitForWrites(50)
})

test('during an API server outage, clients are served, the leader can fail and scaling waits', {
  skip: skipLong,
}, async (t) => {
  const { plane, journal } = await atRest()
  await plane.scale(5)
  await plane.settled(5)
  const from = await set().countEvents()
  const leader = await leadingMember()
  await plane.suspendApi()
  try {
    await plane.fault('kill', leader)
    await journal.waitForWrites(500)
  } finally {
    await plane.resumeApi()
  }
  await eventually('five are ready', async () =>
    (await set().members()).every(({ ready }) => ready) ? true : undefined,
  )
  await plane.settled(5)
  await plane.scale(3)
  await plane.suspendApi()
  try {
    await journal.waitForWrites(500)
  } finally {
    await plane.resumeApi()
  }
  t.diagnostic(`from the API server's return to three voters: ${await plane.settled(3, 240_000)} s`)
  assert.deepEqual((await set().waitForOrdinals(2, from, ...changes)).sort(), [3, 4])
})

test('scaling completes when the leader is partitioned midway', { skip: skipLong }, async () => {
  const { plane, journal } = await atRest()
  const from = await set().countEvents()
  await plane.scale(4)
  await happened(from, 'MemberAdded')
  const leader = await leadingMember()
  await plane.fault('cut', leader)
  await eventually('another member leads', async () => ((await leadingMember()) === leader ? undefined : true))
  await journal.waitForWrites(100)
  await plane.fault('heal', leader)
  await plane.settled(4)
  await plane.scale(3)
  await plane.settled(3)
  assert.deepEqual(await set().waitForOrdinals(3, from, ...changes), [3, 3, 3])
})

test('leadership is transferred before the leader is removed', { skip: skipLong }, async (t) => {
  const { plane, journal } = await atRest()
  await plane.scale(4)
  await plane.settled(4)
  const from = await set().countEvents()
  const leader = await leadingMember()
  const { ip } = (await set().members()).find(({ name }) => name === leader) ?? assert.fail(leader)
  using client = new TestClient(`${ip}:2379`)
  const { members } = await client.call(methods.memberList, {})
  const last = members.find(({ name }) => name === 'keelson-3') ?? assert.fail('pod 3 has a member')
  if (leader !== last.name) await client.call(methods.moveLeader, { targetId: last.id })
  await journal.waitForWrites(50)
  const startMs = performance.now()
  await plane.scale(3)
  await plane.settled(3)
  await journal.waitForWrites(50)
  t.diagnostic(`from the scale to three voters and 50 writes: ${Math.round(performance.now() - startMs)} ms`)
  assert.deepEqual(await set().waitForOrdinals(1, from, ...changes), [3])
})

test('changing the start ordinal moves all members and their data to the new pods', {
  skip: skipLong,
}, async (t) => {
  const { plane, journal } = await atRest()
  const from = await set().countEvents()
  const start = (ordinal: number) =>
    plane.kubectl('patch', 'statefulset', 'keelson', `-p={"spec":{"ordinals":{"start":${ordinal}}}}`)
  for (const ordinal of [5, 0]) {
    const startMs = performance.now()
    await start(ordinal)
    const wanted = [0, 1, 2].map((i) => `keelson-${ordinal + i}`).join()
    await eventually(
      `only ${wanted} are left`,
      async () => (await set().members()).map(({ name }) => name).join() === wanted || undefined,
      240_000,
    )
    await plane.settled(3)
    t.diagnostic(`to ${wanted}: ${Math.round((performance.now() - startMs) / 1000)} s`)
    await journal.waitForWrites(50)
  }
  await set().waitForOrdinals(6, from, 'MemberRemoved')
  const left = (await set().eventsSince(from, 'MemberRemoved')).map((message) =>
    Number(/: (\d+) voters/.exec(message)?.[1]),
  )
  assert.ok(left.length === 6 && left.every((voters) => voters >= 3), left.join())
})

test('a restart while another member is down is held back and reported', {
  skip: skipLong,
}, async () => {
  const { plane, journal } = await atRest()
  const from = await set().countEvents()
  await plane.fault('cut', 'keelson-0')
  await eventually('the leader sees the member as inactive', async () => {
    const { data } = (await plane.json('configmap', 'keelson-membership')) as { data: Record<string, string> }
    return /active voters beyond a quorum: 0/.test(data['status.yaml'] ?? '') || undefined
  })
  const [, , last] = await set().members()
  try {
    // A rolling update does this before Kubernetes 1.37, and since then only until the other pod is marked as not ready.
    await plane.kubectl('delete', 'pod', 'keelson-2', '--wait=false')
    assert.match(await happened(from, 'LeaveHeld'), /pod 2 is waiting for permission to restart/)
    await journal.waitForWrites(200)
  } finally {
    await plane.fault('heal', 'keelson-0')
  }
  await eventually('the pod restarts', async () => (await set().members())[2]?.uid !== last?.uid || undefined)
  await plane.kubectl('rollout', 'status', 'statefulset/keelson', '--timeout=170s')
  await plane.settled(3)
  assert.deepEqual(await set().eventsSince(from, ...changes), [])
})

test('a broken template takes down one member until it is reverted', { skip: skipLong }, async () => {
  const { plane, journal } = await atRest()
  const patch = (args: string) => plane.kubectl('patch', 'statefulset', 'keelson', '--type=json', `-p=[${args}]`)
  const place = '/spec/template/spec/containers/0/args'
  await patch(`{"op":"add","path":"${place}/0","value":"--no-such-flag"}`)
  await eventually('the last pod fails', async () => {
    const [, , last] = await set().members()
    return last !== undefined && !last.ready && last.restarts > 0 ? true : undefined
  })
  await journal.waitForWrites(200)
  await patch(`{"op":"remove","path":"${place}/0"}`)
  // Before 1.37, Kubernetes keeps waiting for a broken pod even after the template is fixed.
  await plane.kubectl('delete', 'pod', 'keelson-2', '--wait=false', '--ignore-not-found')
  await plane.kubectl('rollout', 'status', 'statefulset/keelson', '--timeout=170s')
  await plane.settled(3)
})

test('scaling completes after all pods are killed midway', {
  skip: skipLong,
}, async () => {
  const { plane, journal } = await atRest()
  const from = await set().countEvents()
  await plane.scale(5)
  await happened(from, 'MemberAdded')
  const pods = [...(await set().members()), ...(await plane.pods('keelson-controller'))]
  await Promise.all(pods.map(({ name }) => plane.fault('kill', name)))
  await plane.settled(5, 240_000)
  await plane.scale(3)
  await plane.settled(3)
  await journal.waitForWrites(50)
})

test('no acknowledged write was lost during these tests', { skip: skipLong }, async (t) => {
  t.diagnostic(await set().checkHistories())
  assert.deepEqual(await set().eventsSince(0, 'SplitBrain'), [])
})
