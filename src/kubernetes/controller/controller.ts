/**
 * The reconcile loop: observe, plan, act, report. It runs again immediately after a step, every second while a change
 * is in progress, and otherwise every ten seconds. Only the lease holder reconciles, but every controller replica
 * responds to terminating pods that ask why they are being stopped (see `intent.ts`).
 */

import { BrokenInvariant } from '../../base/assert.ts'
import { backOffMs } from '../../base/back-off.ts'
import type { Lifecycle } from '../../consensus/peer/lifecycle-client.ts'
import type { Clock, Timer } from '../../platform/io/clock.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import { parsePodName } from '../../platform/kubernetes/stateful-set-pod.ts'
import type { controllerMetricTable } from '../../platform/telemetry/controller-table.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { CellsOf } from '../../platform/telemetry/metrics.ts'
import type { Tracer } from '../../platform/telemetry/tracing.ts'
import type { AccessKeeper } from './access/access-keeper.ts'
import { act } from './act.ts'
import { getShutdownIntent, mustLeaveCluster, type ShutdownIntent } from './intent.ts'
import type { AuthorityKeeper } from './keepers/authority-keeper.ts'
import type { CertificateKeeper } from './keepers/certificate-keeper.ts'
import { type CertificateMonitor, mergeConditions } from './keepers/certificate-monitor.ts'
import type { LifecycleSecretKeeper } from './keepers/lifecycle-secret-keeper.ts'
import { ControllerLease } from './lease.ts'
import { type Plan, replacementCauses, type Step, type StepOutcome } from './model/actions.ts'
import type { Kube, KubePod, KubeSet } from './model/kube.ts'
import { isDesiredOrdinal, type Observation } from './model/observed.ts'
import { podStates } from './model/pod-state.ts'
import { Observer, type ObserverOptions, toObservedSet } from './observe.ts'
import { plan, withLeaderRejection } from './plan/plan.ts'
import { settledCondition } from './report/health.ts'
import { Reporter } from './report/reporter.ts'
import { ScaleTrace } from './report/scale-trace.ts'
import { SharedReads } from './shared-reads.ts'

export interface ControllerOptions extends Pick<ObserverOptions, 'peerUrl' | 'policy'> {
  readonly kube: Kube
  readonly lifecycle: Lifecycle
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
  readonly metrics: CellsOf<typeof controllerMetricTable>
  /** If undefined, tracing is disabled. */
  readonly tracer?: Pick<Tracer, 'start'> | undefined
  /** Undefined if the certificates are managed externally. */
  readonly certificates?: Pick<CertificateKeeper, 'reconcile' | 'condition'> | undefined
  readonly authorities?: Pick<AuthorityKeeper, 'reconcile' | 'condition'> | undefined
  readonly certManager?: Pick<CertificateMonitor, 'reconcile' | 'condition'> | undefined
  /** Undefined if the secret comes from a file, or calls are not signed. */
  readonly lifecycleSecret?: Pick<LifecycleSecretKeeper, 'reconcile'> | undefined
  readonly access?: Pick<AccessKeeper, 'reconcile' | 'condition' | 'conditionFor'> | undefined
  readonly statefulSet: string
  readonly identity: string
  readonly lease: { readonly durationMs: number; readonly renewDeadlineMs: number; readonly retryMs: number }
  /** Called on a bug, after which the process must exit. */
  readonly onFatal: (error: unknown) => void
}

const idleMs = 10_000
const busyMs = 1_000
const immediateMs = 50
const backOffMaxMs = 60_000
/** Bounds the names that a caller can have read, on each side of the desired ordinals. It covers a scale-down from nine pods to one. */
const surplusPodsMax = 8

export class Controller {
  readonly #options: ControllerOptions
  readonly #observer: Observer
  readonly #reporter: Reporter
  readonly #lease: ControllerLease
  readonly #trace: ScaleTrace | undefined
  readonly #intentSetReads: SharedReads<KubeSet | undefined>
  readonly #intentPodReads: SharedReads<KubePod | undefined>
  #timer: Timer | undefined
  /** When the next pass begins. */
  #dueMs = Number.POSITIVE_INFINITY
  #leaseTimer: Timer | undefined
  #leaseRenewal: Promise<void> | undefined
  #reconciling = false
  #rerunRequested = false
  #stopped = false
  #failures = 0
  /** Why the next step is blocked, and since when. */
  #blocked: { readonly reason: string; readonly sinceMs: number } | undefined
  /** Terminating pods that were instructed to decommission, with the time of their first request. */
  readonly #decommissioning = new Map<number, number>()
  /** When this controller added each learner, by pod ordinal. */
  readonly #addedMs = new Map<number, number>()

