/**
 * Simulates the planner under faults: random scaling, terminated and vanished pods, lost or damaged volumes,
 * unresponsive nodes, and two controllers that may each act on stale observations. The invariants of
 * docs/internals/controller.md must hold after every step, and the membership must converge once the faults stop.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { claimOf, defaultPolicy } from '../../../test/support/fixtures/controller.ts'
import { majoritySize } from '../../consensus/raft/quorum/majority.ts'
import {
  checkLearnerAddition,
  checkPromotionQuorum,
  checkVoterRemoval,
  type VoterActivity,
} from '../../consensus/raft/quorum-guard.ts'
import type { Step } from './actions.ts'
import { permitToken } from './bootstrap.ts'
import {
  type BootstrapRecord,
  isDesiredOrdinal,
  type ObservedMember,
  type ObservedReplica,
  type ObservedSet,
  type ObservedState,
  type ObservedStatus,
  type Policy,
} from './observed.ts'
import { plan } from './plan.ts'

interface Volume {
  id: string
  clusterId: bigint
  memberId: bigint
  /** Set while the state is damaged: the time from which an intact peer repairs it. The member keeps voting. */
  repairAt?: number | undefined
}
interface Pod {
  readonly uid: string
  /** The time at which the pod exits, or undefined if it is not terminating. */
  endsAt: number | undefined
  /** The pod's node is unresponsive until this time. */
  silentUntil: number
  readonly since: number
}
interface Member {
  readonly id: bigint
  readonly slot: number
  readonly isLearner: boolean
  readonly started: boolean
  readonly volumeId: string
}

const policy: Policy = { ...defaultPolicy, pvcReclaim: 'Delete' }
const graceSeconds = 600
const steadySeconds = 5

class World {
  now = 0
  replicas = 3
  record: BootstrapRecord | undefined
  members: readonly Member[] = []
  readonly removed = new Set<bigint>()
  readonly volumes = new Map<number, Volume>()
  readonly pods = new Map<number, Pod>()
  readonly podGoneAt = new Map<number, number>()
  readonly clusters = new Set<bigint>()
  #made = 0
  #version = 0
  #heir = 0n
  #lost = new Map<number, { key: string; since: number }>()
  /** Every voter list so far. */
  readonly history: (readonly bigint[])[] = []

