/**
 * Acts as a Kubernetes Service with the chart's readiness probe. Open connections stay where they are. New ones go to the
 * first member for as long as it is listed, which is the worst case if that member is the sick one.
 */
import { defined } from '../../../src/base/assert.ts'
import { type ProxyTarget, TcpProxy } from '../../support/peer/proxy.ts'
import type { Member } from './faulty-cluster.ts'

const probe = { periodMs: 5000, timeoutMs: 5000, failureThreshold: 2 }

export class Service implements AsyncDisposable {
  /** The Unix times at which the first member was dropped. */
  readonly dropsMs: number[] = []
  readonly #proxy: TcpProxy
  readonly #failures: Map<Member, number>
  readonly #timer: NodeJS.Timeout

  private constructor(proxy: TcpProxy, members: readonly Member[]) {
    this.#proxy = proxy
    this.#failures = new Map(members.map((member) => [member, 0]))
    this.#timer = setInterval(() => {
      for (const member of members) void this.#probe(member, member === members[0])
    }, probe.periodMs)
  }

  static async start(members: readonly Member[]): Promise<Service> {
    return new Service(await TcpProxy.start(addressOf(defined(members[0], 'a Service has a member'))), members)
  }

  get endpoint(): string {
    return `127.0.0.1:${this.#proxy.port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    await this.#proxy.close()
  }

  async #probe(member: Member, isFirst: boolean): Promise<void> {
    const failures = (await isReady(member)) ? 0 : (this.#failures.get(member) ?? 0) + 1
    this.#failures.set(member, failures)
    if (isFirst && failures === probe.failureThreshold) this.dropsMs.push(Date.now())
    const [listed] = [...this.#failures].find(([, count]) => count < probe.failureThreshold) ?? []
    if (listed !== undefined) this.#proxy.retarget(addressOf(listed))
  }
}

function addressOf({ clientPort }: Member): ProxyTarget {
  return { host: '127.0.0.1', port: clientPort }
}

async function isReady({ clientUrl }: Member): Promise<boolean> {
  try {
    const response = await fetch(`${clientUrl}/readyz`, { signal: AbortSignal.timeout(probe.timeoutMs) })
    await response.arrayBuffer()
    return response.ok
  } catch {
    // The kubelet also counts a timeout or a refused connection as a failed probe.
    return false
  }
}
