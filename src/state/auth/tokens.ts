/**
 * Auth tokens, which a client sends with each call after it has authenticated once.
 *
 * There are two kinds. A simple token is a random string that every member stores (`simple-tokens.ts`). A JWT is signed
 * and self-contained (`jwt-tokens.ts`). Time and randomness are injected.
 */
import { RequestError } from '../../rules/errors.ts'
import type { Caller } from './auth-store.ts'

export interface Now {
  /** For expiry times within this process. */
  readonly monotonicMs: number
  /** Unix milliseconds, for expiry times written by other processes. */
  readonly wallMs: number
}

/** A successful authentication, recorded by a log entry. */
export interface Login {
  readonly user: string
  /** The result of `newPrefix` on the member that handled the request. */
  readonly prefix: string
  /** The entry's index. */
  readonly index: number
  /** The auth store's revision after the entry. */
  readonly revision: number
}

export interface TokenProvider {
  /** The lifetime of a token. Undefined if tokens are off, and with them every login by password. */
  readonly ttlSeconds: number | undefined
  /** Returns the random part of a new token. It goes into the Raft log, so all members derive the same token. */
  newPrefix(): string
  /** Called on every member for every login. */
  recordLogin(login: Login, now: Now): void
  /**
   * Returns the token for the client.
   * @throws RequestError if this member cannot issue tokens
   */
  issue(login: Login, now: Now): string
  /**
   * Returns the token's user, or undefined if it is invalid or expired. `revision` is the auth store's current
   * revision.
   */
  identify(token: string, now: Now, revision: number): Caller | undefined
  /** True if the token may come from an entry after `appliedIndex`. */
  isFromUnappliedEntry(token: string, appliedIndex: number): boolean
  /** Invalidates all of a user's tokens. */
  invalidateUser(user: string): void
  invalidateAll(): void
  /** Removes expired tokens. */
  expire(now: Now): void
}

/** For `--auth-token ''`: no tokens are issued, but certificates can still identify callers. */
export const noTokens: TokenProvider = {
  ttlSeconds: undefined,
  newPrefix: () => '',
  recordLogin: () => undefined,
  issue: () => {
    throw new RequestError('AuthFailed')
  },
  identify: () => undefined,
  isFromUnappliedEntry: () => false,
  invalidateUser: () => undefined,
  invalidateAll: () => undefined,
  expire: () => undefined,
}
