/**
 * A Kubernetes API client with keep-alive connections, for large numbers of calls. `kubectl` needs a process and a
 * handshake per call.
 */
import { readFileSync } from 'node:fs'
import { Agent, type RequestOptions, request } from 'node:https'
import type { Readable } from 'node:stream'
import { json, text } from 'node:stream/consumers'
import { parse } from 'yaml'
import { withDeadline } from '../deadline.ts'

export interface KubeObject {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly resourceVersion: string }
  /** Set on a Status object, which explains why a call failed. */
  readonly message?: string
  readonly code?: number
}

export interface KubeList extends KubeObject {
  readonly items: readonly KubeObject[]
}

export interface KubeResponse {
  readonly status: number
  readonly body: KubeObject
}

export interface Change {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR'
  readonly object: KubeObject
}

export class KubeApi implements Disposable {
  readonly #server: URL
  readonly #agent: Agent

  /**
   * @param kubeconfig a file with one cluster and one user. Kubernetes' client library would take a second to load.
   * @param connections the number of concurrent calls. Watches use additional connections.
   */
  constructor(kubeconfig: string, connections: number) {
    const { clusters, users } = parse(readFileSync(kubeconfig, 'utf8'))
    const { cluster } = clusters[0]
    const { user } = users[0]
    this.#server = new URL(cluster.server)
    const decoded = (data: string) => Buffer.from(data, 'base64')
    this.#agent = new Agent({
      keepAlive: true,
      maxSockets: connections,
      ca: decoded(cluster['certificate-authority-data']),
      cert: decoded(user['client-certificate-data']),
      key: decoded(user['client-key-data']),
    })
  }

  async call(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: object): Promise<KubeResponse> {
    const { status, stream } = await this.#send({ method, path }, body)
    return { status, body: (await withDeadline(`the body of ${path} arrives`, json(stream))) as KubeObject }
  }

  /** Reads a page as text, such as `/metrics`. Rejects unless the status is 200. */
  async text(path: string): Promise<string> {
    const { status, stream } = await this.#send({ path })
    const page = await withDeadline(`the body of ${path} arrives`, text(stream))
    if (status !== 200) throw new Error(`${path} returned ${status}: ${page}`)
    return page
  }

  /** Yields the changes after `resourceVersion`, until `signal` is aborted or the server closes the watch. */
  async *watch(path: string, resourceVersion: string, signal: AbortSignal): AsyncGenerator<Change> {
    const query = new URLSearchParams({ watch: 'true', resourceVersion })
    const { stream } = await this.#send({ path: `${path}?${query}`, signal })
    let rest = ''
    for await (const chunk of stream.setEncoding('utf8')) {
      const lines = `${rest}${chunk}`.split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) yield JSON.parse(line) as Change
    }
  }

  [Symbol.dispose](): void {
    this.#agent.destroy()
  }

  #send(options: RequestOptions, body?: object): Promise<{ status: number; stream: Readable }> {
    const { hostname, port } = this.#server
    const response = new Promise<{ status: number; stream: Readable }>((resolve, reject) => {
      const call = request({ hostname, port, agent: this.#agent, ...options }, (answer) =>
        resolve({ status: answer.statusCode ?? 0, stream: answer }),
      )
      call.on('error', reject)
      if (body !== undefined) call.setHeader('Content-Type', 'application/json')
      call.end(body === undefined ? undefined : JSON.stringify(body))
    })
    return withDeadline(`the API server responds to ${options.path}`, response)
  }
}
