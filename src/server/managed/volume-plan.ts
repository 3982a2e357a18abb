/**
 * Decides whether a pod opens its volume's data, sets it aside or discards it. It performs no I/O: `managed-pod.ts` executes the
 * plans on a disk, and the controller's simulation on a model, with crashes between the writes.
 *
 *   volume                    plan
 *   interrupted first start   discard what that start wrote, continue as if empty
 *   replaced by a restore     move the data aside and keep it, continue as if empty
 *   has a member's log        open at once: after a power loss on all nodes, no leader exists to grant permission
 *   marked as removed         wait for a quorum to confirm the removal, move the data aside, continue as if empty
 *   cannot be opened          report the phase of `replacement.ts`, and wait until the member is removed
 *   empty                     wait for a bootstrap permit, or for a member list with this volume's ID
 *
 * Invariants:
 *  1. Only a first start is discarded. It began without data, and has acknowledged nothing.
 *  2. Data that is set aside becomes deletable only if a quorum of its own cluster has removed its member.
 *  3. A volume gets a new ID only after its data has been set aside.
 *  4. A new member starts only on a volume whose ID has had no member.
 *  5. After a crash between any two writes, planning again leads to the same result.
 */
import { assert } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { type LifecycleMembersResponse, type PermittedRestore, SlotPhase } from '../../generated/keelson/lifecycle.ts'
import { isReplaced } from '../../platform/kubernetes/replaced-ids.ts'
import type { MemberRow } from '../../state/cluster/membership.ts'
import type { VolumeRecord } from './volume-record.ts'

export interface VolumeFacts {
  readonly record: VolumeRecord
  readonly hasLog: boolean
  /** True if the volume holds a member's log or state, apart from data that has been set aside. */
  readonly hasData: boolean
}

/** The reason that this process may not run as a member now. */
export interface Quarantine {
  readonly phase: SlotPhase
  readonly reason: string
}

/** Lets a new member start: as the first of its cluster, or as one that a cluster has added. */
export type FirstStart =
  | {
      readonly kind: 'permit'
      readonly token: string
      readonly restore: PermittedRestore | undefined
      readonly holdsClients?: boolean
    }
  | {
      readonly kind: 'admitted'
      readonly clusterId: bigint
      readonly memberId: bigint
      readonly members: readonly MemberRow[]
    }

/** The decision that ends quarantine. */
export type Admission =
  | FirstStart
  /** The removal is confirmed, so the data may be moved aside. */
  | { readonly kind: 'removed'; readonly isByQuorum: boolean }
  /** The member was not removed after all: it is in the member list. */
  | { readonly kind: 'listed' }

/** How the previous plan's wait or open ended. A crash forgets it. */
export type Outcome = Admission | ({ readonly kind: 'unusable' } & Quarantine)

/** Each write is durable before the next begins. */
export type VolumeWrite =
  | { readonly kind: 'discardFirstStart' }
  /** `id` names the directory. Without data, the write does nothing. */
  | { readonly kind: 'setAside'; readonly id: bigint; readonly isRemovedByQuorum: boolean }
  /** Replaces the record with that of an empty volume, which has a new ID. */
  | { readonly kind: 'renewRecord' }
  | { readonly kind: 'updateRecord'; readonly change: Partial<VolumeRecord> }

export interface VolumePlan {
  readonly writes: readonly VolumeWrite[]
  /** What follows the writes. */
  readonly next:
    | { readonly kind: 'replan' }
    | ({ readonly kind: 'wait' } & Quarantine)
    | { readonly kind: 'open'; readonly firstStart: FirstStart | undefined }
}

/** False if `planVolume` ignores `hasLog`. An unreadable log directory must not block such a plan. */
export function dependsOnLog(record: VolumeRecord, replacedIds: readonly string[], outcome?: Outcome): boolean {
  return !record.beginning && !isReplaced(replacedIds, record) && outcome === undefined
}

/** @param replacedIds see `isReplaced` */
export function planVolume(facts: VolumeFacts, replacedIds: readonly string[], outcome?: Outcome): VolumePlan {
  const { record, hasLog } = facts
  if (record.beginning) return replanAfter({ kind: 'discardFirstStart' }, update({ beginning: false }))
  // The cluster's ID gives the kept data the same name in every pod.
  if (isReplaced(replacedIds, record)) return startOver(record.clusterId, false)
  if (outcome !== undefined) return planOutcome(facts, outcome)
  if (hasLog && record.removed) return wait(SlotPhase.REMOVED, 'this member was notified of its removal')
  if (hasLog) return { writes: [], next: { kind: 'open', firstStart: undefined } }
  // The process exited between the two writes of `startOver`.
  if (record.removed) return startOver(record.memberId, false)
  if (record.clusterId !== 0n) return wait(SlotPhase.CORRUPT, `the log of member ${hexId(record.memberId)} is missing`)
  return wait(SlotPhase.AWAITING_ADMISSION, 'the volume is empty')
}