  #id(): number {
    this.#made++
    return this.#made
  }

  isUp(slot: number): boolean {
    const pod = this.pods.get(slot)
    return pod !== undefined && pod.silentUntil <= this.now
  }

  /** True if the pod is up and its volume holds this member's data. */
  runs({ id, slot }: Member): boolean {
    return this.isUp(slot) && this.volumes.get(slot)?.memberId === id
  }

  steady(member: Member): boolean {
    const pod = this.pods.get(member.slot)
    return this.runs(member) && pod !== undefined && this.now - Math.max(pod.since, pod.silentUntil) >= steadySeconds
  }

  get voters(): readonly Member[] {
    return this.members.filter(({ isLearner }) => !isLearner)
  }

  get intactVoters(): readonly Member[] {
    return this.voters.filter(({ id, slot }) => {
      const volume = this.volumes.get(slot)
      return volume?.memberId === id && volume.repairAt === undefined
    })
  }

  get hasQuorum(): boolean {
    return this.voters.length > 0 && this.voters.filter((m) => this.runs(m)).length >= majoritySize(this.voters.length)
  }

  get leader(): Member | undefined {
    if (!this.hasQuorum) return undefined
    return this.voters.find((m) => m.id === this.#heir && this.runs(m)) ?? this.voters.find((m) => this.runs(m))
  }

  seen(): VoterActivity {
    const active = this.voters.filter((m) => this.steady(m) || m === this.leader).map(({ id }) => id)
    return { voters: this.voters.map(({ id }) => id), active: new Set(active) }
  }

  // --- Kubernetes and the processes ---

  tick(): void {
    this.now++
    for (let slot = 0; slot < this.replicas; slot++) {
      if (!this.pods.has(slot)) this.startPod(slot)
    }
    for (const [slot, pod] of this.pods) {
      if (slot >= this.replicas && pod.endsAt === undefined) pod.endsAt = this.now + graceSeconds
      if (pod.silentUntil > this.now) continue
      const member = this.members.find((m) => m.slot === slot)
      const mine = member !== undefined && this.volumes.get(slot)?.memberId === member.id
      const decommissioned = slot >= this.replicas && this.replicas > 0
      // A terminating pod exits immediately, unless it was scaled down and is still a voter.
      const holds = decommissioned && mine && pod.endsAt !== undefined && pod.endsAt > this.now
      if (pod.endsAt !== undefined && !holds) this.endPod(slot)
      else this.#process(slot, member)
    }
  }

  startPod(slot: number): void {
    this.pods.set(slot, { uid: `pod-${this.#id()}`, endsAt: undefined, silentUntil: 0, since: this.now })
    this.podGoneAt.delete(slot)
    if (!this.volumes.has(slot)) this.volumes.set(slot, this.#empty())
  }

  endPod(slot: number): void {
    this.pods.delete(slot)
    this.podGoneAt.set(slot, this.now)
  }

  #empty(): Volume {
    return { id: `volume-${this.#id()}`, clusterId: 0n, memberId: 0n }
  }

  /** Simulates what a server does without the controller. */
  #process(slot: number, member: Member | undefined): void {
    const volume = this.volumes.get(slot)
    assert.ok(volume !== undefined)
    if (volume.repairAt !== undefined && volume.repairAt <= this.now && this.intactVoters.some((m) => this.runs(m)))
      volume.repairAt = undefined
    if (volume.memberId !== 0n && this.removed.has(volume.memberId)) {
      if (!this.hasQuorum) return
      // I6: data is set aside only when a quorum of the same cluster confirms the removal.
      assert.ok(this.clusters.has(volume.clusterId))
      this.volumes.set(slot, this.#empty())
    } else if (volume.memberId === 0n && member !== undefined && member.volumeId === volume.id && this.hasQuorum) {
      Object.assign(volume, { clusterId: [...this.clusters][0], memberId: member.id })
      this.#change(this.members.map((m) => (m === member ? { ...m, started: true } : m)))
    }
  }

  /** Loses a volume only if a majority of the voters keep their data. No plan can recover from a larger loss. */
  loseVolume(slot: number): void {
    const member = this.members.find((m) => m.slot === slot && !m.isLearner)
    const keep = this.voters.filter((m) => m !== member && this.volumes.get(m.slot)?.memberId === m.id)
    if (member !== undefined && keep.length < majoritySize(this.voters.length)) return
    if (member === undefined && this.members.length === 0) return
    this.volumes.delete(slot)
    if (this.pods.has(slot)) this.endPod(slot)
  }

  // --- the controller's observations and actions ---

  observe(): ObservedState {
    const byOrdinal: ObservedState['byOrdinal'] = new Map(
      Array.from({ length: 8 }, (_, slot) => {
        const pod = this.pods.get(slot)
        const status = this.#status(slot)
        const member = this.members.find((m) => m.slot === slot)
        const lost = status !== undefined && status.memberId === 0n && member?.started === true
        const key = `${pod?.uid}/${status?.volumeId}`
        const before = this.#lost.get(slot)
        if (!lost) this.#lost.delete(slot)
        else if (before?.key !== key) this.#lost.set(slot, { key, since: this.now })
        const seen = {
          pod:
            pod === undefined
              ? undefined
              : {
                  uid: pod.uid,
                  node: '',
                  ready: true,
                  revision: '',
                  terminating: pod.endsAt !== undefined,
                  graceLeftMs: pod.endsAt === undefined ? undefined : (pod.endsAt - this.now) * 1000,
                },
          podGoneForMs: pod === undefined ? (this.now - (this.podGoneAt.get(slot) ?? -1e6)) * 1000 : 0,
          podMissingForMs: 0,
          claim: this.#claim(slot),
          status,
          lostForMs: lost ? (this.now - (this.#lost.get(slot)?.since ?? this.now)) * 1000 : 0,
          stuckForMs: 0,
          silentForMs: 0,
          peerUrl: `http://k-${slot}.x:2380`,
        }
        return [slot, seen] as const
      }),
    )
    return {
      set: this.#set(),
      bootstrapRecord: this.record,
      byOrdinal,
      cluster: this.#cluster(),
      recreating: false,
      rejections: new Map(),
      nonce: `nonce-${this.#id()}`,
      policy,
    }
  }

  #claim(slot: number): ObservedReplica['claim'] {
    const volume = this.volumes.get(slot)
    return volume && { ...claimOf(slot), name: `data-k-${slot}`, uid: volume.id, createdMs: 2, deleting: false }
  }

  #set(): ObservedSet {
    const orders = {
      forgetCluster: undefined,
      recoverQuorum: undefined,
      recoverQuorumConfirm: undefined,
      updateRevision: '',
    }
    const { replicas } = this
    return { name: 'k', uid: 'u', createdMs: 1, start: 0, replicas, deleting: false, paused: false, ...orders }
  }

  #status(slot: number): ObservedStatus | undefined {
    const volume = this.volumes.get(slot)
    if (!this.isUp(slot) || volume === undefined) return undefined
    const { id: volumeId, clusterId, memberId } = volume
    const members = memberId === 0n ? [] : this.#listed()
    const phase = memberId === 0n ? 'awaitingAdmission' : this.removed.has(memberId) ? 'removed' : 'running'
    const damage = volume.repairAt === undefined ? '' : 'a table fails its checksum'
    return {
      phase,
      reason: '',
      damage,
      repairedDamage: '',
      volumeId,
      clusterId,
      memberId,
      lastTerm: 1,
      lastIndex: 1,
      members,
    }
  }

  #listed(): ObservedMember[] {
    return this.members.map((m) => ({ ...m, ordinal: m.slot, peerUrls: [`http://k-${m.slot}.x:2380`] }))
  }

  #cluster(): ObservedState['cluster'] {
    const { leader } = this
    const [clusterId] = this.clusters
    if (leader === undefined || clusterId === undefined) return undefined
    const standing = new Map(
      this.members.flatMap((m) => (this.runs(m) ? [[m.id, { steady: this.steady(m), match: 9 }] as const] : [])),
    )
    const list = { digest: String(this.#version), members: this.#listed() }
    return { clusterId, ...list, leader: leader.id, commit: 9, standing, corrupt: new Set() }
  }

  /** Like the real servers, rejects a step that was planned on another member list or that the guard blocks. */
  act(step: Step): 'done' | 'refused' {
    if ('expected' in step) {
      if (step.expected !== String(this.#version) || !this.hasQuorum) return 'refused'
    }
    switch (step.kind) {
      case 'latch':
        if (JSON.stringify(show(step.from)) !== JSON.stringify(show(this.record))) return 'refused'
        this.record = step.record
        return 'done'
      case 'permit':
        return this.#permit(step)
      case 'addLearner': {
        const learners = this.members.filter(({ isLearner }) => isLearner).length
        if (checkLearnerAddition(this.seen(), learners) !== undefined) return 'refused'
        const { slot, volumeId } = step
        this.#change([
          ...this.members,
          { id: BigInt(1000 + this.#id()), slot, volumeId, isLearner: true, started: false },
        ])
        return 'done'
      }
      case 'promote': {
        const learner = this.members.find(({ id }) => id === step.memberId)
        if (learner === undefined || !this.steady(learner) || checkPromotionQuorum(this.seen()) !== undefined)
          return 'refused'
        this.#change(this.members.map((m) => (m === learner ? { ...m, isLearner: false } : m)))
        return 'done'
      }
      case 'remove':
        if (checkVoterRemoval(this.seen(), step.memberId) !== undefined) return 'refused'
        this.removed.add(step.memberId)
        this.#change(this.members.filter(({ id }) => id !== step.memberId))
        return 'done'
      case 'deleteClaim':
        if (step.slot < this.replicas || this.volumes.get(step.slot)?.id !== step.claim.uid) return 'refused'
        assert.ok(!this.members.some((m) => m.slot === step.slot), "I6: a deleted volume is no member's")
        this.volumes.delete(step.slot)
        return 'done'
      case 'moveLeader':
        this.#heir = step.to
        return 'done'
      default:
        return 'refused'
    }
  }

  #permit({ slot, volumeId, token }: Extract<Step, { kind: 'permit' }>): 'done' | 'refused' {
    const volume = this.volumes.get(slot)
    if (!this.isUp(slot) || volume?.id !== volumeId || volume.memberId !== 0n) return 'refused'
    assert.equal(token, permitToken({ uid: 'u' }, this.record ?? { nonce: '' }))
    const clusterId = BigInt(this.#id())
    this.clusters.add(clusterId)
    Object.assign(volume, { clusterId, memberId: BigInt(1000 + this.#id()) })
    this.#change([{ id: volume.memberId, slot, isLearner: false, started: true, volumeId }])
    return 'done'
  }

  #change(members: readonly Member[]): void {
    const before = new Set(this.voters.map(({ id }) => id))
    const hadQuorum = this.hasQuorum
    this.members = members
    this.#version++
    const after = this.voters.map(({ id }) => id)
    const differ = after.filter((id) => !before.has(id)).length + [...before].filter((id) => !after.includes(id)).length
    assert.ok(differ <= 1, 'I3: configurations differ by one voter')
    assert.ok(!hadQuorum || this.hasQuorum, 'I4: a change does not cost the quorum')
    assert.ok(!members.some(({ id }) => this.removed.has(id)), 'I7: no removed id returns')
    assert.equal(new Set(members.map(({ slot }) => slot)).size, members.length, 'a pod has one member')
    assert.ok(this.clusters.size <= 1, 'I2: one cluster')
    this.history.push(after)
  }
}

function show(record: BootstrapRecord | undefined): unknown {
  return record === undefined ? null : { ...record, clusterId: record.clusterId.toString() }
}

type Disturbance =
  | { readonly kind: 'scale'; readonly to: number }
  | { readonly kind: 'kill' | 'lose' | 'silence' | 'terminate'; readonly slot: number }
  | { readonly kind: 'look' | 'act'; readonly controller: 0 | 1 }
  | { readonly kind: 'wait'; readonly seconds: number }

const slot = fc.nat(6)
const controller = fc.constantFrom<0 | 1>(0, 1)
const disturbance: fc.Arbitrary<Disturbance> = fc.oneof(
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('scale' as const), to: fc.nat(7) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('kill', 'lose', 'silence', 'terminate'), slot }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('look' as const), controller }) },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('act' as const), controller }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('wait' as const), seconds: fc.integer({ min: 1, max: 15 }) }) },
)

