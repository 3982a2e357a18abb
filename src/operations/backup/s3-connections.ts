/** Sends the SDK's requests directly or through a proxy. A bucket's host and the token service can have different routes. */
import { Agent as SecureAgent } from 'node:https'
import { NodeHttpHandler } from '@smithy/node-http-handler'
import { Agent } from '../../platform/io/node-http.ts'
import { findProxyVariable, parseProxyUrl } from '../../platform/io/proxy-variables.ts'
import { dialProxy, isSocks, proxyHeaders, withDialer, withTunnel } from '../../platform/tls/proxy-tunnel.ts'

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
    const origin = `${protocol}//${hostname}${port ? `:${port}` : ''}`
    const url = findProxyVariable(origin, this.#environment)
    if (url === undefined) return super.handle(request, options)
    const proxy = parseProxyUrl(url)
    const handler = this.#proxied.get(url) ?? createHandler(proxy)
    this.#proxied.set(url, handler)
    if (protocol === 'https:' || isSocks(proxy)) return handler.handle(request, options)
    // An HTTP proxy often permits tunnels only to port 443, and takes a plain request with its whole URL.
    const headers = { ...request.headers, ...proxyHeaders(proxy) }
    return handler.handle({ ...request, path: `${origin}${request.path}`, headers } as typeof request, options)
  }
}

function createHandler(proxy: URL): NodeHttpHandler {
  const plain = new Agent(agentOptions)
  return new NodeHttpHandler({
    ...timeouts,
    httpsAgent: withTunnel(new SecureAgent(agentOptions), proxy, true),
    httpAgent: isSocks(proxy) ? withTunnel(plain, proxy, false) : withDialer(plain, () => dialProxy(proxy)),
  })
}
