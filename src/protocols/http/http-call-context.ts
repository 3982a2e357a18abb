import type { IncomingMessage, ServerResponse } from 'node:http'
import { formatRemoteAddress, getUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import type { CallContext } from '../api/calls/service.ts'

/** HTTP headers that are metadata without the `Grpc-Metadata-` prefix too. */
export const plainHeaders: ReadonlySet<string> = new Set(['user-agent', 'traceparent', 'tracestate'])

/** Presents an HTTP request to the services as the context of a call. */
export class HttpCallContext implements CallContext {
  readonly deadlineMs = undefined
  /** As in the JSON gateway, a client certificate does not identify the user, because it may belong to a proxy. */
  readonly commonName = undefined
  readonly peer: string | undefined
  readonly connection: object
  span: CallContext['span'] = undefined
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  readonly #token: string | undefined

  constructor(request: IncomingMessage, response: ServerResponse, token: string | undefined) {
    this.#request = request
    this.#response = response
    this.#token = token
    this.connection = getUnderlyingConnection(request.socket)
    this.peer = formatRemoteAddress(this.connection)
  }

  get canceled(): boolean {
    return this.#response.closed
  }

  metadata(name: string): string | undefined {
    if (name === 'authorization') return this.#token
    const { headers } = this.#request
    const value = headers[`grpc-metadata-${name}`] ?? (plainHeaders.has(name) ? headers[name] : undefined)
    return typeof value === 'string' ? value : value?.[0]
  }

  metadataBytes(): undefined {
    return undefined
  }

  setResponseMetadata(): void {
    // Plain HTTP responses carry no metadata.
  }

  /** Called once if the client disconnects before the response is complete. */
  onCancel(listener: () => void): void {
    this.#response.once('close', () => {
      if (!this.#response.writableFinished) listener()
    })
  }
}