/** Applies one fault. A controller keeps its last observation until it observes again. */
function disturb(world: World, saw: (ObservedState | undefined)[], what: Disturbance): void {
  switch (what.kind) {
    case 'scale':
      world.replicas = what.to
      break
    case 'kill':
      if (world.pods.has(what.slot)) world.endPod(what.slot)
      break
    case 'terminate': {
      const pod = world.pods.get(what.slot)
      if (pod !== undefined) pod.endsAt ??= world.now
      break
    }
    case 'lose':
      world.loseVolume(what.slot)
      break
    case 'silence': {
      const pod = world.pods.get(what.slot)
      if (pod !== undefined) pod.silentUntil = world.now + 40
      break
    }
    case 'look':
      saw[what.controller] = world.observe()
      break
    case 'act': {
      const { step } = plan(saw[what.controller] ?? world.observe())
      if (step !== undefined) world.act(step)
      break
    }
    case 'wait':
      for (let i = 0; i < what.seconds; i++) world.tick()
  }
}

/** Runs a controller that observes and acts every second, for at most `seconds`. */
function settle(world: World, seconds: number, done: () => boolean): boolean {
  for (let i = 0; i < seconds && !done(); i++) {
    world.tick()
    const { step } = plan(world.observe())
    if (step?.kind === 'remove') {
      const member = world.members.find(({ id }) => id === step.memberId)
      const keeps = member !== undefined && world.volumes.get(member.slot)?.memberId === member.id
      assert.ok(step.slot >= world.replicas || !keeps, 'a wanted member with its data is never removed')
    }
    if (step !== undefined) world.act(step)
  }
  return done()
}