  constructor(options: ControllerOptions) {
    const { kube, clock, logger, statefulSet, identity, lease, metrics } = options
    this.#options = options
    this.#trace = options.tracer && new ScaleTrace({ tracer: options.tracer, nowMs: () => clock.monotonicMs() })
    this.#observer = new Observer(options)
    this.#reporter = new Reporter({ kube, clock, logger, statefulSet })
    this.#intentSetReads = new SharedReads(clock, () => kube.readSet())
    this.#intentPodReads = new SharedReads(clock, (name) => kube.readPod(name))
    this.#lease = new ControllerLease({
      lease: kube.lease,
      clock,
      identity,
      durationMs: lease.durationMs,
      renewDeadlineMs: lease.renewDeadlineMs,
      onLeading: (leading) => {
        logger.info(leading ? 'acquired the controller lease' : 'lost the controller lease', { identity })
        metrics.leaseHeld.value = leading ? 1 : 0
        metrics.accessFailing.value = 0
        metrics.condition.clear()
        this.#updateBlockedMetric(undefined)
        this.trigger()
      },
      onError: (error) => logger.warn('the lease cannot be renewed', { error }),
    })
    // Create the series that alerts query, so that they exist from the start.
    for (const state of podStates) metrics.podsByState.with(state)
    for (const reason of ['quorum', 'catchUp', 'learner', 'frozen']) metrics.heldSeconds.with(reason)
    for (const cause of replacementCauses) metrics.replacements.with(cause)
    metrics.quorumMargin.value = -1
  }

  start(): void {
    const { clock, lease } = this.#options
    const renewLease = (): void => {
      this.#leaseRenewal = this.#lease.hold().then(() => {
        if (!this.#stopped) this.#leaseTimer = clock.setTimer(lease.retryMs, renewLease)
      }, this.#options.onFatal)
    }
    renewLease()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    this.#leaseTimer?.cancel()
    // A write that is still under way could take the Lease after its release, and the next controller would wait for it to expire.
    await this.#leaseRenewal
    if (!this.#lease.leading) return
    try {
      await this.#lease.release()
    } catch (error) {
      this.#options.logger.info('failed to release the lease; the next controller waits for it to expire', { error })
    }
  }

  get leading(): boolean {
    return this.#lease.leading
  }

  /** Schedules a pass soon, because something has changed. */
  trigger(): void {
    this.#trace?.onChange()
    if (this.#reconciling) this.#rerunRequested = true
    // Do not reschedule a pass that is due sooner, or a steady stream of changes would postpone it forever.
    else if (!this.leading || this.#dueMs > this.#options.clock.monotonicMs() + immediateMs) this.#schedule(immediateMs)
  }

  /**
   * Returns the reason why a pod is terminating, based on live reads.
   *
   * The caller is not authenticated, and may name any pod. A call therefore gives the planner no input, shares its reads with other
   * calls, and starts a hold or a pass only if Kubernetes is terminating that pod.
   *
   * @throws if the API server does not respond
   */
  async shutdownIntent(podName: string): Promise<ShutdownIntent> {
    const { statefulSet, metrics, clock, policy } = this.#options
    const pod = parsePodName(podName)
    if (pod?.set !== statefulSet) throw new Error(`${podName} is not a pod of ${statefulSet}`)
    const set = await this.#intentSetReads.read(statefulSet)
    const mustLeave = set !== undefined && (await this.#mustLeave(set, podName, pod.ordinal))
    const intent = getShutdownIntent(
      set === undefined ? undefined : toObservedSet(statefulSet, set),
      pod.ordinal,
      policy,
      mustLeave,
    )
    metrics.intentRequests.with(intent).inc()
    const isTerminating = this.isTerminating(podName)
    if (intent !== 'decommission') this.#decommissioning.delete(pod.ordinal)
    else if (isTerminating && !this.#decommissioning.has(pod.ordinal))
      this.#decommissioning.set(pod.ordinal, clock.monotonicMs())
    metrics.holdsActive.value = this.#decommissioning.size
    // The pod is waiting for its removal, so reconcile promptly.
    if (isTerminating) this.trigger()
    return { intent, mustLeave }
  }

  /** True if the informer has seen the pod's deletion, and the pod still exists. */
  isTerminating(podName: string): boolean {
    return this.#options.kube.cached().pods.some(({ name, deletionMs }) => name === podName && deletionMs !== undefined)
  }

  /**
   * The kubelet can learn of a deletion before the informer does, so a pod that may lose its data is read live.
   * No other response depends on that read, which can fail.
   */
  async #mustLeave(set: KubeSet, podName: string, ordinal: number): Promise<boolean> {
    const { pods, synced } = this.#options.kube.cached()
    const cached = pods.find(({ name }) => name === podName)
    if (cached === undefined && synced && !this.#needsReadIfUnseen(set, ordinal)) return false
    const mayLoseData = cached === undefined ? set.claimTemplate === '' : cached.hasEphemeralData === true
    const pod = mayLoseData && cached?.deletionMs === undefined ? await this.#intentPodReads.read(podName) : cached
    return pod !== undefined && mustLeaveCluster(set, pod, ordinal)
  }

  /**
   * A pod that the informer lacks is either invented by the caller, or newer than a failure of the informer's watch.
   * A surplus pod normally waits for its removal anyway. During a pause or with an assumed count, only `mustLeave` makes it wait.
   */
  #needsReadIfUnseen(set: KubeSet, ordinal: number): boolean {
    const { statefulSet, policy } = this.#options
    if (isDesiredOrdinal(set, ordinal)) return true
    const nearby = { start: set.start - surplusPodsMax, replicas: set.replicas + 2 * surplusPodsMax }
    const intent = getShutdownIntent(toObservedSet(statefulSet, set), ordinal, policy)
    return intent === 'restart' && isDesiredOrdinal(nearby, ordinal)
  }

  #schedule(ms: number): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#dueMs = Number.POSITIVE_INFINITY
    if (this.#stopped || !this.#lease.leading) return
    this.#dueMs = this.#options.clock.monotonicMs() + ms
    this.#timer = this.#options.clock.setTimer(ms, () => {
      this.#runPass().catch(this.#options.onFatal)
    })
  }

  async #runPass(): Promise<void> {
    const { clock, logger, metrics } = this.#options
    const startMs = clock.monotonicMs()
    this.#reconciling = true
    this.#rerunRequested = false
    let nextMs = idleMs
    try {
      nextMs = await this.#reconcile()
      this.#failures = 0
      metrics.reconciles.with('ok').inc()
      metrics.lastSuccess.value = clock.wallMs() / 1000
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      this.#failures++
      nextMs = backOffMs(this.#failures - 1, 1000, backOffMaxMs, this.#options.entropy.below(1000) / 1000)
      metrics.reconciles.with('error').inc()
      logger.warn('a reconcile pass failed', { error, 'next-in-ms': Math.round(nextMs) })
    } finally {
      this.#reconciling = false
      metrics.reconcileDuration.observe((clock.monotonicMs() - startMs) / 1000)
    }
    this.#schedule(this.#rerunRequested ? Math.min(nextMs, this.#failures > 0 ? busyMs : immediateMs) : nextMs)
  }

  /** Runs one pass and returns the delay until the next. */
  async #reconcile(): Promise<number> {
    // Credentials come first: members cannot start, and the controller cannot call them, without these Secrets.
    await this.#options.lifecycleSecret?.reconcile()
    await this.#options.certificates?.reconcile()
    await this.#options.authorities?.reconcile()
    await this.#options.certManager?.reconcile()
    const observation = await this.#observer.observe()
    const { access, onFatal } = this.#options
    const isBootstrapping = observation.observed.bootstrapRecord?.phase === 'permit'
    if (this.#lease.leading) access?.reconcile(observation.leaderUrl, isBootstrapping).catch(onFatal)
    const planned = plan(observation.observed)
    this.#updateMetrics(planned)
    this.#trace?.onPlan(planned)
    const step = this.#lease.leading ? planned.step : undefined
    const outcome = step && (await this.#executeStep(step, observation, planned))
    const reported =
      outcome?.kind === 'held' && step !== undefined && 'slot' in step
        ? withLeaderRejection(observation.observed, planned, step.slot, outcome.why)
        : planned
    this.#updateBlockedMetric(reported.held)
    const complete = this.#withAllConditions(observation, reported)
    this.#updateConditionMetric(complete)
    // The observation still contains the forgotten record, which the reporter would write back.
    if (step?.kind !== 'forget') await this.#reporter.reportReconcile(observation, complete)
    // After a bootstrap permit, the initial member needs a moment to start.
    if (outcome !== undefined) return outcome.kind === 'done' && step?.kind !== 'permit' ? immediateMs : busyMs
    const isIdle =
      planned.summary.synced && planned.held === undefined && observation.observed.bootstrapRecord !== undefined
    return isIdle ? idleMs : busyMs
  }

  #withAllConditions({ observed, set }: Observation, planned: Plan): Plan {
    const { access, authorities, certificates, certManager } = this.#options
    const tls = mergeConditions([authorities?.condition, certificates?.condition, certManager?.condition])
    const keepers = [set && access?.conditionFor(set), tls].flatMap((each) => each ?? [])
    const conditions = [...planned.conditions, ...keepers]
    return { ...planned, conditions: [...conditions, settledCondition(observed, { ...planned, conditions })] }
  }

  async #executeStep(step: Step, observation: Observation, planned: Plan): Promise<StepOutcome> {
    const { clock, logger, metrics } = this.#options
    const logFields = toLogFields(step)
    const startMs = clock.monotonicMs()
    try {
      const execute = (traceparent?: string) => act(step, observation, { ...this.#options, traceparent })
      const outcome = await (this.#trace?.step(step, planned, execute) ?? execute())
      metrics.changes.with(step.kind, outcome.kind).inc()
      metrics.changeDuration.with(step.kind).observe((clock.monotonicMs() - startMs) / 1000)
      logger.info(`${step.kind}: ${outcome.kind}`, { ...logFields, ...('why' in outcome ? { why: outcome.why } : {}) })
      this.#observer.recordRejection(step, outcome.kind === 'refused' ? outcome.why : undefined)
      if (outcome.kind === 'done') {
        this.#onDone(step)
        this.#reporter.onDone(step, planned)
      }
      return outcome
    } catch (error) {
      metrics.changes.with(step.kind, 'error').inc()
      throw new Error(`${step.kind} ${JSON.stringify(logFields)}`, { cause: error })
    }
  }

  #onDone(step: Step): void {
    const { clock, metrics } = this.#options
    const nowMs = clock.monotonicMs()
    if (step.kind === 'addLearner') this.#addedMs.set(step.slot, nowMs)
    if (step.kind === 'promote') {
      const addedMs = this.#addedMs.get(step.slot)
      if (addedMs !== undefined) metrics.catchupDuration.observe((nowMs - addedMs) / 1000)
      this.#addedMs.delete(step.slot)
    }
    if (step.kind !== 'remove') return
    if (step.cause !== 'scaleDown') metrics.replacements.with(step.cause).inc()
    const sinceMs = this.#decommissioning.get(step.slot)
    if (sinceMs !== undefined) metrics.holdDuration.observe((nowMs - sinceMs) / 1000)
    this.#decommissioning.delete(step.slot)
    metrics.holdsActive.value = this.#decommissioning.size
  }

  #updateMetrics({ summary, pods }: Plan): void {
    const { metrics } = this.#options
    metrics.desiredReplicas.value = summary.desired
    metrics.voters.value = summary.voters
    metrics.learners.value = summary.learners
    metrics.membersAway.value = summary.away
    metrics.membershipSynced.value = summary.synced ? 1 : 0
    metrics.splitBrain.value = summary.splitBrain ? 1 : 0
    metrics.quorumMargin.value = summary.quorumMargin ?? -1
    metrics.accessFailing.value = this.#options.access?.condition?.status === 'False' ? 1 : 0
    metrics.learnerLag.value = summary.learnerLagEntries
    for (const state of podStates)
      metrics.podsByState.with(state).value = pods.filter((pod) => pod.state === state).length
  }

  #updateConditionMetric({ conditions }: Plan): void {
    const { condition } = this.#options.metrics
    condition.clear()
    if (this.#lease.leading)
      for (const { type, status, reason } of conditions) condition.with(type, status, reason).value = 1
  }

  #updateBlockedMetric(held: Plan['held']): void {
    const { metrics, clock } = this.#options
    const nowMs = clock.monotonicMs()
    if (held?.reason !== this.#blocked?.reason) {
      if (this.#blocked !== undefined) metrics.heldSeconds.with(this.#blocked.reason).value = 0
      this.#blocked = held === undefined ? undefined : { reason: held.reason, sinceMs: nowMs }
    }
    if (this.#blocked !== undefined) {
      metrics.heldSeconds.with(this.#blocked.reason).value = (nowMs - this.#blocked.sinceMs) / 1000
    }
  }
}

/**
 * Formats a step's fields for logging: IDs in hex, and an object as its `name` or, without one, as a list of its keys.
 */
function toLogFields(step: Step): Record<string, unknown> {
  const { kind: _, ...rest } = step
  return Object.fromEntries(
    Object.entries(rest).map(([key, value]) => {
      if (typeof value === 'object' && 'name' in value) return [key, value.name]
      if (typeof value === 'bigint') return [key, value.toString(16)]
      return [key, typeof value === 'object' ? Object.keys(value ?? {}).join() : value]
    }),
  )
}
