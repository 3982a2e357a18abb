/** Connects to the API server from this process. The server's certificate is verified by Go's rules, as in client-go. */
import type { IncomingMessage } from 'node:http'
import type { AgentOptions } from 'node:https'
import { Agent } from '../../platform/io/node-http.ts'
import { parseProxyUrl } from '../../platform/io/proxy-variables.ts'
import { type ClientCredentials, dialTlsOptions, TlsAgent } from '../../platform/tls/connect.ts'
import { withTunnel } from '../../platform/tls/proxy-tunnel.ts'
import type { ApiAccess, ApiRoute } from './api-server.ts'
import type { KubeCredentials } from './credentials.ts'
import type { KubeContext } from './kubeconfig.ts'

/** The timeout is shorter than the idle timeout of common load balancers. */
export const keepAliveOptions = { keepAlive: true, timeout: 30_000 } as const

export class DirectRoute implements ApiRoute {
  readonly baseUrl: string
  readonly #credentials: KubeCredentials
  readonly #serverName: string | undefined
  readonly #proxy: URL | undefined
  /** One agent serves until the certificates change. */
  #kept: { readonly name: string; readonly agent: Agent } | undefined

  /** @throws Error if the cluster's `proxy-url` is invalid */
  constructor({ cluster }: KubeContext, credentials: KubeCredentials) {
    this.baseUrl = cluster.server
    this.#credentials = credentials
    this.#serverName = cluster.tlsServerName
    this.#proxy = cluster.proxyUrl ? parseProxyUrl(cluster.proxyUrl) : undefined
  }

  async access(): Promise<ApiAccess> {
    const { tls, headers } = await this.#credentials.current()
    const name = `${tls.ca} ${tls.cert}`
    if (this.#kept?.name !== name) this.#kept = { name, agent: this.#createAgent(tls) }
    return { agent: this.#kept.agent, headers }
  }

  inspectFailure({ statusCode }: IncomingMessage): undefined {
    if (statusCode === 401) this.#credentials.discard()
  }

  close(): void {
    this.#credentials.close()
    this.#kept?.agent.destroy()
  }

  #createAgent(tls: ClientCredentials): Agent {
    const isSecure = this.baseUrl.startsWith('https:')
    const servername = this.#serverName
    const agent = isSecure
      ? new TlsAgent({
          ...keepAliveOptions,
          ...(dialTlsOptions(tls) as AgentOptions),
          ...(servername && { servername }),
        })
      : new Agent(keepAliveOptions)
    return this.#proxy === undefined ? agent : withTunnel(agent, this.#proxy, isSecure)
  }
}
