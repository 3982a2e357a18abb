/**
 * This member's clients: their open connections, their recent traffic, and which of them are blocked.
 *
 * Traffic is kept for a bounded number of clients. When the table is full, its lightest quarter is dropped, so a flood
 * of new clients cannot push out a heavy one. Time advances with `tick`, so that counting a request reads no clock.
 */
import { ClientInfo, ClientListResponse } from '../../generated/keelson/clients.ts'
import { loadOf } from '../../resources/client-load.ts'
import { type Client, type ClientDetails, describeClient, userOf } from '../../resources/clients.ts'
import type { MemoryPool } from '../../resources/memory-pool.ts'
import type { CallRecord, ClientSocket } from '../api/calls/call-record.ts'
import { addWork } from './heavy-keys.ts'
import { TrafficWindow, type WindowTime } from './traffic-window.ts'

export const trackedClientsMax = 512
export const blockedClientsMax = 1024
/** Addresses, certificate names and user agents for each client. */
export const detailsMax = 8
/** A proxy's connection may carry any number of users. */
const clientsPerConnectionMax = 64

interface ClientTraffic {
  readonly reads: TrafficWindow
  readonly writes: TrafficWindow
  /** The requests that a block has rejected. Few clients have any. */
  rejected: TrafficWindow | undefined
  /** Describes the client after its connections have closed. */
  readonly details: ClientDetails[]
}

/** One client's use of one connection. */
interface ConnectionUse {
  readonly details: ClientDetails
  /** When the details were read. They are read again each second, because each call has its own user agent. */
  readonly second: number
}

type Rank = Pick<ClientInfo, 'id' | 'load'>

export function byLoad(a: Rank, b: Rank): number {
  return b.load - a.load || (a.id < b.id ? -1 : 1)
}

/** Returns the distinct values that are not empty, up to the limit. */
export function distinctDetails(values: readonly string[]): string[] {
  return [...new Set(values)].filter((value) => value !== '').slice(0, detailsMax)
}

export class ClientTable {
  readonly #nowMs: () => number
  readonly #memory: Pick<MemoryPool, 'heldBy'>
  readonly #traffic = new Map<string, ClientTraffic>()
  /** The clients that have used each open connection, by id. */
  readonly #connections = new Map<ClientSocket, Map<string, ConnectionUse>>()
  readonly #watchers = new Map<string, number>()
  readonly #blockedUntilMs = new Map<string, number>()
  #second = 0

  /** @param nowMs the monotonic clock */
  constructor(nowMs: () => number, memory: Pick<MemoryPool, 'heldBy'>) {
    this.#memory = memory
    this.#nowMs = nowMs
    this.tick()
  }

