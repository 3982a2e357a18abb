/**
 * Executes one step of the plan. Before an irreversible step (a removal, a bootstrap permit, a deletion) it reads the
 * StatefulSet again from the API server, because the informers may be minutes behind.
 */

import { isDeepStrictEqual } from 'node:util'
import { BrokenInvariant, defined, unreachable } from '../../base/assert.ts'
import type { Lifecycle } from '../../consensus/peer/lifecycle-client.ts'
import { MemberChangeKind as Kind, type LifecycleChangeRequestInit } from '../../generated/keelson/lifecycle.ts'
import { type Reason, RequestError } from '../../rules/errors.ts'
import type { Step, StepOutcome } from './model/actions.ts'
import type { Kube } from './model/kube.ts'
import { getSavedSet, metadataKeys, withBootstrapRecord, withRestore, withSavedSet } from './model/membership-map.ts'
import type { Observation, ObservedSet } from './model/observed.ts'
import { toObservedSet } from './observe.ts'

export interface ActOptions {
  readonly kube: Kube
  readonly lifecycle: Lifecycle
  readonly statefulSet: string
  /** The W3C trace context of the step's span. Members record their spans as its children. */
  readonly traceparent?: string | undefined
}

const irreversibleSteps: ReadonlySet<Step['kind']> = new Set([
  'remove',
  'permit',
  'forget',
  'recover',
  'restore',
  'restart',
  'deleteClaim',
  'copySet',
])
/** The etcd errors with which a leader's strict reconfiguration check rejects a change. */
const strictCheckReasons: ReadonlySet<Reason> = new Set(['Unhealthy', 'MemberNotEnoughStarted', 'TooManyLearners'])
const done: StepOutcome = { kind: 'done' }

/** @throws any error from the API server or a member that does not map to an outcome */
export async function act(step: Step, observation: Observation, options: ActOptions): Promise<StepOutcome> {
  if (irreversibleSteps.has(step.kind)) {
    const why = await changedSince(observation.observed.set, options)
    if (why !== undefined) return { kind: 'stale', why }
  }
  try {
    return await executeStep(step, observation, options)
  } catch (error) {
    if (error instanceof RequestError && (error.reason === 'MembersChanged' || error.reason === 'NotLeader')) {
      return { kind: 'stale', why: error.message }
    }
    if (error instanceof RequestError && strictCheckReasons.has(error.reason))
      return { kind: 'held', why: error.message }
    if (error instanceof BrokenInvariant || !(error instanceof Error)) throw error
    if (step.kind === 'growClaim' || step.kind === 'copySet') return { kind: 'refused', why: error.message }
    throw error
  }
}

