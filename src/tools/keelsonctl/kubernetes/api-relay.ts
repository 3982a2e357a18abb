/**
 * Lends the command's connection to `kubectl exec`. With the user's kubeconfig, each run would log in again, without a terminal,
 * and could find another cluster there.
 *
 * kubectl cannot dial a Unix socket, so the relay listens on loopback. It serves only paths below a random key, which kubectl
 * reads from a file in the private directory.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../../../base/error-message.ts'
import { ApiError } from '../../../kubernetes/api/api-error.ts'
import type { ApiServer } from '../../../kubernetes/api/api-server.ts'
import { createServer, STATUS_CODES } from '../../../platform/io/node-http.ts'

export class ApiRelay implements Disposable {
  /** Make kubectl use the relay. */
  readonly flags: readonly string[]
  readonly #server: ApiServer
  readonly #prefix = `/${randomBytes(16).toString('hex')}`
  readonly #listener = createServer((request, response) => {
    this.#serve(request, response).catch((error: unknown) => {
      const { code, body } = toStatus(error)
      if (response.headersSent) response.destroy()
      else response.writeHead(code, { 'content-type': 'application/json' }).end(body)
    })
  }).on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    // kubectl reports the failure of its own connection.
    socket.on('error', () => socket.destroy()).unshift(head)
    this.#upgrade(request, socket).catch((error: unknown) => {
      const { code, body } = toStatus(error)
      const headers = ['content-type', 'application/json', 'content-length', String(Buffer.byteLength(body))]
      socket.end(formatHead(code, headers) + body)
    })
  })

  private constructor(server: ApiServer, flags: readonly string[]) {
    this.#server = server
    this.flags = flags
  }

  /** @param directory only this user may enter it */
  static async start(server: ApiServer, directory: string): Promise<ApiRelay> {
    const kubeconfig = join(directory, 'kubeconfig')
    const relay = new ApiRelay(server, [`--kubeconfig=${kubeconfig}`, `--cache-dir=${join(directory, 'cache')}`])
    await once(relay.#listener.listen(0, '127.0.0.1'), 'listening')
    const { port } = relay.#listener.address() as AddressInfo
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'relay', cluster: { server: `http://127.0.0.1:${port}${relay.#prefix}` } }],
      contexts: [{ name: 'relay', context: { cluster: 'relay' } }],
      'current-context': 'relay',
    }
    await writeFile(kubeconfig, JSON.stringify(config), { mode: 0o600 })
    return relay
  }

  [Symbol.dispose](): void {
    this.#listener.close().closeAllConnections()
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const reply = await this.#forward(request)
    await pipeline(reply, response.writeHead(reply.statusCode ?? 502, reply.rawHeaders))
  }

  async #upgrade(request: IncomingMessage, socket: Duplex): Promise<void> {
    const { statusCode, rawHeaders, socket: tunnel } = await this.#forward(request)
    if (statusCode !== 101 || socket.destroyed) {
      tunnel.destroy()
      throw new Error(`the API server responded with ${statusCode} instead of opening a tunnel`)
    }
    socket.write(formatHead(statusCode, rawHeaders))
    // Each direction drains before it closes, so that the command's last output and its exit code arrive.
    tunnel.on('error', () => socket.destroy()).pipe(socket)
    socket.on('close', () => tunnel.destroy()).pipe(tunnel)
  }

  /** No request of `kubectl exec` has a body. */
  async #forward({ url = '', method, headers: all }: IncomingMessage): Promise<IncomingMessage> {
    // `stream` would turn a 304 into an error, whose content type kubectl would then apply to its cached discovery document.
    const { host: _, 'if-none-match': __, ...headers } = all
    const given = Buffer.from(url.slice(0, this.#prefix.length + 1))
    const wanted = Buffer.from(`${this.#prefix}/`)
    if (given.length !== wanted.length || !timingSafeEqual(given, wanted)) throw new ApiError(404, 'not found')
    return this.#server.stream(url.slice(this.#prefix.length), { method, headers })
  }
}

/** kubectl prints the message of a Status object. */
function toStatus(error: unknown): { readonly code: number; readonly body: string } {
  const { code, detail: message } = error instanceof ApiError ? error : { code: 502, detail: errorMessage(error) }
  return { code, body: JSON.stringify({ apiVersion: 'v1', kind: 'Status', status: 'Failure', code, message }) }
}

function formatHead(code: number, rawHeaders: readonly string[]): string {
  const lines = rawHeaders.map((word, at) => (at % 2 === 0 ? `${word}: ` : `${word}\r\n`))
  return `HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\n${lines.join('')}\r\n`
}
