/**
 * Simple tokens: 16 random letters, a dot, and the index of the log entry that replicated the token.
 *
 * A member that does not know a token compares that index with its applied index, to tell an invalid token from one
 * whose entry it has not applied yet. A token expires one TTL after its last use. Each member tracks expiry separately,
 * in memory only.
 *
 * A client that logs in for every request leaves many tokens behind, most of all with a long TTL. Each user's tokens are
 * therefore kept in the order of their last use. Expiry then reads only the oldest, and a user at the limit loses its own
 * least recently used token, never another user's.
 */
import { defined } from '../../base/assert.ts'
import type { Caller } from './auth-store.ts'
import type { Login, Now, TokenProvider } from './tokens.ts'

const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ'
const prefixLetters = 16
const ttlSecondsDefault = 300
export const tokensPerUserMax = 100_000
/** The precision of the order. A token that is used for every request moves only this often. */
const orderMs = 1000

interface StoredToken {
  readonly user: string
  expiresMs: number
}

export class SimpleTokens implements TokenProvider {
  readonly #ttlMs: number
  readonly #randomBelow: (limit: number) => number
  readonly #tokens = new Map<string, StoredToken>()
  /** Each user's tokens, least recently used first. */
  readonly #byUser = new Map<string, Set<string>>()

  /**
   * @param ttlSeconds how long a token stays valid after its last use. 0 means five minutes.
   * @param randomBelow returns a cryptographically random integer below a limit
   */
  constructor(ttlSeconds: number, randomBelow: (limit: number) => number) {
    this.#ttlMs = (ttlSeconds > 0 ? ttlSeconds : ttlSecondsDefault) * 1000
    this.#randomBelow = randomBelow
  }

  get size(): number {
    return this.#tokens.size
  }

  get ttlSeconds(): number {
    return this.#ttlMs / 1000
  }

  newPrefix(): string {
    return Array.from({ length: prefixLetters }, () => letters[this.#randomBelow(letters.length)]).join('')
  }

  recordLogin(login: Login, { monotonicMs }: Now): void {
    const { user } = login
    const token = formatToken(login)
    const owned = this.#byUser.get(user) ?? new Set()
    this.#byUser.set(user, owned.add(token))
    this.#tokens.set(token, { user, expiresMs: monotonicMs + this.#ttlMs })
    if (owned.size <= tokensPerUserMax) return
    const [oldest = token] = owned
    this.#delete(oldest, user)
  }

  issue(login: Login): string {
    return formatToken(login)
  }

  identify(token: string, { monotonicMs }: Now, revision: number): Caller | undefined {
    const stored = this.#tokens.get(token)
    if (stored === undefined) return undefined
    if (stored.expiresMs < monotonicMs) {
      this.#delete(token, stored.user)
      return undefined
    }
    const expiresMs = monotonicMs + this.#ttlMs
    if (Math.floor(expiresMs / orderMs) !== Math.floor(stored.expiresMs / orderMs)) {
      const owned = defined(this.#byUser.get(stored.user), 'a token is listed under its user')
      owned.delete(token)
      owned.add(token)
    }
    stored.expiresMs = expiresMs
    return { username: stored.user, revision }
  }

  isFromUnappliedEntry(token: string, appliedIndex: number): boolean {
    if (this.#tokens.has(token)) return false
    const [, index] = /^[^.]*\.(\d{1,15})$/.exec(token) ?? []
    return index !== undefined && Number(index) > appliedIndex
  }

  invalidateUser(user: string): void {
    for (const token of this.#byUser.get(user) ?? []) this.#delete(token, user)
  }

  invalidateAll(): void {
    this.#tokens.clear()
    this.#byUser.clear()
  }

  expire({ monotonicMs }: Now): void {
    for (const [user, owned] of this.#byUser) {
      for (const token of owned) {
        if (defined(this.#tokens.get(token), 'a listed token is stored').expiresMs >= monotonicMs) break
        this.#delete(token, user)
      }
    }
  }

  #delete(token: string, user: string): void {
    this.#tokens.delete(token)
    const owned = this.#byUser.get(user)
    if (owned?.delete(token) && owned.size === 0) this.#byUser.delete(user)
  }
}

function formatToken({ prefix, index }: Login): string {
  return `${prefix}.${index}`
}
