/**
 * The server side of one HTTP/2 connection (RFC 9113). It does no I/O itself: the owner feeds input to {@link
 * Connection.receive}, and output goes to a transport.
 *
 * Output is buffered during a burst, which is a run of synchronous work, and `flush` then writes it all at once.
 */

import { stallTimeoutsMs } from '../../api/calls/service.ts'
import { PingPolicy } from '../ping-policy.ts'
import { Backlog } from './backlog.ts'
import { createFloodLimiter, floodCostMicros } from './flood-limiter.ts'
import { FrameReader } from './frame-reader.ts'
import { ErrorCode, Flag, FrameType, readUint31, Setting, uint31Max } from './frames.ts'
import type { HeaderField } from './header-field.ts'
import { type BlockStart, HeaderReader } from './header-reader.ts'
import { HpackError } from './hpack-decoder.ts'
import { applySettings } from './peer-settings.ts'
import type { ConnectionLimits, ConnectionPorts } from './ports.ts'
import { RecentIds } from './recent-ids.ts'
import { areValidTrailers, type RequestHead } from './request-head.ts'
import { Sender } from './sender.ts'
import { StallMonitor } from './stall-monitor.ts'
import type { Stream } from './stream.ts'
import { StreamTable } from './stream-table.ts'
import { StreamWindows } from './stream-windows.ts'

/**
 * Caps the advertised limit on concurrent streams, whose default in etcd is 4,294,967,295. Clients queue any further
 * streams.
 */
const streamsMax = 50_000
const earlyFlushBytes = 128 * 1024
/**
 * While other clients are active, reading pauses until the connection's next turn after this much input. Node.js
 * would otherwise read up to 2 MiB from each connection before it does anything else.
 */
const inputPerIterationBytes = 128 * 1024
/** Handling a small request takes as long as receiving this many bytes. */
const requestInputBytes = 4 * 1024

const noBytes = Buffer.alloc(0)
const drainPing = Buffer.from('keeldran', 'latin1')
const keepalivePing = Buffer.from('keelalve', 'latin1')
const stallPing = Buffer.from('keelstal', 'latin1')

export class Connection {
  readonly limits: ConnectionLimits
  readonly sender: Sender
  readonly backlog: Backlog
  readonly windows: StreamWindows
  readonly #ports: ConnectionPorts
  readonly #streams = new StreamTable<Stream>()
  readonly #frames: FrameReader
  readonly #headers: HeaderReader
  readonly #floodLimiter = createFloodLimiter()
  readonly #stalls = new StallMonitor(() => this.sender.ping(stallPing, false))
  readonly #pings: PingPolicy
  /** Streams that we reset. Frames that the client had already sent on them are not errors. */
  readonly #recentlyReset = new RecentIds()
  /**
   * The highest stream ID that the client has opened. The client skipped the IDs from `#firstSkippedId` up to, but not
   * including, that ID.
   */
  #lastId = 0
  #firstSkippedId = 1
  #receiveWindow: number
  #uncreditedBytes = 0
  #sawSettings = false
  #goAwayState: 'no' | 'firstSent' | 'finalSent' = 'no'
  #closed = false
  #transportFull = false
  #dirty = false
  readonly #streamsMax: number
  #lastReadMs: number
  /**
   * When the transport last drained. A client on a slow link is slow to respond, but draining shows that it is alive.
   */
  #lastDrainedMs: number
  /** If positive, the flood limiter requires reading to pause for this long. Data already received stays unparsed. */
  #throttleMs = 0
  /** The input since reading last paused for other clients. */
  #inputBytes = 0
  #keepalivePingSentMs: number | undefined
  #keptInputs = 0