async function executeStep(step: Step, observation: Observation, options: ActOptions): Promise<StepOutcome> {
  const { kube, lifecycle, statefulSet, traceparent } = options
  const getPodUrl = (ordinal: number): string => {
    const url = observation.urls.get(ordinal)
    if (url === undefined) throw new Error(`pod ${ordinal} cannot be called: it has no address`)
    return url
  }
  const getLeaderUrl = (): string => {
    if (observation.leaderUrl === undefined) throw new RequestError('NotLeader')
    return observation.leaderUrl
  }
  const change = async (request: LifecycleChangeRequestInit): Promise<StepOutcome> => {
    const { held } = await lifecycle.change(getLeaderUrl(), { ...request, traceparent })
    return held === '' ? done : { kind: 'held', why: held }
  }
  const { membership } = observation
  const writeMembership = async (data: Record<string, string>): Promise<StepOutcome> =>
    (await kube.writeMembership(data, membership))
      ? done
      : { kind: 'stale', why: 'another writer has updated the bootstrap record' }
  switch (step.kind) {
    case 'latch':
      return writeMembership(withBootstrapRecord(membership, step.record))
    case 'forget': {
      const outcome = await writeMembership(withBootstrapRecord(membership, undefined))
      // The cluster ID annotation is the record's fallback. It is cleared last, so an interrupted step is repeated.
      if (outcome === done) await kube.annotateSet({ [metadataKeys.clusterId]: '', [metadataKeys.forgetCluster]: '' })
      return outcome
    }
    case 'permit': {
      const holdsClients = kube.cached().set?.annotations[metadataKeys.access] !== undefined
      await lifecycle.permit(getPodUrl(step.slot), step.volumeId, step.token, step.restore, holdsClients)
      return done
    }
    case 'restore':
      return writeMembership(withRestore(membership, step.record, step.replacedIds))
    case 'retire':
      await lifecycle.retire(getPodUrl(step.slot), step.volumeId)
      return done
    case 'scale':
      return (await kube.scaleSet(step)) ? done : { kind: 'stale', why: 'another client has changed the replica count' }
    case 'restart':
      await kube.deletePod(`${statefulSet}-${step.slot}`, step.podUid)
      return done
    case 'deleteClaim': {
      const { digest } = await lifecycle.members(getLeaderUrl())
      if (digest !== step.expected) return { kind: 'stale', why: 'the members have changed' }
      if (!(await kube.deleteClaim(step.claim))) return { kind: 'stale', why: 'the volume has already been deleted' }
      // Kubernetes recreates a pending pod's missing claim when it reconciles the StatefulSet. Changing an annotation
      // triggers that reconciliation now.
      await kube.annotateSet({ [metadataKeys.volumeDeleted]: step.claim.uid })
      return done
    }
    case 'markClaim':
      return (await kube.markClaim(step.claim, step.isKept)) ? done : { kind: 'stale', why: 'the claim has changed' }
    case 'growClaim':
      return (await kube.growClaim(step.claim, step.size)) ? done : { kind: 'stale', why: 'the claim has changed' }
    case 'copySet':
      if (membership === undefined) return { kind: 'stale', why: 'there is no ConfigMap to save the copy in' }
      return writeMembership(withSavedSet(membership, await kube.copySet(step.volume)))
    case 'recreateSet':
      return recreate(observation, kube)
    case 'moveLeader':
      await lifecycle.moveLeader(getLeaderUrl(), step.to)
      return done
    case 'recover':
      await lifecycle.recover(getPodUrl(step.slot), step.memberId, step.code)
      await kube.annotateSet({ [metadataKeys.recoverQuorum]: '', [metadataKeys.recoverQuorumConfirm]: '' })
      return done
    case 'addLearner': {
      const { peerUrl, volumeId, expected } = step
      return change({ kind: Kind.ADD_LEARNER, peerUrls: [peerUrl], volumeId, expected })
    }
    case 'promote':
    case 'remove': {
      const kind = step.kind === 'promote' ? Kind.PROMOTE : Kind.REMOVE
      const { memberId, expected } = step
      return change({ kind, memberId, expected })
    }
    case 'update': {
      const { memberId, peerUrl, expected } = step
      return change({ kind: Kind.UPDATE, memberId, peerUrls: [peerUrl], expected })
    }
    default:
      return unreachable(step)
  }
}

async function recreate({ membership }: Observation, kube: Kube): Promise<StepOutcome> {
  const state = await kube.recreateSet(
    defined(getSavedSet(membership?.data), 'a copy of the StatefulSet has been saved'),
  )
  if (state === 'underWay') return { kind: state }
  if (!(await kube.writeMembership(withSavedSet(membership, undefined), membership))) return { kind: 'underWay' }
  return state === 'done' ? done : { kind: 'stale', why: 'the StatefulSet has changed since it was copied' }
}

/** Describes how the live StatefulSet differs from the planner's copy. Returns undefined if they match. */
async function changedSince(
  set: ObservedSet | undefined,
  { kube, statefulSet }: ActOptions,
): Promise<string | undefined> {
  const liveSet = await kube.readSet()
  if (liveSet === undefined || set === undefined) return 'the StatefulSet is gone'
  const now = toObservedSet(statefulSet, liveSet)
  if (!isDeepStrictEqual(now.volumes, set.volumes)) return "the StatefulSet's volume spec has changed"
  const fields = [
    'uid',
    'start',
    'replicas',
    'countSource',
    'deleting',
    'paused',
    'forgetCluster',
    'recoverQuorumConfirm',
    'updateRevision',
  ] as const
  const changed = fields.find((field) => now[field] !== set[field])
  return changed === undefined ? undefined : `${changed} of the StatefulSet is ${now[changed]} now, not ${set[changed]}`
}
