/** Sends the SDK's requests directly or through a proxy. A bucket's host and the token service can have different routes. */
import { Agent as SecureAgent } from 'node:https'
import { NodeHttpHandler } from '@smithy/node-http-handler'
import { HttpProxyAgent } from 'http-proxy-agent'
import { Agent } from '../../platform/io/node-http.ts'
import { findProxyVariable, parseProxyUrl } from '../../platform/io/proxy-variables.ts'
import { withTunnel } from '../../platform/tls/proxy-tunnel.ts'

const timeouts = { connectionTimeout: 10_000, socketTimeout: 60_000 }
/** The SDK's defaults. */
const agentOptions = { keepAlive: true, maxSockets: 50 }

type Handle = NodeHttpHandler['handle']

export class S3Connections extends NodeHttpHandler {
  readonly #environment: NodeJS.ProcessEnv
  /** By the proxy's URL. */
  readonly #proxied = new Map<string, NodeHttpHandler>()

  constructor(environment: NodeJS.ProcessEnv) {
    super(timeouts)
    this.#environment = environment
  }

  override async handle(...[request, options]: Parameters<Handle>): ReturnType<Handle> {
    const { protocol, hostname, port } = request
    const url = findProxyVariable(`${protocol}//${hostname}${port ? `:${port}` : ''}`, this.#environment)
    if (url === undefined) return super.handle(request, options)
    const handler = this.#proxied.get(url) ?? createHandler(parseProxyUrl(url))
    this.#proxied.set(url, handler)
    return handler.handle(request, options)
  }
}

function createHandler(proxy: URL): NodeHttpHandler {
  return new NodeHttpHandler({
    ...timeouts,
    httpsAgent: withTunnel(new SecureAgent(agentOptions), proxy, true),
    // An HTTP proxy takes a plain request as it is, and often permits tunnels only to port 443.
    httpAgent: proxy.protocol.startsWith('socks')
      ? withTunnel(new Agent(agentOptions), proxy, false)
      : new HttpProxyAgent(proxy, agentOptions),
  })
}
