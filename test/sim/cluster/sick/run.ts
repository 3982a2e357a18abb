/** One fault under the load of Go clients, checked against the rules of docs/guides/sick-member.md. */
import { defined } from '../../../../src/base/assert.ts'
import { errorTable } from '../../../../src/rules/errors.ts'
import { allKeys, CallFailed, type CallOptions, Client, catchCallFailed, kv, lease } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import { generatePlan, type Plan, type Profile } from '../plan.ts'
import { type Outcome, simulate } from '../run.ts'
import { World } from '../world.ts'
import { GoClient } from './go-client.ts'
import { faults, layouts, rules, type Scenario, sicknesses } from './scenarios.ts'
import { Story, stories } from './stories.ts'

export async function runScenario(scenario: Scenario): Promise<Outcome> {
  const { seed, layout, story, verbose = false } = scenario
  const config = story?.includes('snapshot') ? { snapshotCount: 5, snapshotCatchupEntries: 1 } : {}
  const plain = { engine: 'memory', smallQueues: false, workloads: [], config } as const
  const profile: Profile = { ...generatePlan(seed).profile, ...plain, ...layouts[layout] }
  const plan: Plan = { seed, faults: [], profile }
  const world = new World(plan, verbose)
  return { plan, ...(await simulate(world, () => new Run(world, scenario).drive())) }
}

class Run {
  readonly #world: World
  readonly #scenario: Scenario
  readonly #inspector: Client
  readonly #requests: Promise<void>[] = []
  readonly #watches: number[][] = []
  /** The values of the attempts that got the retryable error. Each attempt has its own. */
  readonly #rejected = new Set<string>()
  #attempts = 0
  /** Whether a request that starts now may fail. */
  #mayFail = false

  constructor(world: World, scenario: Scenario) {
    this.#world = world
    this.#scenario = scenario
    this.#inspector = new Client(world, 'inspector')
  }

