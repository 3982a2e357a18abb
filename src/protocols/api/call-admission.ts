/**
 * Admission checks that run before a call's handler, in etcd's order:
 * 1. The cluster version is v3.
 * 2. A learner serves only a few methods.
 * 3. The client API version is valid UTF-8.
 * 4. There is a leader, if the call requires one.
 *
 * Open streams are tracked. A stream that requires a leader is closed after three consecutive election timeouts without
 * one, and long-lived streams are closed when the member stops.
 */
import { isUtf8 } from 'node:buffer'
import { RequestError } from '../../base/errors.ts'
import { rpcTable } from '../../base/rpc-table.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import type { MemberPort } from './member-port.ts'
import type { CallContext, CallInterceptor, Observer, ResponseStream, Timer, Timers } from './service.ts'

/** Streams that require a leader close after this many consecutive checks, one per election timeout, find no leader. */
const maxChecksWithoutLeader = 3

type OpenStream = ResponseStream<never>

export class CallAdmission implements CallInterceptor {
  /** True while the client ports are open only for the methods marked `withoutQuorum`. */
  awaitsQuorum = false
  readonly #backend: MemberPort
  readonly #observer: Pick<Observer, 'onClientRequest'>
  readonly #leaderLossMonitor: LeaderLossMonitor
  /** Maps each long-lived stream to its method path. */
  readonly #longLivedStreams = new Map<OpenStream, string>()
  #stopped = false
  /** Nearly all calls send the same `client-api-version`, so it is validated once. */
  #lastValidApiVersion = ''
  #clusterVersion: string | undefined
  #capable = true

  constructor(backend: MemberPort, timers: Timers, observer: Pick<Observer, 'onClientRequest'>) {
    this.#backend = backend
    this.#observer = observer
    this.#leaderLossMonitor = new LeaderLossMonitor(backend, timers)
  }

  unary(definition: MethodDefinition, request: unknown, call: CallContext): RequestError | undefined {
    if (this.#stopped) return new RequestError('Stopped')
    const unavailable = this.#checkAvailable(definition, request, call)
    if (unavailable !== undefined) return unavailable
    if (!this.#isCapable()) return new RequestError('NotCapable')
    if (this.#backend.isLearner && !learnerServes(definition, request))
      return new RequestError('NotSupportedForLearner')
    return this.#checkMetadata('unary', call)
  }

  stream(definition: MethodDefinition, stream: OpenStream): RequestError | undefined {
    if (this.#stopped) return new RequestError('Stopped')
    const unavailable = this.#checkAvailable(definition, {}, stream)
    if (unavailable !== undefined) return unavailable
    if (!this.#isCapable()) return new RequestError('NotCapable')
    if (this.#backend.isLearner && rpcTable.get(definition.path)?.onLearner !== 'always')
      return new RequestError('NotSupportedForLearner')
    const rejection = this.#checkMetadata('stream', stream)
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
    for (const [stream, path] of this.#longLivedStreams)
      if (path !== exceptPath) stream.end(new RequestError('Stopped'))
  }

  #checkAvailable(definition: MethodDefinition, request: unknown, call: CallContext): RequestError | undefined {
    if (this.awaitsQuorum)
      return needsQuorum(definition, request, call) ? toRetryable(definition, new RequestError('NoQuorum')) : undefined
    const error = this.#backend.checkAvailable?.()
    return error === undefined || isInspection(definition) ? undefined : toRetryable(definition, error)
  }

  #track(definition: MethodDefinition, stream: OpenStream): void {
    if (requiresLeader(stream)) this.#leaderLossMonitor.add(stream)
    if (rpcTable.get(definition.path)?.isFinite) return
    this.#longLivedStreams.set(stream, definition.path)
    stream.onEnd(() => this.#longLivedStreams.delete(stream))
  }

  #checkMetadata(type: 'unary' | 'stream', call: CallContext): RequestError | undefined {
    const version = call.metadata('client-api-version')
    if (version !== undefined && version !== this.#lastValidApiVersion) {
      if (!isUtf8(Buffer.from(version, 'latin1'))) return new RequestError('InvalidClientApiVersion')
      this.#lastValidApiVersion = version
    }
    this.#observer.onClientRequest(type, version === undefined || version === '' ? 'unknown' : version)
    return requiresLeader(call) && !isFollowingLeader(this.#backend) ? new RequestError('NoLeader') : undefined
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

/** etcd's Go client sends a write to another member only after the text of `Overloaded`. */
function toRetryable({ path }: MethodDefinition, error: RequestError): RequestError {
  return rpcTable.get(path)?.isReadOnly ? error : new RequestError('Overloaded')
}

function learnerServes(definition: MethodDefinition, request: unknown): boolean {
  const onLearner = rpcTable.get(definition.path)?.onLearner
  if (onLearner === 'always') return true
  return onLearner === 'ifSerializable' && (request as { readonly serializable: boolean }).serializable
}

function requiresLeader(call: CallContext): boolean {
  return call.metadata('hasleader') === 'true'
}

/** True if this member has a leader and keeps up with it. A lagging member could not show new writes to clients. */
function isFollowingLeader(backend: MemberPort): boolean {
  return backend.hasLeader() && !backend.isBlockedByDisk()
}

/** Closes streams that require a leader when there is none. It polls only while such a stream is open. */
class LeaderLossMonitor {
  readonly #backend: MemberPort
  readonly #timers: Timers
  readonly #streams = new Set<OpenStream>()
  #timer: Timer | undefined
  #checksWithoutLeader = 0

  constructor(backend: MemberPort, timers: Timers) {
    this.#backend = backend
    this.#timers = timers
  }

  add(stream: OpenStream): void {
    this.#streams.add(stream)
    stream.onEnd(() => this.#streams.delete(stream))
    this.#timer ??= this.#schedule()
  }

  #schedule(): Timer {
    return this.#timers.after(this.#backend.limits.electionTimeoutMs, () => this.#checkLeader())
  }

  #checkLeader(): void {
    this.#checksWithoutLeader = isFollowingLeader(this.#backend) ? 0 : this.#checksWithoutLeader + 1
    if (this.#checksWithoutLeader >= maxChecksWithoutLeader) {
      for (const stream of this.#streams) stream.end(new RequestError('NoLeader'))
    }
    this.#timer = this.#streams.size === 0 ? undefined : this.#schedule()
    if (this.#timer === undefined) this.#checksWithoutLeader = 0
  }
}
