/** The transport of a gateway call: an HTTP request and response, or a WebSocket. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { findBacklog, type ResponseBacklog } from '../../platform/io/response-backlog.ts'
import { getUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import type { Log } from '../api/calls/service.ts'
import type { JsonText } from './json-text.ts'
import { FragmentJoiner, TextQueue } from './text-queue.ts'

export interface GatewayTransport {
  /** True if messages arrive individually and the request ends only when the connection closes. */
  readonly hasMessageFraming: boolean
  /** The client's connection. */
  readonly connection: object
  /** Set if the connection carries other requests at the same time. */
  readonly backlog?: ResponseBacklog | undefined
  /** Returns a request header by its lower-case name. */
  header(name: string): string | undefined
  /** Starts delivering the request body. */
  read(onData: (chunk: Buffer) => void, onEnd: () => void): void
  /** Adds a response header if the response has not started. Does nothing on a WebSocket. */
  setHeader(name: string, value: string): void
  pause(): void
  resume(): void
  /** Sends a complete response of one object. */
  respond(status: number, json: JsonText): void
  /** Writes one line of a streamed response. Returns false under backpressure. */
  write(line: JsonText): boolean
  /** The listener is called each time the transport drains. */
  onDrain(listener: () => void): void
  /** Ends a streamed response. `status` applies only if no line has been sent. */
  end(status: number, line: string | undefined): void
  /** Closes the connection in the middle of a large response. */
  abort(error: Error): void
  /** The listener is called once, when the client disconnects or the response ends. */
  onDisconnect(listener: () => void): void
}

export const responseAbortedMessage = 'a large response was aborted'

export class HttpTransport implements GatewayTransport {
  readonly hasMessageFraming = false
  readonly connection: object
  readonly backlog: ResponseBacklog | undefined
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  readonly #texts: TextQueue
  /** Set if the response is a stream of lines. */
  #joiner: FragmentJoiner | undefined

  constructor(request: IncomingMessage, response: ServerResponse, log: Log) {
    this.connection = getUnderlyingConnection(request.socket)
    this.backlog = findBacklog(request.socket)
    this.#request = request
    this.#response = response
    this.#texts = new TextQueue({
      write: (fragment, last) => this.#send(fragment, last),
      abort: (error) => {
        log.warn(responseAbortedMessage, { error: String(error) })
        response.destroy()
      },
    })
    response.on('drain', () => this.#texts.onDrain())
    response.once('close', () => this.#texts.drop())
  }

  header(name: string): string | undefined {
    const value = this.#request.headers[name]
    return typeof value === 'string' ? value : value?.[0]
  }

  read(onData: (chunk: Buffer) => void, onEnd: () => void): void {
    this.#request.on('data', onData)
    this.#request.once('end', onEnd)
  }

  setHeader(name: string, value: string): void {
    if (!this.#response.headersSent) this.#response.setHeader(name, value)
  }

  pause(): void {
    this.#request.pause()
  }

  resume(): void {
    this.#request.resume()
  }

  respond(status: number, json: JsonText): void {
    setHead(this.#response, status)
    if (typeof json === 'string') {
      this.#response.setHeader('content-length', Buffer.byteLength(json))
      this.#response.end(json)
      return
    }
    this.#texts.write(json)
    this.#texts.finish(() => this.#response.end())
  }

  write(line: JsonText): boolean {
    this.#start(200)
    return this.#texts.write(line)
  }

  onDrain(listener: () => void): void {
    this.#texts.whenWritable(listener)
  }

  end(status: number, line: string | undefined): void {
    this.#start(status)
    if (line !== undefined) this.#texts.write(line)
    this.#texts.finish(() => this.#response.end())
  }

  abort(error: Error): void {
    this.#texts.abort(error)
  }

  onDisconnect(listener: () => void): void {
    this.#response.once('close', listener)
  }

  /** Sends each line as one HTTP chunk, as etcd does, because clients such as etcd3gw parse a stream chunk by chunk. */
  #send(fragment: string, last: boolean): boolean {
    if (this.#joiner === undefined) return this.#response.write(fragment)
    const line = this.#joiner.add(last ? `${fragment}\n` : fragment, last)
    return line === undefined || this.#response.write(line)
  }

  #start(status: number): void {
    if (this.#response.headersSent) return
    this.#joiner = new FragmentJoiner()
    setHead(this.#response, status)
    // Let the client know that the stream is open before the first event.
    this.#response.flushHeaders()
  }
}

function setHead(response: ServerResponse, status: number): void {
  response.statusCode = status
  response.setHeader('content-type', 'application/json')
  if (status === 200) response.setHeader('grpc-metadata-content-type', 'application/grpc')
}