  constructor(limits: ConnectionLimits, ports: ConnectionPorts) {
    this.limits = limits
    this.#ports = ports
    this.sender = new Sender(
      {
        onStreamDone: (stream) => this.#onStreamDone(stream),
        onDirty: () => this.#onDirty(),
        onBacklogReduced: () => this.backlog.onBacklogReduced(),
      },
      ports.responseMemory,
    )
    this.windows = new StreamWindows(limits.streamWindowBytes, this.sender, this.#streams)
    this.backlog = new Backlog(limits, {
      waitingBytes: () => this.sender.waitingBytes,
      memory: ports.responseMemory,
      soon: ports.soon,
    })
    this.#frames = new FrameReader(this)
    this.#headers = new HeaderReader(limits.headerListBytesMax, ports.onHeaderFields)
    this.#pings = new PingPolicy(limits.pingMinTimeMs, 0)
    this.#receiveWindow = limits.connectionWindowBytes
    this.#lastReadMs = ports.nowMs()
    this.#lastDrainedMs = this.#lastReadMs
    this.#streamsMax = Math.min(limits.maxConcurrentStreams, streamsMax)
    const settings: [number, number][] = [
      [Setting.InitialWindowSize, limits.streamWindowBytes],
      [Setting.MaxHeaderListSize, limits.headerListBytesMax],
      [Setting.MaxConcurrentStreams, this.#streamsMax],
    ]
    this.sender.settings(settings)
    if (limits.connectionWindowBytes > 65_535) this.sender.windowUpdate(0, limits.connectionWindowBytes - 65_535)
  }

  /** True once nothing more is read or written. */
  get closed(): boolean {
    return this.#closed
  }

  /** True if the connection accepts another frame now. */
  get isReading(): boolean {
    return !this.#closed && this.#throttleMs === 0 && !this.#mustYield
  }

  get #mustYield(): boolean {
    return this.#inputBytes >= inputPerIterationBytes && this.#ports.isShared()
  }

  get streamCount(): number {
    return this.#streams.size
  }

  /** Called by a stream that keeps a view of the input that it is being given. */
  keepInput(): void {
    this.#keptInputs++
  }

  /** Counts the calls of `keepInput`. The owner of some input may free it if processing it left this count unchanged. */
  get keptInputs(): number {
    return this.#keptInputs
  }

  /**
   * Processes bytes from the client. `keptInputs` shows whether a view of the chunk outlives the call.
   * @returns the number of bytes consumed. Pass the remainder again after the pause requested from the transport.
   */
  receive(chunk: Buffer): number {
    if (this.#closed) return chunk.length
    this.#lastReadMs = this.#ports.nowMs()
    this.#keepalivePingSentMs = undefined
    const used = this.#frames.receive(chunk)
    if (this.#throttleMs > 0) this.#ports.transport.pauseReading(this.#throttleMs)
    else if (this.#mustYield) {
      this.#stalls.onPaused(this.#lastReadMs)
      this.#ports.transport.pauseReading(0)
    }
    if (this.#inputBytes >= inputPerIterationBytes) this.#inputBytes = 0
    this.#throttleMs = 0
    return this.#closed ? chunk.length : used
  }

  /** Writes all buffered output to the transport. */
  flush(): void {
    this.#dirty = false
    const { output } = this.sender
    while (output.length > 0) {
      if (!this.#ports.transport.write(output.take(), output.takeSpent())) {
        this.#transportFull = true
        this.#ports.responseMemory.setUnsent(this.sender.unsentBytes)
        return
      }
      if (!this.#transportFull) this.sender.onSent()
    }
  }

  /** Flushes before the end of the burst if a lot of output is buffered. */
  flushIfLarge(): void {
    if (this.sender.output.length >= earlyFlushBytes) this.flush()
  }

  /** Called when the connection's turn has come. The client was not silent while the server did not read. */
  onTurn(): void {
    this.#lastReadMs = this.#ports.nowMs()
    this.#stalls.onResumed(this.#lastReadMs)
  }

  /** Called when the transport can accept data again. */
  onTransportDrain(): void {
    this.#transportFull = false
    this.#ports.responseMemory.setUnsent(0)
    this.#lastDrainedMs = this.#ports.nowMs()
    this.#keepalivePingSentMs = undefined
    this.sender.onSent()
  }

  /** Called when the transport has closed. */
  onTransportClose(): void {
    this.#ports.responseMemory.setUnsent(0)
    if (this.#closed && this.#streams.size === 0) return
    this.#closed = true
    this.#resetAll()
  }

  /** Returns consumed bytes to the stream's receive window. */
  credit(stream: Stream, bytes: number): void {
    stream.uncreditedBytes += bytes
    if (stream.remoteClosed || stream.localClosed || stream.uncreditedBytes * 2 < this.limits.streamWindowBytes) return
    stream.receiveWindow += stream.uncreditedBytes
    this.sender.windowUpdate(stream.id, stream.uncreditedBytes)
    stream.uncreditedBytes = 0
  }

  /** Enlarges a stream's receive window. */
  grantWindow(stream: Stream, bytes: number): void {
    if (stream.remoteClosed || stream.localClosed || bytes <= 0) return
    stream.receiveWindow += bytes
    this.sender.windowUpdate(stream.id, bytes)
  }

  hasStream(matches: (stream: Stream) => boolean): boolean {
    return [...this.#streams.values()].some(matches)
  }

  get isEstablished(): boolean {
    return this.#sawSettings
  }

  /** Stops accepting new streams, and closes once the open ones finish. */
  drain(): void {
    if (this.#closed || this.#goAwayState !== 'no') return
    if (!this.#sawSettings) {
      this.fail(ErrorCode.NoError, '')
      return
    }
    // Graceful shutdown takes two GOAWAYs (RFC 9113 6.8), so streams opened before the client reads the first are still
    // served.
    this.#goAwayState = 'firstSent'
    this.sender.goAway(uint31Max, ErrorCode.NoError, '')
    this.sender.ping(drainPing, false)
  }

  /** Enforces timeouts and sends keepalive pings. Called periodically. */
  tick(nowMs: number): void {
    if (!this.#closed) this.#abortStalledTransfers(nowMs)
    if (this.#closed) return
    const { headersTimeoutMs, keepaliveTimeMs, keepaliveTimeoutMs } = this.limits
    const silentMs = this.#stalls.isPaused ? 0 : nowMs - Math.max(this.#lastReadMs, this.#lastDrainedMs)
    if (!this.#sawSettings && nowMs - this.#frames.sinceMs > headersTimeoutMs) {
      this.fail(ErrorCode.SettingsTimeout, 'no_settings')
    } else if (this.#areHeadersLate(nowMs)) {
      this.fail(ErrorCode.EnhanceYourCalm, 'slow_headers')
    } else if (this.#keepalivePingSentMs !== undefined) {
      if (nowMs - this.#keepalivePingSentMs > keepaliveTimeoutMs && keepaliveTimeoutMs > 0) {
        this.fail(ErrorCode.NoError, 'keepalive_timeout')
      }
    } else if (keepaliveTimeMs > 0 && silentMs >= keepaliveTimeMs) {
      this.#keepalivePingSentMs = nowMs
      this.sender.ping(keepalivePing, false)
    }
  }

  #abortStalledTransfers(nowMs: number): void {
    const { responseMemory, onStalled } = this.#ports
    const isSending = this.#transportFull || this.sender.readyCount > 0
    const stalledMs = this.#stalls.checkConnection(isSending ? this.sender.responseBytesSent : undefined, nowMs)
    // Only closing the connection frees the bytes that its socket holds.
    if (this.#transportFull && responseMemory.isShort && stalledMs >= stallTimeoutsMs.requests) {
      onStalled('requests')
      this.fail(ErrorCode.NoError, 'stalled')
      return
    }
    const stalled = this.#stalls.findStalled(this.#streams.values(), responseMemory.isShort, nowMs)
    if (stalled[0] !== undefined) onStalled(stalled[0][1])
    for (const [stream] of stalled) if (!this.#closed) this.#reset(stream, stream.abortCode)
  }

  /** True if a header block has been incomplete for too long, not counting time when reading was paused. */
  #areHeadersLate(nowMs: number): boolean {
    if (this.#headers.incompleteBlock === undefined || this.#transportFull) return false
    return nowMs - Math.max(this.#headers.sinceMs, this.#lastDrainedMs) > this.limits.headersTimeoutMs
  }

  /** Closes the connection: sends GOAWAY, flushes earlier output and resets all streams. */
  fail(code: ErrorCode, debug: string): void {
    if (this.#closed) return
    this.sender.goAway(this.#lastId, code, debug)
    this.#close()
  }

  /** Resets one stream after a stream error. */
  failStream(stream: Stream, code: ErrorCode): void {
    this.#reset(stream, code)
    this.#charge(floodCostMicros.droppedRequest)
  }

  #reset(stream: Stream, code: ErrorCode): void {
    this.sender.resetStream(stream.id, code)
    this.#recentlyReset.add(stream.id)
    this.#drop(stream)
  }

  nowMs(): number {
    return this.#ports.nowMs()
  }

  /** Called by the frame reader for each complete frame. The payload starts at `from`. */
  onFrame(type: number, flags: number, id: number, buffer: Buffer, from: number, length: number) {
    const incomplete = this.#headers.incompleteBlock
    if (incomplete !== undefined && (type !== FrameType.Continuation || id !== incomplete.id)) {
      this.fail(ErrorCode.ProtocolError, 'a header block was interrupted')
      return
    }
    if (!this.#sawSettings) {
      if (type !== FrameType.Settings || flags & Flag.Ack) {
        this.fail(ErrorCode.ProtocolError, 'the first frame was not SETTINGS')
        return
      }
      this.#sawSettings = true
    }
    switch (type) {
      case FrameType.Data:
        return this.#onData(flags, id, buffer, from, length)
      case FrameType.Headers:
        return this.#onHeaders(flags, id, buffer, from, length)
      case FrameType.WindowUpdate:
        return this.#onWindowUpdate(id, buffer, from, length)
      case FrameType.RstStream:
        return this.#onReset(id, length)
      case FrameType.Settings:
        return this.#onSettings(flags, id, buffer, from, length)
      case FrameType.Ping:
        return this.#onPing(flags, id, buffer, from, length)
      case FrameType.Continuation:
        return this.#onContinuation(flags, buffer, from, length)
      case FrameType.Priority:
        return this.#onPriority(id, buffer, from, length)
      case FrameType.GoAway:
        return this.#onGoAway(id, length)
      case FrameType.PushPromise:
        return this.fail(ErrorCode.ProtocolError, 'a client must not send PUSH_PROMISE')
      default:
        // Unknown types are ignored (RFC 9113 5.5).
        this.#charge(floodCostMicros.noOpFrame)
    }
  }

  #onData(flags: number, id: number, buffer: Buffer, start: number, length: number) {
    const padded = flags & Flag.Padded
    const padding = padded && length > 0 ? 1 + (buffer[start] as number) : 0
    if (id === 0 || padding > length || (padded && length === 0)) {
      return this.fail(ErrorCode.ProtocolError, 'DATA on stream 0 or with invalid padding')
    }
    this.#receiveWindow -= length
    if (this.#receiveWindow < 0) return this.fail(ErrorCode.FlowControlError, '')
    this.#uncreditedBytes += length
    this.#inputBytes += length
    if (this.#uncreditedBytes * 2 >= this.limits.connectionWindowBytes) {
      this.#receiveWindow += this.#uncreditedBytes
      this.sender.windowUpdate(0, this.#uncreditedBytes)
      this.#uncreditedBytes = 0
    }
    const stream = this.#streams.get(id)
    if (stream === undefined) return this.#onUnknownStream(id)
    if (stream.remoteClosed) return this.failStream(stream, ErrorCode.StreamClosed)
    stream.receiveWindow -= length
    stream.transferredBytes += length
    // The window may be negative after it was narrowed.
    if (stream.receiveWindow < 0 && length > 0) return this.failStream(stream, ErrorCode.FlowControlError)
    const from = padding > 0 ? start + 1 : start
    const to = start + length - (padding > 0 ? padding - 1 : 0)
    if (padding > 0) this.credit(stream, padding)
    if ((flags & Flag.EndStream) !== 0) this.#onBodyEnd(stream, buffer, from, to)
    else if (from === to) this.#charge(floodCostMicros.noOpFrame)
    else {
      stream.remainingContentBytes -= to - from
      if (stream.head.contentLength >= 0 && stream.remainingContentBytes < 0)
        this.failStream(stream, ErrorCode.ProtocolError)
      else stream.onData(buffer, from, to, false)
    }
  }

  #onBodyEnd(stream: Stream, buffer: Buffer, from: number, to: number) {
    // A body whose length differs from content-length is malformed (RFC 9113 8.1.1).
    if (stream.head.contentLength >= 0 && stream.remainingContentBytes !== to - from) {
      return this.failStream(stream, ErrorCode.ProtocolError)
    }
    stream.remoteClosed = true
    stream.onData(buffer, from, to, true)
  }

  /** Handles DATA on a stream that is not open. */
  #onUnknownStream(id: number) {
    if (this.#isIdle(id)) return this.fail(ErrorCode.ProtocolError, 'DATA on an idle stream')
    if (this.#goAwayState !== 'finalSent' && !this.#recentlyReset.has(id))
      this.sender.resetStream(id, ErrorCode.StreamClosed)
    this.#charge(floodCostMicros.noOpFrame)
  }

  /**
   * True if the stream was never opened. A stream opened after the final GOAWAY does not count as idle, so its frames
   * are ignored instead of causing an error.
   */
  #isIdle(id: number): boolean {
    return id % 2 === 0 || (id > this.#lastId && this.#goAwayState !== 'finalSent')
  }

  #onHeaders(flags: number, id: number, buffer: Buffer, start: number, length: number) {
    if (id % 2 === 0) return this.fail(ErrorCode.ProtocolError, 'client stream IDs must be odd')
    let from = start
    let to = start + length
    let dependsOnItself = false
    if (flags & Flag.Padded && from < to) to -= buffer[from++] as number
    if (flags & Flag.Priority) {
      dependsOnItself = to - from >= 5 && readUint31(buffer, from) === id
      from += 5
    }
    if (from > to) return this.fail(ErrorCode.ProtocolError, 'HEADERS with invalid padding')
    const blockStart = { id, endStream: (flags & Flag.EndStream) !== 0, dependsOnItself }
    if ((flags & Flag.EndHeaders) !== 0) this.#onBlock(blockStart, buffer, from, to)
    else if (!this.#headers.begin(blockStart, buffer, from, to, this.#lastReadMs)) this.#onOversizedBlock()
  }

  #onContinuation(flags: number, buffer: Buffer, from: number, length: number) {
    if (this.#headers.incompleteBlock === undefined) {
      return this.fail(ErrorCode.ProtocolError, 'CONTINUATION without HEADERS')
    }
    if (!this.#headers.append(buffer, from, from + length)) return this.#onOversizedBlock()
    if ((flags & Flag.EndHeaders) === 0) return
    const { start, block } = this.#headers.finish()
    this.#onBlock(start, block, 0, block.length)
  }

  /**
   * Closes the connection after an oversized header block. Such a block costs more to decode than to send, and skipping
   * it would desynchronize HPACK.
   */
  #onOversizedBlock(): void {
    this.fail(ErrorCode.EnhanceYourCalm, 'header_block_too_long')
  }

  #onBlock(start: BlockStart, buffer: Buffer, from: number, to: number): void {
    try {
      if (start.id > this.#lastId) this.#onRequest(start, this.#headers.readHead(buffer, from, to))
      else this.#onTrailers(start, this.#headers.readFields(buffer, from, to))
    } catch (error) {
      if (!(error instanceof HpackError)) throw error
      this.fail(ErrorCode.CompressionError, error.message)
    }
  }

  #onRequest({ id, endStream, dependsOnItself }: BlockStart, head: RequestHead | undefined): void {
    if (this.#goAwayState === 'finalSent') return
    this.#firstSkippedId = this.#lastId + 2
    this.#lastId = id
    this.#inputBytes += requestInputBytes
    const errorCode = head === undefined ? ErrorCode.EnhanceYourCalm : this.#checkNewStream(head, dependsOnItself)
    if (head === undefined || errorCode !== undefined) {
      this.sender.resetStream(id, errorCode ?? ErrorCode.ProtocolError)
      this.#recentlyReset.add(id)
      this.#charge(floodCostMicros.droppedRequest)
      return
    }
    const stream = this.#ports.openStream(this, id, head)
    this.#streams.add(stream)
    this.#pings.onCallOpened()
    if (endStream && head.contentLength > 0) {
      this.failStream(stream, ErrorCode.ProtocolError)
      return
    }
    stream.remoteClosed = endStream
    if (this.windows.missingBytes > 0) stream.onWindowNarrowed()
    stream.onOpen()
    if (endStream && !stream.localClosed) stream.onData(noBytes, 0, 0, true)
  }

  #checkNewStream(head: RequestHead, dependsOnItself: boolean): ErrorCode | undefined {
    if (dependsOnItself || !head.wellFormed) return ErrorCode.ProtocolError
    return this.#streams.size >= this.#streamsMax ? ErrorCode.RefusedStream : undefined
  }

  #onTrailers({ id, endStream, dependsOnItself }: BlockStart, fields: readonly HeaderField[] | undefined) {
    const stream = this.#streams.get(id)
    if (stream === undefined) {
      if (this.#recentlyReset.has(id)) this.#charge(floodCostMicros.noOpFrame)
      else if (id >= this.#firstSkippedId && id < this.#lastId) {
        this.fail(ErrorCode.ProtocolError, 'stream ID is lower than an earlier one')
      } else this.fail(ErrorCode.StreamClosed, 'HEADERS on a closed stream')
      return
    }
    if (stream.remoteClosed) return this.failStream(stream, ErrorCode.StreamClosed)
    if (fields === undefined) return this.failStream(stream, ErrorCode.EnhanceYourCalm)
    if (!endStream || dependsOnItself || !areValidTrailers(fields))
      return this.failStream(stream, ErrorCode.ProtocolError)
    this.#onBodyEnd(stream, noBytes, 0, 0)
  }

  #onWindowUpdate(id: number, buffer: Buffer, from: number, length: number) {
    if (length !== 4) return this.fail(ErrorCode.FrameSizeError, 'WINDOW_UPDATE')
    const bytes = readUint31(buffer, from)
    this.#charge(floodCostMicros.noOpFrame)
    if (id === 0) {
      this.#charge(floodCostMicros.windowUpdatePerStream * this.sender.readyCount)
      if (bytes === 0) this.fail(ErrorCode.ProtocolError, 'WINDOW_UPDATE with a zero increment')
      else if (!this.sender.increaseWindow(bytes)) this.fail(ErrorCode.FlowControlError, 'flow control window overflow')
      return
    }
    const stream = this.#streams.get(id)
    if (stream === undefined) {
      if (this.#isIdle(id)) this.fail(ErrorCode.ProtocolError, 'WINDOW_UPDATE on an idle stream')
      return
    }
    if (bytes === 0) this.failStream(stream, ErrorCode.ProtocolError)
    else if (!this.sender.adjustStreamWindow(stream, bytes)) this.failStream(stream, ErrorCode.FlowControlError)
  }

  #onReset(id: number, length: number) {
    if (length !== 4) return this.fail(ErrorCode.FrameSizeError, 'RST_STREAM')
    if (this.#isIdle(id)) return this.fail(ErrorCode.ProtocolError, 'RST_STREAM on an idle stream')
    const stream = this.#streams.get(id)
    if (stream === undefined) {
      this.#charge(floodCostMicros.noOpFrame)
      return
    }
    this.#drop(stream)
    this.#charge(floodCostMicros.droppedRequest)
  }

  #onSettings(flags: number, id: number, buffer: Buffer, from: number, length: number) {
    if (id !== 0) return this.fail(ErrorCode.ProtocolError, 'SETTINGS with a stream ID')
    if (flags & Flag.Ack) {
      if (length !== 0) this.fail(ErrorCode.FrameSizeError, 'SETTINGS')
      else this.windows.onSettingsAcknowledged()
      return
    }
    if (length % 6 !== 0) return this.fail(ErrorCode.FrameSizeError, 'SETTINGS')
    const errorCode = applySettings(buffer, from, length, this.sender, this.#streams.values())
    if (errorCode !== undefined) return this.fail(errorCode, 'SETTINGS')
    this.#charge(floodCostMicros.noOpFrame + floodCostMicros.settingsPerStream * this.#streams.size)
  }

  #onPing(flags: number, id: number, buffer: Buffer, from: number, length: number) {
    if (id !== 0) return this.fail(ErrorCode.ProtocolError, 'PING with a stream ID')
    if (length !== 8) return this.fail(ErrorCode.FrameSizeError, 'PING')
    const payload = buffer.subarray(from, from + 8)
    if (flags & Flag.Ack) {
      if (this.#goAwayState === 'firstSent' && payload.equals(drainPing)) this.#sendFinalGoAway()
      else if (payload.equals(stallPing)) this.#stalls.onProbeAcknowledged()
      return
    }
    this.#pings.openCalls = this.#streams.size
    if (this.#pings.onPing(this.#lastReadMs, this.sender.responseBytesSent)) {
      return this.fail(ErrorCode.EnhanceYourCalm, 'too_many_pings')
    }
    this.sender.ping(payload, true)
  }

  #onPriority(id: number, buffer: Buffer, from: number, length: number) {
    if (id === 0) return this.fail(ErrorCode.ProtocolError, 'PRIORITY on stream 0')
    const stream = this.#streams.get(id)
    const errorCode =
      length !== 5 ? ErrorCode.FrameSizeError : readUint31(buffer, from) === id ? ErrorCode.ProtocolError : undefined
    if (errorCode === undefined) this.#charge(floodCostMicros.noOpFrame)
    else if (stream !== undefined) this.failStream(stream, errorCode)
    else this.fail(errorCode, 'PRIORITY')
  }

  #onGoAway(id: number, length: number): void {
    // The client opens no more streams, and closes once it has its responses.
    if (id !== 0) this.fail(ErrorCode.ProtocolError, 'GOAWAY with a stream ID')
    else if (length < 8) this.fail(ErrorCode.FrameSizeError, 'GOAWAY')
    else this.#charge(floodCostMicros.noOpFrame)
  }

  /** Sends the final GOAWAY. The client has received the first GOAWAY, so it opens no more streams. */
  #sendFinalGoAway(): void {
    this.#goAwayState = 'finalSent'
    this.sender.goAway(this.#lastId, ErrorCode.NoError, '')
    if (this.#streams.size === 0) this.#close()
  }

  /** Called when our last frame on a stream is written. */
  #onStreamDone(stream: Stream): void {
    if (!stream.remoteClosed) {
      // The response does not depend on the rest of the request (RFC 9113 8.1).
      this.sender.resetStream(stream.id, ErrorCode.NoError)
      this.#recentlyReset.add(stream.id)
    }
    this.#streams.delete(stream.id)
    if (this.#goAwayState === 'finalSent' && this.#streams.size === 0) this.#close()
  }

  /** Removes a stream that was reset. */
  #drop(stream: Stream): void {
    this.sender.dropQueued(stream)
    stream.localClosed = true
    stream.remoteClosed = true
    this.#streams.delete(stream.id)
    stream.onReset()
    if (this.#goAwayState === 'finalSent' && this.#streams.size === 0) this.#close()
  }

  #charge(micros: number): void {
    this.#throttleMs = this.#floodLimiter.spend(micros, this.#lastReadMs)
  }

  #close(): void {
    if (this.#closed) return
    this.#closed = true
    this.flush()
    this.#resetAll()
    this.#ports.transport.end()
  }

  #resetAll(): void {
    this.backlog.clear()
    const streams = [...this.#streams.values()]
    this.#streams.clear()
    for (const stream of streams) {
      this.sender.dropQueued(stream)
      stream.localClosed = true
      stream.remoteClosed = true
      stream.onReset()
    }
  }

  #onDirty(): void {
    if (this.#dirty || this.#closed) return
    this.#dirty = true
    this.#ports.onDirty(this)
  }
}
