/**
 * Stands between a socket and Node's HTTP/1 parser, and passes on one request at a time.
 *
 * Node parses every pipelined request that arrives, and resumes a paused socket by itself, so a few megabytes of small
 * requests could exhaust memory. As in Go's server, the next request here stays unparsed until the previous response
 * has been sent, and TCP then blocks the client. To find the end of a request, this class tracks its content length or
 * chunked encoding.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { assertQueue } from '../../base/bookkeeping.ts'
import { maxHttpHeaderBytes } from '../../platform/io/http-server-options.ts'
import { setUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import { normalizeHead, parseRequestLine, type RequestLine } from './http1-normalize.ts'

/** The socket is read this far ahead of the parser, so that a disconnect is noticed while a response is pending. */
const readAheadBytes = 16 * 1024
/**
 * A half-close looks like a disconnect and cancels the request. Probes such as `printf … | nc` half-close right after
 * sending their request, so a GET or HEAD gets this long to finish first.
 */
const halfCloseGraceMs = 2_000
const lineFeed = 0x0a
const crlfBytes = 2

/** What the next bytes are. `tunnel` follows a protocol upgrade, and `discard` follows an error. */
type State = 'head' | 'body' | 'chunkSize' | 'chunk' | 'trailer' | 'tunnel' | 'discard'

export class Http1Connection extends Duplex {
  readonly #socket: Socket
  readonly #headTimeoutMs: number
  readonly #unread: Buffer[] = []
  #unreadBytes = 0
  #state: State = 'head'
  /** The bytes left of the current body or chunk. */
  #remainingBytes = 0
  #partialLine = ''
  /** The bytes read so far of the current head, chunk size line or trailer. */
  #lineBytes = 0
  #requestLine: RequestLine | undefined
  #headerLines: string[] = []
  /** The method of the request whose response is not sent yet. */
  #pendingMethod: string | undefined
  #parserIsFull = false
  #forwarding = false
  #input: 'open' | 'halfClosed' | 'finished' = 'open'
  #headTimer: NodeJS.Timeout | undefined
  #halfCloseTimer: NodeJS.Timeout | undefined

  /** @param headTimeoutMs how long the head of a request may take from its first byte */
  constructor(socket: Socket, headTimeoutMs: number) {
    super({ decodeStrings: false })
    this.#socket = socket
    this.#headTimeoutMs = headTimeoutMs
    setUnderlyingConnection(this, socket)
    socket.on('data', (chunk: Buffer) => {
      this.#unread.push(chunk)
      this.#unreadBytes += chunk.length
      this.#forward()
    })
    socket.once('end', () => {
      this.#input = 'halfClosed'
      this.#forward()
    })
    socket.once('close', () => this.destroy())
  }

