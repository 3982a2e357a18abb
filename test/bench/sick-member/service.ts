/**
 * Acts as a Kubernetes Service with the chart's readiness probe. Open connections stay where they are. New ones go to the
 * first member for as long as it is listed, which is the worst case if that member is the sick one. Without a ready member,
 * new connections are refused, as by kube-proxy.
 */
import { defined } from '../../../src/base/assert.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { type ProxyTarget, TcpProxy } from '../../support/peer/proxy.ts'

interface Member {
  readonly name: string
  readonly clientPort: number
  readonly clientUrl: string
}

const probe = { periodMs: 5000, timeoutMs: 5000, failureThreshold: 2 }

export class Service implements AsyncDisposable {
  /** The Unix times at which the first member was dropped. */
  readonly dropsMs: number[] = []
  readonly #proxy: TcpProxy
  readonly #failures: Map<Member, number>
  readonly #timer: NodeJS.Timeout
  readonly #port: number
  readonly #withdrawn = new Set<Member>()
  /** Orders the changes of the listener. */
  #routing = Promise.resolve()

  private constructor(proxy: TcpProxy, members: readonly Member[]) {
    this.#proxy = proxy
    this.#port = proxy.port
    this.#failures = new Map(members.map((member) => [member, 0]))
    this.#timer = setInterval(() => {
      for (const member of members) void this.#probe(member)
    }, probe.periodMs)
  }

  static async start(members: readonly Member[]): Promise<Service> {
    const [port] = await freePorts(1)
    return new Service(await TcpProxy.start(addressOf(defined(members[0], 'a Service has a member')), port), members)
  }

  get endpoint(): string {
    return `127.0.0.1:${this.#port}`
  }

  /** Starts the period of the probes now, which fixes their phase relative to a fault. */
  alignProbes(): void {
    this.#timer.refresh()
  }

  /** Drops a member without waiting for its probes, as Kubernetes does when a pod terminates or its container exits. */
  async withdraw(member: Member): Promise<void> {
    this.#withdrawn.add(member)
    await this.#record(member, probe.failureThreshold)
  }

  /** Waits until a member is ready, and lists it, also if it was withdrawn. */
  async readmit(member: Member): Promise<void> {
    await eventually(`${member.name} is ready`, async () => (await isReady(member)) || undefined)
    this.#withdrawn.delete(member)
    await this.#record(member, 0)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    // A probe that is still in flight must not open the listener again.
    for (const member of this.#failures.keys()) this.#withdrawn.add(member)
    await this.#routing
    await this.#proxy.close()
  }

  async #probe(member: Member): Promise<void> {
    const failures = (await isReady(member)) ? 0 : (this.#failures.get(member) ?? 0) + 1
    if (!this.#withdrawn.has(member)) await this.#record(member, failures)
  }

  #record(member: Member, failures: number): Promise<void> {
    this.#failures.set(member, failures)
    const [first] = this.#failures.keys()
    if (member === first && failures === probe.failureThreshold) this.dropsMs.push(Date.now())
    this.#routing = this.#routing.then(() => this.#route())
    return this.#routing
  }

  async #route(): Promise<void> {
    const [listed] = [...this.#failures].find(([, count]) => count < probe.failureThreshold) ?? []
    if (listed === undefined) return this.#proxy.stopListening()
    this.#proxy.retarget(addressOf(listed))
    await this.#proxy.listen(this.#port)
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
