/** Like a Kubernetes Service: new connections go to a ready member, and open connections stay with a failed one. */
import { readFileSync } from 'node:fs'
import { Agent, get } from 'node:https'
import type { ClusterMember } from '../../support/cluster.ts'
import { TcpProxy } from '../../support/peer/proxy.ts'
import type { Site } from './site.ts'

const probeMs = 1_000

const addressOf = ({ clientPort }: ClusterMember) => ({ host: '127.0.0.1', port: clientPort })

export class LoadBalancer {
  readonly #proxy: TcpProxy
  #isPinned = false

  private constructor(proxy: TcpProxy) {
    this.#proxy = proxy
  }

  static async start({ scope, cluster, credentials }: Site): Promise<LoadBalancer> {
    const proxy = await TcpProxy.start(addressOf(cluster.member(0)))
    scope.defer(() => proxy.close())
    const balancer = new LoadBalancer(proxy)
    const { cert, key } = credentials.files('root')
    const pems = { ca: readFileSync(credentials.ca), cert: readFileSync(cert), key: readFileSync(key) }
    const agent = new Agent({ ...pems, keepAlive: true })
    scope.defer(() => agent.destroy())
    // The member that has passed its probe last gets the new connections.
    for (const member of cluster.members) {
      scope.repeat(probeMs, async () => {
        if ((await isReady(member, agent)) && !balancer.#isPinned) proxy.retarget(addressOf(member))
      })
    }
    return balancer
  }

  get url(): string {
    return `https://127.0.0.1:${this.#proxy.port}`
  }

  /** Resets all connections, and sends the new ones to `member` while `work` runs. */
  async routeTo(member: ClusterMember, work: () => Promise<void>): Promise<void> {
    this.#isPinned = true
    this.#proxy.retarget(addressOf(member))
    this.#proxy.breakAll()
    await work()
    this.#isPinned = false
  }
}

function isReady({ clientUrl }: ClusterMember, agent: Agent): Promise<boolean> {
  return new Promise((resolve) => {
    const options = { agent, signal: AbortSignal.timeout(2 * probeMs) }
    const probe = get(`${clientUrl}/readyz`, options, (response) => resolve(response.resume().statusCode === 200))
    probe.on('error', () => resolve(false))
  })
}
