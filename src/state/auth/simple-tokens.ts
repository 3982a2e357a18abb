/**
 * Simple tokens: 16 random letters, a dot, and the index of the log entry that replicated the token.
 *
 * A member that does not know a token compares that index with its applied index, to tell an invalid token from one
 * whose entry it has not applied yet. A token expires one TTL after its last use. Each member tracks expiry separately,
 * in memory only.
 */
import type { Caller } from './auth-store.ts'
import type { Login, Now, TokenProvider } from './tokens.ts'

const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ'
const prefixLetters = 16
const ttlSecondsDefault = 300

interface StoredToken {
  readonly user: string
  expiresMs: number
}

export class SimpleTokens implements TokenProvider {
  readonly #ttlMs: number
  readonly #randomBelow: (limit: number) => number
  readonly #tokens = new Map<string, StoredToken>()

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

  newPrefix(): string {
    return Array.from({ length: prefixLetters }, () => letters[this.#randomBelow(letters.length)]).join('')
  }

  recordLogin(login: Login, { monotonicMs }: Now): void {
    this.#tokens.set(formatToken(login), { user: login.user, expiresMs: monotonicMs + this.#ttlMs })
  }

  issue(login: Login): string {
    return formatToken(login)
  }

  identify(token: string, { monotonicMs }: Now, revision: number): Caller | undefined {
    const stored = this.#tokens.get(token)
    if (stored === undefined) return undefined
    if (stored.expiresMs < monotonicMs) {
      this.#tokens.delete(token)
      return undefined
    }
    stored.expiresMs = monotonicMs + this.#ttlMs
    return { username: stored.user, revision }
  }

  isFromUnappliedEntry(token: string, appliedIndex: number): boolean {
    if (this.#tokens.has(token)) return false
    const [, index] = /^[^.]*\.(\d{1,15})$/.exec(token) ?? []
    return index !== undefined && Number(index) > appliedIndex
  }

  invalidateUser(user: string): void {
    for (const [token, stored] of this.#tokens) if (stored.user === user) this.#tokens.delete(token)
  }

  invalidateAll(): void {
    this.#tokens.clear()
  }

  expire({ monotonicMs }: Now): void {
    for (const [token, { expiresMs }] of this.#tokens) if (expiresMs < monotonicMs) this.#tokens.delete(token)
  }
}

function formatToken({ prefix, index }: Login): string {
  return `${prefix}.${index}`
}
