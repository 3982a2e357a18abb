/**
 * Admission checks that run before a call's handler, in etcd's order:
 * 1. The cluster version is v3.
 * 2. A learner serves only a few methods.
 * 3. The client API version is valid UTF-8.
 * 4. There is a leader, if the call requires one. Unlike etcd, a member accepts a long-lived stream or a login during an election.
 *
 * Before step 3, a member that is stalled or cut off may send the call to another member (`outage.ts`).
 *
 * Open streams are tracked. A stream that requires a leader is closed after three consecutive election timeouts without
 * one, and long-lived streams are closed when the member stops.
 */
import { isUtf8 } from 'node:buffer'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import { RequestError } from '../../../rules/errors.ts'
import { rpcTable } from '../../../rules/rpc-table.ts'
import type { MemberPort } from './member-port.ts'
import { followsLeader, renewalPath, requiresLeader, toRetryable } from './outage.ts'
import { OutageAdmission } from './outage-admission.ts'
import type { CallContext, CallInterceptor, Observer, Rejection, ResponseStream, Timer, Timers } from './service.ts'
import { WatchFailover } from './watch-failover.ts'

/**
 * Streams that require a leader close after this many consecutive checks, one per election timeout, find no leader. etcd makes three.
 * With three here, a cut of all peer links for four timeouts ends watches that etcd usually keeps.
 */
const maxChecksWithoutLeader = 4

type OpenStream = ResponseStream<never>

export class CallAdmission implements CallInterceptor {
  /** True while the client ports are open only for the methods marked `withoutQuorum`. */
  awaitsQuorum = false
  readonly watchFailover: WatchFailover
  readonly #backend: MemberPort
  readonly #observer: Pick<Observer, 'onClientRequest'>
  readonly #leaderLossMonitor: LeaderLossMonitor
  readonly #timers: Timers
  readonly #longLivedStreams = new Map<OpenStream, MethodDefinition>()
  #outageAdmission: OutageAdmission | undefined
  #stopped = false
  /** Nearly all calls send the same `client-api-version`, so it is validated once. */
  #lastValidApiVersion = ''
  #clusterVersion: string | undefined
  #capable = true

  constructor(backend: MemberPort, timers: Timers, observer: Pick<Observer, 'onClientRequest'>) {
    this.#backend = backend
    this.#timers = timers
    this.#observer = observer
    this.watchFailover = new WatchFailover(backend, timers)
    this.#leaderLossMonitor = new LeaderLossMonitor(backend, timers, this.watchFailover)
  }

