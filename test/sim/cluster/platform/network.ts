/**
 * Simulated TCP underneath Node's real HTTP stack, so that the peer transport runs unchanged.
 *
 * Bytes arrive in order, but delayed and in different chunks than were written. A cut link holds them until it heals. A
 * killed process resets its connections and refuses new ones. A machine without power sends nothing at all.
 */
import type { LookupFunction } from 'node:net'
import { Duplex } from 'node:stream'
import { defined } from '../../../../src/base/assert.ts'
import { peerLimitsDefault } from '../../../../src/consensus/peer/peer-limits.ts'
import { snapshotPath } from '../../../../src/consensus/peer/wire-names.ts'
import { failure } from '../../../support/simulated/directory-tree.ts'
import { SeededEntropy } from '../../../support/simulated/entropy.ts'
import { Dns } from './dns.ts'
import { Inbox, type Process, Valve } from './scheduler.ts'

/** A writer blocks once this many bytes are unread. */
const windowBytes = 16 * 1024

/** One direction of the link between two machines. */
export class Link extends Valve {
  extraMs = 0
  /** Fraction of the writes to a framed stream in which a bit is flipped. */
  flips = 0
}

interface Listener {
  readonly owner: Process
  readonly accept: (socket: Duplex) => void
}

export class Network {
  readonly entropy: SeededEntropy
  readonly sockets = new Set<Socket>()
  /** Keyed by address. */
  readonly listeners = new Map<string, Listener>()
  readonly withoutPower = new Set<string>()
  /** One element per fault in progress: the address of a machine whose process cannot open a socket. */
  readonly withoutDescriptors: string[] = []
  /** Slows down snapshots only, which models a state that is much larger than the simulated one. */
  snapshotBytesPerSecond: number | undefined
  readonly dns = new Dns()
  /** `address` identifies a machine in the simulation; `routed` is the IP address at which others reach it now. */
  readonly #hosts = new Map<string, { readonly address: string; routed: string }>()
  #readdressed = 0
  readonly #ofEndedProcesses: Socket[] = []
  readonly #links = new Map<string, Link>()
  readonly #latencyMs: number

  constructor(seed: number, latencyMs: number) {
    this.entropy = new SeededEntropy(seed)
    this.#latencyMs = latencyMs
  }

  link(from: string, to: string): Link {
    const link = this.#links.get(`${from} ${to}`) ?? new Link()
    this.#links.set(`${from} ${to}`, link)
    return link
  }

