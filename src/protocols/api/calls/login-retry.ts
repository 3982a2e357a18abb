/**
 * Lets etcd's Go client resume its watches although users change again meanwhile.
 *
 * That client logs in only when it opens a stream, and then creates its watches one by one. If a change outdates the new
 * token in that time, as every further command of a declaration does with a JWT, each rejection ends a watch for good. The
 * stream therefore ends with `AccessChanged` instead, and the client logs in again.
 *
 * A client with a fixed token, or without credentials, comes back with the same token, and then gets the rejection.
 */

import { readToken } from '../../../resources/clients.ts'
import { hasReason } from '../../../rules/errors.ts'
import type { Call } from './member-port.ts'
import { isGoClient } from './outage.ts'

/** A connection can carry the streams of several users. */
const tokensPerConnectionMax = 16

/** The tokens, oldest first, for which a stream of each connection has been ended. */
const outdatedTokens = new WeakMap<object, readonly (string | undefined)[]>()

/** Create it when the watch stream opens. */
export class LoginRetry {
  readonly #stream: Call
  readonly #isRepeat: boolean

  constructor(stream: Call) {
    this.#stream = stream
    this.#isRepeat = this.#outdated().includes(readToken(stream))
  }

  /**
   * Returns true if the stream must end with `AccessChanged` in place of this rejection of a new watch.
   * @param hasWatches true to leave the stream alone if its token has merely expired
   */
  request(rejection: unknown, hasWatches: boolean): boolean {
    const stream = this.#stream
    const isOutdated =
      hasReason(rejection, 'AuthOldRevision') || (!hasWatches && hasReason(rejection, 'InvalidAuthToken', 'UserEmpty'))
    if (!isOutdated || this.#isRepeat || !isGoClient(stream)) return false
    const tokens = new Set(this.#outdated()).add(readToken(stream))
    outdatedTokens.set(stream.connection ?? stream, [...tokens].slice(-tokensPerConnectionMax))
    return true
  }

  #outdated(): readonly (string | undefined)[] {
    return outdatedTokens.get(this.#stream.connection ?? this.#stream) ?? []
  }
}
