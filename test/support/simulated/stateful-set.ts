/**
 * A simulated StatefulSet with its pods, volumes and members. The controller and the pods decide with their real planners, and the
 * invariants are asserted after every step.
 */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { majoritySize } from '../../../src/consensus/raft/quorum.ts'
import {
  checkLearnerAddition,
  checkPromotionQuorum,
  checkVoterRemoval,
  type VoterActivity,
} from '../../../src/consensus/raft/quorum-guard.ts'
import { LifecycleMembersResponse, SlotPhase } from '../../../src/generated/keelson/lifecycle.ts'
import type { Step } from '../../../src/kubernetes/controller/model/actions.ts'
import {
  type BootstrapRecord,
  isDesiredOrdinal,
  type ObservedMember,
  type ObservedReplica,
  type ObservedSet,
  type ObservedState,
  type ObservedStatus,
  type Policy,
  type RestoreRequest,
} from '../../../src/kubernetes/controller/model/observed.ts'
import { permitToken } from '../../../src/kubernetes/controller/plan/bootstrap.ts'
import { plan } from '../../../src/kubernetes/controller/plan/plan.ts'
import { decideAdmission, type Outcome } from '../../../src/server/managed/volume-plan.ts'
import { claimOf, defaultPolicy } from '../fixtures/controller.ts'
import { PodVolume } from './pod-volume.ts'

class Volume extends PodVolume {
  /** Set while the state is damaged: the time from which an intact peer repairs it. The member keeps voting. */
  repairAt?: number | undefined
  /** The ID of the restore whose snapshot is on the volume. */
  staged?: string | undefined
  /** The mark on the volume's claim. */
  isMarked?: boolean | undefined

  get id(): string {
    return this.record.volumeId
  }

  /** The member that can run on this volume, or 0n. */
  get memberId(): bigint {
    return this.data?.hasLog ? this.record.memberId : 0n
  }

