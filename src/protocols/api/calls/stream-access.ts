/**
 * Ends a stream when its access ends. This is the only such rule for watches, observers and streamed ranges, on every
 * interface. etcd authorizes a stream only when it starts.
 *
 * A stream is judged by the credential that opened it, and by the ranges that it reads now:
 *
 *   its user is deleted                                     `PermissionDenied`
 *   it has a token, and its user gets a new password        `AccessChanged`
 *   its user has lost all of its ranges                     `AccessChanged`
 *   authentication is enabled, and no certificate of the
 *   stream names a user who may read its ranges             `AccessChanged`
 *
 * `AccessChanged` is retryable, so the client logs in again, and resumes what it may still read.
 *
 * A stream that loses only some of its ranges continues, and the watches of those ranges are canceled. Ending it would harm
 * the other watches: a client resumes a quiet watch at its last event, which has usually been compacted.
 *
 * The verdict is reached while the change is applied, and so before any later write. One loss can be undone: lowering a
 * permission may take a revocation and a grant in adjacent entries (see `permission-grants.ts`). A stream therefore
 * continues if the same batch restores its permission before any key is written.
 *
 * A member that catches up by a snapshot sees only the result of several changes. A stream there continues if its access
 * was taken away and fully restored in between, as by recreating a certificate's user.
 */

import { readToken } from '../../../resources/clients.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { KeyRange, WatchedRange } from '../../../state/mvcc/watch/watch-stream.ts'
import type { AccessChange } from './access-changes.ts'
import type { AuthPort, Call, Identity, MemberPort, RequiredPermission } from './member-port.ts'
import { retries } from './outage.ts'
import type { ResponseStream } from './service.ts'

type Backend = Pick<MemberPort, 'auth' | 'installing' | 'resources' | 'revision'>

/** The part of a service that sends keys on a stream. */
export interface StreamReader {
  ranges(): Iterable<WatchedRange>
  /** Cancels the watches of these ranges, and resumes the others. Returns false if the stream must end instead. */
  continueWithout?(lost: readonly WatchedRange[]): boolean
  /** Called right before the stream is ended with a retryable status, with the ranges whose permission is lost. */
  prepareResume?(lost: readonly WatchedRange[]): void
}

type EndReason = 'PermissionDenied' | 'AccessChanged'

export class StreamAccess {
  readonly #backend: Backend
  readonly #stream: ResponseStream<never>
  readonly #reader: StreamReader
  /** `unverified` if the stream has been served without authentication. Undefined until it is admitted. */
  #identity: Identity | 'unverified' | undefined
  #endReason: EndReason | undefined
  /** The ranges that the current batch has taken away, each with the store's revision while a grant can still undo the loss. */
  readonly #lost = new Map<WatchedRange, number | undefined>()

  constructor(backend: Backend, stream: ResponseStream<never>, reader: StreamReader) {
    this.#backend = backend
    this.#stream = stream
    this.#reader = reader
    if (!backend.auth.enabled) this.#identity = 'unverified'
    stream.onEnd(backend.resources.accessChanges.subscribe((change) => this.#onChange(change)))
  }

  /**
   * Call it after a range has been authorized, and start to read the range in the same turn. Returns false, and ends the
   * stream, if a change has come in between.
   */
  admit(range: KeyRange): boolean {
    if (this.#endReason === undefined && !this.#tryToAdmit(range)) this.endForResume()
    return this.#endReason === undefined
  }

  /** Ends the stream with `AccessChanged`, unless it is about to end. */
  endForResume(): void {
    this.#end('AccessChanged')
  }

  /** Call it before sending keys. False means that the stream is about to end, or to continue without some of its ranges. */
  check(): boolean {
    if (this.#lost.size === 0) return this.#endReason === undefined
    for (const range of this.#lost.keys()) this.#lost.set(range, undefined)
    return false
  }

  #tryToAdmit(range: KeyRange): boolean {
    if (this.#backend.installing !== undefined) return false
    const { auth } = this.#backend
    if (auth.authorize(this.#stream, toPermission(range), 'local') !== undefined) return false
    this.#identity ??= auth.identify(this.#stream) ?? 'unverified'
    return true
  }

  #onChange(change: AccessChange): void {
    const identity = this.#identity
    // A member that replaces this one is hidden until it has caught up, and then reports a change of all users.
    if (identity === undefined || this.#backend.installing !== undefined) return
    const { auth } = this.#backend
    const isOpenQuestion = this.#endReason === undefined && (change.mayRevoke || this.#lost.size > 0)
    if (!auth.enabled || !isOpenQuestion) return
    if (identity === 'unverified') this.#judgeByCertificate(auth)
    else if (change.concerns(identity.username)) this.#judge(auth, identity)
  }

  #judge(auth: AuthPort, identity: Identity): void {
    if (auth.findIdentity(identity.username) === undefined) this.#end('PermissionDenied')
    else if (auth.recheck(identity, []) !== undefined) this.#end('AccessChanged')
    else this.#judgeRanges(auth, identity)
  }

  #judgeRanges(auth: AuthPort, identity: Identity): void {
    const { revision } = this.#backend
    for (const range of this.#reader.ranges()) {
      const isPermitted = auth.recheck(identity, [toPermission(range)]) === undefined
      if (isPermitted && this.#lost.get(range) === revision) this.#lost.delete(range)
      if (!isPermitted && !this.#lost.has(range)) this.#lost.set(range, revision)
    }
    if (this.#lost.size > 0) this.#settleAfterBatch()
  }

  /** A token from before authentication was enabled proves nothing, but a certificate does. */
  #judgeByCertificate(auth: AuthPort): void {
    const name = readToken(this.#stream) === undefined ? auth.findUser(this.#stream) : undefined
    const user = name === undefined ? undefined : auth.findIdentity(name)
    if (user !== undefined) {
      this.#identity = { ...user, passwordHash: undefined }
      this.#judgeRanges(auth, this.#identity)
    }
    if (user === undefined || this.#lost.size > 0) this.#end('AccessChanged')
  }

  #end(reason: EndReason): void {
    this.#endReason ??= reason
    this.#settleAfterBatch()
  }

  #settleAfterBatch(): void {
    queueMicrotask(() => this.#settle())
  }

  #settle(): void {
    if (this.#stream.ended || this.check()) return
    const lost = [...this.#lost.keys()]
    this.#lost.clear()
    if (this.#endReason === undefined && this.#reader.continueWithout?.(lost)) return
    this.#endReason ??= 'AccessChanged'
    if (this.#endReason === 'AccessChanged') this.#reader.prepareResume?.(lost)
    this.#stream.end(new RequestError(this.#endReason))
  }
}

/**
 * True for the Node.js library etcd3. After it has reconnected, it stops resuming its watches at the first one that is
 * rejected, so it must be told beforehand which ones to give up.
 */
export function stallsAtRejectedWatch(call: Call): boolean {
  return !retries(call) && call.metadata('user-agent')?.includes('grpc-node-js/') === true
}

export function toPermission({ key, rangeEnd }: KeyRange): RequiredPermission {
  return { read: key, rangeEnd }
}
