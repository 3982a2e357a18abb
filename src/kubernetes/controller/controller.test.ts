/**
 * Tests the reconcile loop against an in-memory Kubernetes and members: the order of its steps, API server outages,
 * concurrent changes to the StatefulSet, restarts after any step, and two controllers at once.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimOf, defaultPolicy, plainVolume } from '../../../test/support/fixtures/controller.ts'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { SeededEntropy } from '../../../test/support/simulated/entropy.ts'
import type { Lifecycle } from '../../consensus/peer/lifecycle-client.ts'
import {
  LifecycleChangeResponse,
  LifecycleMembersResponse,
  LifecycleStatusResponse,
  MemberChangeKind,
  SlotPhase,
} from '../../generated/keelson/lifecycle.ts'
import type { MemberRow } from '../../generated/keelson/raft.ts'
import { controllerMetricTable } from '../../platform/telemetry/controller-table.ts'
import { createLogger } from '../../platform/telemetry/log.ts'
import { createMetricSet } from '../../platform/telemetry/metrics.ts'
import { RequestError } from '../../rules/errors.ts'
import { Controller } from './controller.ts'
import type { ShutdownIntent } from './intent.ts'
import type { Kube, KubeEvent, KubePod, KubeSet, LeaseRecord, MembershipConfigMap } from './model/kube.ts'
import { metadataKeys, parseStatus } from './model/membership-map.ts'
import { readIntervalMs } from './shared-reads.ts'

const clusterId = 0xc1n
const urlOf = (slot: number): string => `http://k-${slot}.peers:2380`
const slotAt = (url: string): number => Number(/k-(\d+)/.exec(url)?.[1])

/** Fake members that execute every request immediately, plus the Kubernetes objects. */
class World {
  readonly clock = new SimulatedClock()
  readonly steps: string[] = []
  readonly events: KubeEvent[] = []
  set: KubeSet | undefined = {
    uid: 'u',
    createdMs: 1,
    start: 0,
    replicas: 3,
    deleting: false,
    serviceName: 'peers',
    updateRevision: 'r1',
    claimTemplate: 'data',
    annotations: {},
  }
  map: MembershipConfigMap | undefined
  lease: LeaseRecord | undefined
  /** Gives both controllers the lease, as if their clocks or the API server were wrong. */
  everybodyLeads = false
  policy = defaultPolicy
  apiAway = false
  /** The error that the leader returns for every change. */
  refusal: RequestError | undefined
  /** The StatefulSet that a live read returns, if it differs from the informers' copy. */
  liveSet: KubeSet | undefined
  hasEphemeralData = false
  /** The pod whose deletion only a live read shows. */
  deletedPod = ''
  /** The pod whose deletion the informer has seen. */
  terminatingPod = ''
  readonly metrics = createMetricSet(controllerMetricTable)
  members: MemberRow[] = []
  leader = 0n
  #version = 0
  readonly volumes = new Map([0, 1, 2, 3, 4].map((slot) => [slot, { id: `volume-${slot}`, memberId: 0n }]))
  /** The template revisions of the pods that were replaced. */
  readonly revisions = new Map<number, string>()
  onStep: () => void = () => undefined

