/**
 * Forwards Unix sockets to the ports of pods, through the API server. Each connection gets its own tunnel. A port on loopback
 * would lend the user's access to every other user of this machine.
 *
 * Like kubectl, the forwarder tries a WebSocket first and SPDY second. A WebSocket needs the verb `get` on `pods/portforward`, but
 * many Roles grant only `create`.
 */
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { WebSocket } from 'ws'
import { errorMessage } from '../../base/error-message.ts'
import type { ApiServer } from './api-server.ts'
import { spdyTunnel, spdyUpgradeHeaders } from './spdy-tunnel.ts'

export interface PodPort {
  readonly namespace: string
  readonly pod: string
  readonly port: number
}

export interface SocketPath {
  readonly path: string
}

/** The first byte of a WebSocket message. The first message of each channel holds only the port. */
const channels = { data: 0, error: 1 } as const
const portBytes = 2
const openTimeoutMs = 20_000
/** Longer than a client's delay between connection attempts, so that the client can still ask why its attempts failed. */
const failureMemoryMs = 3_000

export class PortForwarder implements Disposable {
  readonly #server: ApiServer
  readonly #newSocketPath: () => string
  readonly #forwards = new Map<string, Promise<SocketPath>>()
  readonly #failures = new Map<string, { readonly error: Error; readonly atMs: number }>()
  readonly #listeners = new Set<Server>()
  readonly #tunnels = new Set<Duplex>()
  #needsSpdy = false

  /** @param newSocketPath returns an unused path that only this user can reach */
  constructor(server: ApiServer, newSocketPath: () => string) {
    this.#server = server
    this.#newSocketPath = newSocketPath
  }

  /**
   * Returns the socket that leads to the pod's port.
   * @throws Error if no tunnel can be opened, or the latest one has just failed. An API server's error is its cause
   */
  async forward(target: PodPort): Promise<SocketPath> {
    const key = keyOf(target)
    const failure = this.#failures.get(key)
    if (failure !== undefined && performance.now() - failure.atMs < failureMemoryMs) throw failure.error
    const address = this.#forwards.get(key) ?? this.#listen(target)
    this.#forwards.set(key, address)
    return address.catch((cause: unknown) => {
      this.#forwards.delete(key)
      throw this.#recordFailure(target, cause)
    })
  }

  [Symbol.dispose](): void {
    for (const listener of this.#listeners) listener.close()
    for (const tunnel of this.#tunnels) tunnel.destroy()
  }

  /** Opens the first tunnel ahead of its connection, so that the caller learns of a missing pod or permission. */
  async #listen(target: PodPort): Promise<SocketPath> {
    let first: Duplex | undefined = await this.#open(target)
    const listener = createServer((socket) => {
      const tunnel = first?.destroyed === false ? Promise.resolve(first) : this.#open(target)
      first = undefined
      this.#relay(socket, tunnel, target)
    })
    this.#listeners.add(listener)
    const path = this.#newSocketPath()
    await once(listener.listen(path), 'listening')
    return { path }
  }

  #relay(socket: Socket, opening: Promise<Duplex>, target: PodPort): void {
    // The client sees the failure of its own socket.
    socket.on('error', () => socket.destroy())
    opening.then(
      (tunnel) => {
        if (socket.destroyed || tunnel.destroyed) {
          tunnel.destroy()
          socket.destroy()
          return
        }
        socket.once('close', () => tunnel.destroy())
        tunnel.once('error', () => socket.destroy()).once('data', () => this.#failures.delete(keyOf(target)))
        socket.pipe(tunnel).pipe(socket)
      },
      (cause: unknown) => {
        this.#recordFailure(target, cause)
        socket.destroy()
      },
    )
  }

  #open(target: PodPort): Promise<Duplex> {
    const signal = AbortSignal.timeout(openTimeoutMs)
    // If both protocols fail, SPDY's error is reported, because only it has the API server's explanation.
    return this.#needsSpdy
      ? this.#openSpdy(target, signal)
      : this.#openWebSocket(target, signal).catch(() => this.#openSpdy(target, signal))
  }

  #track(tunnel: Duplex, target: PodPort): Duplex {
    this.#tunnels.add(tunnel)
    // The kubelet also reports how an established connection ended, which says nothing about the next one.
    tunnel.on('error', (cause) => tunnel.readableDidRead || this.#recordFailure(target, cause))
    return tunnel.once('close', () => this.#tunnels.delete(tunnel))
  }

  async #openWebSocket(target: PodPort, signal: AbortSignal): Promise<Duplex> {
    const url = this.#server.url(`${pathOf(target)}?ports=${target.port}`).replace(/^http/, 'ws')
    const { agent, headers } = await this.#server.access()
    const socket = new WebSocket(url, 'v4.channel.k8s.io', { agent, headers, perMessageDeflate: false })
    const tunnel = this.#track(webSocketTunnel(socket), target)
    try {
      await once(socket, 'open', { signal })
      return tunnel
    } catch (error) {
      tunnel.destroy()
      throw error
    }
  }

  async #openSpdy(target: PodPort, signal: AbortSignal): Promise<Duplex> {
    // The request's signal would also close the upgraded socket.
    const request = new AbortController()
    const abort = (): void => request.abort(signal.reason)
    signal.throwIfAborted()
    signal.addEventListener('abort', abort)
    try {
      const { socket } = await this.#server.stream(pathOf(target), {
        method: 'POST',
        headers: spdyUpgradeHeaders,
        signal: request.signal,
      })
      this.#needsSpdy = true
      return this.#track(spdyTunnel(socket, target.port), target)
    } finally {
      signal.removeEventListener('abort', abort)
    }
  }

  #recordFailure(target: PodPort, cause: unknown): Error {
    const text = errorMessage(cause)
    const reason = /connection refused/.test(text) ? `nothing listens on port ${target.port}` : text
    const error = new Error(`cannot forward to pod ${target.pod}: ${reason}`, { cause })
    this.#failures.set(keyOf(target), { error, atMs: performance.now() })
    return error
  }
}

function keyOf({ namespace, pod, port }: PodPort): string {
  return `${namespace}/${pod}:${port}`
}

function pathOf({ namespace, pod }: PodPort): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/portforward`
}

/** The result fails with the kubelet's message if the port cannot be reached. The caller handles a failed handshake. */
function webSocketTunnel(socket: WebSocket): Duplex {
  const tunnel = new Duplex({
    read: () => socket.resume(),
    write: (chunk: Buffer, _encoding, done) => socket.send(Buffer.concat([Buffer.of(channels.data), chunk]), done),
    destroy: (error, done) => {
      socket.terminate()
      done(error)
    },
  })
  const started = new Set<number | undefined>()
  socket.on('message', (message: Buffer) => {
    const [channel] = message
    const payload = message.subarray(started.has(channel) ? 1 : 1 + portBytes)
    started.add(channel)
    if (payload.length === 0) return
    if (channel === channels.error) tunnel.destroy(new Error(payload.toString()))
    else if (!tunnel.push(payload)) socket.pause()
  })
  socket.on('error', (error) => tunnel.destroy(started.size > 0 ? error : undefined))
  socket.on('close', () => tunnel.push(null))
  return tunnel
}
