/** Plays one story on whole members. */
import { defined } from '../../../../src/base/assert.ts'
import { divergenceMarkerPath } from '../../../../src/server/member/data-files.ts'
import { allKeys, CallFailed, Client, catchCallFailed, cluster, kv } from '../clients/client.ts'
import { generatePlan, type Plan } from '../plan.ts'
import { type Outcome, simulate } from '../run.ts'
import { statePath } from '../state-damage.ts'
import { World } from '../world.ts'
import { simulateRelease06 } from './release-06.ts'
import { Server, type Tree } from './server.ts'
import { type Name, names, type Step, type Story } from './stories.ts'

export interface StoryRequest {
  readonly story: Story
  readonly seed: number
  readonly verbose?: boolean
  readonly mutant?: string
}

interface Copy {
  readonly server: Server
  readonly volume: Tree
  readonly seenWrites: number
}

const rules = {
  loss: 'no acknowledged write is lost',
  outage: 'the cluster serves once its volumes are back',
  verdict: 'no volume is outvoted',
}

/** Long enough for an election, and for a moved member's announcement. */
const stepMs = 5_000
const recoveryMs = 60_000

export async function runStory({ story, seed, verbose = false }: StoryRequest): Promise<Outcome> {
  const drawn = generatePlan(seed).profile
  const { snapshotCount = 5, snapshotCatchupEntries = 1 } = drawn.config
  const config = { snapshotCount, snapshotCatchupEntries, heartbeatIntervalMs: 200 }
  const engine = drawn.engine === 'memory' ? 'memory' : 'journaled'
  const fixed = { members: 3, latencyMs: 1, syncMs: 2, smallQueues: false, workloads: [] }
  const plan: Plan = { seed, faults: [], profile: { ...drawn, ...fixed, engine, config } }
  const world = new World(plan, verbose)
  // The other checks assume one history.
  world.isRolledBack = true
  world.runLog.onlyRule = rules.loss
  return { plan, ...(await simulate(world, () => new Run(world).play(story))) }
}

class Run {
  readonly #world: World
  readonly #client: Client
  readonly #servers: readonly Server[]
  /** A force leaves only its survivor, until the others are replaced. */
  #members: readonly Server[]
  /** The first key identifies the original cluster. */
  #acknowledged: string[] = []
  #writes = 0

  constructor(world: World) {
    this.#world = world
    this.#client = new Client(world, 'operator')
    this.#servers = world.machines.map((machine) => new Server(world, machine))
    this.#members = this.#servers
  }

  async play({ beginning, steps }: Story): Promise<void> {
    const isUpgraded = beginning === 'upgraded' || beginning === 'old copies'
    simulateRelease06(isUpgraded)
    if (beginning === 'upgraded') await this.#leaveLogsBelowMounts()
    await this.#startAll()
    // Enough entries that a cluster that starts over has the shorter log.
    for (let i = 0; i < 8; i++) await this.#put(defined(this.#servers[0], 'there are members'), true)
    await this.#writeToOriginal()
    const copies = isUpgraded ? await this.#upgrade() : []
    if (beginning === 'old copies') await this.#loseTwoMachines(copies)
    else if (beginning !== 'running') for (const server of this.#servers) await server.stop('power')
    const recovery = beginning === 'recovered' ? (['force a', 'replace b', 'replace c'] as const) : []
    for (const step of [...recovery, ...steps]) {
      this.#world.runLog.note(`step: ${step}`)
      await this.#take(step)
      await this.#settle()
      await this.#writeToOriginal()
      await this.#checkVerdicts()
      for (const server of this.#members) if (server.isMounted) await this.#checkKeys(server)
    }
    await this.#mountAll()
  }

  async #startAll(): Promise<void> {
    for (const server of this.#servers) await server.restart()
    await this.#awaitService(this.#servers)
  }

  /** Each member runs alone, so none gets a quorum. */
  async #leaveLogsBelowMounts(): Promise<void> {
    for (const server of this.#servers) {
      await server.restart({ isMounted: false })
      await this.#settle()
      await server.stop()
    }
  }

  /** Returns a copy of each volume from before the upgrade. */
  async #upgrade(): Promise<Copy[]> {
    const copies: Copy[] = []
    for (const server of this.#servers) {
      await server.stop()
      copies.push({ server, volume: await server.readVolume(), seenWrites: server.seenWrites })
    }
    simulateRelease06(false)
    await this.#startAll()
    await this.#writeToOriginal()
    return copies
  }

