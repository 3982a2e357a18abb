/**
 * An in-process TCP proxy in front of a server, with fault injection.
 *
 * As with real TCP, bytes are held or delayed, or the connection closes. Only `intercept` can drop or change them.
 * A partition is `hold('both')`: connections stay open, no data moves, and new connections hang.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { DelayLine } from './delay-line.ts'

/** `toTarget` is traffic from the proxy's clients, and `toClient` is the responses. */
export type Direction = 'toTarget' | 'toClient'

interface Link {
  readonly client: Socket
  readonly target: Socket
  readonly clientPort: number
  /** The first bytes received from the client. The request line identifies the stream. */
  head: string
  readonly held: Record<Direction, (() => void)[]>
}

interface Hold {
  readonly directions: readonly Direction[]
  readonly only: (head: string, clientPort: number, direction: Direction) => boolean
}

/** A TCP address or a Unix socket. */
export type ProxyTarget = { readonly host: string; readonly port: number } | { readonly path: string }

/** One direction of a connection. */
export interface Flow {
  readonly head: string
  readonly direction: Direction
  deliver(bytes: Buffer): void
}

/**
 * Node neither resets nor closes a socket whose FIN is being sent, because libuv rejects the reset and nothing retries
 * it. The socket would stay open, and the process would spin forever on exit. A Unix socket cannot be reset.
 */
function reset(socket: Socket): void {
  if (socket.writableEnded || socket.localPort === undefined) socket.destroy()
  else socket.resetAndDestroy()
}

export class TcpProxy {
  readonly #server: Server
  readonly #links = new Set<Link>()
  #target: ProxyTarget
  #cut = false
  #hold: Hold | undefined
  /**
   * Simulates low bandwidth: each chunk takes this long and blocks the next. Change it only while nothing is in flight.
   */
  delayMs = 0
  /** Simulates distance: latency added in each direction, regardless of the amount in flight. */
  latencyMs = 0
  /** Selects the connections that `latencyMs` applies to. */
  isLong: (head: string) => boolean = () => true
  /** How long a chunk on such a connection waits for its share of a limited bandwidth. */
  queueMs: (head: string, direction: Direction, bytes: number, clientPort: number) => number = () => 0
  /** Bytes carried by such connections, in both directions. */
  longBytes = 0
  /** Receives each chunk that is due, and may deliver it later, in parts or changed. */
  intercept: (chunk: Buffer, flow: Flow) => void = (chunk, flow) => flow.deliver(chunk)
  /** Number of connections accepted. */
  accepted = 0
  /** Runs before anything of a new connection is forwarded. */
  onAccept: (clientPort: number) => void = () => {}

  private constructor(server: Server, target: ProxyTarget) {
    this.#server = server
    this.#target = target
  }

  /** Listens on a loopback port, by default a free one, or on the path of a Unix socket. */
  static async start(target: ProxyTarget, address: number | string = 0, host = '127.0.0.1'): Promise<TcpProxy> {
    const server = createServer()
    const proxy = new TcpProxy(server, target)
    server.on('connection', (client) => proxy.#onConnection(client))
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(typeof address === 'string' ? { path: address } : { port: address, host }, resolve)
    })
    return proxy
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Number of open connections. */
  get open(): number {
    return this.#links.size
  }

  /** Changes the target for new connections. */
  retarget(target: ProxyTarget): void {
    this.#target = target
  }

  /** Refuses new connections until `listen`. Open connections stay. */
  stopListening(): void {
    this.#server.close()
  }

  /** Undoes `stopListening`, on a loopback port. */
  async listen(port: number): Promise<void> {
    if (!this.#server.listening) await once(this.#server.listen(port, '127.0.0.1'), 'listening')
  }

  /** Resets open connections, and resets new ones immediately until `restore`. */
  cut(): void {
    this.#cut = true
    this.breakAll()
  }

  /** Resets the open connections whose head matches. New connections are still accepted. */
  breakAll(only: (head: string) => boolean = () => true): void {
    for (const link of this.#links) {
      if (!only(link.head)) continue
      reset(link.client)
      reset(link.target)
    }
  }

  /** Holds all data in one or both directions, on the connections that match. With TLS, only the port identifies a client. */
  hold(direction: Direction | 'both', only: Hold['only'] = () => true): void {
    this.#hold = { directions: direction === 'both' ? ['toTarget', 'toClient'] : [direction], only }
  }

  /** Undoes `cut` and `hold`, and delivers the held data. */
  restore(): void {
    this.#cut = false
    this.#hold = undefined
    this.retryHeld()
  }

  /** Delivers the held data that the condition of `hold` no longer matches. */
  retryHeld(): void {
    for (const { held } of this.#links) {
      for (const direction of ['toTarget', 'toClient'] as const) for (const pass of held[direction].splice(0)) pass()
    }
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()))
    this.breakAll()
    await closed
  }

  #onConnection(client: Socket): void {
    if (this.#cut) {
      reset(client)
      return
    }
    this.accepted++
    const clientPort = client.remotePort ?? 0
    this.onAccept(clientPort)
    const target = connect({ ...this.#target, allowHalfOpen: true })
    client.setNoDelay(true)
    target.setNoDelay(true)
    const link: Link = { client, target, clientPort, head: '', held: { toTarget: [], toClient: [] } }
    this.#links.add(link)
    const end = (): void => {
      this.#links.delete(link)
      client.destroy()
      target.destroy()
    }
    client.on('data', function readHead(chunk) {
      link.head = chunk.toString('latin1')
      // These requests name no caller, but the calls that reuse their connection do.
      if (!/^GET \/(version|members) /.test(link.head)) client.off('data', readHead)
    })
    this.#forward(link, 'toTarget', end)
    this.#forward(link, 'toClient', end)
  }

  /** Forwards one chunk at a time, so that backpressure passes through the proxy. */
  #forward(link: Link, direction: Direction, end: () => void): void {
    const [from, to] = direction === 'toTarget' ? [link.client, link.target] : [link.target, link.client]
    const deliver = (bytes: Buffer): void => void to.write(bytes)
    const line = new DelayLine()
    const latencyMs = (): number => (this.isLong(link.head) ? this.latencyMs : 0)
    const pass = (forward: () => void): void => {
      if (this.#isHeld(link, direction)) link.held[direction].push(() => pass(forward))
      else forward()
    }
    const later = (forward: () => void): void => {
      if (this.delayMs === 0) pass(forward)
      else setTimeout(() => pass(forward), this.delayMs)
    }
    from.on('data', (chunk: Buffer) => {
      from.pause()
      later(() => {
        if (to.destroyed) return
        const isLong = this.isLong(link.head)
        if (isLong) this.longBytes += chunk.length
        line.add(isLong ? this.latencyMs + this.queueMs(link.head, direction, chunk.length, link.clientPort) : 0, () =>
          this.intercept(chunk, { head: link.head, direction, deliver }),
        )
        if (to.writableNeedDrain) to.once('drain', () => from.resume())
        else from.resume()
      })
    })
    from.on('end', () => later(() => line.add(latencyMs(), () => to.end())))
    // Data sent before a socket closed is still delivered.
    for (const event of ['error', 'close']) from.on(event, () => line.add(0, end))
  }

  #isHeld(link: Link, direction: Direction): boolean {
    const hold = this.#hold
    return hold?.directions.includes(direction) === true && hold.only(link.head, link.clientPort, direction)
  }
}