  kube(): Kube {
    const api = async <T>(answer: () => T): Promise<T> => {
      if (this.apiAway) throw new Error('connect ECONNREFUSED')
      return answer()
    }
    const version = (): string => {
      this.#version++
      return String(this.#version)
    }
    return {
      cached: () => ({ set: this.set, pods: this.#pods(), claims: this.#claims(), synced: true }),
      readSet: () => api(() => this.liveSet ?? this.set),
      readPod: (name) =>
        api(() => {
          const pod = this.#pods().find((each) => each.name === name)
          return pod !== undefined && name === this.deletedPod ? { ...pod, deletionMs: 1 } : pod
        }),
      readMembership: () => api(() => this.map),
      writeMembership: (data, over) =>
        api(() => {
          if (over?.version !== this.map?.version) return false
          const before = this.map?.data['latch.json']
          this.map = { data, version: version() }
          if (data['latch.json'] !== before)
            this.#step(`latch ${/"phase":"(\w+)"/.exec(data['latch.json'] ?? '')?.[1]}`)
          return true
        }),
      scaleSet: ({ from, to }) =>
        api(() => {
          if (this.set?.replicas !== from) return false
          this.set = { ...this.set, replicas: to }
          this.#step(`scale ${to}`)
          return true
        }),
      deletePod: (name, uid) =>
        api(() => {
          const slot = Number(name.slice(2))
          if (uid !== this.#uidOf(slot)) return
          this.revisions.set(slot, this.set?.updateRevision ?? '')
          this.#step(`restart ${slot}`)
        }),
      deleteClaim: ({ name }) =>
        api(() => {
          this.#deleteVolume(name)
          return true
        }),
      annotateSet: (annotations) =>
        api(() => {
          if (this.set !== undefined)
            this.set = { ...this.set, annotations: { ...this.set.annotations, ...annotations } }
        }),
      labelPod: () => api(() => undefined),
      postEvent: (event) => void this.events.push(event),
      growClaim: () => Promise.reject(new Error('exceeded quota')),
      markClaim: () => Promise.reject(new Error('exceeded quota')),
      protectClaim: () => assert.fail('no claim is retained'),
      copySet: () => assert.fail('no volume is replaced'),
      recreateSet: () => assert.fail('no volume is replaced'),

      lease: {
        read: () => api(() => (this.everybodyLeads ? undefined : this.lease)),
        write: (lease) =>
          api(() => {
            this.lease = { ...lease, version: version() }
            return true
          }),
      },
    }
  }

  lifecycle(): Lifecycle {
    return {
      status: async (url) => this.#status(slotAt(url)),
      members: async () =>
        LifecycleMembersResponse.create({
          clusterId,
          digest: this.#digest(),
          members: this.members,
          leader: this.leader,
        }),
      permit: async (url) => {
        const volume = this.volumes.get(slotAt(url))
        if (volume === undefined || volume.memberId !== 0n) throw new RequestError('MembersChanged')
        volume.memberId = 1n
        this.leader = 1n
        this.members = [this.#row(1n, slotAt(url), volume.id, false)]
        this.#step(`permit ${slotAt(url)}`)
      },
      change: async (_url, { kind, memberId = 0n, peerUrls = [], volumeId = '', expected }) => {
        if (this.refusal !== undefined) throw this.refusal
        if (expected !== this.#digest()) throw new RequestError('MembersChanged')
        if (kind === MemberChangeKind.ADD_LEARNER) this.#add(slotAt(peerUrls[0] ?? ''), volumeId)
        else this.#promoteOrRemove(kind === MemberChangeKind.PROMOTE, memberId)
        return LifecycleChangeResponse.create({})
      },
      moveLeader: async (_url, to) => {
        this.leader = to
        this.#step('moveLeader')
      },
      leave: () => Promise.reject(new RequestError('Stopped')),
      retire: () => assert.fail('no restore was requested'),
      recover: () => Promise.reject(new RequestError('Stopped')),
    }
  }

  #step(what: string): void {
    this.steps.push(what)
    this.onStep()
  }

  #pods() {
    const ordinals = Array.from({ length: this.set?.replicas ?? 0 }, (_, i) => i)
    const lingering = this.members.map(({ peerUrls }) => slotAt(peerUrls[0] ?? ''))
    return [...new Set([...ordinals, ...lingering])].map((slot) => ({
      name: `k-${slot}`,
      uid: this.#uidOf(slot),
      node: '',
      ip: '10.0.0.1',
      running: true,
      ready: true,
      deletionMs: this.terminatingPod === `k-${slot}` ? 1 : undefined,
      hasEphemeralData: this.hasEphemeralData,
      labels: { 'controller-revision-hash': this.revisions.get(slot) ?? 'r1' },
    }))
  }

  #uidOf(slot: number): string {
    return `pod-${slot}-${this.revisions.get(slot) ?? 'r1'}`
  }

  #claims() {
    const names = [...[...this.volumes.keys()].map((slot) => `data-k-${slot}`), 'data-k-other-4']
    return names.map((name) => ({ ...claimOf(0), name, uid: name }))
  }

  #deleteVolume(name: string): void {
    const slot = Number(/^data-k-(\d+)$/.exec(name)?.[1])
    assert.ok(this.volumes.delete(slot), `${name} is of this set`)
    this.#step(`delete volume ${slot}`)
  }

  #row(id: bigint, slot: number, volumeId: string, isLearner: boolean): MemberRow {
    return {
      id,
      name: `k-${slot}`,
      peerUrls: [urlOf(slot)],
      clientUrls: [],
      isLearner,
      volumeId,
      placement: Buffer.alloc(0),
    }
  }

