/** A link between two sites: one proxy for each remote member, which share a latency and a bandwidth. */
import { type Direction, TcpProxy } from './peer/proxy.ts'

export interface LongLinkOptions {
  readonly roundTripMs?: number
  /** In each direction. Unlimited by default. */
  readonly bytesPerSecond?: number
}

export class LongLink implements AsyncDisposable {
  readonly proxies: readonly TcpProxy[]

  private constructor(proxies: readonly TcpProxy[]) {
    this.proxies = proxies
  }

  /** @param ports the loopback ports of the remote members */
  static async start(ports: readonly number[], options: LongLinkOptions = {}): Promise<LongLink> {
    const { roundTripMs = 0, bytesPerSecond = Number.POSITIVE_INFINITY } = options
    const freeMs: Record<Direction, number> = { toTarget: 0, toClient: 0 }
    const proxies = await Promise.all(ports.map((port) => TcpProxy.start({ host: '127.0.0.1', port })))
    for (const proxy of proxies) {
      proxy.latencyMs = roundTripMs / 2
      proxy.queueMs = (_head, direction, bytes) => {
        const nowMs = performance.now()
        freeMs[direction] = Math.max(freeMs[direction], nowMs) + (1000 * bytes) / bytesPerSecond
        return freeMs[direction] - nowMs
      }
    }
    return new LongLink(proxies)
  }

  get urls(): string[] {
    return this.proxies.map(({ port }) => `http://127.0.0.1:${port}`)
  }

  /** Resets all connections, and new ones until `restore`. */
  cut(): void {
    for (const proxy of this.proxies) proxy.cut()
  }

  /** Stops all traffic without closing a connection, until `restore`. */
  hold(): void {
    for (const proxy of this.proxies) proxy.hold('both')
  }

  restore(): void {
    for (const proxy of this.proxies) proxy.restore()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.proxies.map((proxy) => proxy.close()))
  }
}
