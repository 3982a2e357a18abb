import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import { RequestError } from '../../../rules/errors.ts'
import { rpcTable } from '../../../rules/rpc-table.ts'
import type { Call, MemberPort, Outage } from './member-port.ts'
import {
  followsLeader,
  goClientAttempts,
  isGoClient,
  isSentAway,
  requiresLeader,
  retries,
  staysLocal,
  toRetryable,
  watchPath,
} from './outage.ts'
import type { Timers } from './service.ts'

/** After this many request timeouts, a load balancer has dropped the member. Clients that still come have it listed. */
const failoverTimeouts = 3
/** A connection lasts a second during an outage. A client that tries this often to watch has no other endpoint. */
const watchAttemptsMax = 6
/** The Go client logs in before it opens a stream. */
const watchPaths: ReadonlySet<string> = new Set([watchPath, AuthService.methods.authenticate.path])

/** Applies the rules of `outage.ts` to the calls of one outage. */
export class OutageAdmission {
  /** The connections that have carried a call which needs another member. */
  readonly stranded = new WeakSet<object>()
  readonly #watchAttempts = new WeakMap<object, number>()
  readonly #backend: MemberPort
  readonly #timers: Timers
  readonly #failoverEndMs: number

  constructor(backend: MemberPort, timers: Timers) {
    this.#backend = backend
    this.#timers = timers
    this.#failoverEndMs = timers.nowMs() + failoverTimeouts * backend.limits.requestTimeoutMs
  }

  /** Returns the error that sends the call to another member, if it should go there. */
  check(outage: Outage, definition: MethodDefinition, request: unknown, call: Call): RequestError | undefined {
    const lacksLeader = requiresLeader(call) && !followsLeader(this.#backend, definition.path)
    if (staysLocal(outage, definition, request) && !lacksLeader && !this.#backend.auth.isTokenAhead?.(call))
      return undefined
    // Clients probe with the member list, including those that need nothing but serializable reads.
    if (call.connection !== undefined && definition.path !== ClusterService.methods.memberList.path)
      this.stranded.add(call.connection)
    const isServerStream = definition.responseStream && !definition.requestStream
    if (!isSentAway(outage, call, isServerStream) && !this.#wouldStrandWrite(outage, definition, call)) return undefined
    if (lacksLeader && this.#isStuckWatcher(definition, call)) return undefined
    return toRetryable(definition, new RequestError(outage.reason))
  }

  /**
   * Spreads the Go client's attempts over the request timeout. With one endpoint it would otherwise give up after 2.5 s,
   * and fail a request that could have waited for the quorum to return, or for a load balancer to react.
   */
  delay(outage: Outage, call: Call, error: RequestError): RequestError | Promise<RequestError> {
    if (!isGoClient(call) || (outage.hasServingPeer && this.#isFailoverOver)) return error
    const delayMs = this.#backend.limits.requestTimeoutMs / goClientAttempts
    return new Promise((resolve) => this.#timers.after(delayMs, () => resolve(error)))
  }

  /** A member that still hears its leader proposes a write at once. If the fault then lasts, no other member may take it. */
  #wouldStrandWrite(outage: Outage, { path, responseStream }: MethodDefinition, call: Call): boolean {
    if (outage.reason !== 'CutOff' || !outage.hasServingPeer || !this.#backend.hasLeader()) return false
    return retries(call) && !requiresLeader(call) && !responseStream && rpcTable.get(path)?.isReadOnly !== true
  }

  get #isFailoverOver(): boolean {
    return this.#timers.nowMs() >= this.#failoverEndMs
  }

  /**
   * A client retries a watch forever, but one that requires a leader must learn that it gets no events. Only the Go
   * client comes here although it knows a better member.
   */
  #isStuckWatcher({ path }: MethodDefinition, call: Call): boolean {
    const { connection } = call
    if (!watchPaths.has(path)) return false
    if (!isGoClient(call)) return true
    if (connection === undefined || !this.#isFailoverOver) return false
    const attempts = (this.#watchAttempts.get(connection) ?? 0) + 1
    this.#watchAttempts.set(connection, attempts)
    return attempts > watchAttemptsMax
  }
}