  #add(slot: number, volumeId: string): void {
    const id = BigInt(this.steps.length + 10)
    this.members = [...this.members, this.#row(id, slot, volumeId, true)]
    const volume = this.volumes.get(slot)
    assert.ok(volume?.id === volumeId)
    volume.memberId = id
    this.#step(`addLearner ${slot}`)
  }

  #promoteOrRemove(promote: boolean, id: bigint): void {
    const member = this.members.find((each) => each.id === id)
    assert.ok(member !== undefined)
    const slot = slotAt(member.peerUrls[0] ?? '')
    if (promote) this.members = this.members.map((each) => (each === member ? { ...each, isLearner: false } : each))
    else this.members = this.members.filter((each) => each !== member)
    this.#step(`${promote ? 'promote' : 'remove'} ${slot}`)
  }

  #digest(): string {
    return this.members.map(({ id, isLearner }) => `${id}${isLearner}`).join()
  }

  #status(slot: number) {
    const { id = '', memberId = 0n } = this.volumes.get(slot) ?? {}
    if (memberId === 0n) {
      return LifecycleStatusResponse.create({ slot: `k-${slot}`, volumeId: id, phase: SlotPhase.AWAITING_ADMISSION })
    }
    const standing = this.members.map((member) => ({ id: member.id, steady: true, match: 10 }))
    return LifecycleStatusResponse.create({
      slot: `k-${slot}`,
      volumeId: id,
      clusterId,
      memberId,
      phase: SlotPhase.RUNNING,
      commit: 10,
      leader: memberId === 0n ? 0n : this.leader,
      standing: memberId === this.leader ? standing : [],
      members: this.members,
    })
  }

  controller(identity = 'a'): Controller {
    return new Controller({
      kube: this.kube(),
      lifecycle: this.lifecycle(),
      clock: this.clock,
      entropy: new SeededEntropy(7),
      logger: createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' }),
      metrics: this.metrics.cells,
      statefulSet: 'k',
      identity,
      policy: this.policy,
      lease: { durationMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000 },
      peerUrl: (ordinal) => urlOf(ordinal),
      onFatal: (error) => {
        throw error
      },
    })
  }

  /** Asks as a pod does, which then waits a second. */
  async askIntent(controller: Controller, podName: string): Promise<ShutdownIntent> {
    const [intent] = await Promise.all([controller.shutdownIntent(podName), this.live(1)])
    return intent
  }

  /** Advances the clock by this many seconds, letting promises settle in between. */
  async live(seconds: number): Promise<void> {
    for (let at = 0; at < seconds * 20; at++) {
      this.clock.advance(50)
      for (let turn = 0; turn < 3; turn++) await new Promise<void>((resolve) => setImmediate(resolve))
    }
  }
}

const install = ['latch permit', 'permit 0', 'latch cluster', 'addLearner 1', 'promote 1', 'addLearner 2', 'promote 2']

test('a new StatefulSet gets the bootstrap record, then the permit, then one learner at a time', async () => {
  const world = new World()
  world.controller().start()
  await world.live(20)
  assert.deepEqual(world.steps, install)
  const reasons = world.events.map(({ reason }) => reason)
  assert.deepEqual(reasons, ['PermitGranted', 'MemberAdded', 'MemberPromoted', 'MemberAdded', 'MemberPromoted'])
  assert.equal(world.set?.annotations['keelson/membership'], '3/3 voters, leader k-0, synced')
  assert.equal(world.set?.annotations['keelson/cluster-id'], 'c1')
  assert.match(world.map?.data['status.yaml'] ?? '', /type: MembershipSynced\n {4}status: "True"/)
})

