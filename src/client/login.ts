/** Exchanges a user and password for a token. All calls share one login, because each costs the server a bcrypt check. */
import { hasReason, type Reason } from '../rules/errors.ts'
import { reasonOf } from './errors.ts'

/**
 * How many tokens in a row may be rejected before the error is reported. Even a new token can be rejected, if it expires
 * during a failover, or if users or roles change.
 */
export const rejectedTokensMax = 3

const staleTokenReasons: ReadonlySet<Reason> = new Set(['InvalidAuthToken', 'AuthOldRevision', 'UserEmpty'])

export class Login {
  #token: string | undefined
  #isCurrent = false
  /** By endpoint, so that a call to one particular member cannot delay other calls if that member has failed. */
  readonly #pending = new Map<string | undefined, Promise<void>>()

  /** Undefined before the first login, and if authentication is disabled. */
  get token(): string | undefined {
    return this.#token
  }

  /** False until the first login, and after the token has been rejected. */
  get isCurrent(): boolean {
    return this.#isCurrent
  }

  /** Logs in with `authenticate`, unless a login for this endpoint is in progress. */
  refresh(endpoint: string | undefined, authenticate: () => Promise<{ readonly token: string }>): Promise<void> {
    let pending = this.#pending.get(endpoint)
    if (pending === undefined) {
      pending = this.#logIn(authenticate).finally(() => this.#pending.delete(endpoint))
      this.#pending.set(endpoint, pending)
    }
    return pending
  }

  /** Returns true if the error says that `token` is stale. The token is then discarded, unless it was replaced already. */
  reject(error: unknown, token: string | undefined): boolean {
    const reason = reasonOf(error)
    // Authentication has been enabled since the login, so the client's certificate was judged instead of its user.
    const lacksToken = reason === 'PermissionDenied' && token === undefined
    if (!lacksToken && (reason === undefined || !staleTokenReasons.has(reason))) return false
    if (token === this.#token) this.#isCurrent = false
    return true
  }

  async #logIn(authenticate: () => Promise<{ readonly token: string }>): Promise<void> {
    try {
      this.#token = (await authenticate()).token
    } catch (error) {
      if (!hasReason(error, 'AuthNotEnabled')) throw error
      this.#token = undefined
    }
    this.#isCurrent = true
  }
}
