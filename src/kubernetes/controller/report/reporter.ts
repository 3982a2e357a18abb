/**
 * Reports the state to operators: events on the StatefulSet, conditions and members in the ConfigMap, a summary
 * annotation, a role label on each pod, and the protection of retained claims. Each report is derived from the
 * observation and written only when it changes. A failed write is harmless.
 */

import { BrokenInvariant } from '../../../base/assert.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { parsePodName } from '../../../platform/kubernetes/stateful-set-pod.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Condition, Notice, NoticeReason, Plan, Step } from '../model/actions.ts'
import type { Kube, KubeSet } from '../model/kube.ts'
import {
  getStatusText,
  metadataKeys,
  statusYaml,
  summaryLine,
  withBootstrapRecord,
  withStatus,
} from '../model/membership-map.ts'
import type { Observation } from '../model/observed.ts'
import type { PodView } from '../model/pod-state.ts'
import { isOriginKnown, originNotice } from '../plan/origin.ts'
import { formatHealth } from './health.ts'

const applyTimeResolutionMs = 1_000

export interface ReporterOptions {
  readonly kube: Kube
  readonly clock: Clock
  readonly logger: Logger
  readonly statefulSet: string
}

export class Reporter {
  readonly #options: ReporterOptions
  /** Keys of the current notices that have already been reported. */
  #reported = new Set<string>()
  /** UIDs of the claims that the last pass could not annotate. */
  #unprotected = new Set<string>()
  readonly #conditions = new Map<string, { readonly status: string; readonly since: string }>()
  #applies = { text: '', sinceMs: 0 }

  constructor(options: ReporterOptions) {
    this.#options = options
  }

  /**
   * Reports the result of a pass.
   * @throws errors from the API server
   */
  async reportReconcile(observation: Observation, plan: Plan): Promise<void> {
    const { kube, statefulSet } = this.#options
    const { set } = kube.cached()
    // The annotation keeps a restarted controller from posting the event again.
    const origin = originNotice(observation.observed)
    const isNewOrigin = origin !== undefined && set?.annotations[metadataKeys.origin] !== origin.key
    const isNews = isNewOrigin && !isOriginKnown(observation, origin)
    this.#reportNotices(isNews ? [...plan.notices, origin] : plan.notices)
    if (set === undefined || set.deleting) return
    if (set.keepsVolumes) await this.#protectClaims(observation)
    const annotations: Record<string, string> = {}
    const health = observation.set && formatHealth(observation.set, plan.conditions)
    if (health !== undefined && set.annotations[metadataKeys.health] !== health)
      annotations[metadataKeys.health] = health
    if (isNewOrigin) annotations[metadataKeys.origin] = origin.key
    const line = summaryLine(statefulSet, plan)
    if (set.annotations[metadataKeys.membership] !== line) annotations[metadataKeys.membership] = line
    const { bootstrapRecord } = observation.observed
    const recordedId = bootstrapRecord?.phase === 'cluster' ? bootstrapRecord.clusterId.toString(16) : undefined
    if (recordedId !== undefined && set.annotations[metadataKeys.clusterId] !== recordedId)
      annotations[metadataKeys.clusterId] = recordedId
    const outlasted = this.#findOutlastedApplies(set)
    if (outlasted !== '' && set.annotations[metadataKeys.countOutlasted] !== outlasted)
      annotations[metadataKeys.countOutlasted] = outlasted
    // Any write outdates the saved copy (`recreate-set.ts`), and the verdict names the step, so the recreation would start over forever.
    const isCopied = plan.step?.kind === 'copySet' || plan.step?.kind === 'recreateSet'
    if (!isCopied && Object.keys(annotations).length > 0) await kube.annotateSet(annotations)
    await this.#labelPods(observation, plan)
    await this.#writeStatus(observation, plan)
  }

  /** Returns the set's server-side applies if they are known to have left no defaulted count, and otherwise ''. */
  #findOutlastedApplies({ applies = '', replicas, countSource }: KubeSet): string {
    const nowMs = this.#options.clock.monotonicMs()
    if (applies !== this.#applies.text) this.#applies = { text: applies, sinceMs: nowMs }
    // Until their second is over, another apply could drop the count and look the same.
    const areDistinct = nowMs - this.#applies.sinceMs >= applyTimeResolutionMs
    return areDistinct && (replicas !== 1 || countSource !== 'defaulted') ? applies : ''
  }

  /** Posts the event for a completed step. */
  onDone(step: Step, plan: Plan): void {
    const event = eventForStep(step, plan)
    if (event === undefined) return
    const [reason, message] = event
    this.#options.kube.postEvent({ type: 'Normal', reason, message })
  }

  /** Reports each notice once. A notice that disappears and later returns is reported again. */
  #reportNotices(notices: readonly Notice[]): void {
    const { kube, logger } = this.#options
    const currentKeys = new Set<string>()
    for (const { type, reason, message, key } of notices) {
      currentKeys.add(key)
      if (this.#reported.has(key)) continue
      logger[type === 'Warning' ? 'warn' : 'info'](message, { reason })
      kube.postEvent({ type, reason, message })
      this.#reported.add(key)
    }
    this.#reported = currentKeys
  }

