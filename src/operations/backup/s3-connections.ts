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
    const result = await handler.handle(
      { ...request, path: `${origin}${request.path}`, headers } as typeof request,
      options,
    )
    rejectProxyPage(proxy, result.response)
    return result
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

/** The SDK would report only that it cannot parse the page. A response of S3 itself has a request ID. */
function rejectProxyPage(
  { host }: URL,
  { statusCode, reason, headers, body }: Awaited<ReturnType<Handle>>['response'],
): void {
  const isPage = statusCode >= 400 && statusCode !== 404 && headers['content-type']?.includes('html') === true
  const isFromS3 = Object.keys(headers).some((name) => /^x-amzn?-request-?id$/.test(name))
  if (statusCode !== 407 && (!isPage || isFromS3)) return
  body.destroy()
  const error = new Error(`cannot connect through the proxy ${host}: it responded with ${statusCode} ${reason}`)
  // The SDK retries a server error by this field.
  throw Object.assign(error, { $metadata: { httpStatusCode: statusCode } })
}
