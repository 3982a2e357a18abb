import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { Call, CommandRequest, Done, ReadScope } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Caller } from '../../../state/auth/auth-store.ts'
import { acceptsWrites, isCopying, isSendingToTarget } from '../../../state/cluster/replica-state.ts'
import type { MemberCondition } from '../condition/member-condition.ts'
import type { Consensus } from '../loop/consensus.ts'
import type { Finish } from '../loop/proposals.ts'
import type { ReadOptions } from '../loop/reads.ts'
import type { QuotaEnforcer } from '../prefix-quota/quota-enforcer.ts'
import type { ReplicaPort } from '../replica-port.ts'
import { isDataWrite } from '../state/command-table.ts'
import { withReadIndexSpanEnd } from '../state/request-spans.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { toRequestError } from './request-errors.ts'

export interface RequestRouterOptions {
  readonly machine: StateMachine
  readonly consensus: Consensus
  readonly quotaEnforcer: QuotaEnforcer
  readonly condition: MemberCondition
  readonly onFatal: (error: unknown) => void
}

/** Routes commands and linearizable reads to this cluster's Raft loop or, on a replica, to the source cluster. */
export class RequestRouter {
  readonly #options: RequestRouterOptions
  #replica: ReplicaPort | undefined

  constructor(options: RequestRouterOptions) {
    this.#options = options
  }

  /** Adds the route to another cluster. The replica module is a client of the whole member, so it is built last. */
  addReplica(replica: ReplicaPort): void {
    this.#replica = replica
  }

  /** Undefined while this cluster accepts writes itself. */
  get source(): ReplicaPort | undefined {
    return acceptsWrites(this.#options.machine.membership.replica) ? undefined : this.#replica
  }

  /**
   * Sends an authorized command to the log, or to the replica module if another cluster is or may become the primary.
   * @param call the client's call, which the replica module does not forward once it is abandoned
   */
  submit(
    request: CommandRequest,
    finish: Finish,
    caller: Caller | undefined,
    span: Span | undefined,
    call?: Call,
  ): void {
    const { machine, consensus, quotaEnforcer } = this.#options
    const state = machine.membership.replica
    // On a replica, the source's quotas decide.
    const admitted = acceptsWrites(state) ? quotaEnforcer.admit(request, finish) : finish
    if (admitted === undefined) return
    if ((acceptsWrites(state) && !isSendingToTarget(state)) || this.#replica === undefined || !isDataWrite(request)) {
      consensus.propose(request, admitted, caller, span, call)
    } else this.#finishWith(this.#replica.write(request, { caller, span, call }), admitted)
  }

  linearize(call: Call, done: Done<void>, scope: ReadScope = 'keys'): void {
    const [finish, options] = this.#prepareRead(call, done)
    const { machine, consensus, condition } = this.#options
    // Check the replica phase after the read index, because until then this member may not know of a demotion.
    consensus.linearize((error) => {
      const needsSource = scope !== 'cluster' && isCopying(machine.membership.replica)
      const denial = error ?? condition.check('serves')
      if (denial !== undefined) finish(denial, undefined)
      else if (scope === 'keys' && machine.alarms.isSuperseded) finish(new RequestError('Superseded'), undefined)
      else if (needsSource && this.#replica !== undefined) this.#finishWith(this.#replica.catchUpWithSource(), finish)
      else finish(undefined, undefined)
    }, options)
  }

  #finishWith(work: Promise<unknown>, finish: Finish): void {
    const fail = (error: unknown): void => finish(toRequestError(error), undefined)
    work.then((result) => finish(undefined, result), fail).catch(this.#options.onFatal)
  }

  linearizeWithWriteErrors(call: Call, done: Done<void>): void {
    const [finish, options] = this.#prepareRead(call, done)
    this.#options.consensus.linearizeWithWriteErrors(finish, options)
  }

  #prepareRead(call: Call, done: Done<void>): [Finish, ReadOptions] {
    const { span: parent, deadlineMs } = call
    const span = parent?.child('raft.read_index')
    return [
      span === undefined ? (done as Finish) : withReadIndexSpanEnd(span, done as Finish),
      { span, deadlineMs, call },
    ]
  }
}
