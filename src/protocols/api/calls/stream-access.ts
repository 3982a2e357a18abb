/**
 * Ends a stream of events when its user is removed. etcd authorizes a watch only when it starts.
 *
 * A declaration removes an adopted user by revoking its roles. In a cluster with a declaration, a stream therefore also ends when its
 * user loses a read permission. That status is retryable: the client creates its watches again, and those that are still permitted resume.
 */
import { RequestError } from '../../../base/errors.ts'
import type { Call, Identity, MemberPort } from './member-port.ts'

type Stream = Call & { end(error: unknown): void }

/** A user as of an auth revision. */
interface CheckedUser {
  readonly identity: Identity
  readonly revision: number
}

export class StreamAccess {
  readonly #backend: Pick<MemberPort, 'auth'>
  readonly #stream: Stream
  /** Undefined if the stream was authorized while authentication was off. */
  #checked: CheckedUser | undefined
  #isRevoked = false

  constructor(backend: Pick<MemberPort, 'auth'>, stream: Stream) {
    this.#backend = backend
    this.#stream = stream
  }

  get hasUser(): boolean {
    return this.#checked !== undefined
  }

  /** Call it after each successful authorization. */
  onAuthorized(): void {
    if (this.#checked !== undefined) return
    try {
      const { auth } = this.#backend
      const identity = auth.identify(this.#stream)
      this.#checked = identity && { identity, revision: auth.revision }
    } catch (error) {
      if (!(error instanceof RequestError)) throw error
      this.#revoke(new RequestError('AccessChanged'))
    }
  }

  /** Returns false, and ends the stream, if it may no longer receive events. It is cheap while no user or role changes. */
  check(): boolean {
    try {
      if (!this.#isRevoked && this.#checked !== undefined) this.#compare(this.#checked)
    } catch (error) {
      // A member that is installing a snapshot has no users to check against, and no new events.
      if (!(error instanceof RequestError) || error.reason !== 'Stopped') throw error
    }
    return !this.#isRevoked
  }

  #compare({ identity: before, revision }: CheckedUser): void {
    const { auth } = this.#backend
    if (auth.revision === revision || !auth.enabled) return
    const identity = auth.findIdentity(before.username)
    if (identity === undefined) this.#revoke(new RequestError('PermissionDenied'))
    else if (auth.recheck(identity, before.readable) !== undefined && auth.hasDeclaration())
      this.#revoke(new RequestError('AccessChanged'))
    else this.#checked = { identity, revision: auth.revision }
  }

  #revoke(error: RequestError): void {
    this.#isRevoked = true
    // The watch hub may be iterating over this stream's watchers.
    queueMicrotask(() => this.#stream.end(error))
  }
}
