/** The clients whose guarantees are checked: registers, and the tenants with their leases, locks and watchers. */
import assert from 'node:assert/strict'
import { connectWithTls } from '../../support/client.ts'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { Journal } from '../../support/workloads/journal.ts'
import { Load } from '../../support/workloads/load.ts'
import { Registers } from '../../support/workloads/registers.ts'
import { watchedPrefix } from '../watcher.ts'
import { GoTenant } from './go-tenant.ts'
import { History } from './history.ts'
import type { Settings } from './settings.ts'
import { currentRevision, type Site } from './site.ts'
import { type Tenant, TypeScriptTenant } from './tenant.ts'

export const registerCallsPerSecond = 20
const registerClients = 4
/** Enough writes to show that the cluster makes progress. */
const progressWrites = 10
const observeMs = 100

export class Applications {
  readonly tenants: Tenant[] = []
  readonly #site: Site
  readonly #journal = new Journal()
  readonly #registers: Registers
  readonly #load: Load
  readonly #history: History

  private constructor(site: Site, { seed, load, ttlSeconds }: Settings, revision: number, withGo: boolean) {
    const { scope, cluster, credentials } = site
    const journal = this.#journal
    const connect = connectWithTls(credentials.ca, credentials.files('tenant'))
    const start = { revision, events: 0, checksum: 0 }
    this.#site = site
    this.#history = new History(site, connect, start)
    this.#registers = new Registers({ prefix: `${watchedPrefix}r`, entropy: new SeededEntropy(seed + 1), journal })
    this.#load = new Load({
      endpoints: () => cluster.endpoints,
      connect,
      clients: registerClients,
      entropy: new SeededEntropy(seed + 2),
      workloads: [this.#registers],
      pauseMs: Math.ceil((2_000 * registerClients) / (registerCallsPerSecond * load)),
    })
    this.#load.start()
    scope.defer(() => this.#load.stop().catch(() => undefined))
    scope.repeat(observeMs, () => {
      if (this.#load.wrong !== undefined) throw this.#load.wrong
    })
    const options = { start, ttlSeconds }
    this.tenants.push(...site.urls.map((_, turn) => new TypeScriptTenant(site, turn, options)))
    if (withGo) this.tenants.push(new GoTenant(site, start))
  }

  static async start(site: Site, settings: Settings, withGo: boolean): Promise<Applications> {
    const applications = new Applications(site, settings, await currentRevision(site), withGo)
    await Promise.all(applications.tenants.map((tenant) => tenant.startWatchers()))
    return applications
  }

  get registerCalls(): number {
    return this.#registers.count
  }

  async waitForWrites(): Promise<void> {
    const { writes } = this.#journal
    const wanted = writes.size + progressWrites
    await this.#site.scope.until('the cluster acknowledges writes', () => writes.size >= wanted)
  }

  /** Waits until every watcher has the present events, and checks the watchers and the acknowledged writes. */
  async checkWatchers(): Promise<void> {
    const mark = await this.#history.mark()
    const caughtUp = this.tenants.map((tenant) =>
      this.#site.scope.until(`the watchers of ${tenant.name} reach revision ${mark}`, async () => {
        const { watchers } = await tenant.status()
        return watchers.every(({ revision }) => revision >= mark) && { name: tenant.name, watchers }
      }),
    )
    const positions = await Promise.all(caughtUp)
    await this.#history.extend()
    for (const { name, watchers } of positions) {
      for (const position of watchers) this.#history.assertNoGap(`a watcher of ${name}`, position)
    }
    this.#history.assertNoneLost(this.#journal)
  }

  /** Waits until every tenant has held the lock again. */
  async waitForLocks(): Promise<void> {
    const waits = this.tenants.map(async (tenant) => {
      const { locks } = await tenant.status()
      await this.#site.scope.until(`${tenant.name} gets the lock`, async () => (await tenant.status()).locks > locks)
    })
    await Promise.all(waits)
  }

  /** Stops the register clients, and checks their whole history. */
  async finish(): Promise<void> {
    await this.#load.stop()
    await this.checkWatchers()
    const problem = this.#registers.problem()
    assert.ok(problem === undefined, problem)
  }
}
