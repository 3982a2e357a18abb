/**
 * `kubectl scale` of a plain StatefulSet on a real control plane, with client histories checked. The short form runs if
 * the control plane binaries are built. `npm run suite -- kubernetes` builds them and runs everything.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { type ControlPlane, full, pollApi, skip, skipLong } from '../../support/kubernetes/control-plane.ts'
import { LoadedSet } from '../loaded-set.ts'

let loaded: LoadedSet | undefined

function set(): LoadedSet {
  assert.ok(loaded !== undefined)
  return loaded
}

const cluster = (): ControlPlane => set().plane
const countEvents = (): Promise<number> => set().countEvents()
const eventsSince = (from: number, ...reasons: readonly string[]) => set().eventsSince(from, ...reasons)

before(async () => {
  if (!skip) loaded = await LoadedSet.up()
})

after(async () => {
  await loaded?.[Symbol.asyncDispose]()
})

test('kubectl apply creates three voters with one bootstrap permit', { skip }, async (t) => {
  await pollApi('three pods run', async () =>
    (await set().members()).filter(({ ip }) => ip !== '').length === 3 ? true : undefined,
  )
  t.diagnostic(`from the last pod's start to three voters: ${await cluster().settled(3)} s`)
  await pollApi('all are ready', async () => ((await set().members()).every(({ ready }) => ready) ? true : undefined))
  assert.equal((await eventsSince(0, 'PermitGranted')).length, 1)
  await set().startLoad()
})

test('3 to 5 adds two voters, one at a time', { skip: skipLong }, async (t) => {
  await cluster().scale(5)
  t.diagnostic(`3 to 5: ${await cluster().settled(5)} s`)
  await set().journal.waitForWrites(50)
})

/** The ordinals above 0, highest first. The short form has not scaled up. */
const departing = full ? [4, 3, 2, 1] : [2, 1]
const scaleDown = `${departing.length + 1} to 1`

test(`${scaleDown} in one command: members vote until removed, highest ordinal first, and each exits on its own`, {
  skip,
}, async (t) => {
  const from = await countEvents()
  const pods = await set().members()
  await cluster().scale(1)
  t.diagnostic(`${scaleDown}: ${await cluster().settled(1)} s`)
  assert.deepEqual(await set().waitForOrdinals(departing.length, from, 'MemberRemoved'), departing)
  await pollApi('one pod is left', async () => ((await set().members()).length === 1 ? true : undefined))
  for (const { name, uid } of pods.slice(1)) {
    const log = await cluster().logsOf(name, uid)
    // A member queries its shutdown intent only if it is signaled before it is removed.
    assert.match(log, /permanently removed from the cluster/, name)
    assert.match(log, /closed etcd server/, name)
  }
  await set().journal.waitForWrites(50)
})

test('1 to 3 with the old volumes: their data is set aside, and they join as new members', { skip }, async (t) => {
  const from = await countEvents()
  await cluster().scale(3)
  t.diagnostic(`1 to 3: ${await cluster().settled(3)} s`)
  assert.deepEqual((await set().waitForOrdinals(2, from, 'MemberAdded')).sort(), [1, 2])
  for (const { name, uid } of (await set().members()).slice(1)) {
    assert.match(await cluster().logsOf(name, uid), /moved aside the data of a removed member/, name)
  }
})

test('a deleted pod and volume are replaced at the same ordinal while the others keep serving', { skip }, async (t) => {
  const lost = full ? [0, 1, 2] : [0]
  for (const slot of lost) {
    const from = await countEvents()
    await cluster().kubectl('delete', 'pvc', `data-keelson-${slot}`, '--wait=false')
    await cluster().kubectl('delete', 'pod', `keelson-${slot}`, '--wait=false')
    await pollApi('the member is promoted', async () => (await eventsSince(from, 'MemberPromoted'))[0])
    t.diagnostic(`volume of pod ${slot} replaced; then synced after ${await cluster().settled(3)} s`)
    assert.deepEqual(await set().waitForOrdinals(3, from, 'MemberReplaced', 'MemberAdded', 'MemberPromoted'), [
      slot,
      slot,
      slot,
    ])
  }
  await set().journal.waitForWrites(50)
})

