import type { Server, Socket } from 'node:net'
import { openFileBudget } from './file-limit.ts'

const warnIntervalMs = 10_000

interface WarningLog {
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void
}

/** Caps the connections of a group of listeners. A connection over the cap is closed as soon as it is accepted. */
export class ConnectionLimit {
  readonly max: number
  open = 0
  rejected = 0
  /** Open connections by listener. */
  readonly #servers = new Map<Server, number>()
  #warnedMs = Number.NEGATIVE_INFINITY

  constructor(max: number) {
    this.max = max
  }

  /** Call this before `server` accepts a connection. */
  applyTo(server: Server, log: WarningLog): void {
    this.#servers.set(server, 0)
    server.on('connection', (socket: Socket) => {
      this.#count(server, 1)
      socket.once('close', () => this.#count(server, -1))
    })
    server.on('drop', () => this.#onRejected(log))
    server.once('close', () => this.#servers.delete(server))
    this.#count(server, 0)
  }

  #count(server: Server, change: number): void {
    this.open += change
    const own = this.#servers.get(server)
    if (own !== undefined) this.#servers.set(server, own + change)
    for (const [each, count] of this.#servers) each.maxConnections = count + this.max - this.open
  }

  #onRejected(log: WarningLog): void {
    this.rejected++
    if (performance.now() - this.#warnedMs < warnIntervalMs) return
    this.#warnedMs = performance.now()
    log.warn('rejected a connection: too many open connections', {
      limit: this.max,
      'rejected-total': this.rejected,
      advice: 'look for a client that leaks connections, or raise the limit of open files (ulimit -n, LimitNOFILE)',
    })
  }
}

/** Each kind of listener has its own limit, so that clients cannot lock out peers or probes. */
export const connectionLimits = {
  client: new ConnectionLimit(openFileBudget.clientConnections),
  peer: new ConnectionLimit(openFileBudget.peerConnections),
  metrics: new ConnectionLimit(openFileBudget.metricsConnections),
} as const
