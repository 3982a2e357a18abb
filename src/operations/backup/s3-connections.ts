/** Sends the SDK's requests directly or through a proxy. A bucket's host and the token service can have different routes. */
import type { Agent } from 'node:http'
import { NodeHttpHandler } from '@smithy/node-http-handler'
import { errorMessage } from '../../base/error-message.ts'
import { findProxy } from '../../platform/io/proxy-variables.ts'

const timeouts = { connectionTimeout: 10_000, socketTimeout: 60_000 }
const proxyAuthenticationRequired = 407

type Handle = NodeHttpHandler['handle']

export class S3Connections extends NodeHttpHandler {
  readonly #environment: NodeJS.ProcessEnv
  /** By the target's scheme, which has one proxy. */
  readonly #proxied = new Map<string, Promise<NodeHttpHandler>>()

  constructor(environment: NodeJS.ProcessEnv) {
    super(timeouts)
    this.#environment = environment
  }

  override async handle(...[request, options]: Parameters<Handle>): ReturnType<Handle> {
    const { protocol, hostname, port } = request
    const proxy = findProxy(new URL(`${protocol}//${hostname}${port ? `:${port}` : ''}`), this.#environment)
    if (proxy === undefined) return super.handle(request, options)
    const handler = this.#proxied.get(protocol) ?? openHandler(proxy, protocol)
    this.#proxied.set(protocol, handler)
    try {
      const result = await (await handler).handle(request, options)
      if (result.response.statusCode !== proxyAuthenticationRequired) return result
      result.response.body.destroy()
      throw new Error('a login is required. Put it into the URL, as in http://USER:PASSWORD@HOST:PORT')
    } catch (error) {
      // The SDK decides from the error's other fields whether to retry.
      if (error instanceof Error) error.message = `through the proxy ${proxy.host}: ${errorMessage(error)}`
      throw error
    }
  }
}

async function openHandler(proxy: URL, protocol: string): Promise<NodeHttpHandler> {
  const agent = await openAgent(proxy, protocol)
  return new NodeHttpHandler({ ...timeouts, httpAgent: agent, httpsAgent: agent })
}

async function openAgent(proxy: URL, protocol: string): Promise<Agent> {
  const options = { keepAlive: true, maxSockets: 50 }
  if (proxy.protocol.startsWith('socks')) {
    const { SocksProxyAgent } = await import('socks-proxy-agent')
    // As in Go, the proxy resolves the name, which the local network may not know.
    return new SocksProxyAgent(proxy.href.replace(/^socks5:/, 'socks5h:'), options)
  }
  if (protocol === 'https:') return new (await import('https-proxy-agent')).HttpsProxyAgent(proxy, options)
  return new (await import('http-proxy-agent')).HttpProxyAgent(proxy, options)
}