  /** Call at least once a second. */
  tick(): WindowTime {
    const nowMs = this.#nowMs()
    this.#second = Math.floor(nowMs / 1000)
    for (const [id, untilMs] of this.#blockedUntilMs) if (untilMs <= nowMs) this.#blockedUntilMs.delete(id)
    return { second: this.#second, fraction: nowMs / 1000 - this.#second }
  }

  /** Notes that the call's client uses the call's connection. */
  addConnection(record: CallRecord): void {
    const { socket, client } = record
    if (socket === undefined) return
    let clients = this.#connections.get(socket)
    if (clients?.get(client.id)?.second === this.#second || socket.destroyed) return
    if (clients === undefined) {
      clients = new Map()
      this.#connections.set(socket, clients)
      socket.once('close', () => this.#connections.delete(socket))
    }
    // A user logs in anonymously, and may do so again later. The connection still belongs to the user alone.
    const [first] = clients.has(client.id) ? [] : clients.keys()
    if (first !== undefined && userOf(client.id) === undefined) return
    if (first !== undefined && (userOf(first) === undefined || clients.size >= clientsPerConnectionMax))
      clients.delete(first)
    const details = describeClient(client, record)
    clients.set(client.id, { details, second: this.#second })
    const known = this.#traffic.get(client.id)?.details
    if (known !== undefined && !known.some((other) => isSameOrigin(other, details)) && known.push(details) > detailsMax)
      known.shift()
  }

  addRequest(record: CallRecord, isWrite: boolean, request: unknown, bytes: number, waitMs: number): void {
    const { reads, writes } = this.#trafficOf(record)
    ;(isWrite ? writes : reads).addRequest(this.#second, request, bytes, waitMs)
  }

  addRejection(record: CallRecord): void {
    const traffic = this.#trafficOf(record)
    traffic.rejected ??= new TrafficWindow(this.#second)
    traffic.rejected.addRequest(this.#second, undefined, 0, 0)
  }

  /** @param source the request or the watch response that names the keys */
  addStreamedBytes(record: CallRecord, source: unknown, bytes: number): void {
    this.#trafficOf(record).reads.addBytes(this.#second, source, bytes)
  }

  addScan({ id, isProvisional }: Client, isWrite: boolean, request: unknown, keys: number): void {
    // A provisional id is only the address of a user who is not known yet.
    if (keys === 0 || isProvisional === true) return
    const { reads, writes } = this.#traffic.get(id) ?? this.#addClient(id)
    ;(isWrite ? writes : reads).addScan(this.#second, request, keys)
  }

  addWatchers(id: string, change: number): void {
    const count = (this.#watchers.get(id) ?? 0) + change
    if (count === 0) this.#watchers.delete(id)
    else this.#watchers.set(id, count)
  }

  isBlocked(id: string): boolean {
    return this.#blockedUntilMs.size > 0 && this.#blockedUntilMs.has(id)
  }

  /** Replaces the client's block. Returns false if too many clients are blocked. */
  block(id: string, seconds: number): boolean {
    this.#blockedUntilMs.delete(id)
    if (seconds === 0) return true
    if (this.#blockedUntilMs.size >= blockedClientsMax) return false
    this.#blockedUntilMs.set(id, this.#nowMs() + 1000 * seconds)
    return true
  }

  /** Closes the client's connections, and returns their number. */
  disconnect(id: string, except: ClientSocket | undefined): number {
    const sockets = [...this.#connections].flatMap(([socket, clients]) =>
      clients.has(id) && socket !== except ? [socket] : [],
    )
    for (const socket of sockets) {
      this.#connections.delete(socket)
      socket.destroy()
    }
    return sockets.length
  }

  /** Returns the heaviest clients that have traffic or a connection, and all blocked clients, the heaviest first. */
  list(limit: number): ClientListResponse {
    const time = this.tick()
    const connected = new Map<string, ClientDetails[]>()
    for (const clients of this.#connections.values()) {
      for (const { details } of clients.values()) {
        const others = connected.get(details.id)
        if (others === undefined) connected.set(details.id, [details])
        else others.push(details)
      }
    }
    const loads = new Map([...connected.keys(), ...this.#blockedUntilMs.keys()].map((id) => [id, 0]))
    for (const { id, load } of this.#loads(time)) if (load > 0) loads.set(id, load)
    // A client that has stopped reading has no traffic, but must not be last in the list.
    const sorted = [...loads].map(([id, load]) => ({ id, load: load + this.#memory.heldBy({ id }) })).sort(byLoad)
    const { listed = [], omitted = [] } = Object.groupBy(sorted, ({ id }, rank) =>
      rank < limit || this.isBlocked(id) ? 'listed' : 'omitted',
    )
    const omittedWrites = omitted.flatMap(({ id }) => this.#traffic.get(id)?.writes.totals(time) ?? [])
    return ClientListResponse.create({
      clients: listed.map(({ id, load }) => this.#describe(id, load, connected.get(id) ?? [], time)),
      more: omitted.length > 0,
      omittedLoad: omitted.reduce((sum, { load }) => sum + load, 0),
      omittedWriteLoad: loadOf(addWork(omittedWrites)),
    })
  }

  #describe(id: string, load: number, connections: readonly ClientDetails[], time: WindowTime): ClientInfo {
    const traffic = this.#traffic.get(id)
    const details = [...connections, ...(traffic?.details ?? [])]
    return ClientInfo.create({
      id,
      user: userOf(id) ?? '',
      certificateNames: distinctDetails(details.map(({ certificateName }) => certificateName)),
      addresses: distinctDetails(details.map(({ address }) => address)),
      userAgents: distinctDetails(details.map(({ userAgent }) => userAgent)),
      connections: connections.length,
      watchers: this.#watchers.get(id) ?? 0,
      reads: traffic?.reads.describe(time) ?? {},
      writes: traffic?.writes.describe(time) ?? {},
      rejectedRequests: traffic?.rejected?.totals(time).requests ?? 0,
      load,
      memoryBytes: this.#memory.heldBy({ id }),
      blockedSeconds: Math.max(0, Math.ceil(((this.#blockedUntilMs.get(id) ?? 0) - this.#nowMs()) / 1000)),
    })
  }

  #loads(time: WindowTime): Rank[] {
    return [...this.#traffic].map(([id, { reads, writes }]) => ({
      id,
      load: loadOf(reads.totals(time)) + loadOf(writes.totals(time)),
    }))
  }

  #trafficOf(record: CallRecord): ClientTraffic {
    const traffic = this.#traffic.get(record.client.id) ?? this.#addClient(record.client.id)
    if (traffic.details.length === 0) traffic.details.push(describeClient(record.client, record))
    return traffic
  }

  #addClient(id: string): ClientTraffic {
    if (this.#traffic.size >= trackedClientsMax) {
      const loads = this.#loads(this.tick()).sort(byLoad)
      for (const light of loads.slice(0.75 * trackedClientsMax)) this.#traffic.delete(light.id)
    }
    const reads = new TrafficWindow(this.#second)
    const writes = new TrafficWindow(this.#second)
    const traffic = { reads, writes, rejected: undefined, details: [] }
    this.#traffic.set(id, traffic)
    return traffic
  }
}

function isSameOrigin(a: ClientDetails, b: ClientDetails): boolean {
  return a.address === b.address && a.userAgent === b.userAgent && a.certificateName === b.certificateName
}
