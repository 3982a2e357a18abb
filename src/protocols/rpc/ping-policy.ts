/**
 * Limits how often a client may ping. This is gRPC's server-side keepalive enforcement (gRFC A8), which grpc-js lacks.
 *
 * A ping is a strike if it follows the previous one within `minTimeMs`, or within two hours if no call was open in
 * between. Sending anything other than ping acknowledgements resets the strikes, because grpc-go, grpc-java and
 * gRPC's C core ping after responses to estimate bandwidth, thousands of times per second when busy. The third strike
 * closes the connection with GOAWAY, ENHANCE_YOUR_CALM and `too_many_pings`, which makes the client back off.
 *
 * grpc-go considers only the calls that are open when the ping arrives. That would disconnect well-behaved clients of a
 * slow member: grpc-js sends a ping that is due ahead of its next call, and a call that the client then gives up gets no
 * response to reset the strikes.
 */
import type { Http2Server, Http2Session } from 'node:http2'
import { ErrorCode } from './http2/frames.ts'

const strikesMax = 2
/** The minimum ping interval on a connection without calls. It matches the default of TCP keepalive. */
const idleMinTimeMs = 7_200_000
/**
 * A PING frame has 9 header bytes and 8 payload bytes (RFC 9113 6.7). Node's sessions include them in their byte
 * counts.
 */
const pingBytes = 17

/** Enforces the policy on every connection of a server. */
export function enforcePingPolicy(server: Http2Server, minTimeMs: number, nowMs: () => number): void {
  const policies = new WeakMap<Http2Session, PingPolicy>()
  server.on('session', (session) => {
    const policy = new PingPolicy(minTimeMs, pingBytes)
    policies.set(session, policy)
    session.on('ping', () => {
      const tooMany = policy.onPing(nowMs(), session.socket.bytesWritten)
      if (!tooMany || session.destroyed) return
      session.goaway(ErrorCode.EnhanceYourCalm, undefined, Buffer.from('too_many_pings'))
      session.destroy(undefined, ErrorCode.EnhanceYourCalm)
    })
  })
  server.on('stream', (stream) => {
    const policy = stream.session === undefined ? undefined : policies.get(stream.session)
    if (policy === undefined) return
    policy.onCallOpened()
    policy.openCalls++
    stream.once('close', () => {
      policy.openCalls--
    })
  })
}

/** The ping state of one connection. */
export class PingPolicy {
  readonly #minTimeMs: number
  readonly #ackBytes: number
  openCalls = 0
  /** True if a call was open at the previous ping, or has been opened since. */
  #hadCalls = false
  #lastPingMs = Number.NEGATIVE_INFINITY
  #sentBytes = 0
  #strikes = 0

  /** @param ackBytes the bytes that a ping acknowledgement adds to the count passed to {@link onPing} */
  constructor(minTimeMs: number, ackBytes: number) {
    this.#minTimeMs = minTimeMs
    this.#ackBytes = ackBytes
  }

  onCallOpened(): void {
    this.#hadCalls = true
  }

  /**
   * Records a ping, before it is acknowledged.
   * @param sentBytes total bytes sent on this connection
   * @returns true if the ping exceeds the limit
   */
  onPing(nowMs: number, sentBytes: number): boolean {
    const sentMore = sentBytes - this.#sentBytes > this.#ackBytes
    const sinceLastMs = nowMs - this.#lastPingMs
    const minTimeMs = this.#hadCalls ? this.#minTimeMs : idleMinTimeMs
    this.#hadCalls = this.openCalls > 0
    this.#sentBytes = sentBytes
    this.#lastPingMs = nowMs
    if (sentMore) this.#strikes = 0
    else if (sinceLastMs < minTimeMs) this.#strikes++
    return this.#strikes > strikesMax
  }
}
