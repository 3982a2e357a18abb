/** A remote member: its addresses and the two outgoing streams to it. */
import type { ClientRequest, IncomingMessage } from 'node:http'
import { hexId } from '../../base/bytes.ts'
import type { Clock } from '../../platform/io/clock.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { BackOff } from './back-off.ts'
import { clusterMismatch, memberMismatch, processMismatch, removedMember } from './handshake.ts'
import { type Candidate, LearnedAddress, type Source } from './learned-address.ts'
import { type DialFailure, OutgoingStream, type StreamKind, streamKinds } from './outgoing-stream.ts'
import type { PeerLimits } from './peer-limits.ts'
import type { PeerStats } from './peer-stats.ts'
import { type LargeFrame, SendQueue } from './send-queue.ts'

export interface PeerOptions {
  readonly id: bigint
  readonly clock: Clock
  readonly entropy: Entropy
  readonly log: Logger
  readonly limits: PeerLimits
  readonly stats: PeerStats
  /** `learned` replaces the DNS lookup. */
  readonly dial: (url: string, kind: StreamKind, learned: Candidate | undefined) => ClientRequest
  readonly hasIncomingStream: () => boolean
  /** Called with each response from a URL. See the `recordChallenge` option of an outgoing stream. */
  readonly recordChallenge: (response: IncomingMessage, url: string) => boolean
  readonly checkUpgrade: (response: IncomingMessage) => string | undefined
  /**
   * Called when log messages were dropped or may have been lost. Losses are coalesced into one call, made in a
   * microtask.
   */
  readonly onUnreachable: () => void
  /** Called once when a previously connected peer refuses connections on all its addresses. */
  readonly onGone: () => void
  readonly onRoundTrip: (seconds: number) => void
  /** Called when the peer responds that this member has been removed. */
  readonly onRemoved: () => void
}