  /** Must be called after each response. The next request starts in a later event loop iteration. */
  onResponseSent(): void {
    const next = (): void => {
      this.#pendingMethod = undefined
      this.#forward()
    }
    if (this.#unreadBytes > 0 || this.#input === 'halfClosed') setImmediate(next)
    else next()
  }

  /** Passes on all further bytes unchanged, after a protocol upgrade. */
  startTunnel(): void {
    this.#state = 'tunnel'
    this.#pendingMethod = undefined
    this.#forward()
  }

  /** Responds to a malformed or timed-out request and closes the connection. `status` includes the reason phrase. */
  reject(status: string): void {
    this.#state = 'discard'
    if (!this.writable) {
      this.destroy()
      return
    }
    this.end(`HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${status}`)
    // Closing while the client is still sending could discard the response, so give the client time to close first.
    clearTimeout(this.#headTimer)
    this.#headTimer = setTimeout(() => this.destroy(), this.#headTimeoutMs)
    this.#forward()
  }

  /** Node's server calls this after the last response of a connection. */
  destroySoon(): void {
    this.end(() => this.destroy())
  }

  override _read(): void {
    this.#parserIsFull = false
    this.#forward()
  }

  override _writev(chunks: { chunk: Buffer | string; encoding: BufferEncoding }[], done: () => void): void {
    this.#socket.cork()
    // A write error closes the socket, which destroys this stream.
    for (const [i, { chunk, encoding }] of chunks.entries()) {
      this.#socket.write(chunk, encoding, i === chunks.length - 1 ? () => done() : undefined)
    }
    this.#socket.uncork()
  }

  override _final(done: () => void): void {
    this.#socket.end(() => done())
    if (this.#state === 'head') this.#state = 'discard'
    this.#forward()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#headTimer)
    clearTimeout(this.#halfCloseTimer)
    this.#socket.destroy()
    done(error)
  }

  get #awaitsResponse(): boolean {
    return this.#state === 'head' && this.#pendingMethod !== undefined
  }

  /** Forwards all bytes that the parser is allowed to read now. The parser's callbacks can call this again. */
  #forward(): void {
    if (this.#forwarding || this.destroyed || this.#input === 'finished') return
    this.#forwarding = true
    try {
      while (!this.destroyed && !this.#awaitsResponse && (!this.#parserIsFull || this.#state === 'discard')) {
        const [chunk] = this.#unread
        if (chunk === undefined) break
        this.#step(chunk)
      }
    } finally {
      this.#forwarding = false
    }
    if (this.destroyed) return
    if (this.#state === 'head' && this.#lineBytes > 0) {
      this.#headTimer ??= setTimeout(() => this.reject('408 Request Timeout'), this.#headTimeoutMs)
    }
    if (this.#input === 'halfClosed') this.#onHalfClosed()
    else if (this.#unreadBytes >= readAheadBytes) this.#socket.pause()
    else this.#socket.resume()
  }

  #onHalfClosed(): void {
    const finish = (): void => {
      clearTimeout(this.#halfCloseTimer)
      this.#input = 'finished'
      this.push(null)
    }
    if (this.#awaitsResponse && (this.#pendingMethod === 'GET' || this.#pendingMethod === 'HEAD')) {
      this.#halfCloseTimer ??= setTimeout(finish, halfCloseGraceMs)
    } else if (this.#awaitsResponse || this.#unreadBytes === 0) finish()
  }

  /** Consumes at least one byte of the first unread chunk. */
  #step(chunk: Buffer): void {
    if (this.#state === 'discard') this.#take(chunk, chunk.length)
    else if (this.#state === 'tunnel') this.#send(this.#take(chunk, chunk.length))
    else if (this.#state === 'body' || this.#state === 'chunk') {
      const bytes = this.#take(chunk, Math.min(chunk.length, this.#remainingBytes))
      this.#remainingBytes -= bytes.length
      if (this.#remainingBytes === 0) this.#state = this.#state === 'body' ? 'head' : 'chunkSize'
      this.#send(bytes)
    } else this.#readLine(chunk)
  }

  #readLine(chunk: Buffer): void {
    const lineEnd = chunk.indexOf(lineFeed) + 1
    const bytes = this.#take(chunk, lineEnd || chunk.length)
    const isFirst = this.#state === 'head' && this.#requestLine === undefined && this.#partialLine === ''
    const text = bytes.toString('latin1')
    const line = this.#partialLine + text
    this.#partialLine = lineEnd === 0 ? line : ''
    this.#lineBytes += bytes.length
    // A client that speaks another protocol, such as TLS, would not understand a response, and may never send a line
    // feed.
    if (isFirst && !/^[A-Z\r\n]/.test(text)) this.destroy()
    else if (this.#lineBytes > maxHttpHeaderBytes) this.reject('431 Request Header Fields Too Large')
    else if (lineEnd === 0) return
    else if (this.#state === 'head') this.#onHeadLine(line.slice(0, line.endsWith('\r\n') ? -2 : -1))
    else this.#onChunkedLine(line)
  }

  #onHeadLine(line: string): void {
    if (this.#requestLine !== undefined) {
      if (line === '') this.#sendHead(this.#requestLine)
      else this.#headerLines.push(line)
    } else if (line === '') {
      // Some clients send a line ending after a body (RFC 9112, 2.2). The connection still counts as idle.
      this.#resetHead()
    } else {
      this.#requestLine = parseRequestLine(line)
      if (this.#requestLine === undefined) this.destroy()
    }
  }

  #sendHead(requestLine: RequestLine): void {
    const head = normalizeHead(requestLine, this.#headerLines)
    this.#resetHead()
    if (head === undefined) {
      this.reject('400 Bad Request')
      return
    }
    this.#pendingMethod = requestLine.method
    if (head.body === 'chunked') this.#state = 'chunkSize'
    else if (head.body > 0) {
      this.#state = 'body'
      this.#remainingBytes = head.body
    }
    this.#send(Buffer.from(head.text, 'latin1'))
  }

  #resetHead(): void {
    clearTimeout(this.#headTimer)
    this.#headTimer = undefined
    this.#requestLine = undefined
    this.#headerLines = []
    this.#lineBytes = 0
  }

  /**
   * Updates the state from a chunk size line or a trailer line. The line is passed on unchanged, and Node's parser
   * validates it.
   */
  #onChunkedLine(line: string): void {
    if (this.#state === 'chunkSize') {
      const size = Number.parseInt(line, 16)
      if (!Number.isSafeInteger(size) || size < 0) {
        this.reject('400 Bad Request')
        return
      }
      this.#state = size === 0 ? 'trailer' : 'chunk'
      this.#remainingBytes = size + crlfBytes
    } else if (line === '\r\n' || line === '\n') this.#state = 'head'
    if (this.#state !== 'trailer') this.#lineBytes = 0
    this.#send(Buffer.from(line, 'latin1'))
  }

  #take(chunk: Buffer, bytes: number): Buffer {
    if (bytes === chunk.length) this.#unread.shift()
    else this.#unread[0] = chunk.subarray(bytes)
    this.#unreadBytes -= bytes
    assertQueue('unread chunks', this.#unread.length, this.#unreadBytes)
    return chunk.subarray(0, bytes)
  }

  #send(bytes: Buffer): void {
    this.#parserIsFull = !this.push(bytes)
  }
}
