/**
 * A TCP relay in front of one port of a member.
 *
 * The relay binds its port before the member starts, so the member can advertise that port without racing other
 * processes for it. The relay also injects faults: a blocked connection stays open and delivers its bytes once it is
 * unblocked, as after a real network outage.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'

export const loopback = '127.0.0.1'

/** Decides from the first bytes of a connection, which identify the caller, whether its traffic may pass. */
export type RelayFilter = (firstBytes: Buffer) => boolean

const socketOptions = { allowHalfOpen: true, noDelay: true }

interface Connection {
  readonly inbound: Socket
  outbound?: Socket
  firstBytes?: Buffer
  isFlowing: boolean
}

export class Relay {
  readonly #server: Server = createServer(socketOptions, (socket) => this.#accept(socket))
  readonly #connections = new Set<Connection>()
  readonly #allows: RelayFilter
  #port = 0
  #targetPort: number | undefined

  constructor(allows: RelayFilter) {
    this.#allows = allows
  }

  /** Binds a free port, or after `close` the same port again, and returns its URL. */
  async listen(): Promise<string> {
    this.#targetPort = undefined
    await once(this.#server.listen(this.#port, loopback), 'listening')
    this.#port = (this.#server.address() as AddressInfo).port
    return `http://${loopback}:${this.#port}`
  }

  /** Sets the member's real port. Connections that were accepted earlier have waited for this call. */
  forwardTo(port: number): void {
    this.#targetPort = port
    this.refresh()
  }

  /** Applies the filter to all open connections again. */
  refresh(): void {
    for (const connection of this.#connections) this.#update(connection)
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) this.#destroy(connection)
    if (this.#server.listening) await once(this.#server.close(), 'close')
  }

  #accept(inbound: Socket): void {
    const connection: Connection = { inbound, isFlowing: false }
    this.#connections.add(connection)
    // An error needs no report here: both sides see their connection close.
    inbound.on('error', () => this.#destroy(connection))
    inbound.once('close', () => this.#destroy(connection))
    inbound.once('end', () => {
      if (connection.firstBytes === undefined) this.#destroy(connection)
    })
    inbound.once('data', (bytes: Buffer) => {
      inbound.pause().unshift(bytes)
      connection.firstBytes = bytes
      this.#update(connection)
    })
  }

  #update(connection: Connection): void {
    const { inbound, firstBytes } = connection
    const port = this.#targetPort
    if (firstBytes === undefined || port === undefined || this.#allows(firstBytes) === connection.isFlowing) return
    connection.isFlowing = !connection.isFlowing
    connection.outbound ??= connect({ ...socketOptions, host: loopback, port }).on('error', () =>
      this.#destroy(connection),
    )
    const { outbound } = connection
    if (connection.isFlowing) inbound.pipe(outbound).pipe(inbound)
    else {
      inbound.unpipe(outbound)
      outbound.unpipe(inbound)
    }
  }

  #destroy(connection: Connection): void {
    this.#connections.delete(connection)
    connection.inbound.destroy()
    connection.outbound?.destroy()
  }
}
