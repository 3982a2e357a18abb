/**
 * Login sessions. The cookie is a random ID. The corresponding etcd token stays in this member's memory, and no
 * password is stored. The page token (the CSRF token) is a MAC of the session ID, so it needs no state and also works
 * when authentication is off.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isEncrypted } from '../../platform/io/underlying-connection.ts'
import type { Identity } from '../api/calls/member-port.ts'
import { pageTokenHeader } from './messages.ts'

export interface UserSession {
  readonly id: string
  readonly user: string
  readonly token: string
  readonly identity: Identity | undefined
  readonly expiresAtMs: number
  /** Streams and calls in progress. They are closed when the session closes. */
  readonly openResponses: Set<ServerResponse>
}

const lifetimeMs = 12 * 3_600_000
/** A login beyond this limit closes the user's oldest session. The limit is per user, so others stay logged in. */
const sessionsPerUserMax = 32

export class Sessions {
  readonly #secret = randomBytes(32)
  readonly #byId = new Map<string, UserSession>()
  readonly #cookieName: string
  readonly #nowMs: () => number
  readonly #isRevoked: (session: UserSession) => boolean

  /**
   * @param memberId included in the cookie name, because browsers share cookies across the ports of a host
   * @param isRevoked true if the session's user has been deleted or has a new password
   */
  constructor(memberId: string, nowMs: () => number, isRevoked: (session: UserSession) => boolean) {
    this.#isRevoked = isRevoked
    this.#cookieName = `keelson-console-${memberId}`
    this.#nowMs = nowMs
  }

  /** Returns the request's session. An expired or revoked session is closed instead. */
  find(request: IncomingMessage): UserSession | undefined {
    const start = `${this.#cookieName}=`
    const cookie = request.headers.cookie?.split(';').find((each) => each.trim().startsWith(start))
    const session = this.#byId.get(cookie?.trim().slice(start.length) ?? '')
    if (session === undefined || (this.#nowMs() < session.expiresAtMs && !this.#isRevoked(session))) return session
    this.end(session)
    return undefined
  }

  begin(user: string, token: string, identity: Identity | undefined): UserSession {
    for (const session of this.#byId.values()) if (session.expiresAtMs <= this.#nowMs()) this.end(session)
    const own = [...this.#byId.values()].filter((session) => session.user === user)
    if (own.length >= sessionsPerUserMax) this.end(own[0])
    const id = randomBytes(32).toString('base64url')
    const session: UserSession = {
      id,
      user,
      token,
      identity,
      expiresAtMs: this.#nowMs() + lifetimeMs,
      openResponses: new Set(),
    }
    this.#byId.set(id, session)
    return session
  }

  end(session: UserSession | undefined): void {
    if (session === undefined) return
    this.#byId.delete(session.id)
    for (const response of session.openResponses) response.destroy()
  }

  /** Sets no `Path`, so the browser sends the cookie only to `/ui/api`, even if a proxy serves that under a prefix. */
  setCookie(response: ServerResponse, session: UserSession | undefined): void {
    const { socket, headers } = response.req
    const parts = [`${this.#cookieName}=${session?.id ?? ''}`, 'HttpOnly', 'SameSite=Strict']
    if (isEncrypted(socket) || headers.origin?.startsWith('https:') === true) parts.push('Secure')
    if (session === undefined) parts.push('Max-Age=0')
    response.setHeader('set-cookie', parts.join('; '))
  }

  pageToken(session: UserSession | undefined): string {
    return createHmac('sha256', this.#secret)
      .update(session?.id ?? '')
      .digest('base64url')
  }

  hasPageToken(request: IncomingMessage): boolean {
    const given = Buffer.from(String(request.headers[pageTokenHeader]))
    const wanted = Buffer.from(this.pageToken(this.find(request)))
    return given.length === wanted.length && timingSafeEqual(given, wanted)
  }
}