function asWanted(world: World): boolean {
  const slots = world.members.filter(({ isLearner }) => !isLearner).map((m) => m.slot)
  const good = slots.length === world.replicas && world.members.length === slots.length
  return (
    good && slots.every((each) => isDesiredOrdinal({ start: 0, replicas: world.replicas }, each)) && world.hasQuorum
  )
}

test('under random faults the invariants hold and the membership converges', () => {
  const run = fc.array(disturbance, { minLength: 5, maxLength: 60 })
  fc.assert(
    fc.property(run, fc.integer({ min: 1, max: 7 }), (disturbances, finally_) => {
      const world = new World()
      assert.ok(
        settle(world, 120, () => asWanted(world)),
        'three voters come up',
      )
      const saw: (ObservedState | undefined)[] = []
      for (const each of disturbances) disturb(world, saw, each)
      // First make all old voters desired again, because scaling up always undoes a scale-down.
      world.replicas = 7
      assert.ok(
        settle(world, 300, () => asWanted(world)),
        'I5: all of seven',
      )
      world.replicas = finally_
      assert.ok(
        settle(world, 300, () => asWanted(world)),
        'I5: as many as wanted',
      )
      assert.equal(world.clusters.size, 1)
    }),
    { numRuns: 300, includeErrorInReport: true },
  )
})

