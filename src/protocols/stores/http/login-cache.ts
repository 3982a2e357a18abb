/**
 * Exchanges HTTP Basic credentials (`curl -u`) for tokens. Checking a password deliberately costs about 50 ms of CPU
 * time, so a token is reused until it expires or the user's password changes. A JWT can still be accepted after a
 * password change, so the cache checks for such changes itself.
 */
import { createHash } from 'node:crypto'
import type { Identity, MemberPort } from '../../api/calls/member-port.ts'

type Authenticate = (user: string, password: string) => Promise<string | undefined>

/** Maximum number of cached tokens. The least recently used token is evicted first. */
const maxCachedLogins = 1_000

interface CachedLogin {
  readonly token: Promise<string | undefined>
  /** The user's identity when the login started, used to detect a later password change. */
  readonly identity: Identity | undefined
}

export class LoginCache {
  readonly #member: Pick<MemberPort, 'auth'>
  /** Keyed by a hash of the header, so that no password stays in memory. */
  readonly #logins = new Map<string, CachedLogin>()

  constructor(member: Pick<MemberPort, 'auth'>) {
    this.#member = member
  }

  /** Returns the token for a request: the one issued for its Basic credentials, or the one in the header itself. */
  resolveToken(authorization: string | undefined, authenticate: Authenticate): Promise<string | undefined> {
    const credentials = parseBasicAuth(authorization)
    if (credentials === undefined) return Promise.resolve(authorization?.replace(/^Bearer +/i, ''))
    const name = hashHeader(authorization)
    const cached = this.#logins.get(name)
    this.#logins.delete(name)
    const isCurrent = cached !== undefined && this.#member.auth.recheck(cached.identity, []) === undefined
    const login = isCurrent ? cached : this.#logIn(name, credentials, authenticate)
    this.#logins.set(name, login)
    return login.token
  }

  /** Evicts the cached token for a header. Returns false if there was none. */
  forget(authorization: string | undefined): boolean {
    return this.#logins.delete(hashHeader(authorization))
  }

  #logIn(name: string, { user, password }: BasicCredentials, authenticate: Authenticate): CachedLogin {
    const [oldest] = this.#logins.keys()
    if (this.#logins.size >= maxCachedLogins && oldest !== undefined) this.#logins.delete(oldest)
    const login = { identity: this.#member.auth.findIdentity(user), token: authenticate(user, password) }
    const forget = (): void => {
      if (this.#logins.get(name) === login) this.#logins.delete(name)
    }
    // No token means that authentication is disabled. That can change, so the result is not cached.
    login.token.then((token) => token === undefined && forget(), forget)
    return login
  }
}

interface BasicCredentials {
  readonly user: string
  readonly password: string
}

/** Returns undefined if the header is absent or uses another scheme. */
export function parseBasicAuth(authorization: string | undefined): BasicCredentials | undefined {
  const [, encoded] = /^Basic +([\w+/=-]+)$/i.exec(authorization ?? '') ?? []
  if (encoded === undefined) return undefined
  const text = Buffer.from(encoded, 'base64').toString('utf8')
  const colon = text.indexOf(':')
  return colon < 0 ? { user: text, password: '' } : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}

function hashHeader(authorization: string | undefined): string {
  return createHash('sha256')
    .update(authorization ?? '')
    .digest('base64')
}