test('scaling to zero and back removes no member, and too few replicas are blocked with a remedy', {
  skip: skipLong,
}, async () => {
  const from = await countEvents()
  await cluster().scale(0)
  await eventually('no pod is left', async () => ((await set().members()).length === 0 ? true : undefined))
  await cluster().scale(1)
  const blocked = await eventually('WakeBlocked is reported', async () => (await eventsSince(from, 'WakeBlocked'))[0])
  assert.match(blocked, /--replicas=2 /)
  await cluster().scale(3)
  await cluster().settled(3)
  assert.deepEqual(await eventsSince(from, 'MemberRemoved', 'MemberReplaced', 'MemberAdded', 'PermitGranted'), [])
  await set().journal.waitForWrites(20)
})

test('controllers killed during scaling resume where they left off', {
  skip: skipLong,
}, async () => {
  await cluster().scale(5)
  for (let i = 0; i < 3; i++) {
    const from = await countEvents()
    await eventually('a step is taken', async () => ((await countEvents()) > from ? true : undefined), 30_000).catch(
      () => undefined,
    )
    await killControllers()
  }
  await cluster().settled(5, 240_000)
  await cluster().scale(3)
  await killControllers()
  await cluster().settled(3, 240_000)
  await set().journal.waitForWrites(20)
})

async function killControllers(): Promise<void> {
  for (const { name } of await cluster().pods('keelson-controller')) {
    // A previously killed controller may have no process yet, because its restart backoff grows with each kill.
    await eventually(`${name} is killed`, async () => {
      await cluster().fault('kill', name)
      return true
    })
  }
}

test('5 to 1 with all controllers down: a quorum keeps voting, and scaling completes when they return', {
  skip: skipLong,
}, async (t) => {
  await cluster().scale(5)
  await cluster().settled(5)
  const from = await countEvents()
  await cluster().kubectl('scale', 'deployment', 'keelson-controller', '--replicas=0')
  await eventually('no controller is left', async () =>
    (await cluster().pods('keelson-controller'))[0] ? undefined : true,
  )
  await cluster().scale(1)
  // Two of five may exit. The others keep running until they learn their shutdown intent.
  await eventually('two pods have exited', async () => ((await set().members()).length === 3 ? true : undefined))
  await set().journal.waitForWrites(50)
  assert.equal((await set().members()).length, 3)
  await cluster().kubectl('scale', 'deployment', 'keelson-controller', '--replicas=2')
  t.diagnostic(`from the controllers' return to one voter: ${await cluster().settled(1)} s`)
  assert.deepEqual((await set().waitForOrdinals(4, from, 'MemberRemoved')).sort(), [1, 2, 3, 4])
  await cluster().scale(3)
  await cluster().settled(3)
})

test('uninstall stops the pods immediately, and a reinstall adopts the volumes without a bootstrap permit', {
  skip: skipLong,
}, async () => {
  const from = await countEvents()
  await cluster().kubectl('delete', 'statefulset', 'keelson')
  await eventually('no pod is left', async () => ((await set().members())[0] === undefined ? true : undefined), 30_000)
  await set().apply()
  await cluster().settled(3)
  await set().journal.waitForWrites(20)
  const membership = (await cluster().json('configmap', 'keelson-membership')) as { data: Record<string, string> }
  assert.match(membership.data['latch.json'] ?? '', /"phase":"cluster"/)
  assert.deepEqual(await eventsSince(from, 'PermitGranted', 'MemberAdded', 'MemberRemoved'), [])
})