test('the holder of the lease exports the current value of each condition, and no earlier one', async () => {
  const world = new World()
  const exported = async () => (await world.metrics.render()).match(/(?<=^keelson_controller_condition\{).*/gm) ?? []
  world.controller().start()
  await world.live(20)
  const conditions = parseStatus(world.map?.data)?.conditions ?? assert.fail()
  assert.deepEqual(
    await exported(),
    conditions.map(({ type, status, reason }) => `reason="${reason}",status="${status}",type="${type}"} 1`),
  )
  world.apiAway = true
  await world.live(20)
  assert.deepEqual(await exported(), [])
})

test('after all volumes are lost, the forget-cluster annotation lets a new cluster bootstrap', async () => {
  const world = new World()
  world.controller().start()
  await world.live(20)
  world.members = []
  for (const slot of world.volumes.keys()) world.volumes.set(slot, { id: `new-volume-${slot}`, memberId: 0n })
  await world.live(40)
  assert.deepEqual(world.steps, install)

  await world.kube().annotateSet({ 'keelson/forget-cluster': 'c1' })
  await world.live(60)
  assert.deepEqual(world.steps.slice(install.length), ['latch undefined', ...install])
  assert.equal(world.set?.annotations['keelson/forget-cluster'], '')
})

test('a StatefulSet without a replica count gets its initial count, and only a chosen count of 1 shrinks it', async () => {
  const world = new World()
  assert.ok(world.set !== undefined)
  world.set = { ...world.set, replicas: 1, countSource: 'defaulted' }
  world.policy = { ...world.policy, initialReplicas: 3 }
  const controller = world.controller()
  controller.start()
  await world.live(20)
  assert.deepEqual(world.steps, ['scale 3', ...install])
  world.set = { ...world.set, replicas: 1 }
  assert.equal((await controller.shutdownIntent('k-2')).intent, 'restart')
  await world.live(20)
  assert.deepEqual(world.steps.slice(install.length + 1), ['scale 3'])
  world.set = { ...world.set, replicas: 1, countSource: 'explicit' }
  controller.trigger()
  await world.live(20)
  assert.deepEqual(world.steps.slice(install.length + 2), ['remove 2', 'remove 1'])
})

test('a server-side apply is recorded as harmless only once its second is over, and never next to a defaulted count', async () => {
  const world = new World()
  assert.ok(world.set !== undefined)
  const recorded = () => world.set?.annotations['keelson/count-outlasted']
  world.set = { ...world.set, applies: 'first' }
  const controller = world.controller()
  controller.start()
  await world.live(0.5)
  assert.equal(recorded(), undefined)
  await world.live(20)
  assert.equal(recorded(), 'first')
  const annotations = { ...world.set.annotations, 'keelson/paused': 'true' }
  world.set = { ...world.set, annotations, applies: 'second', replicas: 1, countSource: 'defaulted' }
  controller.trigger()
  await world.live(60)
  assert.deepEqual([recorded(), world.set.replicas], ['first', 1])
})

test('a new template replaces one pod at a time, the leader last', async () => {
  const world = new World()
  world.policy = { ...world.policy, managedUpdates: true }
  world.controller().start()
  await world.live(20)
  assert.ok(world.set !== undefined)
  world.set = { ...world.set, updateRevision: 'r2' }
  await world.live(20)
  assert.deepEqual(world.steps.slice(install.length), ['restart 2', 'restart 1', 'moveLeader', 'restart 0'])
  assert.deepEqual(world.events.at(-1)?.reason, 'PodUpdated')
})

test('volumes of removed members are deleted if the policy requires it, and those of another StatefulSet never are', async () => {
  const world = new World()
  world.policy = { ...world.policy, pvcReclaim: 'Delete' }
  world.controller().start()
  await world.live(60)
  assert.deepEqual(world.steps, [...install, 'delete volume 4', 'delete volume 3'])
})

test('if the controller stops after any step, the next one continues from there', async () => {
  for (let stopAfter = 1; stopAfter <= install.length; stopAfter++) {
    const world = new World()
    let controller = world.controller('a')
    let replaced = false
    world.onStep = () => {
      if (replaced || world.steps.length < stopAfter) return
      replaced = true
      void controller.stop() // settles as the simulation advances
      controller = world.controller('b')
      controller.start()
    }
    controller.start()
    await world.live(40)
    assert.ok(replaced)
    assert.deepEqual(world.steps, install, `after ${stopAfter}`)
  }
})

test('a controller that stops while it takes or renews the lease leaves the lease vacant', async () => {
  for (const isRenewal of [false, true]) {
    const world = new World()
    const controller = world.controller()
    controller.start()
    if (isRenewal) {
      await world.live(1)
      world.clock.advance(2_000)
    }
    await Promise.all([controller.stop(), world.live(1)])
    assert.deepEqual([world.lease?.holder, controller.leading], ['', false], `renewal: ${isRenewal}`)
  }
})

test('two controllers that both hold the lease execute each step only once', async () => {
  const world = new World()
  world.everybodyLeads = true
  world.controller('a').start()
  world.controller('b').start()
  await world.live(40)
  // The second attempt is rejected by the member list digest or the ConfigMap's resource version.
  assert.deepEqual(world.steps, install)
})

test('nothing changes while the API server is down, and work resumes when it returns', async () => {
  const world = new World()
  const controller = world.controller()
  controller.start()
  await world.live(20)
  world.apiAway = true
  assert.ok(world.set !== undefined)
  world.set = { ...world.set, replicas: 5 }
  controller.trigger()
  await world.live(30)
  assert.deepEqual(world.steps, install)
  assert.equal(controller.leading, false)
  await assert.rejects(controller.shutdownIntent('k-4'))
  world.apiAway = false
  await world.live(40)
  assert.deepEqual(world.steps.slice(install.length), ['addLearner 3', 'promote 3', 'addLearner 4', 'promote 4'])
})

test('a removal re-reads the StatefulSet, because the informers may be stale', async () => {
  const world = new World()
  const controller = world.controller()
  controller.start()
  await world.live(20)
  assert.ok(world.set !== undefined)
  world.liveSet = world.set
  world.set = { ...world.set, replicas: 1 }
  controller.trigger()
  await world.live(20)
  assert.deepEqual(world.steps, install)
  world.liveSet = undefined
  await world.live(20)
  assert.deepEqual(world.steps.slice(install.length), ['remove 2', 'remove 1'])
})

test('a deleted ConfigMap is recreated with its bootstrap record, and no permit is issued', async () => {
  const world = new World()
  world.controller().start()
  await world.live(20)
  const kept = (key: string): string => (world as { readonly map?: MembershipConfigMap }).map?.data[key] ?? ''
  const recordedId = (): string | undefined => /"clusterId":"(\w+)"/.exec(kept('latch.json'))?.[1]
  assert.equal(recordedId(), 'c1')
  world.map = undefined
  await world.live(20)
  assert.equal(recordedId(), 'c1')
  assert.match(kept('status.yaml'), /MembershipSynced/)
  assert.deepEqual(
    world.steps.filter((step) => step.startsWith('permit')),
    ['permit 0'],
  )
})

test("a pod's shutdown intent comes from a live read, even on a controller that is not the leader", async () => {
  const world = new World()
  world.controller('a').start()
  await world.live(5)
  const other = world.controller('b')
  other.start()
  await world.live(5)
  assert.equal(other.leading, false)
  assert.equal((await world.askIntent(other, 'k-2')).intent, 'restart')
  assert.equal((await world.askIntent(other, 'k-3')).intent, 'decommission')
  world.set = undefined
  assert.equal((await world.askIntent(other, 'k-2')).intent, 'uninstall')
  await assert.rejects(other.shutdownIntent('another-2'), /not a pod of k/)
})

test('a member without a volume is told to leave although the informer has not yet seen the deletion', async () => {
  const world = new World()
  world.hasEphemeralData = true
  const controller = world.controller('a')
  controller.start()
  await world.live(5)
  world.deletedPod = 'k-1'
  assert.deepEqual(await world.askIntent(controller, 'k-1'), { intent: 'restart', mustLeave: true })
  assert.deepEqual(await world.askIntent(controller, 'k-2'), { intent: 'restart', mustLeave: false })
})

test('a shutdown intent needs no live read of a pod that has a volume, or whose deletion is known', async () => {
  const world = new World()
  const kube = world.kube()
  const [pod] = kube.cached().pods
  assert.ok(pod !== undefined)
  const intentWith = (pods: readonly KubePod[]) => {
    const cached = () => ({ ...kube.cached(), pods })
    world.kube = () => ({ ...kube, cached, readPod: () => Promise.reject(new Error('429: slow down')) })
    return world.controller('a').shutdownIntent(pod.name)
  }
  assert.deepEqual(await intentWith([]), { intent: 'restart', mustLeave: false })
  assert.deepEqual(await intentWith([pod]), { intent: 'restart', mustLeave: false })
  const deleted = { ...pod, hasEphemeralData: true, deletionMs: 1 }
  assert.deepEqual(await intentWith([deleted]), { intent: 'restart', mustLeave: true })
})

for (const [situation, change, intent] of [
  ['the count is assumed', { countSource: 'defaulted' }, 'decommission'],
  ['the controller is paused', { annotations: { [metadataKeys.paused]: 'true' } }, 'restart'],
] as const) {
  test(`a surplus member without a volume must leave although the informer has never seen its pod: ${situation}`, async () => {
    const world = new World()
    assert.ok(world.set !== undefined)
    world.set = { ...world.set, claimTemplate: '' }
    world.liveSet = { ...world.set, replicas: 1, ...change }
    world.hasEphemeralData = true
    world.deletedPod = 'k-2'
    const kube = world.kube()
    const reads: string[] = []
    world.kube = () => ({
      ...kube,
      cached: () => ({ ...kube.cached(), pods: [] }),
      readPod: (name) => kube.readPod(name).finally(() => reads.push(name)),
    })
    const controller = world.controller()
    assert.deepEqual(await world.askIntent(controller, 'k-2'), { intent, mustLeave: true })
    await world.askIntent(controller, 'k-199')
    assert.deepEqual(reads, ['k-2'])
  })
}

/** For five seconds, asks about each of the pods `k-0` to `k-199` twenty times a second. */
async function askAboutAnyPod(world: World, controller: Controller): Promise<void> {
  const calls: Promise<unknown>[] = []
  for (let round = 0; round < 100; round++) {
    for (let ordinal = 0; ordinal < 200; ordinal++) calls.push(controller.shutdownIntent(`k-${ordinal}`))
    await world.live(0.05)
  }
  await Promise.all([...calls, world.live(1)])
}

test('intent requests about running or invented pods change no member, and start no hold and no pass', async () => {
  const world = new World()
  const controller = world.controller()
  controller.start()
  await world.live(20)
  const { reconciles, holdsActive } = world.metrics.cells
  const passes = reconciles.with('ok').value
  await askAboutAnyPod(world, controller)
  assert.deepEqual(world.steps, install)
  assert.equal(holdsActive.value, 0)
  // One periodic pass may be due.
  assert.ok(reconciles.with('ok').value <= passes + 1)
})

test('intent requests cause a bounded number of live reads, and none of an invented pod', async () => {
  const world = new World()
  assert.ok(world.set !== undefined)
  world.set = { ...world.set, claimTemplate: '' }
  world.hasEphemeralData = true
  const kube = world.kube()
  const reads = new Map<string, number>()
  const count = (name: string) => void reads.set(name, (reads.get(name) ?? 0) + 1)
  world.kube = () => ({
    ...kube,
    readSet: () => kube.readSet().finally(() => count('k')),
    readPod: (name) => kube.readPod(name).finally(() => count(name)),
  })
  await askAboutAnyPod(world, world.controller())
  assert.deepEqual([...reads.keys()], ['k', 'k-0', 'k-1', 'k-2'])
  for (const [name, times] of reads) assert.ok(times <= 6000 / readIntervalMs, `${times} reads of ${name}`)
})

test("a scaled-down pod's intent request starts a hold and a pass", async () => {
  const world = new World()
  const controller = world.controller()
  controller.start()
  await world.live(20)
  assert.ok(world.set !== undefined)
  world.set = { ...world.set, replicas: 2 }
  world.terminatingPod = 'k-2'
  assert.equal((await controller.shutdownIntent('k-2')).intent, 'decommission')
  assert.equal(world.metrics.cells.holdsActive.value, 1)
  await world.live(0.2)
  assert.deepEqual(world.steps.slice(install.length), ['remove 2'])
  assert.equal(world.metrics.cells.holdsActive.value, 0)
})

test('a continuous stream of changes does not postpone a pass', async () => {
  const world = new World()
  const controller = world.controller()
  controller.start()
  world.clock.every(10, () => controller.trigger())
  await world.live(20)
  assert.deepEqual(world.steps, install)
})

test('a step that the leader rejects is reported once as ScaleHeld and retried until the leader accepts it', async () => {
  const world = new World()
  world.refusal = new RequestError('Unhealthy')
  world.controller().start()
  await world.live(20)
  assert.deepEqual(
    world.events.filter(({ reason }) => reason === 'ScaleHeld').map(({ message }) => message),
    [
      'pod 1 cannot be changed now: the leader rejected the change: etcdserver: unhealthy cluster; 1 of 1 voters are active',
    ],
  )
  assert.match(world.map?.data['status.yaml'] ?? '', /type: ScaleHeld\n {4}status: "True"/)
  world.refusal = undefined
  await world.live(5)
  assert.deepEqual(world.steps, install)
})

test('volumes that cannot be expanded are reported once each and do not block membership changes', async () => {
  const world = new World()
  assert.ok(world.set !== undefined)
  world.set = { ...world.set, volume: plainVolume, annotations: { 'keelson/volume-size': '2Gi' } }
  world.controller().start()
  await world.live(80)
  assert.deepEqual(world.steps, install)
  assert.deepEqual(
    world.events.filter(({ type }) => type === 'Warning').map(({ message }) => message),
    [0, 1, 2].map((slot) => `data-k-${slot} cannot grow to 2Gi: exceeded quota`),
  )
})