  /** The first copy must catch up from the survivor. Otherwise the two copies could form a quorum without its writes. */
  async #loseTwoMachines([, ...copies]: readonly Copy[]): Promise<void> {
    for (const { server, volume, seenWrites } of copies) {
      await server.stop('power')
      await server.writeDataDirectory(volume)
      server.seenWrites = seenWrites
    }
    await this.#world.outside.sleep(stepMs)
    const { server: first } = defined(copies[0], 'there are copies')
    await first.restart()
    await this.#awaitService([first])
    await this.#writeToOriginal()
  }

  async #take(step: Step): Promise<unknown> {
    if (step === 'write') return Promise.all(this.#servers.map((server) => this.#put(server, false)))
    const [verb, name] = step.split(' ')
    const server = defined(this.#servers[names.indexOf(name as Name)], 'a step names a member')
    if (verb === 'stop') return server.stop()
    if (verb === 'copy') return this.#copy(server)
    if (verb === 'force') return this.#force(server)
    if (verb === 'replace') return this.#replace(server)
    return server.restart({ isMounted: verb === 'mount' })
  }

  async #copy(source: Server): Promise<void> {
    const copy = new Server(this.#world, this.#world.addMachine({ config: { name: source.machine.name } }))
    await copy.restart({ isForced: true, volume: await source.readVolume() })
    await this.#until(() => copy.isOpen || copy.machine.process === undefined, 3 * stepMs)
    const result = await catchCallFailed(this.#client.call(kv.deleteRange, allKeys, { at: copy.machine }))
    this.#world.runLog.count(result instanceof CallFailed ? 'copies refused' : 'copies that serve')
    await copy.stop()
  }

  async #force(survivor: Server): Promise<void> {
    const { machine } = survivor
    await survivor.restart({ isForced: true })
    const hasDecided = await this.#until(() => survivor.isOpen || machine.process === undefined, recoveryMs)
    if (!hasDecided) this.#fail(rules.outage, `${machine.name} neither serves nor exits after the force`)
    if (!this.#members.includes(survivor) || machine.member?.cluster.members().length !== 1) return
    this.#world.runLog.count('clusters forced')
    this.#members = [survivor]
    this.#acknowledged = this.#acknowledged.slice(0, survivor.seenWrites)
  }

  async #replace(server: Server): Promise<void> {
    await server.stop()
    // A membership change needs connections that have lasted this long.
    await this.#world.outside.sleep(stepMs + 1_000)
    const [{ machine: at } = { machine: undefined }] = await this.#findOriginal()
    if (at === undefined) return
    const { machine } = server
    const { id } = at.member?.cluster.members().find(({ peerUrls }) => peerUrls[0] === machine.peerUrls[0]) ?? {}
    const removal = id && (await catchCallFailed(this.#client.call(cluster.memberRemove, { id }, { at })))
    if (removal instanceof CallFailed) return
    Object.assign(machine.options.config, { initialClusterState: 'existing', join: at.peerUrls })
    await server.restart({ volume: new Map() })
    this.#members = [...new Set([...this.#members, server])]
    await this.#awaitService([server])
    this.#world.runLog.count('members replaced')
  }

  /** Restarts only what is down or unmounted. But if a majority of the volumes lacks a write, that majority starts first, alone. */
  async #mountAll(): Promise<void> {
    this.#world.runLog.note('the volumes are mounted')
    const behind = this.#members.filter(({ seenWrites }) => seenWrites < this.#acknowledged.length)
    if (behind.length > this.#members.length / 2) {
      for (const server of this.#servers) await server.stop()
      for (const server of behind) await server.restart()
      await this.#settle()
    }
    for (const server of this.#servers) if (!server.isMounted || !this.#members.includes(server)) await server.stop()
    for (const server of this.#members) if (server.machine.process === undefined) await server.restart()
    for (const server of this.#members) {
      const serves = await this.#until(() => this.#checkKeys(server), recoveryMs)
      if (!serves) this.#fail(rules.outage, `${server.machine.name} does not serve`)
    }
  }

  /** Returns false if the member does not serve. */
  async #checkKeys(server: Server): Promise<boolean> {
    const keys = await this.#readKeys(server)
    if (keys === undefined) return false
    const lost = this.#acknowledged.filter((key) => !keys.includes(key))
    if (lost.length > 0) this.#fail(rules.loss, `${server.machine.name} lacks ${lost.join(' ')}`)
    return true
  }

  async #checkVerdicts(): Promise<void> {
    for (const server of this.#members) {
      const marker = (await server.readVolume()).get(divergenceMarkerPath(statePath))
      if (marker?.includes('"outvoted":true')) this.#fail(rules.verdict, `${server.machine.name}: ${marker}`)
    }
  }

  async #writeToOriginal(): Promise<void> {
    const serving = await this.#findOriginal()
    if (serving[0] === undefined) return
    await this.#put(serving[0], true)
    for (const server of await this.#findOriginal()) if (server.isMounted) server.seenWrites = this.#acknowledged.length
    // A follower may apply an entry before it is on its own disk.
    await this.#world.outside.sleep(100)
  }

  async #put({ machine: at }: Server, isOriginal: boolean): Promise<void> {
    const key = `k${this.#writes++}`
    if ((await catchCallFailed(this.#client.call(kv.put, { key }, { at }))) instanceof CallFailed) return
    if (isOriginal) this.#acknowledged.push(key)
    else this.#world.runLog.count('writes to an empty cluster')
  }

  /** The members that serve the original cluster's data, on whichever directory. */
  async #findOriginal(): Promise<Server[]> {
    const first = defined(this.#acknowledged[0], 'the cluster has acknowledged a write')
    const keys = await Promise.all(this.#members.map((server) => this.#readKeys(server)))
    return this.#members.filter((_, i) => keys[i]?.includes(first))
  }

  async #readKeys({ machine: at, isOpen }: Server): Promise<string[] | undefined> {
    if (!isOpen || !at.member?.hasLeader()) return undefined
    const response = await catchCallFailed(this.#client.call(kv.range, allKeys, { at }))
    return response instanceof CallFailed ? undefined : response.kvs.map(({ key }) => key)
  }

  /** Waits for `stepMs`, or until the running members serve together. */
  async #settle(): Promise<void> {
    const isSettled = (): boolean => {
      const running = this.#servers.filter(({ machine }) => machine.process !== undefined)
      const leaders = running.filter(({ machine }) => machine.member?.isLeader)
      return (
        running.length === 0 ||
        (leaders.length === 1 && running.every(({ isOpen, machine }) => isOpen && machine.member?.hasLeader()))
      )
    }
    await this.#until(isSettled, stepMs)
  }

  async #awaitService(servers: readonly Server[]): Promise<void> {
    for (const server of servers) {
      const serves = await this.#until(async () => (await this.#readKeys(server)) !== undefined, recoveryMs)
      if (!serves) this.#fail(rules.outage, `${server.machine.name} does not serve`)
    }
  }

  async #until(isDone: () => boolean | Promise<boolean>, limitMs: number): Promise<boolean> {
    for (const untilMs = this.#world.nowMs + limitMs; this.#world.nowMs < untilMs; await this.#world.outside.sleep(100))
      if (await isDone()) return true
    return false
  }

  #fail(rule: string, detail: string): void {
    this.#world.runLog.onlyRule = rule
    this.#world.runLog.fail(rule, detail)
  }
}
