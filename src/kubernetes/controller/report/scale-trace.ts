/**
 * Records everything that follows from one change to the StatefulSet in a single trace.
 *
 *   membership.reconcile                  from the observed change to the end of the first pass that acted
 *     membership.add_learner > raft.conf_change ...      on the leader, see `server/member/members/member-changes.ts`
 *     membership.reconcile                later passes, until membership converges
 *       membership.promote > raft.conf_change ...
 *     membership.hold                     time during which the next step was blocked
 *
 * No span covers the whole operation: it would be missing until the operation finished, and lost if the controller
 * crashed first.
 */

import { toError } from '../../../base/error-message.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import type { Attributes, Span, SpanOptions, SpanParent, Tracer } from '../../../platform/telemetry/tracing.ts'
import type { BlockedStep, Plan, Step, StepOutcome } from '../model/actions.ts'

export interface ScaleTraceOptions {
  readonly tracer: Pick<Tracer, 'start'>
  readonly nowMs: () => number
}

export class ScaleTrace {
  readonly #options: ScaleTraceOptions
  /** When the first change since membership last converged was observed. */
  #changeObservedMs: number | undefined
  /** The first pass that acted on the change, and the replica count it aimed for. */
  #firstPass: { readonly span: SpanParent; readonly desired: number } | undefined
  #hold: { readonly held: BlockedStep; readonly sinceMs: number } | undefined

  constructor(options: ScaleTraceOptions) {
    this.#options = options
  }

  /** Called when Kubernetes reports a change. */
  onChange(): void {
    this.#changeObservedMs ??= this.#options.nowMs()
  }

  onPlan({ step, held, summary }: Plan): void {
    if (held?.reason !== this.#hold?.held.reason || held?.slot !== this.#hold?.held.slot) {
      this.#endHold()
      this.#hold = held && { held, sinceMs: this.#options.nowMs() }
    }
    if (step !== undefined || held !== undefined || !summary.synced) return
    this.#changeObservedMs = undefined
    this.#firstPass = undefined
  }

  /** @param act executes the step, and receives the `traceparent` under which members record their spans */
  async step(
    step: Step,
    plan: Plan,
    act: (traceparent: string | undefined) => Promise<StepOutcome>,
  ): Promise<StepOutcome> {
    const pass = this.#beginPass(plan.summary, step.kind)
    const span = pass?.child(`membership.${snakeCase(step.kind)}`, {
      kind: 'client',
      attributes: stepAttributes(step, plan),
    })
    const end = (outcome: string, error?: Error): void => {
      for (const each of [span, pass]) {
        each?.set('keelson.outcome', outcome)
        each?.end(error)
      }
    }
    try {
      const outcome = await act(span?.traceparent)
      if ('why' in outcome) span?.set('keelson.reason', outcome.why)
      end(outcome.kind)
      return outcome
    } catch (error) {
      end('error', toError(error))
      throw error
    }
  }

  #beginPass({ desired, voters, learners }: Plan['summary'], step: string): Span | undefined {
    const attributes = {
      'keelson.desired': desired,
      'keelson.voters': voters,
      'keelson.learners': learners,
      'keelson.step': step,
    }
    // A different replica count starts a new trace, even if the previous scaling operation is unfinished.
    if (this.#firstPass?.desired === desired) return this.#firstPass.span.child('membership.reconcile', { attributes })
    const startMs = this.#changeObservedMs ?? this.#options.nowMs()
    const span = this.#options.tracer.start('membership.reconcile', { always: true, startMs, attributes })
    this.#firstPass = span && { span, desired }
    return span
  }

  #endHold(): void {
    if (this.#hold === undefined) return
    const { held, sinceMs } = this.#hold
    const attributes = { 'keelson.slot': held.slot, 'keelson.reason': held.reason, 'keelson.why': held.text }
    const options: SpanOptions = { startMs: sinceMs, attributes }
    const span =
      this.#firstPass?.span.child('membership.hold', options) ??
      this.#options.tracer.start('membership.hold', { ...options, always: true })
    span?.end()
  }
}

function stepAttributes(step: Step, { summary }: Plan): Attributes {
  const quorum = majoritySize(Math.max(1, summary.voters))
  return {
    ...('slot' in step ? { 'keelson.slot': step.slot } : {}),
    ...('memberId' in step ? { 'keelson.member.id': step.memberId.toString(16) } : {}),
    ...('cause' in step ? { 'keelson.reason': step.cause } : {}),
    ...(summary.quorumMargin === undefined
      ? {}
      : { 'keelson.guard.active': summary.quorumMargin + quorum, 'keelson.guard.quorum': quorum }),
  }
}

/** Converts `addLearner` to `add_learner`. */
function snakeCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
}