  delayMs(link: Link): number {
    return (this.#latencyMs + link.extraMs) * (0.5 + this.entropy.fraction())
  }

  addHost(host: string, address: string): void {
    this.#hosts.set(host, { address, routed: address })
    this.dns.records.set(host, address)
  }

  /**
   * Gives a host a new IP address. Packets to the old one are dropped. Returns a function that publishes the current
   * address in DNS.
   */
  readdress(host: string): () => void {
    const entry = defined(this.#hosts.get(host), 'the host exists')
    entry.routed = `127.1.${++this.#readdressed >> 8}.${this.#readdressed & 255}`
    this.reset(entry.address)
    return () => this.dns.records.set(host, entry.routed)
  }

  connect(owner: Process, host: string, lookup: LookupFunction): Duplex {
    // A host that was added to the cluster may not have a machine yet.
    const entry = this.#hosts.get(host) ?? { address: host, routed: '' }
    const { address } = entry
    const socket = new Socket(this, owner, address, 'dials')
    const link = this.link(owner.address, address)
    lookup(host, {}, (error, found) => {
      if (socket.destroyed) return
      socket.emit('lookup')
      if (error !== null) socket.destroy(error)
      else if (this.withoutDescriptors.includes(owner.address)) socket.destroy(failure('EMFILE', 'connect', address))
      else if (found === entry.routed)
        link.pass(() => owner.after(this.delayMs(link), () => this.#answer(socket, address)))
    })
    return socket
  }

  /** Resets all connections of a machine, at both ends. */
  reset(address: string): void {
    for (const socket of this.sockets) {
      if (socket.owner.address === address || socket.remoteAddress === address) socket.fail('ECONNRESET')
    }
  }

  onExit(owner: Process): void {
    this.listeners.delete(owner.address)
    for (const socket of this.sockets) {
      if (socket.owner !== owner) continue
      this.sockets.delete(socket)
      this.#ofEndedProcesses.push(socket)
      if (!this.withoutPower.has(owner.address)) socket.peer?.fail('ECONNRESET')
    }
  }

  closeParsers(): void {
    for (const { parser } of [...this.sockets, ...this.#ofEndedProcesses]) {
      parser?.remove()
      parser?.close()
    }
  }

  #answer(socket: Socket, address: string): void {
    if (socket.destroyed || this.withoutPower.has(address)) return
    const listener = this.listeners.get(address)
    if (listener === undefined) {
      socket.fail('ECONNREFUSED')
      return
    }
    if (this.withoutDescriptors.includes(address)) {
      socket.fail('ECONNRESET')
      return
    }
    const accepted = new Socket(this, listener.owner, socket.owner.address, 'accepts')
    accepted.peer = socket
    socket.peer = accepted
    accepted.receive(() => (this.listeners.get(address) === listener ? listener.accept(accepted) : accepted.destroy()))
    socket.receive(() => {
      socket.connecting = false
      socket.emit('connect')
    })
  }
}

class Socket extends Duplex {
  readonly owner: Process
  readonly remoteAddress: string
  connecting: boolean
  peer: Socket | undefined
  /** Set by Node's HTTP module. */
  parser: { remove(): void; close(): void } | null = null
  readonly #network: Network
  readonly #incoming: Link
  readonly #inbox: Inbox
  #unreadBytes = 0
  #carriesSnapshot = false
  /** Undefined before the first write. */
  #carriesFrames: boolean | undefined

  constructor(network: Network, owner: Process, remoteAddress: string, side: 'dials' | 'accepts') {
    super({ allowHalfOpen: side === 'accepts', highWaterMark: Math.min(windowBytes, peerLimitsDefault.socketBytes) })
    this.owner = owner
    this.remoteAddress = remoteAddress
    this.connecting = side === 'dials'
    this.#network = network
    this.#incoming = network.link(remoteAddress, owner.address)
    this.#inbox = new Inbox(owner)
    network.sockets.add(this)
  }

  /** Schedules a delivery to this end of the connection. */
  receive(arrive: () => void): void {
    this.#incoming.pass(() =>
      this.#inbox.post(this.#network.delayMs(this.#incoming), () => {
        if (this.destroyed) this.#resetPeer()
        else arrive()
      }),
    )
  }

  fail(code: string): void {
    this.receive(() => this.destroy(failure(code, 'socket', this.remoteAddress)))
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const { peer } = this
    if (this.connecting || peer === undefined) this.once('connect', () => this._writev(chunks, done))
    else if (peer.owner.alive) this.#throttle(peer, Buffer.concat(chunks.map(({ chunk }) => chunk)), done)
    else {
      if (!this.#network.withoutPower.has(this.remoteAddress)) this.fail('ECONNRESET')
      done()
    }
  }

  override _read(): void {
    // Bytes are pushed as they arrive.
  }

  override _final(done: () => void): void {
    this.#sendEnd()
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#sendEnd()
    this.owner.soon(() => {
      this.#network.sockets.delete(this)
      done(error)
    })
  }

  // Socket methods that Node's HTTP module calls. Idle connections do not time out here.
  readonly setTimeout = (): this => this
  readonly setNoDelay = (): this => this
  readonly setKeepAlive = (): this => this
  readonly ref = (): this => this
  readonly unref = (): this => this

  #throttle(peer: Socket, bytes: Buffer, done: () => void): void {
    const rate = this.#network.snapshotBytesPerSecond
    if (!this.#carriesFrames && bytes.includes(' HTTP/1.1\r\n')) this.#carriesSnapshot = bytes.includes(snapshotPath)
    if (rate === undefined || !this.#carriesSnapshot) this.#send(peer, bytes, done)
    else {
      const part = bytes.subarray(0, rate)
      const sendRest = part.length === bytes.length ? done : () => this.#throttle(peer, bytes.subarray(rate), done)
      this.owner.after((1000 * part.length) / rate, () => this.destroyed || this.#send(peer, part, sendRest))
    }
  }

  #send(peer: Socket, bytes: Buffer, done: () => void): void {
    const { entropy } = this.#network
    if (this.#carriesFrames && entropy.chance(peer.#incoming.flips)) {
      const at = entropy.below(bytes.length)
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << entropy.below(8)), at)
    }
    this.#carriesFrames ??= bytes.includes('Upgrade')
    const split = entropy.chance(0.02) ? entropy.below(bytes.length + 1) : 0
    if (split > 0) peer.receive(() => peer.push(bytes.subarray(0, split)))
    this.#unreadBytes += bytes.length
    const hasRoom = this.#unreadBytes < windowBytes
    peer.receive(() => {
      this.#unreadBytes -= bytes.length
      if (!hasRoom) this.receive(done)
      peer.push(split > 0 ? bytes.subarray(split) : bytes)
    })
    if (hasRoom) done()
  }

  #sendEnd(): void {
    const { peer } = this
    if (this.owner.alive) peer?.receive(() => peer.push(null))
  }

  #resetPeer(): void {
    if (this.peer?.destroyed === false) this.peer.fail('ECONNRESET')
  }
}