test('deleting all pods by label does not deadlock', { skip: skipLong }, async () => {
  const from = await countEvents()
  const before = (await set().members()).map(({ uid }) => uid)
  await cluster().kubectl('delete', 'pod', '-l', 'app=keelson', '--wait=false')
  await eventually('all pods are recreated', async () =>
    (await set().members()).every(({ uid, ready }) => ready && !before.includes(uid)) ? true : undefined,
  )
  await cluster().settled(3)
  assert.deepEqual(await eventsSince(from, 'MemberAdded', 'MemberRemoved', 'MemberReplaced'), [])
})

test('the cluster recovers with its data after all members are killed at once', { skip: skipLong }, async (t) => {
  t.diagnostic(
    `longest time without a write so far: ${Math.round(set().journal.longestGapMs)} ms (while scaled to zero)`,
  )
  const before = await set().members()
  await Promise.all(before.map(({ name }) => cluster().fault('kill', name)))
  await eventually('all pods have restarted', async () => {
    const now = await set().members()
    const again = now.every(({ ready, restarts }, i) => ready && restarts > (before[i]?.restarts ?? 0))
    return again ? true : undefined
  })
  await cluster().settled(3)
  await set().journal.waitForWrites(50)
})

test('no acknowledged write was lost, and the history is linearizable', { skip }, async (t) => {
  t.diagnostic(await set().checkHistories())
  assert.equal((await eventsSince(0, 'PermitGranted')).length, 1)
  assert.deepEqual(await eventsSince(0, 'SplitBrain'), [])
})

// Runs after the history check, because data held only by the lost volumes is lost here, as the operator is warned.
test('after two of three volumes are lost, recovery waits for an operator to name a pod and confirm with a code', {
  skip: skipLong,
}, async () => {
  const from = await countEvents()
  const annotate = (order: string) => cluster().kubectl('annotate', 'statefulset', 'keelson', '--overwrite', order)
  // Delete the claims first, so that no member is left to take part in a replacement.
  for (const slot of [1, 2]) await cluster().kubectl('delete', 'pvc', `data-keelson-${slot}`, '--wait=false')
  const gone = [1, 2].map((slot) =>
    cluster().kubectl('delete', 'pod', `keelson-${slot}`, '--grace-period=0', '--force'),
  )
  await Promise.all(gone)
  await eventually('QuorumLost is reported', async () => (await eventsSince(from, 'QuorumLost'))[0])
  await annotate('keelson/recover-quorum=keelson-1')
  await eventually(
    'recovery from the empty volume is rejected',
    async () => (await eventsSince(from, 'RecoverQuorumRefused'))[0],
  )
  await annotate('keelson/recover-quorum=keelson-0')
  const message = await eventually(
    'a confirmation code is issued',
    async () => (await eventsSince(from, 'RecoverQuorumCode'))[0],
  )
  const code = /recover-quorum-confirm=([0-9a-f]+)/.exec(message)?.[1]
  await annotate(`keelson/recover-quorum-confirm=${code}`)
  await eventually('quorum is recovered', async () => (await eventsSince(from, 'QuorumRecovered'))[0])
  await cluster().settled(3, 240_000)
})

test('membership converges after force-deleting one departing pod and one wanted pod', {
  skip: skipLong,
}, async () => {
  await cluster().scale(4)
  await cluster().settled(4)
  const from = await countEvents()
  await cluster().scale(3)
  // On a busy machine, the pod can finish leaving before kubectl starts.
  await cluster().kubectl('delete', 'pod', 'keelson-3', '--force', '--grace-period=0', '--ignore-not-found')
  await cluster().kubectl('delete', 'pod', 'keelson-1', '--force', '--grace-period=0')
  await eventually('the member at ordinal 3 is removed', async () => (await eventsSince(from, 'MemberRemoved'))[0])
  await eventually('three are ready', async () =>
    (await set().members()).filter(({ ready }) => ready).length === 3 ? true : undefined,
  )
  await cluster().settled(3)
  assert.deepEqual(await set().waitForOrdinals(1, from, 'MemberRemoved', 'MemberReplaced', 'MemberAdded'), [3])
})
