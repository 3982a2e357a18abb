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
import type { MemberResources } from '../../../protocols/api/calls/member-resources.ts'
import { HistoryHoldsMemory } from '../../../resources/memory-shortage.ts'
import { RequestError } from '../../../rules/errors.ts'
import { exceedsAuthRowLimit } from '../../../state/auth/row-limit.ts'
import { acceptsWrites } from '../../../state/cluster/replica-state.ts'
import type { Access } from '../access/access.ts'
import type { MemberCondition } from '../condition/member-condition.ts'
import { limits } from '../limits.ts'
import type { Consensus } from '../loop/consensus.ts'
import type { Finish } from '../loop/proposals.ts'
import { WriteAdmission } from '../loop/write-admission.ts'
import type { FitCompactor } from '../space/fit-compactor.ts'
import { type MemoryGuard, takeTurn, toRequestOp } from '../space/memory-guard.ts'
import type { SpaceQuota } from '../space/space-quota.ts'
import { rulesOf } from '../state/command-table.ts'
import { type RequestSpans, withRequestSpanEnd } from '../state/request-spans.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { completeGrant } from './permission-grants.ts'
import { toRequestError } from './request-errors.ts'
import type { RequestRouter } from './request-router.ts'

export interface ClientWritesOptions {
  readonly clock: Clock
  readonly resources: MemberResources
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
      lacksRoom: (request, admittedBytes) => fit.writeWaits.mustWait(request, admittedBytes),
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

  #proposeAdmitted(request: CommandRequest, call: Call, finish: Finish, span: Span | undefined): void {
    const checking = this.#checkMemory(request, call)
    if (checking === undefined) {
      this.#proposeChecked(request, call, finish, span)
      return
    }
    checking
      .catch((error: unknown) => this.#waitForMemory(error, request, call))
      .then(
        () => this.#proposeChecked(request, call, finish, span),
        (error: unknown) => setImmediate(finish, toRequestError(error), undefined),
      )
      .catch(this.#options.onFatal)
  }

  /** Returns undefined if the command certainly fits. The promise rejects if it does not. */
  #checkMemory(request: CommandRequest, call: Call): Promise<void> | undefined {
    const { memory, resources } = this.#options
    const tooLarge = memory.checkCommand(request)
    if (tooLarge !== undefined) return Promise.reject(tooLarge)
    return memory
      .checkValues(request, this.#isSentWhole(call), () => takeTurn(resources, call))
      ?.then((error) => {
        if (error !== undefined || call.canceled) throw error ?? new RequestError('Canceled')
      })
  }

  /** A replica receives the response from its source in one message. */
  #isSentWhole(call: Call): boolean {
    return call.replyInChunks === undefined || !acceptsWrites(this.#options.machine.membership.replica)
  }

  /** Resolves if a compaction frees the memory that the command lacks. A caller without permission must not cause one. */
  async #waitForMemory(rejection: unknown, request: CommandRequest, call: Call): Promise<void> {
    const { auth, consensus, fit } = this.#options
    const op = toRequestOp(request)
    if (!(rejection instanceof HistoryHoldsMemory) || op === undefined) throw rejection
    for (let hasCaughtUp = false; auth.enabled; hasCaughtUp = true) {
      const verdict = auth.judgeCommand(request, call, hasCaughtUp)
      if (typeof verdict === 'object') break
      if (verdict !== 'catchUp') throw new RequestError(verdict)
      await toPromise((done) => consensus.linearize(done))
    }
    const rejected = { op, call, isSentWhole: this.#isSentWhole(call) }
    await fit.memoryWaits.retry(rejection, rejected, () => this.#checkMemory(request, call))
  }

  #proposeChecked(request: CommandRequest, call: Call, finish: Finish, span: Span | undefined): void {
    const { auth, router, machine } = this.#options
    const done = request.case === 'authRoleGrantPermission' ? this.#withGrantCompletion(request.value, finish) : finish
    if (auth.enabled || auth.mustCatchUp(request, call)) this.#proposeIfAuthorized(request, call, done, span, false)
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
      const retry: Finish = (error) => {
        if (error === undefined) this.#proposeIfAuthorized(request, call, finish, span, true)
        else finish(error, undefined)
      }
      consensus.linearize(retry, { deadlineMs: call.deadlineMs, call })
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