  get hasKeptData(): boolean {
    return this.kept.length > 0
  }
}
interface Pod {
  phase: SlotPhase
  /** The list as it was when the container started. */
  readonly replacedIds: readonly string[]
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
const phaseNames: Partial<Record<SlotPhase, ObservedStatus['phase']>> = {
  [SlotPhase.AWAITING_ADMISSION]: 'awaitingAdmission',
  [SlotPhase.RUNNING]: 'running',
  [SlotPhase.REMOVED]: 'removed',
  [SlotPhase.CORRUPT]: 'corrupt',
}
const peerUrlOf = (slot: number): string => `http://k-${slot}.x:2380`
const graceSeconds = 600
const steadySeconds = 5
/** How late the controller learns that a container has started. */
const statusDelaySeconds = 3

export class World {
  now = 0
  replicas = 3
  record: BootstrapRecord | undefined
  request: RestoreRequest | undefined
  replacedIds: readonly string[] = []
  /** The restore that the current cluster was bootstrapped from. */
  restoredFrom: string | undefined
  /** These pods do not start before the given time. */
  readonly unschedulableUntil = new Map<number, number>()
  #recordedAt = 0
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
      if (!this.pods.has(slot) && (this.unschedulableUntil.get(slot) ?? 0) <= this.now) this.startPod(slot)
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
      else this.#process(slot, pod)
    }
    this.#assertOneClusterServes()
  }

  /** A pod on an unresponsive node may still serve clients. */
  #assertOneClusterServes(): void {
    const ids = [...this.pods.keys()].flatMap((slot) => this.volumes.get(slot)?.record.clusterId || [])
    assert.ok(new Set(ids).size <= 1, 'no old member runs next to a restored one')
  }

  /** Acts as `kubectl keelson restore`, and returns the ID of the restore. */
  requestRestore(slot: number): string | undefined {
    const volume = this.volumes.get(slot)
    if (volume === undefined || !this.isUp(slot)) return undefined
    volume.staged = `restore-${this.#id()}`
    this.request = { id: volume.staged, backup: 'a snapshot', code: '', expiresMs: 0, minRevision: 1 }
    return volume.staged
  }

  startPod(slot: number): void {
    const { replacedIds, now: since } = this
    this.pods.set(slot, {
      uid: `pod-${this.#id()}`,
      phase: SlotPhase.STARTING,
      replacedIds,
      endsAt: undefined,
      silentUntil: 0,
      since,
    })
    this.podGoneAt.delete(slot)
    if (!this.volumes.has(slot)) this.volumes.set(slot, new Volume(() => this.#id()))
    this.#runPod(slot)
  }

  /** Runs the pod's plans until it waits or crashes, or its member runs. Returns true in the last case. */
  #runPod(slot: number, outcome?: Outcome): boolean {
    const pod = this.pods.get(slot)
    const volume = this.volumes.get(slot)
    assert.ok(pod !== undefined && volume !== undefined)
    const state = volume.run(pod.replacedIds, outcome)
    assert.ok(
      volume.obsolete.every(({ memberId }) => this.removed.has(memberId)),
      "I6: only a removed member's data is deleted",
    )
    if (volume.data === undefined) volume.repairAt = undefined
    if (state === 'crashed') this.endPod(slot)
    else pod.phase = state === 'running' ? SlotPhase.RUNNING : state.phase
    return state === 'running'
  }

  endPod(slot: number): void {
    this.pods.delete(slot)
    this.podGoneAt.set(slot, this.now)
  }

  /** Simulates what a server does without the controller. */
  #process(slot: number, pod: Pod): void {
    const volume = this.volumes.get(slot)
    assert.ok(volume !== undefined)
    if (volume.repairAt !== undefined && volume.repairAt <= this.now && this.intactVoters.some((m) => this.runs(m)))
      volume.repairAt = undefined
    const isRemoved = this.removed.has(volume.record.memberId)
    if (pod.phase === SlotPhase.RUNNING && isRemoved) {
      volume.record = { ...volume.record, removed: true }
      this.#runPod(slot)
    }
    if (pod.phase === SlotPhase.RUNNING || !this.hasQuorum) return
    const response = LifecycleMembersResponse.create({
      clusterId: [...this.clusters][0] ?? 0n,
      members: this.members.map((m) => ({ ...m, name: m.started ? `k-${m.slot}` : '', peerUrls: [peerUrlOf(m.slot)] })),
      aboutRemoved: isRemoved,
      aboutRemovedByQuorum: isRemoved,
    })
    const admission = decideAdmission(
      { phase: pod.phase, volume: volume.record, advertisePeerUrls: [peerUrlOf(slot)] },
      response,
    )
    if (admission !== undefined && this.#runPod(slot, admission))
      this.#change(this.members.map((m) => (m.id === volume.memberId ? { ...m, started: true } : m)))
  }

  /** Loses a volume or its log only if a majority of the voters keep their data. No plan can recover from a larger loss. */
  loseVolume(slot: number, part: 'all' | 'log' = 'all'): void {
    const member = this.members.find((m) => m.slot === slot && !m.isLearner)
    const keep = this.voters.filter((m) => m !== member && this.volumes.get(m.slot)?.memberId === m.id)
    if (member !== undefined && keep.length < majoritySize(this.voters.length)) return
    if (member === undefined && this.members.length === 0) return
    const data = this.volumes.get(slot)?.data
    if (part === 'all') this.volumes.delete(slot)
    else if (data !== undefined) data.hasLog = false
    if (this.pods.has(slot)) this.endPod(slot)
  }

  // --- the controller's observations and actions ---

  observe(): ObservedState {
    const byOrdinal: ObservedState['byOrdinal'] = new Map(
      Array.from({ length: 8 }, (_, slot) => {
        const pod = this.pods.get(slot)
        const status = this.#status(slot)
        const member = this.members.find((m) => m.slot === slot)
        const lost = status?.phase === 'awaitingAdmission' && member?.started === true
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
          stoppedForMs: this.#stoppedForMs(slot),
          peerUrl: peerUrlOf(slot),
        }
        return [slot, seen] as const
      }),
    )
    return {
      set: this.#set(),
      bootstrapRecord: this.record,
      restoreRequest: this.request,
      replacedIds: this.replacedIds,
      byOrdinal,
      cluster: this.#cluster(),
      recreating: false,
      rejections: new Map(),
      nonce: `nonce-${this.#id()}`,
      policy,
    }
  }

  #stoppedForMs(slot: number): number | undefined {
    const startedAt = this.pods.get(slot)?.since
    if (startedAt !== undefined && this.now - startedAt >= statusDelaySeconds) return undefined
    return (this.now - Math.max(this.#recordedAt, this.podGoneAt.get(slot) ?? 0)) * 1000
  }

  #claim(slot: number): ObservedReplica['claim'] {
    const volume = this.volumes.get(slot)
    return (
      volume && {
        ...claimOf(slot),
        name: `data-k-${slot}`,
        uid: volume.id,
        createdMs: 2,
        deleting: false,
        isKept: volume.isMarked === true,
      }
    )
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
    const { volumeId, clusterId, memberId } = volume.record
    const phase = phaseNames[this.pods.get(slot)?.phase ?? SlotPhase.STARTING] ?? 'starting'
    const members = phase === 'running' ? this.#listed() : []
    const damage = volume.repairAt === undefined ? '' : 'a table fails its checksum'
    return {
      phase,
      reason: '',
      damage,
      repairedDamage: '',
      stagedRestores: volume.staged === undefined ? [] : [volume.staged],
      mayHoldOnlyCopy: volume.hasKeptData,
      volumeId,
      clusterId,
      memberId,
      lastTerm: 1,
      lastIndex: 1,
      members,
    }
  }

  #listed(): ObservedMember[] {
    return this.members.map((m) => ({ ...m, ordinal: m.slot, peerUrls: [peerUrlOf(m.slot)] }))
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
      case 'restore':
        return this.#recordRestore(step)
      case 'retire':
        if (!this.isUp(step.slot) || this.volumes.get(step.slot)?.id !== step.volumeId) return 'refused'
        this.endPod(step.slot)
        return 'done'
      case 'markClaim': {
        const volume = this.volumes.get(step.slot)
        if (volume?.id !== step.claim.uid) return 'refused'
        volume.isMarked = step.isKept
        return 'done'
      }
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
        assert.ok(!this.volumes.get(step.slot)?.hasKeptData, 'the data that a restore has replaced is never deleted')
        this.volumes.delete(step.slot)
        return 'done'
      case 'moveLeader':
        this.#heir = step.to
        return 'done'
      default:
        return 'refused'
    }
  }

  #recordRestore({ from, record, replacedIds }: Extract<Step, { kind: 'restore' }>): 'done' | 'refused' {
    const commits = record.nonce !== from?.nonce
    if (from !== this.record || (commits && this.request?.id !== record.nonce)) return 'refused'
    if (commits) [this.request, this.#recordedAt] = [undefined, this.now]
    this.record = { ...record }
    this.replacedIds = replacedIds
    return 'done'
  }

  #permit({ slot, volumeId, token, restore }: Extract<Step, { kind: 'permit' }>): 'done' | 'refused' {
    const volume = this.volumes.get(slot)
    if (!this.isUp(slot) || volume?.id !== volumeId || this.pods.get(slot)?.phase !== SlotPhase.AWAITING_ADMISSION)
      return 'refused'
    if (restore === undefined) assert.equal(token, permitToken({ uid: 'u' }, this.record ?? { nonce: '' }))
    else if (volume.staged !== restore.id) return 'refused'
    if (!this.#runPod(slot, { kind: 'permit', token, restore: undefined })) return 'done'
    if (restore !== undefined) {
      volume.staged = undefined
      this.restoredFrom = restore.id
      this.members = []
      this.clusters.clear()
    }
    this.clusters.add(volume.record.clusterId)
    this.#change([{ id: volume.memberId, slot, isLearner: false, started: true, volumeId }])
    this.#assertOneClusterServes()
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

export type Disturbance =
  | { readonly kind: 'scale'; readonly to: number }
  | { readonly kind: 'kill' | 'lose' | 'loseLog' | 'silence' | 'terminate'; readonly slot: number }
  | { readonly kind: 'crash'; readonly slot: number; readonly afterWrites: number }
  | { readonly kind: 'look' | 'act'; readonly controller: 0 | 1 }
  | { readonly kind: 'wait'; readonly seconds: number }

const slot = fc.nat(6)
const controller = fc.constantFrom<0 | 1>(0, 1)
export const disturbance: fc.Arbitrary<Disturbance> = fc.oneof(
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('scale' as const), to: fc.nat(7) }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constantFrom('kill', 'lose', 'loseLog', 'silence', 'terminate'), slot }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('crash' as const), slot, afterWrites: fc.nat(5) }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('look' as const), controller }) },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('act' as const), controller }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('wait' as const), seconds: fc.integer({ min: 1, max: 15 }) }) },
)

/** Applies one fault. A controller keeps its last observation until it observes again. */
export function disturb(world: World, saw: (ObservedState | undefined)[], what: Disturbance): void {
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
    case 'loseLog':
      world.loseVolume(what.slot, 'log')
      break
    case 'crash': {
      const volume = world.volumes.get(what.slot)
      if (volume !== undefined) volume.writesUntilCrash = what.afterWrites
      break
    }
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
export function settle(world: World, seconds: number, done: () => boolean): boolean {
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

export function asWanted(world: World): boolean {
  const slots = world.members.filter(({ isLearner }) => !isLearner).map((m) => m.slot)
  const good = slots.length === world.replicas && world.members.length === slots.length
  return (
    good && slots.every((each) => isDesiredOrdinal({ start: 0, replicas: world.replicas }, each)) && world.hasQuorum
  )
}
