import { RequestError } from '../../../base/errors.ts'
import type { AuthRoleGrantPermissionRequest } from '../../../generated/etcdserverpb/auth.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import {
  type Call,
  type CommandRequest,
  type CommandResults,
  type Done,
  toPromise,
} from '../../../protocols/api/calls/member-port.ts'
import type { Resources } from '../../../resources/resources.ts'
import { exceedsAuthRowLimit } from '../../../state/auth/row-limit.ts'
import { acceptsWrites } from '../../../state/cluster/replica-state.ts'
import type { Access } from '../access/access.ts'
import type { FitCompactor } from '../background/fit-compactor.ts'
import type { MemoryGuard } from '../background/memory-guard.ts'
import type { SpaceQuota } from '../background/space-quota.ts'
import type { MemberCondition } from '../condition/member-condition.ts'
import { limits } from '../limits.ts'
import type { Consensus } from '../loop/consensus.ts'
import type { Finish } from '../loop/proposals.ts'
import { WriteAdmission } from '../loop/write-admission.ts'
import { rulesOf } from '../state/command-table.ts'
import { type RequestSpans, withRequestSpanEnd } from '../state/request-spans.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { completeGrant } from './permission-grants.ts'
import { toRequestError } from './request-errors.ts'
import type { RequestRouter } from './request-router.ts'

export interface ClientWritesOptions {
  readonly clock: Clock
  readonly resources: Resources
  readonly requestTimeoutMs: number
  readonly machine: StateMachine
  readonly consensus: Consensus
  readonly memory: MemoryGuard
  readonly fit: FitCompactor
  readonly space: SpaceQuota
  readonly condition: MemberCondition
  readonly router: RequestRouter
  readonly auth: Access
  readonly requestSpans: RequestSpans
  readonly onFatal: (error: unknown) => void
}

/** Takes a client's command through admission, the memory checks and authorization, and passes it to the router. */
export class ClientWrites {
  readonly admission: WriteAdmission
  readonly #options: ClientWritesOptions

  constructor(options: ClientWritesOptions) {
    const { clock, resources, requestTimeoutMs, consensus, memory, fit } = options
    this.#options = options
    this.admission = new WriteAdmission({
      resources,
      nowMs: () => clock.monotonicMs(),
      soon: setImmediate,
      requestTimeoutMs,
      windowBytesMax: () => memory.budget.boundOf('writeWindow'),
      isBacklogged: () => consensus.applyBacklog > limits.applyBacklog.bound,
      lacksRoom: (request, admittedBytes) => fit.mustWait(request, admittedBytes),
      propose: (request, call, finish, span) => this.#proposeAdmitted(request, call, finish, span),
    })
  }

  propose<K extends keyof CommandResults>(
    request: Extract<CommandRequest, { readonly case: K }>,
    call: Call,
    done: Done<CommandResults[K]>,
  ): void {
    const { consensus, condition, requestSpans } = this.#options
    let finish = this.#withAlarmWait(done as Finish)
    let span: Span | undefined
    if (call.span !== undefined) {
      span = requestSpans.begin(call.span, request, consensus.term)
      finish = withRequestSpanEnd(span, finish)
    }
    const denial = condition.check('serves')
    if (denial !== undefined && ['data', 'users'].includes(rulesOf(request).changes))
      setImmediate(() => finish(denial, undefined))
    else if (consensus.proposer.skipsQueue(call)) this.#proposeChecked(request, call, finish, span)
    else this.admission.submit(request, call, finish, span)
  }

  #proposeAdmitted(request: CommandRequest, call: Call, finish: Finish, span: Span | undefined, mayWait = true): void {
    const { machine, memory, resources, onFatal } = this.#options
    const tooLarge = memory.checkCommand(request)
    if (tooLarge !== undefined) {
      setImmediate(() => this.#rejectOrRetry(tooLarge, mayWait, request, call, finish, span))
      return
    }
    // A replica receives the response from its source in one message.
    const isOneMessage = call.replyInChunks === undefined || !acceptsWrites(machine.membership.replica)
    const checking = memory.checkValues(request, isOneMessage, async () => {
      await resources.scheduler.turn(resources.clients.identify(call))
      if (call.canceled) throw new RequestError('Canceled')
    })
    if (checking === undefined) this.#proposeChecked(request, call, finish, span)
    else {
      checking
        .catch(toRequestError)
        .then((error) => {
          if (error === undefined && !call.canceled) this.#proposeChecked(request, call, finish, span)
          else this.#rejectOrRetry(error ?? new RequestError('Canceled'), mayWait, request, call, finish, span)
        })
        .catch(onFatal)
    }
  }

  /** A command that lacks memory is checked once more, if a compaction is about to free that memory. */
  #rejectOrRetry(
    error: RequestError,
    mayWait: boolean,
    request: CommandRequest,
    call: Call,
    finish: Finish,
    span: Span | undefined,
  ): void {
    const { fit, onFatal } = this.#options
    const waiting = mayWait ? fit.waitForMemory(error, call) : undefined
    if (waiting === undefined) {
      finish(error, undefined)
      return
    }
    waiting
      .then(
        () => this.#proposeAdmitted(request, call, finish, span, false),
        (failure: unknown) => finish(toRequestError(failure), undefined),
      )
      .catch(onFatal)
  }

  #proposeChecked(request: CommandRequest, call: Call, finish: Finish, span: Span | undefined): void {
    const { auth, router, machine } = this.#options
    const done = request.case === 'authRoleGrantPermission' ? this.#withGrantCompletion(request.value, finish) : finish
    if (auth.enabled) this.#proposeIfAuthorized(request, call, done, span, false)
    else if (exceedsAuthRowLimit(machine.auth, request)) setImmediate(done, new RequestError('HoldsTooMuch'), undefined)
    else router.submit(request, done, undefined, span, call)
  }

  #proposeIfAuthorized(
    request: CommandRequest,
    call: Call,
    finish: Finish,
    span: Span | undefined,
    hasCaughtUp: boolean,
  ): void {
    const { auth, router, consensus } = this.#options
    const verdict = auth.judgeCommand(request, call, hasCaughtUp)
    if (typeof verdict === 'object') router.submit(request, finish, verdict.caller, span, call)
    else if (verdict !== 'catchUp') finish(new RequestError(verdict), undefined)
    else {
      consensus.linearize((error) => {
        if (error === undefined) this.#proposeIfAuthorized(request, call, finish, span, true)
        else finish(error, undefined)
      })
    }
  }

  /** A write that passed the first check of the quota can still exceed it when it is applied, which raises the alarm too. */
  #withAlarmWait(finish: Finish): Finish {
    return (error, result) => {
      if (error?.reason !== 'NoSpace') return finish(error, result)
      const { space, onFatal } = this.#options
      space
        .waitForAlarm()
        .then(() => finish(error, result))
        .catch(onFatal)
    }
  }

  /** The further commands are the member's own, so that no canceled call, expired token or queue separates them. */
  #withGrantCompletion({ name, perm }: AuthRoleGrantPermissionRequest, finish: Finish): Finish {
    const { auth, router, machine, onFatal } = this.#options
    const propose = (request: CommandRequest): Promise<unknown> =>
      toPromise((done) => router.submit(request, done, auth.internalCaller, undefined))
    return (error, result) => {
      if (error !== undefined || perm === undefined) return finish(error, result)
      completeGrant(name, perm, machine.auth.permissionsOf(name) ?? [], propose)
        .then(
          () => finish(undefined, result),
          (failure: unknown) => finish(toRequestError(failure), undefined),
        )
        .catch(onFatal)
    }
  }
}