  unary(definition: MethodDefinition, request: unknown, call: CallContext): Rejection | undefined {
    if (this.#stopped) return new RequestError('Stopped')
    const unavailable = this.#checkAvailable(definition, request, call)
    if (unavailable !== undefined) return unavailable
    if (!this.#isCapable()) return new RequestError('NotCapable')
    if (this.#backend.isLearner && !learnerServes(definition, request))
      return new RequestError('NotSupportedForLearner')
    return this.#checkOutage(definition, request, call) ?? this.#checkMetadata('unary', definition, call)
  }

  stream(definition: MethodDefinition, stream: OpenStream, request: unknown = {}): Rejection | undefined {
    if (this.#stopped) return new RequestError('Stopped')
    const unavailable = this.#checkAvailable(definition, {}, stream)
    if (unavailable !== undefined) return unavailable
    if (!this.#isCapable()) return new RequestError('NotCapable')
    if (this.#backend.isLearner && rpcTable.get(definition.path)?.onLearner !== 'always')
      return new RequestError('NotSupportedForLearner')
    const rejection =
      this.#checkOutage(definition, request, stream) ?? this.#checkMetadata('stream', definition, stream)
    if (rejection === undefined) this.#track(definition, stream)
    return rejection
  }

  /** Closes long-lived streams and rejects all further calls. */
  stop(): void {
    this.#stopped = true
    this.interrupt()
  }

  /** Closes long-lived streams. Their clients reconnect and resume. */
  interrupt(exceptPath?: string): void {
    for (const [stream, { path }] of this.#longLivedStreams)
      if (path !== exceptPath) stream.end(new RequestError('Stopped'))
  }

  /** Call it when the member's outage may have changed. */
  onOutage(): void {
    this.watchFailover.onOutage()
    const { outage } = this.#backend
    if (outage === undefined) {
      this.#outageAdmission = undefined
      return
    }
    this.#outageAdmission ??= new OutageAdmission(this.#backend, this.#timers)
    for (const [stream, definition] of this.#longLivedStreams) {
      const error = this.#outageAdmission.check(outage, definition, {}, stream)
      // A renewal stream has no position to lose, and a short lease cannot wait for the outage to last.
      if (error !== undefined && definition.path === renewalPath) stream.end(error)
    }
  }

  isStranded(connection: object): boolean {
    return this.#outageAdmission?.stranded.has(connection) ?? false
  }

  #checkOutage(definition: MethodDefinition, request: unknown, call: CallContext): Rejection | undefined {
    const admission = this.#outageAdmission
    const outage = admission && this.#backend.outage
    if (admission === undefined || outage === undefined) return undefined
    const error = admission.check(outage, definition, request, call)
    return error && admission.delay(outage, call, error)
  }

  #checkAvailable(definition: MethodDefinition, request: unknown, call: CallContext): RequestError | undefined {
    if (this.awaitsQuorum)
      return needsQuorum(definition, request, call) ? toRetryable(definition, new RequestError('NoQuorum')) : undefined
    const error = this.#backend.checkAvailable?.()
    return error === undefined || isInspection(definition) ? undefined : toRetryable(definition, error)
  }

  #track(definition: MethodDefinition, stream: OpenStream): void {
    if (requiresLeader(stream)) this.#leaderLossMonitor.add(stream, definition.path)
    if (rpcTable.get(definition.path)?.isFinite) return
    this.#longLivedStreams.set(stream, definition)
    stream.onEnd(() => this.#longLivedStreams.delete(stream))
  }

  #checkMetadata(type: 'unary' | 'stream', { path }: MethodDefinition, call: CallContext): RequestError | undefined {
    const version = call.metadata('client-api-version')
    if (version !== undefined && version !== this.#lastValidApiVersion) {
      if (!isUtf8(Buffer.from(version, 'latin1'))) return new RequestError('InvalidClientApiVersion')
      this.#lastValidApiVersion = version
    }
    this.#observer.onClientRequest(type, version === undefined || version === '' ? 'unknown' : version)
    if (!requiresLeader(call) || followsLeader(this.#backend, path)) return undefined
    const opensStream = type === 'stream' || path === AuthService.methods.authenticate.path
    return opensStream && this.#outlastsElection(path) ? undefined : new RequestError('NoLeader')
  }

  /**
   * The clients of a leader that stops reconnect while its successor is elected, and `NoLeader` would end their watches and
   * sessions for good. Their streams are accepted for as long as an open one would be kept, and so is the login with which the
   * Go client begins a stream.
   */
  #outlastsElection(path: string): boolean {
    const { outage, limits } = this.#backend
    if (outage !== undefined || rpcTable.get(path)?.isFinite) return false
    return this.#backend.leaderlessMs() < (maxChecksWithoutLeader - 1) * limits.electionTimeoutMs
  }

  /** True if the cluster version is v3. Until the members agree on a version, this member's version is assumed. */
  #isCapable(): boolean {
    const version = this.#backend.clusterVersion()
    if (version !== this.#clusterVersion) {
      this.#clusterVersion = version
      this.#capable = version === undefined || version.startsWith('3.')
    }
    return this.#capable
  }
}

function needsQuorum({ path }: MethodDefinition, request: unknown, call: CallContext): boolean {
  if (rpcTable.get(path)?.withoutQuorum !== true || requiresLeader(call)) return true
  return (request as { readonly linearizable?: boolean }).linearizable === true
}

/** A backup is no inspection, because a job would store the member's outdated state as the current one. */
function isInspection({ path }: MethodDefinition): boolean {
  const { kind, withoutQuorum } = rpcTable.get(path) ?? {}
  return kind === 'probe' || (kind === 'read' && withoutQuorum === true)
}

function learnerServes(definition: MethodDefinition, request: unknown): boolean {
  const onLearner = rpcTable.get(definition.path)?.onLearner
  if (onLearner === 'always') return true
  return onLearner === 'ifSerializable' && (request as { readonly serializable: boolean }).serializable
}

/** Closes streams that require a leader when there is none. It polls only while such a stream is open. */
class LeaderLossMonitor {
  readonly #backend: MemberPort
  readonly #timers: Timers
  readonly #watchFailover: WatchFailover
  /** The path of each stream's method. */
  readonly #streams = new Map<OpenStream, string>()
  #timer: Timer | undefined
  #checksWithoutLeader = 0

  constructor(backend: MemberPort, timers: Timers, watchFailover: WatchFailover) {
    this.#backend = backend
    this.#watchFailover = watchFailover
    this.#timers = timers
  }

  add(stream: OpenStream, path: string): void {
    this.#streams.set(stream, path)
    stream.onEnd(() => this.#streams.delete(stream))
    this.#timer ??= this.#schedule()
  }

  #schedule(): Timer {
    return this.#timers.after(this.#backend.limits.electionTimeoutMs, () => this.#checkLeader())
  }

  #checkLeader(): void {
    this.#checksWithoutLeader = followsLeader(this.#backend) ? 0 : this.#checksWithoutLeader + 1
    if (this.#checksWithoutLeader >= maxChecksWithoutLeader) {
      for (const [stream, path] of this.#streams)
        if (!followsLeader(this.#backend, path) && !this.#watchFailover.outlastsLeaderLoss(stream))
          stream.end(new RequestError('NoLeader'))
    }
    this.#timer = this.#streams.size === 0 ? undefined : this.#schedule()
    if (this.#timer === undefined) this.#checksWithoutLeader = 0
  }
}