  async drive(): Promise<void> {
    const { machines, outside } = this.#world
    const { fault, role, story } = this.#scenario
    await this.#awaitHealth()
    await outside.sleep(2_000 + this.#inspector.random.below(1_000))
    const leader = defined(this.#world.leader, 'a healthy cluster has a leader')
    const target = role === 'leader' ? leader : this.#inspector.random.pick(machines.filter((each) => each !== leader))
    const others = machines.filter((each) => each !== target)
    if (story !== undefined) {
      const telling = stories[story](new Story(this.#world, target, leader, () => this.#inject(fault, target)))
      return telling.catch((error: unknown) => this.#world.runLog.failWith(story, error))
    }
    if (fault in sicknesses) await this.#runSickness(target, others)
    else await this.#runCommonFault(target, fault === 'power loss' ? others : machines)
    this.#world.busy = false
    await Promise.all(this.#requests)
    await this.#awaitHealth()
    await this.#checkData()
  }

  /** Clients with all endpoints must not notice the sick member. */
  async #runSickness(target: Machine, others: readonly Machine[]): Promise<void> {
    const world = this.#world
    const { outside, runLog } = world
    const { fault, secondFault, layout } = this.#scenario
    // The election timeout between regions is twice as long.
    const detectionMs = layout === 'regions' ? 10_000 : 5_000
    const connect = (): GoClient => new GoClient(world, [target, ...others])
    const { id } = await this.#inspector.call(lease.leaseGrant, { ttl: (2 * detectionMs) / 1000 })
    void connect().keepAlive(id)
    const plain = this.#watch(connect(), false)
    const withLeader = this.#watch(connect(), true)
    this.#load(connect())
    this.#mayFail = true
    await outside.sleep(500)
    const undo = this.#inject(fault, target)
    if (secondFault !== undefined) {
      await this.#inspector.pause(detectionMs)
      undo.push(...this.#inject(secondFault, this.#inspector.random.pick(others)))
      await this.#inspector.pause(2 * detectionMs)
      for (const heal of undo) heal()
      return
    }
    await outside.sleep(detectionMs)
    this.#mayFail = false
    const { revision } = world
    await outside.sleep(1.5 * detectionMs)
    const isSick = target.member?.condition.outage !== undefined
    runLog.count(`members ${target.member?.condition.current}`)
    // A member that cannot ask a peer does not know whether the watch's revision is compacted there.
    const hasEvidence = world.profile.hasClientNetwork || ['hung disk', 'cut from the leader'].includes(fault)
    for (const seen of hasEvidence ? [plain, withLeader] : [withLeader])
      if (!seen.includes(revision)) runLog.fail(rules.watchResumes, `it is at ${seen.at(-1)}, not at ${revision}`)
    const { ttl } = await this.#inspector.call(lease.leaseTimeToLive, { id }, { at: world.leader as Machine })
    if (ttl < 0) runLog.fail(rules.leaseIsKept, 'it has expired')
    if (layout !== 'regions') this.#requireNoOutage(others)
    for (const heal of undo) heal()
    await outside.sleep(6_000)
    if (isSick && target.member?.condition.permits.keepsClients) runLog.fail(rules.returnsSlowly, 'it is ready')
  }

  /** Clients with one endpoint outwait an election or a short loss of the quorum, whether they retry or not. */
  async #runCommonFault(target: Machine, survivors: readonly Machine[]): Promise<void> {
    const { outside, runLog } = this.#world
    const { fault } = this.#scenario
    const at = this.#inspector.random.pick(survivors)
    const client = new GoClient(this.#world, [at])
    this.#watch(client, false, (error) => runLog.fail(rules.watchStays, error))
    await outside.sleep(500)
    const undo = this.#inject(fault, target)
    // A request that starts earlier would reach the request timeout.
    if (fault === 'all links cut') await outside.sleep(3_000)
    this.#load(client)
    for (let step = 0; step < 12; step++) {
      this.#expectSuccess(client.call(kv.range, { key: 'k', serializable: true }, { at, isGoClient: true }))
      this.#expectSuccess(this.#put(client, `plain/${step}`, { at, deadlineMs: 10_000 }))
      if (fault !== 'all links cut') this.#requireNoOutage(survivors)
      await outside.sleep(250)
    }
    for (const heal of undo) heal()
  }

  #inject(fault: Scenario['fault'], target: Machine): (() => void)[] {
    this.#world.runLog.note(`${target.name}: ${fault}`)
    return faults[fault](this.#world, target)
  }

  #requireNoOutage(machines: readonly Machine[]): void {
    for (const { name, member } of machines)
      if (member?.condition.outage) this.#world.runLog.fail(rules.onlyTheSick, `${name} is ${member.condition.current}`)
  }

  #watch(client: GoClient, requireLeader: boolean, onEnd: (error: string) => void = () => undefined): number[] {
    const revisions: number[] = []
    this.#watches.push(revisions)
    void client.watch(revisions, requireLeader, onEnd)
    return revisions
  }

  #load(client: GoClient): void {
    const readOnly = { success: [{ request: { case: 'requestRange', value: { key: 'k' } } }] } as const
    const put = (key: string) => client.retry('write', (options) => this.#put(client, key, options))
    const others = [
      () => client.retry('read', (options) => client.call(kv.range, { key: 'k' }, options)),
      () => client.retry('write', (options) => client.call(kv.deleteRange, { key: 'k' }, options)),
      () => client.retry('write', (options) => client.call(kv.txn, readOnly, options)),
    ]
    void client.repeat(async () => {
      const { random } = client
      this.#expectSuccess(random.chance(0.6) ? put(`go/${this.#requests.length}`) : random.pick(others)())
    }, 120)
  }

  async #put(client: Client, key: string, options: CallOptions): Promise<void> {
    const value = String(this.#attempts++)
    const result = await catchCallFailed(client.call(kv.put, { key, value: Buffer.from(value) }, options))
    if (!(result instanceof CallFailed)) return
    if (result.message === errorTable.Overloaded.text) this.#rejected.add(value)
    throw result
  }

  #expectSuccess(request: Promise<unknown>): void {
    const { runLog, nowMs } = this.#world
    const mayFail = this.#mayFail
    const judge = (result: unknown): void => {
      if (result instanceof CallFailed && !mayFail)
        runLog.fail(rules.noFailure, `a request from ${Math.round(nowMs)} ms got "${result.message}"`)
    }
    this.#requests.push(catchCallFailed(request).then(judge))
  }

  async #awaitHealth(): Promise<void> {
    const { machines, outside, runLog, nowMs } = this.#world
    while (machines.some(({ process, member }) => !process?.methods || !member?.condition.is('healthy'))) {
      if (this.#world.nowMs > nowMs + 120_000)
        runLog.fail(rules.returns, machines.map(({ member }) => member?.condition.current).join())
      await outside.sleep(100)
    }
  }

  async #checkData(): Promise<void> {
    const { runLog, outside } = this.#world
    const { kvs, header } = await this.#inspector.call(kv.range, allKeys, { deadlineMs: 10_000 })
    for (const { key, value, version } of kvs)
      if (version !== 1 || this.#rejected.has(value.toString()))
        runLog.fail(rules.atMostOnce, `${key}, version ${version}`)
    await outside.sleep(3_000)
    // A power loss leaves a stream open and silent.
    const count = this.#scenario.secondFault === 'power loss' ? 0 : (header?.revision ?? 0) - 1
    for (const seen of this.#watches)
      if (seen.length < count || seen.some((revision, i) => revision !== i + 2))
        runLog.fail(rules.watchIsComplete, `of ${count} events it saw ${seen}`)
  }
}
