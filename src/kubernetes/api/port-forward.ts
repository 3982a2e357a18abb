/**
 * Forwards local ports to pods through the API server. A port listens on loopback, and each connection gets its own tunnel.
 *
 * Like kubectl, the forwarder tries a WebSocket first and SPDY second. A WebSocket needs the verb `get` on `pods/portforward`, but
 * many Roles grant only `create`.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { Duplex, PassThrough, Writable } from 'node:stream'
import { PortForward } from '@kubernetes/client-node'
import type { WebSocket } from 'ws'
import type { HostPort } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { ApiServer } from './api-server.ts'
import { spdyTunnel, spdyUpgradeHeaders } from './spdy-tunnel.ts'

export interface PodPort {
  readonly namespace: string
  readonly pod: string
  readonly port: number
}

const loopback = '127.0.0.1'
const openTimeoutMs = 20_000
/** Longer than a client's delay between connection attempts, so that the client can still ask why its attempts failed. */
const failureMemoryMs = 3_000

export class PortForwarder implements Disposable {
  readonly #server: ApiServer
  readonly #forwards = new Map<string, Promise<HostPort>>()
  readonly #failures = new Map<string, { readonly error: Error; readonly atMs: number }>()
  readonly #listeners = new Set<Server>()
  readonly #tunnels = new Set<Duplex>()
  #needsSpdy = false

  constructor(server: ApiServer) {
    this.#server = server
  }

  /**
   * Returns the local address that leads to the pod's port.
   * @throws Error if no tunnel can be opened, or the latest one has just failed. An API server's error is its cause
   */
  async forward(target: PodPort): Promise<HostPort> {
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
  async #listen(target: PodPort): Promise<HostPort> {
    let first: Duplex | undefined = await this.#open(target)
    const listener = createServer({ noDelay: true }, (socket) => {
      const tunnel = first?.destroyed === false ? Promise.resolve(first) : this.#open(target)
      first = undefined
      this.#relay(socket, tunnel, target)
    })
    this.#listeners.add(listener)
    await once(listener.listen(0, loopback), 'listening')
    return { host: loopback, port: (listener.address() as AddressInfo).port }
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

  async #open(target: PodPort): Promise<Duplex> {
    const signal = AbortSignal.timeout(openTimeoutMs)
    // If both protocols fail, SPDY's error is reported, because only it has the API server's explanation.
    const tunnel = this.#needsSpdy
      ? await this.#openSpdy(target, signal)
      : await this.#openWebSocket(target, signal).catch(() => this.#openSpdy(target, signal))
    this.#tunnels.add(tunnel)
    // The kubelet also reports how an established connection ended, which says nothing about the next one.
    tunnel.on('error', (cause) => tunnel.readableDidRead || this.#recordFailure(target, cause))
    return tunnel.once('close', () => this.#tunnels.delete(tunnel))
  }

  async #openWebSocket({ namespace, pod, port }: PodPort, signal: AbortSignal): Promise<Duplex> {
    let socket: WebSocket | undefined
    const input = new PassThrough()
    const tunnel = new Duplex({
      read: () => socket?.resume(),
      write: (chunk: Buffer, _encoding, done) => void input.write(chunk, done),
      destroy: (error, done) => {
        socket?.terminate()
        done(error)
      },
    })
    const output = receive((chunk) => tunnel.push(chunk) || socket?.pause())
    const errors = receive((chunk) => tunnel.destroy(new Error(chunk.toString())))
    const opening = new PortForward(this.#server.credentials.config).portForward(
      namespace,
      pod,
      [port],
      output,
      errors,
      input,
    )
    const timeout = once(signal, 'abort').then(() => Promise.reject(signal.reason))
    socket = (await Promise.race([opening, timeout])) as WebSocket
    socket.once('close', () => tunnel.push(null))
    return tunnel
  }

  async #openSpdy({ namespace, pod, port }: PodPort, signal: AbortSignal): Promise<Duplex> {
    const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/portforward`
    // The request's signal would also close the upgraded socket.
    const request = new AbortController()
    const abort = (): void => request.abort(signal.reason)
    signal.throwIfAborted()
    signal.addEventListener('abort', abort)
    try {
      const { socket } = await this.#server.stream(path, {
        method: 'POST',
        headers: spdyUpgradeHeaders,
        signal: request.signal,
      })
      this.#needsSpdy = true
      return spdyTunnel(socket, port)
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

/** The first message of a channel holds only the port, which the library removes. */
function receive(onData: (chunk: Buffer) => unknown): Writable {
  return new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      if (chunk.length > 0) onData(chunk)
      done()
    },
  })
}
