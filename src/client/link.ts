/** The connection to one endpoint, and the calls that are in flight on it. */
import type { Socket } from 'node:net'
import * as grpc from '@grpc/grpc-js'
import type { HostPort } from '../base/address.ts'
import { grpcTarget, resolveAddressOption, sortAddressesOption } from '../platform/io/dns/grpc-resolver.ts'
import { credentialsFor, type Endpoint, parseEndpoint } from './endpoint.ts'
import type { ClientOptions } from './options.ts'
import type { Recovery } from './retry.ts'
import { UsedAddresses } from './used-addresses.ts'

/** A call or stream that has been sent and has not finished. */
export interface InFlight {
  readonly recovery: Recovery
  /** Until this time on the `performance.now` clock, a call that cannot be repeated is not given up. */
  readonly patientUntilMs: number
  /** Fails the call with `Unavailable`. */
  interrupt(why: string): void
}

const defaultWindowBytes = 4 * 1024 * 1024
/** gRPC servers close connections that ping more often than this. */
const keepAliveMsMin = 10_000
/** Node's maximum timer delay. */
const neverMs = 2 ** 31 - 1
const silenceTickMs = 1000
const drainTickMs = 1000

export class Link {
  readonly endpoint: string
  readonly address: Endpoint
  /** Undefined if the endpoint's own address is dialed. */
  readonly resolveAddress: (() => Promise<Endpoint['socketAddress']>) | undefined
  readonly calls = new Set<InFlight>()
  readonly usedAddresses: UsedAddresses
  /** The address of the latest TCP connection. */
  remoteAddress: HostPort | undefined
  /** Set by an owner that must notice every new connection. `renew` then closes the link. */
  isPinned = false
  readonly #openChannel: () => grpc.Client
  #grpc: grpc.Client
  #isRenewing = false
  readonly #sockets = new Set<Socket>()
  #bytesOfClosedSockets = 0
  #dialingSinceMs: number | undefined

  /** Does not connect yet. */
  constructor(endpoint: string, options: ClientOptions, usedAddresses = new UsedAddresses()) {
    const { tls, keepAliveTimeoutMs = 6000, keepAliveIdle = false, requestBytesMax, responseBytesMax } = options
    const keepAliveMs = Math.max(keepAliveMsMin, options.keepAliveMs ?? 0)
    this.endpoint = endpoint
    this.usedAddresses = usedAddresses
    this.address = parseEndpoint(endpoint, tls)
    const credentials = credentialsFor(this.address, tls, (socket) => {
      this.#recordAddress(socket)
      this.#monitorSocket(socket, Math.max(keepAliveMs, this.#pingIntervalMs) + keepAliveTimeoutMs, keepAliveIdle)
    })
    const { socketAddress } = this.address
    const { resolveAddress } = options
    this.resolveAddress = resolveAddress && 'host' in socketAddress ? () => resolveAddress(socketAddress) : undefined
    const target = grpcTarget(this.address.target, this.resolveAddress !== undefined)
    const channelOptions = {
      [resolveAddressOption]: this.resolveAddress,
      [sortAddressesOption]: (addresses: HostPort[]) => usedAddresses.sort(addresses),
      'grpc.max_send_message_length': requestBytesMax ?? 2 * 1024 * 1024,
      'grpc.max_receive_message_length': responseBytesMax ?? -1,
      'grpc-node.flow_control_window': options.receiveWindowBytes ?? defaultWindowBytes,
      'grpc.keepalive_time_ms': keepAliveMs,
      // `#monitorSocket` enforces the timeout.
      'grpc.keepalive_timeout_ms': neverMs,
      'grpc.keepalive_permit_without_calls': keepAliveIdle ? 1 : 0,
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 2000,
      // The transport handles retries, because it knows which calls are safe to repeat.
      'grpc.enable_retries': 0,
      'grpc.service_config_disable_resolution': 1,
      // Connect to members directly and ignore HTTP proxies configured in the environment.
      'grpc.enable_http_proxy': 0,
      // Channelz records statistics for every call, and nothing reads them.
      'grpc.enable_channelz': 0,
      'grpc.use_local_subchannel_pool': 1,
    }
    this.#openChannel = () => new grpc.Client(target, credentials, channelOptions)
    this.#grpc = this.#openChannel()
  }

  /** The channel for new calls. */
  get grpc(): grpc.Client {
    return this.#grpc
  }

  /** Stays true while `renew` connects, because the member has not failed. The channel queues the calls meanwhile. */
  get isReady(): boolean {
    return this.#isRenewing || this.grpc.getChannel().getConnectivityState(false) === grpc.connectivityState.READY
  }

