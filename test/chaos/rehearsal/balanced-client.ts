/** A client whose only endpoint is a load balancer. It holds a lease, and watches its own writes. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/index.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { LoadBalancer } from './load-balancer.ts'
import type { Scope } from './scope.ts'
import { currentRevision, type Site } from './site.ts'
import { lostLeaseError } from './tenant.ts'

const name = 'the client behind the load balancer'
const key = 'balanced/key'

export class BalancedClient {
  readonly #scope: Scope
  readonly #balancer: LoadBalancer
  readonly #client: Client
  #watchedRevision = 0

  private constructor({ scope, credentials }: Site, balancer: LoadBalancer) {
    this.#scope = scope
    this.#balancer = balancer
    this.#client = scope.use(credentials.connect('balanced', { endpoints: balancer.url }))
  }

  static async start(site: Site, ttlSeconds: number): Promise<BalancedClient> {
    const { scope } = site
    const balanced = new BalancedClient(site, await LoadBalancer.start(site))
    const { lost } = await scope.until(`${name} has a session`, () => balanced.#client.session({ ttlSeconds }))
    lost.addEventListener('abort', () => scope.fail(lostLeaseError(name, ttlSeconds)))
    balanced
      .#watch(await currentRevision(site))
      .catch((cause: unknown) => scope.fail(new Error(`the watch of ${name} failed`, { cause })))
    return balanced
  }

  /** Waits until the client has written, and its watch has delivered that write. */
  async check(): Promise<void> {
    const { header } = await this.#scope.until(`${name} writes`, () => this.#client.kv.put(key, ''))
    await this.#scope.until(`${name} sees its write`, () => this.#watchedRevision >= header.revision)
  }

  /** Connects the client to a member that is about to fail. */
  moveTo(member: ClusterMember): Promise<void> {
    return this.#balancer.routeTo(member, () => this.check())
  }

  async #watch(startRevision: number): Promise<void> {
    let version = 0
    for await (const { events } of this.#client.watch(key, { startRevision, signal: this.#scope.signal })) {
      for (const { kv } of events) {
        assert.equal(kv.version, ++version, 'an event is missing or repeated')
        this.#watchedRevision = kv.modRevision
      }
    }
  }
}
