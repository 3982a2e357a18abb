/**
 * One of the two streams that carry this member's messages to a peer.
 *
 *   waiting --backoff over--> connecting --101--> open --broken, silent--> waiting
 *                                 |--rejected, unreachable, timed out--> waiting
 *
 * While the stream is not open, messages wait in a bounded queue and are dropped once they are stale. So vote requests
 * sent at startup reach a member that starts half a second later, but a member that was down for an hour receives no
 * old heartbeats.
 */
import type { ClientRequest, IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { isFreeable } from '../../base/free-buffer.ts'
import type { Clock, Timer } from '../../platform/io/clock.ts'
import { errorCode } from '../../platform/io/files.ts'
import { writeChunks } from '../../platform/io/socket-buffers.ts'
import type { BackOff } from './back-off.ts'
import { encodeNumberFrame, FrameError, FrameKind, FrameReader, numberBytes, sealFrame, sealInSteps } from './frame.ts'
import type { PeerLimits } from './peer-limits.ts'
import type { PeerStats } from './peer-stats.ts'
import type { LargeFrame, SendQueue } from './send-queue.ts'

export const streamKinds = ['control', 'log'] as const
export type StreamKind = (typeof streamKinds)[number]

interface OpenState {
  readonly at: 'open'
  readonly socket: Duplex
  /** A large frame is being encoded, and nothing may be written ahead of it. */
  encodingLargeFrame: boolean
  /** The part of a large frame that has not been written to the socket yet. */
  unwritten: Buffer
  /** The whole of that frame. */
  largeFrame: Buffer
  lastReceivedMs: number
  writtenBytes: number
  /**
   * The stream offset at which the outstanding ping ends, or undefined if there is none. A receiver that has read a
   * corrupt length treats all later bytes, including the ping, as one long frame. Such a receiver is detected when it
   * reports progress beyond this offset without having sent a pong.
   */
  pingEnd: number | undefined
  /** How long that ping has been outstanding with no pending writes and no progress reported. */
  pingOverdueMs: number
}

type State =
  | { readonly at: 'waiting'; readonly timer: Timer }
  | { readonly at: 'connecting'; readonly request: ClientRequest; timer: Timer }
  | OpenState
  | { readonly at: 'closed' }

/** Describes a failed connection attempt. */
export interface DialFailure {
  readonly reason: string
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number
  /** The code of a system error, such as `ENOTFOUND`. */
  readonly code?: string | undefined
}

export interface OutgoingStreamOptions {
  readonly clock: Clock
  readonly limits: PeerLimits
  readonly backOff: BackOff
  readonly queue: SendQueue
  readonly stats: PeerStats
  /** Creates an unsent upgrade request to the peer's next URL. */
  readonly dial: () => ClientRequest
  /**
   * Called with each response. Returns true if the response is a rejection with a new authentication challenge (see
   * `authenticator.ts`), in which case the request is retried immediately.
   */
  readonly recordChallenge: (response: IncomingMessage) => boolean
  /** Validates the upgrade response. Returns a reason to disconnect, or undefined to accept it. */
  readonly checkUpgrade: (response: IncomingMessage) => string | undefined
  readonly onOpen: () => void
  /** Called when an open stream closes. */
  readonly onClosed: (reason: string) => void
  /** Called when a connection attempt fails. */
  readonly onFailed: (failure: DialFailure) => void
  /** Called when messages were dropped or may have been lost with the connection. */
  readonly onLost: () => void
  readonly onRoundTrip: (seconds: number) => void
}

/**
 * Frames sent together are concatenated into one buffer up to this size. Larger batches are passed to the socket frame
 * by frame.
 */
const joinBytesMax = 64 * 1024
const maxRejectionTextLength = 256
const emptyBuffer: Buffer = Buffer.alloc(0)

export class OutgoingStream {
  readonly #options: OutgoingStreamOptions
  #state: State
  #flushing = false

  constructor(options: OutgoingStreamOptions) {
    this.#options = options
    this.#state = { at: 'waiting', timer: options.clock.setTimer(0, () => this.#connect()) }
  }

  get isOpen(): boolean {
    return this.#state.at === 'open'
  }

  /**
   * Queues a message frame whose header has not been written yet. The queue is flushed in a microtask. Returns false if
   * the queue is full.
   */
  send(frame: Buffer | LargeFrame): boolean {
    const { queue, clock, stats } = this.#options
    if (this.#state.at === 'closed') return false
    if (!queue.offer(frame, clock.monotonicMs())) {
      stats.droppedMessages++
      stats.sendFailures++
      this.#options.onLost()
      return false
    }
    if (this.#state.at === 'open' && !this.#flushing) {
      this.#flushing = true
      queueMicrotask(this.#flush)
    }
    return true
  }

  /** Writes the queued frames now, instead of in their microtask. */
  flush(): void {
    if (this.#flushing) this.#flush()
  }

  /**
   * Skips the backoff, because the peer is known to be up. The backoff also starts over, because a member that starts
   * dials its peers shortly before it listens.
   */
  skipBackoff(): void {
    this.#options.backOff.reset()
    if (this.#state.at !== 'waiting') return
    this.#state.timer.cancel()
    this.#connect()
  }

  /**
   * Called every `probeMs`. `wasPaused` means that this process itself was paused, so silence does not count against
   * the peer.
   */
  onProbe(nowMs: number, wasPaused: boolean): void {
    const state = this.#state
    const { limits } = this.#options
    if (state.at !== 'open') {
      this.#dropStale(nowMs)
      return
    }
    if (wasPaused) state.lastReceivedMs = nowMs
    else if (state.pingEnd !== undefined && state.socket.writableLength === 0) state.pingOverdueMs += limits.probeMs
    if (nowMs - state.lastReceivedMs > limits.silenceMs) {
      this.#dropConnection(state, `no data received for ${limits.silenceMs} ms`)
    } else if (state.pingOverdueMs > 2 * limits.silenceMs) {
      this.#dropConnection(state, `no response to a ping for ${state.pingOverdueMs} ms`)
    } else if (state.pingEnd === undefined && state.unwritten.length === 0) {
      // Only one ping is outstanding at a time, so pings do not pile up on a stalled stream.
      ping(state, nowMs)
    }
  }

  /** Drops the connection or the attempt in progress, and reconnects, after the peer's addresses or the certificates have changed. */
  reconnect(reason: string): void {
    if (this.#state.at === 'open') this.#dropConnection(this.#state, reason)
    else if (this.#state.at === 'connecting') this.#connectAgain(this.#state)
    else this.skipBackoff()
  }

  close(): void {
    const state = this.#state
    this.#state = { at: 'closed' }
    if (state.at === 'open') state.socket.destroy()
    else if (state.at === 'connecting') {
      state.timer.cancel()
      state.request.destroy()
    } else if (state.at === 'waiting') state.timer.cancel()
  }

  #connect(): void {
    const { clock, limits, dial } = this.#options
    let request: ClientRequest
    try {
      request = dial()
    } catch (error) {
      // Retry later: a certificate that is unreadable now may be readable after its renewal.
      this.#scheduleRetry({ reason: describeError(error), status: 0 })
      return
    }
    // The DNS lookup has its own timeout. A lookup that times out keeps running, and the next attempt uses its result.
    const failAfterLimit = (what: string): Timer =>
      clock.setTimer(limits.connectMs, () => request.destroy(new Error(`${what} within ${limits.connectMs} ms`)))
    const needsLookup = request.host !== 'localhost' && isIP(request.host) === 0
    const timer = failAfterLimit(needsLookup ? `no DNS response for ${request.host}` : 'no response')
    const state: State = { at: 'connecting', request, timer }
    this.#state = state
    request.once('socket', (socket) =>
      socket.once('lookup', () => {
        if (this.#state !== state) return
        state.timer.cancel()
        state.timer = failAfterLimit('no response')
      }),
    )
    request.on('error', (error) => {
      const failure = { reason: describeError(error), status: 0, code: errorCode(error) }
      if (this.#state === state) this.#fail(state, failure)
    })
    request.on('response', (response) => this.#onRejected(state, response))
    request.on('upgrade', (response, socket, head) => {
      if (this.#state !== state) {
        socket.destroy()
        return
      }
      this.#options.recordChallenge(response)
      const reason = this.#options.checkUpgrade(response)
      if (reason === undefined) this.#onUpgraded(state, socket, head)
      else {
        socket.destroy()
        this.#fail(state, { reason, status: 0 })
      }
    })
    request.end()
  }

  #onRejected(state: State & { at: 'connecting' }, response: IncomingMessage): void {
    const retryNow = this.#options.recordChallenge(response)
    let text = ''
    response.setEncoding('utf8')
    response.on('data', (more: string) => {
      if (text.length < maxRejectionTextLength) text += more
    })
    response.on('error', () => response.destroy())
    response.on('close', () => {
      const status = response.statusCode ?? 0
      const reason = `${status} ${text.slice(0, maxRejectionTextLength).trim()}`
      if (this.#state !== state) return
      if (retryNow) this.#connectAgain(state)
      else this.#fail(state, { reason, status })
    })
  }

  #connectAgain(state: State & { at: 'connecting' }): void {
    state.timer.cancel()
    state.request.destroy()
    this.#connect()
  }

  #fail(state: State & { at: 'connecting' }, failure: DialFailure): void {
    state.timer.cancel()
    state.request.destroy()
    this.#scheduleRetry(failure)
  }

  #scheduleRetry(failure: DialFailure): void {
    const { clock, backOff, stats, onFailed } = this.#options
    this.#state = { at: 'waiting', timer: clock.setTimer(backOff.next(), () => this.#connect()) }
    stats.sendFailures++
    this.#dropStale(clock.monotonicMs())
    onFailed(failure)
  }

  #onUpgraded(state: State & { at: 'connecting' }, socket: Duplex, head: Buffer): void {
    const { clock, limits, onOpen } = this.#options
    state.timer.cancel()
    const open: OpenState = {
      at: 'open',
      socket,
      encodingLargeFrame: false,
      unwritten: emptyBuffer,
      largeFrame: emptyBuffer,
      lastReceivedMs: clock.monotonicMs(),
      writtenBytes: 0,
      pingEnd: undefined,
      pingOverdueMs: 0,
    }
    this.#state = open
    const reader = new FrameReader({
      frameBytesMax: limits.frameBytesMax,
      onFrame: (kind, buffer, start, end) => this.#onFrame(open, kind, buffer, start, end),
    })
    const onData = (chunk: Buffer): void => {
      if (this.#state !== open) return
      try {
        reader.feed(chunk)
      } catch (error) {
        if (!(error instanceof FrameError)) throw error
        this.#dropConnection(open, error.message)
      }
    }
    socket.on('error', (error) => this.#dropConnection(open, describeError(error)))
    socket.on('close', () => this.#dropConnection(open, 'closed by the peer'))
    socket.on('end', () => this.#dropConnection(open, 'closed by the peer'))
    socket.on('drain', () => {
      // The kernel accepted more data, so the peer's kernel has acknowledged some. That is a sign of life even if the
      // ping is still stuck behind a lot of data.
      open.lastReceivedMs = clock.monotonicMs()
      this.#flush()
    })
    socket.on('data', onData)
    if (head.length > 0) onData(head)
    ping(open, open.lastReceivedMs)
    this.#dropStale(open.lastReceivedMs)
    onOpen()
    this.#flush()
  }

  #onFrame(open: OpenState, kind: number, buffer: Buffer, start: number, end: number): void {
    const { clock, backOff, onRoundTrip } = this.#options
    const isKnown = kind === FrameKind.pong || kind === FrameKind.progress
    if (!isKnown || end - start !== numberBytes) throw new FrameError(`unexpected frame of kind ${kind} from the peer`)
    const value = buffer.readDoubleLE(start)
    open.lastReceivedMs = clock.monotonicMs()
    open.pingOverdueMs = 0
    if (kind === FrameKind.progress) {
      if (open.pingEnd !== undefined && value >= open.pingEnd) throw new FrameError('the peer has read past a ping')
      return
    }
    open.pingEnd = undefined
    // Reset the backoff on a pong instead of on connecting, so that a peer that accepts and immediately closes is not
    // redialed in a tight loop.
    backOff.reset()
    onRoundTrip(Math.max(0, open.lastReceivedMs - value) / 1000)
  }

  #dropConnection(open: OpenState, reason: string): void {
    if (this.#state !== open) return
    const { clock, backOff, queue, stats, onClosed, onLost } = this.#options
    this.#state = { at: 'waiting', timer: clock.setTimer(backOff.next(), () => this.#connect()) }
    queue.writingBytes = 0
    open.socket.destroy()
    stats.sendFailures++
    onClosed(reason)
    onLost()
  }

  readonly #flush = (): void => {
    this.#flushing = false
    const state = this.#state
    if (state.at !== 'open' || state.encodingLargeFrame) return
    const { queue, limits } = this.#options
    const { socket } = state
    while (state.unwritten.length + queue.count > 0 && socket.writableLength < limits.socketBytes) {
      const remaining = limits.socketBytes - socket.writableLength
      if (state.unwritten.length > 0) {
        this.#writeLargeFrame(state, remaining)
        continue
      }
      const frames: Buffer[] = []
      for (const frame of queue.take(remaining)) {
        if (!Buffer.isBuffer(frame)) {
          // A large frame is always taken alone, because it exceeds the socket budget.
          this.#encodeLargeFrame(state, frame)
          return
        }
        sealFrame(frame, FrameKind.message)
        frames.push(frame)
      }
      this.#write(state, frames, frames.filter(isFreeable))
    }
  }

  /** Writes a part at a time, so that each `drain` event shows that the peer is still reading. */
  #writeLargeFrame(open: OpenState, bytesMax: number): void {
    const { unwritten, largeFrame } = open
    if (unwritten.length > bytesMax) {
      open.unwritten = unwritten.subarray(bytesMax)
      this.#write(open, [unwritten.subarray(0, bytesMax)], [])
      return
    }
    open.unwritten = open.largeFrame = emptyBuffer
    this.#options.queue.writingBytes = 0
    this.#write(open, [unwritten], [largeFrame])
  }

  /** @param spent the frames that end in these chunks. Each peer has its own copy of a frame, which is never sent twice. */
  #write(open: OpenState, chunks: readonly Buffer[], spent: readonly Buffer[]): void {
    let bytes = 0
    for (const chunk of chunks) bytes += chunk.length
    this.#options.stats.sentBytes += bytes
    open.writtenBytes += bytes
    const joins = chunks.length > 1 && bytes <= joinBytesMax
    writeChunks(open.socket, joins ? [Buffer.concat(chunks, bytes)] : chunks, spent)
  }

  /** Encodes and checksums a large frame in steps, yielding to the event loop between them. */
  #encodeLargeFrame(state: OpenState, { length, encode }: LargeFrame): void {
    const { queue, limits } = this.#options
    const steps = sealInSteps(encode, FrameKind.message, limits.socketBytes)
    const next = (): void => {
      if (this.#state !== state) return
      const { done, value } = steps.next()
      if (done !== true) {
        setImmediate(next)
        return
      }
      state.encodingLargeFrame = false
      state.unwritten = state.largeFrame = value
      this.#flush()
    }
    state.encodingLargeFrame = true
    queue.writingBytes = length
    setImmediate(next)
  }

  #dropStale(nowMs: number): void {
    const { queue, limits, stats, onLost } = this.#options
    const count = queue.dropOlder(nowMs - limits.staleMs)
    if (count === 0) return
    stats.droppedMessages += count
    onLost()
  }
}

function ping(open: OpenState, nowMs: number): void {
  const frame = encodeNumberFrame(FrameKind.ping, nowMs)
  open.writtenBytes += frame.length
  open.pingEnd = open.writtenBytes
  open.socket.write(frame)
}

/** Falls back to the error code, because a failed connection to several addresses has no message. */
function describeError(error: unknown): string {
  return error instanceof Error ? error.message || ((error as NodeJS.ErrnoException).code ?? error.name) : String(error)
}