  /**
   * Replaces a channel whose connection has used all of its 2^30 HTTP/2 stream IDs, which takes twelve days at 1,000 calls
   * a second. grpc-js would keep that connection, and fail every call. The calls in flight finish on the old connection.
   * @returns true if the call that found no stream ID can be sent again on this link
   */
  renew(exhausted: grpc.Client): boolean {
    if (this.isPinned) this.close()
    if (this.isClosed) return false
    if (exhausted !== this.#grpc) return true
    this.#closeWhenDrained(exhausted)
    this.#grpc = this.#openChannel()
    const channel = this.#grpc.getChannel()
    this.#isRenewing = true
    channel.watchConnectivityState(channel.getConnectivityState(true), Number.POSITIVE_INFINITY, () => {
      this.#isRenewing = false
    })
    return true
  }

  /** A closed channel cannot ping, so grpc-js would drop its watches and waiting locks at the next keepalive. */
  #closeWhenDrained(channel: grpc.Client): void {
    const calls = [...this.calls]
    const timer = setInterval(() => {
      if (!this.isClosed && calls.some((call) => this.calls.has(call))) return
      clearInterval(timer)
      channel.close()
    }, drainTickMs).unref()
  }

  /** Calls `listener` once the channel is no longer connected. */
  onceNotReady(listener: () => void): void {
    this.grpc.getChannel().watchConnectivityState(grpc.connectivityState.READY, Number.POSITIVE_INFINITY, listener)
  }

  get isClosed(): boolean {
    return this.grpc.getChannel().getConnectivityState(false) === grpc.connectivityState.SHUTDOWN
  }

  /** True if a call is in flight that depends on the health of this link. */
  get isBusy(): boolean {
    for (const { recovery } of this.calls) if (recovery !== 'none') return true
    return false
  }

  /** Includes the bytes of messages that are not complete yet. */
  get bytesReceived(): number {
    let bytes = this.#bytesOfClosedSockets
    for (const { bytesRead } of this.#sockets) bytes += bytesRead
    return bytes
  }

  /**
   * True if the link has been trying to connect for `ms`, counted from the first call that saw it try. A server that has
   * accepted the connection but sent nothing gets twice as long: it may be frozen, or only have a queue of handshakes.
   */
  hasDialedFor(ms: number): boolean {
    const state = this.grpc.getChannel().getConnectivityState(false)
    if (state === grpc.connectivityState.IDLE || this.bytesReceived > this.#bytesOfClosedSockets) return false
    this.#dialingSinceMs ??= performance.now()
    return performance.now() - this.#dialingSinceMs >= (this.#sockets.size > 0 ? 2 * ms : ms)
  }

  /** Rejects new calls. The connection closes once the calls in flight have finished. */
  close(): void {
    this.#isRenewing = false
    this.grpc.close()
    // Such a socket carries no calls, and a graceful close would wait for its server.
    for (const socket of this.#sockets) if (socket.bytesRead === 0) socket.destroy()
  }

  #recordAddress({ remoteAddress: host, remotePort: port }: Socket): void {
    if (host === undefined || port === undefined) return
    this.remoteAddress = { host, port }
    this.usedAddresses.add(this.remoteAddress)
  }

  /** grpc-js doubles the interval when a server reports too many pings (gRFC A8), and has no public way to read it. */
  get #pingIntervalMs(): number {
    const channel = this.grpc.getChannel() as { internalChannel?: { keepaliveTime?: number } }
    return channel.internalChannel?.keepaliveTime ?? 0
  }

  /**
   * Closes a socket that delivers nothing for `silenceMsMax`, although grpc-js pings it. grpc-js itself would accept only
   * the response to its ping, which on a slow link waits behind a whole window of data.
   */
  #monitorSocket(socket: Socket, silenceMsMax: number, isPingedWhenIdle: boolean): void {
    let bytes = 0
    // Counted in ticks, so that a blocked event loop does not count as silence.
    let silenceMs = 0
    const timer = setInterval(() => {
      const isPinged = isPingedWhenIdle || this.calls.size > 0
      silenceMs = isPinged && socket.bytesRead === bytes ? silenceMs + silenceTickMs : 0
      bytes = socket.bytesRead
      if (silenceMs > silenceMsMax) socket.destroy()
    }, silenceTickMs).unref()
    this.#sockets.add(socket)
    this.#dialingSinceMs = performance.now()
    socket.once('close', () => {
      clearInterval(timer)
      this.#sockets.delete(socket)
      this.#dialingSinceMs = undefined
      this.#bytesOfClosedSockets += socket.bytesRead
    })
  }
}
