/**
 * Detects connections that appear open but are dead.
 *
 * A client that vanishes without closing its connection, or stops responding, would keep its HTTP/2 session open.
 * So a connection that was silent for a whole interval is pinged, and destroyed if it has not responded by the
 * next check. An idle but live client responds, at a cost of 17 bytes per minute.
 */
import type { Http2Server, Http2Session } from 'node:http2'
import type { Timer, Timers } from '../api/calls/service.ts'

export const livenessIntervalMs = 60_000

interface LivenessState {
  readonly bytes: number
  readonly pinged: boolean
}

/** Checks each of the server's connections once per interval, while any connection is open. */
export function closeDeadConnections(server: Http2Server, timers: Timers): void {
  const sessions = new Map<Http2Session, LivenessState>()
  let timer: Timer | undefined
  const checkSessions = (): void => {
    for (const [session, state] of sessions) sessions.set(session, checkSession(session, state))
    timer = sessions.size === 0 ? undefined : timers.after(livenessIntervalMs, checkSessions)
  }
  server.on('session', (session) => {
    sessions.set(session, { bytes: -1, pinged: false })
    session.once('close', () => sessions.delete(session))
    if (timer === undefined) timer = timers.after(livenessIntervalMs, checkSessions)
  })
}

function checkSession(session: Http2Session, { bytes: previousBytes, pinged }: LivenessState): LivenessState {
  if (session.destroyed) return { bytes: previousBytes, pinged }
  const bytes = session.socket.bytesRead
  if (bytes !== previousBytes) return { bytes, pinged: false }
  if (pinged) session.destroy()
  // Any received bytes count as a response, so the callback is not needed.
  else session.ping(() => undefined)
  return { bytes, pinged: true }
}
