/**
 * Forwards TCP connections to a cluster without inspecting them. TLS and gRPC run end to end between the client and the
 * member.
 *
 * Each connection goes to the next endpoint that accepts it. An endpoint that fails is skipped until it is probed
 * again, unless all others fail too, in which case it is tried as a last resort.
 */

import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { formatHostPort } from '../../../base/address.ts'
import { toDualStack } from '../../../platform/io/dual-stack.ts'
import type { Log, Timer, Timers } from '../../../protocols/api/calls/service.ts'
import { orderTargets, type Target } from './targets.ts'

export interface TcpGatewayOptions {
  /** Must not be empty. */
  readonly targets: readonly Target[]
  /** How long a failed endpoint is skipped before it is probed again. */
  readonly retryDelayMs: number
  readonly timers: Timers
  readonly log: Log
}

interface Endpoint extends Target {
  readonly address: string
  failed: boolean
}

/** Without a timeout, an endpoint that drops packets, as behind a firewall, would stall its client for minutes. */
const dialTimeoutMs = 5_000

const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000, allowHalfOpen: true }

export class TcpGateway {
  readonly #endpoints: readonly Endpoint[]
  readonly #options: TcpGatewayOptions
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #connectionCount = 0
  #retry: Timer | undefined
  #closed = false

  constructor(options: TcpGatewayOptions) {
    this.#options = options
    this.#endpoints = options.targets.map((target) => ({ ...target, address: formatHostPort(target), failed: false }))
    this.#server = createServer({ ...socketOptions, pauseOnConnect: true }, (client) => {
      this.#track(client)
      void this.#serve(client) // handles its own errors
    })
  }

  /** Returns the bound port. Port 0 picks a free port. */
  async listen(address: { readonly host: string; readonly port: number }): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(toDualStack(address), resolve)
    })
    return (this.#server.address() as AddressInfo).port
  }

  /** Destroys all connections, because etcd clients never close theirs. */
  async close(): Promise<void> {
    this.#closed = true
    this.#retry?.cancel()
    for (const socket of this.#sockets) socket.destroy()
    await new Promise<void>((resolve) => this.#server.close(() => resolve()))
  }

  async #serve(client: Socket): Promise<void> {
    const member = await this.#dialAny(client)
    if (member === undefined) client.destroy()
    else pipeBothWays(client, member)
  }

  /** Returns undefined if no endpoint responds or the client has disconnected. */
  async #dialAny(client: Socket): Promise<Socket | undefined> {
    const order = orderTargets(this.#endpoints, this.#connectionCount++, () => this.#options.timers.random())
    const failedLast = order.toSorted((a, b) => Number(a.failed) - Number(b.failed))
    for (const endpoint of failedLast) {
      const member = await this.#dial(endpoint)
      if (client.destroyed) {
        member?.destroy()
        return undefined
      }
      if (member !== undefined) return member
    }
    return undefined
  }

  async #dial(endpoint: Endpoint): Promise<Socket | undefined> {
    if (this.#closed) return undefined
    const { log, retryDelayMs } = this.#options
    const { address } = endpoint
    const socket = connect({ ...socketOptions, host: endpoint.host, port: endpoint.port })
    this.#track(socket)
    const failure = await waitForConnect(socket)
    if (failure === undefined) {
      if (endpoint.failed) log.info('activated', { address })
      endpoint.failed = false
      return socket
    }
    if (this.#closed) return undefined
    const what = endpoint.failed ? 'failed to activate endpoint' : 'deactivated endpoint'
    log.warn(what, { address, 'interval-ms': retryDelayMs, error: failure.message })
    endpoint.failed = true
    this.#retry ??= this.#retryLater()
    return undefined
  }

  #retryLater(): Timer {
    return this.#options.timers.after(this.#options.retryDelayMs, () => {
      this.#retry = undefined
      for (const endpoint of this.#endpoints) {
        if (endpoint.failed) void this.#dial(endpoint).then((socket) => socket?.destroy()) // never rejects
      }
    })
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket)
    // Socket errors are expected. Users of the socket notice them through the close event.
    socket.on('error', () => socket.destroy())
    socket.once('close', () => this.#sockets.delete(socket))
  }
}

/** Resolves with undefined once the socket is connected, or with the error that prevented it. */
function waitForConnect(socket: Socket): Promise<Error | undefined> {
  return new Promise((resolve) => {
    socket.setTimeout(dialTimeoutMs, () => socket.destroy(new Error(`no response within ${dialTimeoutMs} ms`)))
    socket.once('error', resolve)
    socket.once('close', () => resolve(new Error('closed')))
    socket.once('connect', () => {
      socket.setTimeout(0)
      resolve(undefined)
    })
  })
}

/** Pipes data and half-closes in both directions. An error on one socket destroys the other. */
function pipeBothWays(client: Socket, member: Socket): void {
  for (const [from, to] of [
    [client, member],
    [member, client],
  ] as const) {
    // After a clean close both directions have finished, and the last data may still be in flight.
    from.once('close', (hadError) => {
      if (hadError) to.destroy()
    })
    from.pipe(to)
  }
}
