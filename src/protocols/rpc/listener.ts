/** A listening socket for clients. It knows no protocol, so a member can open it before it has loaded its server. */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { formatHostPort } from '../../base/address.ts'
import { type ConnectionLimit, connectionLimits } from '../../platform/io/connection-limit.ts'
import { listen } from '../../platform/io/listen.ts'
import type { Log } from '../api/calls/service.ts'

export type ListenAddress = { readonly host: string; readonly port: number } | { readonly path: string }

export interface ListenerOptions {
  readonly log: Log
  /** Defaults to the limit for clients. */
  readonly limit?: ConnectionLimit
  /** Lets several processes listen on one address, with the kernel distributing connections. */
  readonly reusePort?: boolean
}

/** TCP keepalive starts after 30 seconds, as in etcd. */
const socketOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 }

/** Accepts connections, and holds them unread until `serve` is called. The connection limit bounds their number. */
export class Listener {
  /** With the port that the system has chosen, if port 0 was requested. */
  readonly address: ListenAddress
  readonly #server: Server
  readonly #held: Socket[] = []
  #accept = (socket: Socket): void => void this.#held.push(socket)

  /**
   * @param waitMs how long to wait for a port that an outgoing connection uses. The default outlasts a closed connection
   * @throws Error that names the address
   */
  static async open(address: ListenAddress, options: ListenerOptions, waitMs?: number): Promise<Listener> {
    const { log, limit = connectionLimits.client, reusePort = false } = options
    const at = formatListenAddress(address)
    const server = createServer({ ...socketOptions, pauseOnConnect: true })
    await listen(server, reusePort ? { ...address, reusePort } : address, {
      onWait: () => log.warn('waiting for the port, which is in use by an outgoing connection', { address: at }),
      timeoutMs: waitMs,
    }).catch(({ message }: Error) => {
      throw new Error(`cannot listen on ${at}: ${message}`)
    })
    limit.applyTo(server, log)
    server.on('error', (error) => log.error('a client port failed', { error: error.message }))
    return new Listener(server, address)
  }

  private constructor(server: Server, address: ListenAddress) {
    this.#server = server.on('connection', (socket) => this.#accept(socket))
    this.address = 'path' in address ? address : { ...address, port: (server.address() as AddressInfo).port }
  }

  /** Passes the held connections and all later ones to `accept`. They are paused, and allow a half-close. */
  serve(accept: (socket: Socket) => void): void {
    this.#accept = accept
    for (const socket of this.#held.splice(0)) accept(socket)
  }

  /** Stops listening, and closes the connections that are still held. */
  close(): void {
    this.#server.close()
    for (const socket of this.#held.splice(0)) socket.destroy()
  }
}

export function formatListenAddress(address: ListenAddress): string {
  return 'path' in address ? address.path : formatHostPort(address)
}
