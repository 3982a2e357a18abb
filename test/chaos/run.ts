/** One chaos run: a cluster under load with watchers and lease holders, a sequence of faults, and the final checks. */
import assert from 'node:assert/strict'
import { methods } from '../support/client.ts'
import { TestCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { countCommits } from '../support/fast-path.ts'
import { SeededEntropy } from '../support/simulated/entropy.ts'
import { SmallDisk } from '../support/small-disk.ts'
import { Journal } from '../support/workloads/journal.ts'
import { Lists } from '../support/workloads/lists.ts'
import { Load, type Workload } from '../support/workloads/load.ts'
import { Registers } from '../support/workloads/registers.ts'
import { type FaultContext, type FaultName, faults, memberArgs, memberNodeArgs } from './faults.ts'
import { LeaseHolder } from './leases.ts'
import { assertUsageAgrees, setQuotas } from './quotas.ts'
import { Watcher, watchedPrefix } from './watcher.ts'

export interface RunOptions {
  readonly seed: number
  /** Called before the members start. */
  readonly prepare?: (cluster: TestCluster) => void
  readonly members: number
  /** Clients pause between calls instead of running at full speed. */
  readonly gentle?: boolean
  readonly fastPath?: boolean
  /** One-way latency between members. */
  readonly latencyMs?: number
  readonly log: (line: string) => void
}

export interface RunReport {
  readonly calls: number
  readonly acknowledged: number
  /** Calls that were rejected or whose outcome is unknown. */
  readonly failures: number
  readonly longestGapMs: number
  readonly watchBreaks: number
  /** Number of leases held, and of their renewals. */
  readonly leases: number
  readonly renewals: number
  readonly revision: number
  /** A lower bound, because a killed process loses its latest count. */
  readonly fastCommits: number
}

const clients = 6
const watchers = 2
const holders = 2
/** Enough writes between two faults to show that the cluster has recovered. */
const recoveryWrites = 30
/** Early commit would keep the fast path closed whenever the cluster has three voters. */
const fastPathFlags = ['--enable-fast-path', '--fast-path-min-round-trip=0', '--early-commit=false']
/** Clients that never pause would keep the fast path closed. */
const fastPathPauseMs = 120

export class ChaosRun implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly journal = new Journal()
  readonly #log: (line: string) => void
  readonly #entropy: SeededEntropy
  readonly #disk: SmallDisk | undefined
  readonly #workloads: readonly Workload[]
  readonly #load: Load
  readonly #holders: readonly LeaseHolder[]
  readonly #watchers: readonly Watcher[]
  readonly #watching: Promise<unknown>
  /** Keyed by process id. Undefined if the fast path is disabled. */
  readonly #fastCommits: Map<number, number> | undefined

  /** Why no small disk could be mounted, or undefined if one was. */
  readonly noDisk: string | undefined

  private constructor(
    cluster: TestCluster,
    disk: SmallDisk | string,
    { seed, log, gentle = false, fastPath }: RunOptions,
  ) {
    this.#fastCommits = fastPath ? new Map() : undefined
    this.cluster = cluster
    this.#disk = disk instanceof SmallDisk ? disk : undefined
    this.noDisk = disk instanceof SmallDisk ? undefined : disk
    this.#log = log
    this.#entropy = new SeededEntropy(seed)
    const { journal } = this
    const endpoints = (): readonly string[] => this.cluster.endpoints
    this.#workloads = [
      new Registers({ prefix: `${watchedPrefix}r`, entropy: new SeededEntropy(seed + 1), journal }),
      new Lists({ prefix: `${watchedPrefix}l`, entropy: new SeededEntropy(seed + 2), journal }),
    ]
    this.#load = new Load({
      endpoints,
      clients,
      entropy: new SeededEntropy(seed + 3),
      workloads: this.#workloads,
      beatMs: gentle ? 20 : 0,
      pauseMs: fastPath ? fastPathPauseMs : 0,
    })
    this.#holders = Array.from({ length: holders }, (_, turn) => {
      const entropy = new SeededEntropy(seed + 4 + turn)
      return new LeaseHolder({ prefix: `${watchedPrefix}lease/`, endpoints, entropy, journal, turn })
    })
    this.#watchers = Array.from({ length: watchers }, (_, turn) => new Watcher(endpoints, turn))
    this.#watching = Promise.all(this.#watchers.map((watcher) => watcher.follow()))
    // Awaited in `finish`. An earlier failure takes precedence.
    this.#watching.catch(() => undefined)
  }

  static async start(options: RunOptions): Promise<ChaosRun> {
    const { members, fastPath = false, latencyMs = 0 } = options
    const cluster = await TestCluster.create({
      members,
      proxied: true,
      args: [...memberArgs, ...(fastPath ? fastPathFlags : [])],
      nodeArgs: memberNodeArgs,
    })
    cluster.setLatency(latencyMs)
    const run = new ChaosRun(cluster, SmallDisk.mount(cluster.member(0).dataDir), options)
    try {
      options.prepare?.(cluster)
      await cluster.startAll()
      run.#load.start()
      for (const holder of run.#holders) holder.start()
      await run.journal.waitForWrites(2 * recoveryWrites)
      await setQuotas(cluster)
    } catch (error) {
      await run[Symbol.asyncDispose]()
      throw error
    }
    return run
  }

  /** Injects one fault. With `changing`, a member joins, is promoted and leaves during the fault. */
  async fault(name: FaultName, { changing = false } = {}): Promise<void> {
    const { cluster } = this
    const startMs = performance.now()
    const members = [...cluster.running]
    const context: Omit<FaultContext, 'lasts'> = {
      cluster,
      entropy: this.#entropy,
      members,
      cramped: { member: cluster.member(0), disk: this.#disk },
    }
    const lasts = (writes: number): Promise<void> => this.journal.waitForWrites(writes)
    try {
      if (changing) {
        const changed = faults.changeMembers({ ...context, lasts })
        const both = async (writes: number): Promise<void> => void (await Promise.all([lasts(writes), changed]))
        await Promise.all([faults[name]({ ...context, lasts: both }), changed])
      } else {
        await faults[name]({ ...context, lasts })
      }
      // Let the cluster recover fully before the next fault.
      await cluster.leader()
      await this.journal.waitForWrites(recoveryWrites)
      await this.#awaitFastCommit()
      // Report a violation now rather than after all remaining faults.
      const wrong = this.#findViolation()
      if (wrong !== undefined) throw wrong
    } catch (error) {
      this.#logExits()
      // If the load stopped on an incorrect response, that is the real reason why writes stopped.
      throw this.#findViolation() ?? error
    }
    const what = changing ? `${name} while members change` : name
    const tookMs = Math.round(performance.now() - startMs)
    this.#log(`${what}: ${tookMs} ms, ${this.journal.writes.size} writes so far`)
  }

  /**
   * Stops the load and runs all checks.
   * @throws Error describing the violation
   */
  async finish(): Promise<RunReport> {
    const { cluster } = this
    cluster.clearFaults()
    await this.#load.stop()
    for (const holder of this.#holders) await holder.stop()
    const leased = { key: `${watchedPrefix}lease/`, rangeEnd: `${watchedPrefix}lease0`, countOnly: true }
    await eventually('leases that are not renewed expire', async () => {
      const { count } = await cluster.member(0).client.call(methods.range, leased)
      return count === 0 ? true : undefined
    })
    // Write once more, so that the watchers have a final event to wait for.
    const { header } = await cluster.member(0).client.put(`${watchedPrefix}end`, '')
    const whole = new Watcher(() => cluster.endpoints, 0)
    for (const watcher of [whole, ...this.#watchers]) watcher.finishAt(header?.revision ?? 0)
    const revision = await cluster.assertConsistent()
    await assertUsageAgrees(cluster)
    await Promise.all([whole.follow(), this.#watching])
    const happened = new Set(whole.events)
    for (const { events } of this.#watchers) assert.deepEqual(events, whole.events, 'a watch saw what happened')
    for (const [at, writes] of this.journal.writes) {
      for (const write of writes) {
        assert.ok(happened.has(`${at} ${write}`), `an acknowledged write is lost: ${at} ${write}`)
      }
    }
    for (const workload of this.#workloads) {
      const problem = workload.problem()
      assert.equal(problem, undefined, problem)
    }
    const sum = <T>(all: readonly T[], of: (one: T) => number): number => all.reduce((total, one) => total + of(one), 0)
    return {
      calls: this.#load.calls,
      acknowledged: this.journal.writes.size,
      failures: this.#load.failures,
      longestGapMs: Math.round(this.journal.longestGapMs),
      watchBreaks: sum(this.#watchers, ({ breaks }) => breaks),
      leases: sum(this.#holders, ({ held }) => held),
      renewals: sum(this.#holders, ({ renewed }) => renewed),
      revision,
      fastCommits: sum([...(this.#fastCommits?.values() ?? [])], (count) => count),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cluster.clearFaults()
    const stopped = [this.#load.stop(), ...this.#holders.map((holder) => holder.stop())]
    for (const watcher of this.#watchers) watcher.finishAt(0)
    await Promise.allSettled([...stopped, this.#watching])
    await Promise.all(this.cluster.members.map((member) => member.close()))
    this.#disk?.[Symbol.dispose]()
    await this.cluster[Symbol.asyncDispose]()
  }

  /** Waits for the fast path to reopen after a fault, so that the next fault hits it while it is in use. */
  async #awaitFastCommit(): Promise<void> {
    const counts = this.#fastCommits
    if (counts === undefined) return
    const first = new Map<number, number>()
    await eventually('a write is committed on the fast path', async () => {
      for (const member of this.cluster.running) {
        const { pid } = member.running
        const count = await countCommits('fast', [member])
        counts.set(pid, count)
        if (!first.has(pid)) first.set(pid, count)
      }
      return [...first].some(([pid, count]) => (counts.get(pid) ?? 0) > count) || undefined
    })
  }

  /** The first violation that a client has observed, if any. */
  #findViolation(): unknown {
    return this.#load.wrong ?? this.#holders.find(({ wrong }) => wrong !== undefined)?.wrong
  }

  #logExits(): void {
    for (const member of this.cluster.running) {
      this.#log(`the end of ${member.name}:\n${member.running.transcript().split('\n').slice(-15).join('\n')}`)
    }
  }
}