/** A full queue may drop thousands of messages per second. */
const dropWarningIntervalMs = 5_000
/** Members never start at the same moment, so a peer that is absent for this long is no reason for a warning. */
const startGraceMs = 10_000
/** A peer that is still starting has no DNS record, does not listen, or has only reserved its port. */
const absenceCodes: ReadonlySet<string | undefined> = new Set(['ENOTFOUND', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE'])

export class Peer {
  readonly #options: PeerOptions
  readonly #streams: Readonly<Record<StreamKind, OutgoingStream>>
  readonly #queues: Readonly<Record<StreamKind, SendQueue>>
  #urls: readonly string[]
  #movedUrls: readonly string[] = []
  /** The index of the URL that each stream uses. A failure advances it. */
  readonly #urlIndex: Record<StreamKind, number> = { control: 0, log: 0 }
  readonly #learned: LearnedAddress
  /** The learned address that each stream uses or will try next. Undefined if the stream uses DNS. */
  readonly #candidate: Record<StreamKind, Candidate | undefined> = { control: undefined, log: undefined }
  #activeSinceMs: number | undefined
  #lastFailure = ''
  /** The first connection ends this period too. */
  #graceUntilMs: number
  #nextDropWarningMs = 0
  #lossReportScheduled = false
  #closed = false
  /** Number of consecutive refused connections since the control stream broke. Undefined until it breaks. */
  #refusedConnections: number | undefined

  constructor(options: PeerOptions, urls: readonly string[]) {
    this.#options = options
    this.#urls = urls
    const { limits, clock, hasIncomingStream } = options
    this.#graceUntilMs = clock.monotonicMs() + startGraceMs
    this.#learned = new LearnedAddress(() => clock.monotonicMs(), hasIncomingStream)
    const control = new SendQueue({ messagesMax: limits.controlQueueMessages, bytesMax: limits.controlQueueBytes })
    const log = new SendQueue({ messagesMax: limits.logQueueMessages, bytesMax: limits.logQueueBytes })
    this.#queues = { control, log }
    this.#streams = { control: this.#createStream('control', control), log: this.#createStream('log', log) }
  }

  get urls(): readonly string[] {
    return this.#movedUrls.length === 0 ? this.#urls : [...this.#urls, ...this.#movedUrls]
  }

  /** The URL that this stream uses or will try next, or '' if none is known. */
  urlFor(kind: StreamKind): string {
    const { urls } = this
    return urls[this.#urlIndex[kind] % urls.length] ?? ''
  }

  /** All URLs, starting with the one that this stream uses or will try next. */
  urlsFrom(kind: StreamKind): readonly string[] {
    const { urls } = this
    const first = this.#urlIndex[kind] % urls.length
    return [...urls.slice(first), ...urls.slice(0, first)]
  }

  /** The learned address at which the log stream is open, if that stream uses `url`. */
  verifiedCandidate(url: string): Candidate | undefined {
    return this.#streams.log.isOpen && this.urlFor('log') === url ? this.#candidate.log : undefined
  }

  /** See `LearnedAddress.source`. */
  get source(): Source | undefined {
    return this.#learned.source
  }

  /** Call when a stream from this peer has been admitted. */
  onStreamFrom(source: Source): void {
    if (!this.#learned.onStreamFrom(source, this.#activeSinceMs !== undefined)) return
    for (const kind of streamKinds) {
      const stream = this.#streams[kind]
      const candidate = this.#learned.candidateFor(this.urlFor(kind))
      if (candidate === undefined || (stream.isOpen && this.#candidate[kind] === undefined)) continue
      // A stream that is open at an earlier source may lead to a clone of the peer, so DNS decides between the two.
      this.#candidate[kind] = stream.isOpen ? undefined : candidate
      stream.reconnect('the peer has connected from a new address')
    }
  }

  /** Call when another member reports where this peer's streams come from. */
  onSourceReported(source: Candidate): void {
    if (this.#activeSinceMs === undefined) this.#learned.onReported(source)
  }

  get activeSinceMs(): number | undefined {
    return this.#activeSinceMs
  }

  get queuedMessages(): number {
    return this.#queues.control.count + this.#queues.log.count
  }

  queuedBytes(kind: StreamKind): number {
    return this.#queues[kind].bytes
  }

  send(frame: Buffer | LargeFrame, kind: StreamKind): boolean {
    if (this.#streams[kind].send(frame)) return true
    this.#logDrop(kind)
    return false
  }

  flush(): void {
    for (const kind of streamKinds) this.#streams[kind].flush()
  }

  #logDrop(kind: StreamKind): void {
    const { clock, log } = this.#options
    const nowMs = clock.monotonicMs()
    if (this.#closed || nowMs < this.#nextDropWarningMs) return
    this.#nextDropWarningMs = nowMs + dropWarningIntervalMs
    log.warn('dropped internal Raft message since sending buffer is full', {
      ...this.#logFields(),
      'stream-writer-type': kind,
      'remote-peer-active': this.#activeSinceMs !== undefined,
    })
  }

  setUrls(urls: readonly string[]): void {
    if (urls.join() === this.#urls.join()) return
    this.#urls = urls
    this.#movedUrls = []
    for (const kind of streamKinds) this.#candidate[kind] = undefined
    this.reconnect('the addresses of the peer have changed')
  }

  /**
   * Sets the new URLs that the peer has announced in a handshake. They are tried after the peer's URLs in the member
   * list, and are dropped when the listed URLs change.
   */
  setMovedUrls(urls: readonly string[]): void {
    this.#movedUrls = urls
  }

  /** Like `setMovedUrls`, but URLs that the peer has announced take precedence. */
  suggestUrls(urls: readonly string[]): void {
    if (this.#movedUrls.length === 0) this.#movedUrls = urls
  }

  reconnect(reason: string): void {
    for (const kind of streamKinds) this.#streams[kind].reconnect(reason)
  }

  connectNow(): void {
    for (const kind of streamKinds) this.#streams[kind].skipBackoff()
  }

  onProbe(nowMs: number, wasPaused: boolean): void {
    this.#learned.expire(this.#activeSinceMs !== undefined)
    for (const kind of streamKinds) this.#streams[kind].onProbe(nowMs, wasPaused)
  }

  close(): void {
    this.#closed = true
    for (const kind of streamKinds) this.#streams[kind].close()
    this.#activeSinceMs = undefined
    this.#options.stats.active = false
  }

  #createStream(kind: StreamKind, queue: SendQueue): OutgoingStream {
    const { clock, entropy, limits, stats, dial, recordChallenge, checkUpgrade, onRoundTrip } = this.#options
    return new OutgoingStream({
      clock,
      limits,
      queue,
      stats,
      backOff: new BackOff({ entropy, minMs: limits.backOffMinMs, maxMs: limits.backOffMaxMs }),
      dial: () => {
        // The candidate may have been dropped or replaced since this stream chose it.
        this.#candidate[kind] &&= this.#learned.candidateFor(this.urlFor(kind))
        return dial(this.urlFor(kind), kind, this.#candidate[kind])
      },
      recordChallenge: (response) => recordChallenge(response, this.urlFor(kind)),
      checkUpgrade,
      onOpen: () => this.#onOpen(kind),
      onClosed: (reason) => this.#onClosed(kind, reason),
      onFailed: (failure) => this.#onFailed(kind, failure),
      onLost: () => {
        if (kind === 'log') this.#reportLoss()
      },
      // Only the control stream reports round trips, because a ping on the log stream waits behind entries.
      onRoundTrip: kind === 'control' ? onRoundTrip : () => undefined,
    })
  }

  #onOpen(kind: StreamKind): void {
    const { log, stats, clock } = this.#options
    this.#lastFailure = ''
    if (kind === 'control') this.#refusedConnections = undefined
    log.debug('established TCP streaming connection with remote peer', {
      ...this.#logFields(),
      'stream-writer-type': kind,
      'learned-address': this.#candidate[kind]?.address,
    })
    if (this.#activeSinceMs !== undefined || !streamKinds.every((each) => this.#streams[each].isOpen)) return
    this.#activeSinceMs = clock.monotonicMs()
    this.#graceUntilMs = Number.NEGATIVE_INFINITY
    stats.active = true
    if (streamKinds.every((each) => this.#candidate[each] === undefined)) this.#learned.onReachedThroughDns()
    log.info('peer became active', { ...this.#logFields(), 'learned-address': this.#candidate.control?.address })
  }

  #onClosed(kind: StreamKind, reason: string): void {
    const { log, stats } = this.#options
    if (kind === 'control') this.#refusedConnections = 0
    const fields = { ...this.#logFields(), 'stream-writer-type': kind, error: reason }
    log.warn('lost TCP streaming connection with remote peer', fields)
    if (this.#activeSinceMs === undefined) return
    this.#activeSinceMs = undefined
    stats.active = false
    stats.disconnects++
    log.info('peer became inactive (message send to peer failed)', { ...this.#logFields(), error: reason })
  }

  /** Logs a repeated failure only once, not on every attempt. */
  #onFailed(kind: StreamKind, { reason, status, code }: DialFailure): void {
    const { log, clock, onRemoved } = this.#options
    // The host is up, but no process listens on the address.
    const connectionRefused = code === 'ECONNREFUSED'
    // A process that has not joined yet rejects the ID that it is about to get.
    // The first streams to a peer get a 401, because they are dialed before the peer's challenge is known.
    const mayBeStarting = absenceCodes.has(code) || reason.endsWith(memberMismatch.text) || status === 401
    const learned = this.#candidate[kind]
    this.#candidate[kind] = learned === undefined ? this.#learned.candidateFor(this.urlFor(kind)) : undefined
    if (this.#candidate[kind] === undefined) this.#urlIndex[kind]++
    // Another process may hold a learned address by now.
    if (kind === 'control' && learned === undefined) this.#countRefusedConnection(connectionRefused)
    if (learned !== undefined) {
      const { address } = learned
      log.debug('failed to connect to a learned address', { ...this.#logFields(), address, error: reason })
      if (connectionRefused || status === processMismatch.status) this.#learned.onAbsent(learned)
    } else if (mayBeStarting && clock.monotonicMs() < this.#graceUntilMs) {
      log.debug('failed to connect to remote peer', { ...this.#logFields(), error: reason })
    } else if (reason !== this.#lastFailure) {
      this.#lastFailure = reason
      log.warn('failed to connect to remote peer', {
        ...this.#logFields(),
        'stream-writer-type': kind,
        'remote-peer-urls': this.#urls,
        error: reason,
      })
      // Programs that run etcd as a child process look for this message and level.
      if (status === clusterMismatch.status && reason.endsWith(clusterMismatch.text))
        log.error('request sent was ignored due to cluster ID mismatch', this.#logFields())
    }
    if (status === removedMember.status) onRemoved()
  }

  #countRefusedConnection(connectionRefused: boolean): void {
    if (this.#refusedConnections === undefined) return
    this.#refusedConnections = connectionRefused ? this.#refusedConnections + 1 : 0
    if (this.#refusedConnections < this.urls.length) return
    this.#refusedConnections = undefined
    this.#options.onGone()
  }

  #reportLoss(): void {
    if (this.#lossReportScheduled) return
    this.#lossReportScheduled = true
    queueMicrotask(() => {
      this.#lossReportScheduled = false
      if (!this.#closed) this.#options.onUnreachable()
    })
  }

  #logFields(): { readonly [name: string]: string } {
    return { 'remote-peer-id': hexId(this.#options.id) }
  }
}
