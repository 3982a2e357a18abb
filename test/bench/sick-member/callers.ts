/** Tells which member has opened each connection to one peer proxy. */
import { parseCallerId } from '../../support/peer/caller.ts'
import type { TcpProxy } from '../../support/peer/proxy.ts'
import { findSocketOwners } from '../../support/peer/socket-owner.ts'
import type { Cluster } from '../subjects.ts'

type Member = Cluster['members'][number]

/** A search of `/proc` blocks all relays for milliseconds, so one search serves all connections of this period. */
const searchDelayMs = 250

export class Callers {
  readonly #proxy: TcpProxy
  readonly #proxyPort: number
  readonly #members: readonly Member[]
  readonly #membersById: ReadonlyMap<string, Member>
  readonly #byPort = new Map<number, Member | 'closed'>()
  readonly #pendingPorts = new Set<number>()

  constructor(proxy: TcpProxy, members: readonly Member[], membersById: ReadonlyMap<string, Member>) {
    this.#proxy = proxy
    this.#proxyPort = proxy.port
    this.#members = members
    this.#membersById = membersById
    proxy.onAccept = (clientPort) => this.#byPort.delete(clientPort)
  }

  /** A request that names no sender is `pending` until the next search, after which the proxy retries its held data. */
  find(head: string, clientPort: number): Member | 'closed' | 'pending' {
    const id = parseCallerId(head) || /^X-Server-From: (\w+)/im.exec(head)?.[1]
    const caller = this.#membersById.get(id ?? '') ?? this.#byPort.get(clientPort)
    if (caller !== undefined) return caller
    if (this.#pendingPorts.size === 0) setTimeout(() => this.#search(), searchDelayMs).unref()
    this.#pendingPorts.add(clientPort)
    return 'pending'
  }

  #search(): void {
    const started = this.#members.filter(({ process }) => process !== undefined)
    const pids = started.map(({ running }) => running.pid)
    const owners = findSocketOwners(pids, this.#proxyPort)
    for (const port of this.#pendingPorts)
      this.#byPort.set(port, started.find(({ running }) => running.pid === owners.get(port)) ?? 'closed')
    this.#pendingPorts.clear()
    this.#proxy.retryHeld()
  }
}
