/**
 * Ends a stream when its access ends. This is the only such rule for watches, observers and streamed ranges, on every
 * interface. etcd authorizes a stream only when it starts.
 *
 * A stream is judged by the credential that opened it, and by the ranges that it reads now:
 *
 *   its user is deleted                                     `PermissionDenied`
 *   it has a token, and its user gets a new password        `AccessChanged`
 *   its user may no longer read one of its ranges           `AccessChanged`
 *   authentication is enabled, and no certificate of the
 *   stream names a user who may read its ranges             `AccessChanged`
 *
 * `AccessChanged` is retryable, so the client logs in again, and resumes what it may still read.
 *
 * The verdict is reached while the change is applied, and so before any later write. One loss can be undone: lowering a
 * permission may take a revocation and a grant in adjacent entries (see `permission-grants.ts`). A stream therefore
 * continues if the same batch restores its permission before any key is written.
 *
 * A member that catches up by a snapshot sees only the result of several changes. A stream there continues if its access
 * was taken away and fully restored in between, as by recreating a certificate's user.
 */
import { RequestError } from '../../../base/errors.ts'
import type { AccessChange } from '../../../resources/access-changes.ts'
import { readToken } from '../../../resources/clients.ts'
import type { KeyRange, WatchedRange } from '../../../state/mvcc/watch/watch-stream.ts'
import type { AuthPort, Call, Identity, MemberPort, RequiredPermission } from './member-port.ts'
import { retries } from './outage.ts'
import type { ResponseStream } from './service.ts'

type Backend = Pick<MemberPort, 'auth' | 'installing' | 'resources' | 'revision'>

/** The part of a service that sends keys on a stream. */
export interface StreamReader {
  ranges(): Iterable<WatchedRange>
  /** Called right before the stream is ended with a retryable status, with the ranges whose permission is lost. */
  prepareResume?(lost: readonly WatchedRange[]): void
}

interface Loss {
  readonly reason: 'PermissionDenied' | 'AccessChanged'
  readonly ranges?: readonly WatchedRange[]
  /** The store's revision, while a grant can still undo the loss. */
  undoableAt?: number | undefined
}

export class StreamAccess {
  readonly #backend: Backend
  readonly #stream: ResponseStream<never>
  readonly #reader: StreamReader
  /** `unverified` if the stream has been served without authentication. Undefined until it is admitted. */
  #identity: Identity | 'unverified' | undefined
  #loss: Loss | undefined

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
    if (this.check() && !this.#tryToAdmit(range)) this.endForResume()
    return this.check()
  }

  /** Ends the stream with `AccessChanged`, unless it is about to end. */
  endForResume(): void {
    if (this.check()) this.#lose({ reason: 'AccessChanged' })
  }

  /** Call it before sending keys. False means that the stream is about to end. */
  check(): boolean {
    if (this.#loss === undefined) return true
    this.#loss.undoableAt = undefined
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
    const { auth, revision } = this.#backend
    const isOpenQuestion = this.#loss === undefined ? change.mayRevoke : this.#loss.undoableAt === revision
    if (!auth.enabled || !isOpenQuestion) return
    if (identity !== 'unverified' && !change.concerns(identity.username)) return
    const loss = identity === 'unverified' ? this.#judgeByCertificate(auth) : this.#judge(auth, identity)
    if (loss === undefined) this.#loss = undefined
    else this.#lose(loss)
  }

  #judge(auth: AuthPort, identity: Identity): Loss | undefined {
    if (auth.findIdentity(identity.username) === undefined) return { reason: 'PermissionDenied' }
    if (auth.recheck(identity, []) !== undefined) return { reason: 'AccessChanged' }
    const ranges = [...this.#reader.ranges()].filter((range) => auth.recheck(identity, [toPermission(range)]))
    return ranges.length === 0 ? undefined : { reason: 'AccessChanged', ranges, undoableAt: this.#backend.revision }
  }

  /** A token from before authentication was enabled proves nothing, but a certificate does. */
  #judgeByCertificate(auth: AuthPort): Loss | undefined {
    const name = readToken(this.#stream) === undefined ? auth.findUser(this.#stream) : undefined
    const user = name === undefined ? undefined : auth.findIdentity(name)
    if (user === undefined) return { reason: 'AccessChanged' }
    this.#identity = { ...user, passwordHash: undefined }
    return this.#judge(auth, this.#identity)
  }

  #lose(loss: Loss): void {
    this.#loss = loss
    // The member is in the middle of a batch.
    queueMicrotask(() => {
      if (this.#loss !== loss || this.#stream.ended) return
      if (loss.reason === 'AccessChanged') this.#reader.prepareResume?.(loss.ranges ?? [])
      this.#stream.end(new RequestError(loss.reason))
    })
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