test('damaged members keep their IDs, and scaling never removes the last intact voter', () => {
  const damaged = fc.uniqueArray(fc.tuple(fc.nat(4), fc.nat(100)), { maxLength: 4, selector: ([slot]) => slot })
  fc.assert(
    fc.property(damaged, fc.integer({ min: 1, max: 7 }), (repairs, replicas) => {
      const world = new World()
      world.replicas = 5
      assert.ok(settle(world, 200, () => asWanted(world)))
      for (const [slot, seconds] of repairs) {
        const volume = world.volumes.get(slot) ?? assert.fail('every voter has a volume')
        volume.repairAt = world.now + seconds
      }
      world.replicas = replicas
      assert.ok(settle(world, 300, () => asWanted(world) && world.intactVoters.length === replicas))
    }),
    { numRuns: 100, includeErrorInReport: true },
  )
})

test('scaling from five to one removes 4, 3, 2 and 1 in that order, each with a quorum', () => {
  const world = new World()
  world.replicas = 5
  assert.ok(settle(world, 200, () => asWanted(world)))
  const order: number[] = []
  world.replicas = 1
  let before = world.members
  settle(world, 100, () => {
    for (const member of before) if (!world.members.some(({ id }) => id === member.id)) order.push(member.slot)
    before = world.members
    return asWanted(world)
  })
  assert.deepEqual(order, [4, 3, 2, 1])
})

test('scaling to zero and back removes no member', () => {
  const world = new World()
  assert.ok(settle(world, 120, () => asWanted(world)))
  const members = world.members.map(({ id }) => id)
  world.replicas = 0
  settle(world, 60, () => false)
  assert.equal(world.pods.size, 0)
  world.replicas = 3
  assert.ok(settle(world, 60, () => asWanted(world)))
  assert.deepEqual(
    world.members.map(({ id }) => id),
    members,
  )
})

test('the step of a controller that was paused between observing and acting is rejected', () => {
  const world = new World()
  world.replicas = 1
  assert.ok(settle(world, 60, () => asWanted(world)))
  settle(world, 10, () => world.record?.phase === 'cluster')
  world.replicas = 2
  world.tick()
  const { step } = plan(world.observe())
  assert.equal(step?.kind, 'addLearner')
  assert.ok(settle(world, 60, () => asWanted(world)))
  assert.ok(step !== undefined && world.act(step) === 'refused')
})