  /** A policy may reject the write for good, which must neither stop the other reports nor delay the next pass. */
  async #protectClaims({ observed }: Observation): Promise<void> {
    const { kube, logger } = this.#options
    const unprotected = new Set<string>()
    for (const { claim } of observed.byOrdinal.values()) {
      if (claim?.missingProtection === undefined || claim.deleting) continue
      await kube.protectClaim(claim).catch((error: unknown) => {
        if (error instanceof BrokenInvariant) throw error
        unprotected.add(claim.uid)
        if (this.#unprotected.has(claim.uid)) return
        logger.warn(`cannot annotate ${claim.name}, so Argo CD may delete it; retrying`, { error })
      })
    }
    this.#unprotected = unprotected
  }

  async #labelPods(observation: Observation, plan: Plan): Promise<void> {
    const { kube } = this.#options
    for (const pod of observation.pods) {
      const view = plan.pods.find(({ ordinal }) => ordinal === parsePodName(pod.name)?.ordinal)
      const role = view === undefined ? '' : getRoleLabel(view, observation)
      if (role !== '' && pod.labels[metadataKeys.role] !== role)
        await kube.labelPod(pod.name, { [metadataKeys.role]: role })
    }
  }

  async #writeStatus({ membership, observed }: Observation, plan: Plan): Promise<void> {
    const { kube, statefulSet } = this.#options
    // The bootstrap record is written first. Before that there is nothing to report, unless pods are failing.
    const degraded = plan.conditions.some(({ type, status }) => type === 'Degraded' && status === 'True')
    if (observed.bootstrapRecord === undefined && membership === undefined && !degraded) return
    const status = statusYaml(statefulSet, plan, (condition) => this.#since(condition))
    if (getStatusText(membership) === status) return
    // Recreate a deleted ConfigMap with the bootstrap record from the annotation.
    const data = membership?.data ?? withBootstrapRecord(undefined, observed.bootstrapRecord)
    // Ignore a write conflict: the next pass writes the status again.
    await kube.writeMembership(withStatus(data, status), membership)
  }

  #since({ type, status }: Condition): string {
    const known = this.#conditions.get(type)
    if (known?.status === status) return known.since
    const since = new Date(this.#options.clock.wallMs()).toISOString()
    this.#conditions.set(type, { status, since })
    return since
  }
}

function getRoleLabel({ state, member, seen }: PodView, { observed }: Observation): string {
  if (member === undefined) return state === 'vacant' ? 'joining' : ''
  // A former leader that no longer responds must not keep its label.
  if (seen.status === undefined) return state === 'away' ? 'voter' : ''
  if (member.id === observed.cluster?.leader) return 'leader'
  return member.isLearner ? 'learner' : state === 'joining' ? 'joining' : 'voter'
}

function eventForStep(step: Step, plan: Plan): [reason: NoticeReason, message: string] | undefined {
  const id = 'memberId' in step ? ` (member ${step.memberId.toString(16)})` : ''
  switch (step.kind) {
    case 'scale':
      if (step.to === step.from) return undefined
      return [
        'ReplicasSet',
        `the replica count may be a default of Kubernetes, as after a manifest without a count, so the controller removed no member and raised it from ${step.from} to ${step.to}. If you wanted fewer members, run kubectl scale now`,
      ]
    case 'growClaim':
      return ['VolumeGrowing', `${step.claim.name} grows from ${step.claim.capacity} to ${step.size}`]
    case 'recreateSet':
      return ['VolumeTemplateChanged', 'the StatefulSet was recreated with a new claim template; its pods were kept']
    case 'restart':
      if (step.forVolume) return undefined
      return ['PodUpdated', `pod ${step.slot} is restarting with the latest template`]
    case 'deleteClaim':
      if (step.replaced)
        return [
          'VolumeReplaced',
          `${step.claim.name} is deleted: pod ${step.slot} gets a new volume and copies its data from the other members`,
        ]
      return ['VolumeDeleted', `pod ${step.slot} was removed: ${step.claim.name} is deleted`]
    case 'permit':
      return ['PermitGranted', `pod ${step.slot} bootstraps the cluster with volume ${step.volumeId}`]
    case 'addLearner':
      return ['MemberAdded', `pod ${step.slot} joins as a learner, with volume ${step.volumeId}`]
    case 'promote':
      return ['MemberPromoted', `pod ${step.slot} was promoted to voter${id}: ${plan.summary.voters + 1} voters`]
    case 'remove': {
      const wasLearner = plan.pods.some(({ member }) => member?.id === step.memberId && member.isLearner)
      const left = `${plan.summary.voters - (wasLearner ? 0 : 1)} voters are left`
      if (step.cause === 'scaleDown') return ['MemberRemoved', `pod ${step.slot} was removed${id}: ${left}`]
      return ['MemberReplaced', `pod ${step.slot} gets a new member: the old one${id} was removed (${step.cause})`]
    }
    case 'update':
      return ['MemberUpdated', `pod ${step.slot} now has the peer URL ${step.peerUrl}${id}`]
    case 'moveLeader':
      return [
        'LeaderMoved',
        `pod ${step.slot} is now the leader, because the pod of the previous leader is about to stop`,
      ]
    case 'recover':
      return ['QuorumRecovered', `pod ${step.slot} continues as the only member${id}`]
    case 'forget':
      return ['ClusterForgotten', 'the old cluster was abandoned: a new one can be bootstrapped']
    default:
      return undefined
  }
}