function planOutcome({ record, hasData }: VolumeFacts, outcome: Outcome): VolumePlan {
  if (outcome.kind === 'unusable') return wait(outcome.phase, outcome.reason)
  if (outcome.kind === 'removed') return startOver(record.memberId, outcome.isByQuorum)
  if (outcome.kind === 'listed') return replanAfter(update({ removed: false }))
  assert(record.clusterId === 0n, 'a new member starts on a volume that has had no member', record)
  const begin = update({ beginning: true })
  const next = { kind: 'open', firstStart: outcome } as const
  if (!hasData) return { writes: [begin], next }
  // Data without a log and a record has an unknown origin. A new cluster must not hide it, so `Host.open` gets to see it.
  if (outcome.kind === 'permit') return { writes: [], next }
  return { writes: [{ kind: 'setAside', id: 0n, isRemovedByQuorum: false }, begin], next }
}

/** The writes between opening a member and starting it. They end a first start, and complete a record that was lost. */
export function planOpened(
  record: VolumeRecord,
  { clusterId, memberId }: Pick<VolumeRecord, 'clusterId' | 'memberId'>,
): VolumeWrite[] {
  const isCurrent = record.clusterId === clusterId && record.memberId === memberId && record.recover === ''
  return isCurrent && !record.beginning ? [] : [update({ clusterId, memberId, beginning: false, recover: '' })]
}

/** Checks invariants 1 and 3 against the volume as it is just before the write. */
export function assertSafeWrite(write: VolumeWrite, { record, hasData }: Omit<VolumeFacts, 'hasLog'>): void {
  if (write.kind === 'discardFirstStart') assert(record.beginning, 'only a first start is discarded', record)
  if (write.kind === 'renewRecord') assert(!hasData, 'a volume with data keeps its ID', record)
  if (write.kind === 'updateRecord' && write.change.beginning)
    assert(!hasData, 'a first start that may be discarded begins without data', record)
}

export interface WaitingPod {
  readonly phase: SlotPhase
  readonly volume: VolumeRecord
  readonly advertisePeerUrls: readonly string[]
}

/** Derives the decision for this volume from a linearizable member list. Returns undefined to keep waiting. */
export function decideAdmission(
  { phase, volume, advertisePeerUrls }: WaitingPod,
  { clusterId, members, aboutRemoved, aboutRemovedByQuorum }: LifecycleMembersResponse,
): Admission | undefined {
  if (phase === SlotPhase.AWAITING_ADMISSION) {
    const own = members.find(
      ({ peerUrls, volumeId }) =>
        volumeId === volume.volumeId && peerUrls.some((url) => advertisePeerUrls.includes(url)),
    )
    // A member that has a name has already run. An empty volume must not take over its identity.
    return own === undefined || own.name !== '' ? undefined : { kind: 'admitted', clusterId, memberId: own.id, members }
  }
  // The volume record was lost and the data cannot be opened, so only the pod's name and URLs identify the member.
  if (phase === SlotPhase.CORRUPT && volume.memberId === 0n) {
    const hasMember = members.some(
      ({ name, peerUrls }) => name === volume.slot || peerUrls.some((url) => advertisePeerUrls.includes(url)),
    )
    return hasMember ? undefined : { kind: 'removed', isByQuorum: false }
  }
  // Only the member's own cluster can confirm its removal.
  if (clusterId !== volume.clusterId) return undefined
  if (aboutRemoved) return { kind: 'removed', isByQuorum: aboutRemovedByQuorum }
  const listed = members.some(({ id }) => id === volume.memberId)
  return phase === SlotPhase.REMOVED && listed ? { kind: 'listed' } : undefined
}

function startOver(id: bigint, isRemovedByQuorum: boolean): VolumePlan {
  return replanAfter({ kind: 'setAside', id, isRemovedByQuorum }, { kind: 'renewRecord' })
}

function replanAfter(...writes: VolumeWrite[]): VolumePlan {
  return { writes, next: { kind: 'replan' } }
}

function wait(phase: SlotPhase, reason: string): VolumePlan {
  return { writes: [], next: { kind: 'wait', phase, reason } }
}

function update(change: Partial<VolumeRecord>): VolumeWrite {
  return { kind: 'updateRecord', change }
}
