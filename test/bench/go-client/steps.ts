/** Runs the steps of a workload on three members, and records the latency, memory and elections during each. */
import { setTimeout as pause } from 'node:timers/promises'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { type Flags, large, type SteadyLoad, startSteadyLoad } from '../../support/load-generators.ts'
import { residentBytes } from '../subjects.ts'
import type { OperatedCluster } from './operated-cluster.ts'
import { type Figures, MiB, type Run, scaled } from './run.ts'
import { secondsOf } from './whole-store.ts'
import { objectBytes } from './workloads.ts'

const sampleIntervalMs = 50
const updatesPerSecond = 500
/** The log line with which each phase of a new member begins. */
const joinPhases = {
  transfer: 'receiving database snapshot',
  verification: 'verifying database snapshot',
  install: 'installing database snapshot',
  'catch-up': 'applied database snapshot',
}

export class Steps {
  readonly figures: Record<string, number> = {}
  readonly #cluster: OperatedCluster
  readonly #run: Run
  readonly #objects: number
  #term = 0

  private constructor(run: Run, cluster: OperatedCluster, objects: number) {
    this.#run = run
    this.#cluster = cluster
    this.#objects = objects
  }

  static async start(run: Run, cluster: OperatedCluster, objects: number): Promise<Steps> {
    const steps = new Steps(run, cluster, objects)
    await steps.#countElections()
    return steps
  }

  async leaderFlags(): Promise<Flags> {
    return { endpoints: (await this.#cluster.leader()).endpoint, objects: this.#objects, size: objectBytes }
  }

  async fill(name: string, flags: Flags = {}): Promise<void> {
    const { seconds, failed } = await large('bulk-fill', { ...(await this.leaderFlags()), ...flags }, this.#run.signal)
    await this.#record(name, { 'duration, s': seconds, 'failed requests': failed })
  }

  /** The load avoids a member that will be removed, so that a failed request always indicates a loss of availability. */
  async startLoad({ avoiding }: { readonly avoiding?: ClusterMember }): Promise<SteadyLoad> {
    const endpoints = this.#cluster.members.filter((member) => member !== avoiding).map(({ endpoint }) => endpoint)
    const rate = scaled(this.#run, updatesPerSecond)
    const flags = { ...(await this.leaderFlags()), endpoints: endpoints.join(','), rate }
    return await startSteadyLoad('steady-update', flags, this.#run.signal)
  }

  async underLoad(name: string, load: SteadyLoad, step: () => Promise<unknown>): Promise<void> {
    const largestBytes = (): number => Math.max(...this.#cluster.pids.map(residentBytesIfRunning))
    const { result: seconds, peakMiB } = await withPeak(largestBytes, secondsOf(step))
    const { p99Ms, maxMs, failed } = await load.endInterval()
    await this.#record(name, {
      'duration, s': seconds,
      'p99, ms': p99Ms,
      'max, ms': maxMs,
      'largest member, MiB': peakMiB,
      'failed requests': failed,
    })
  }

  /**
   * Like `underLoad` for the start of a new member, with the latency of each phase. A phase lasts until the member logs the start
   * of a later one, and is left out if the member skips it.
   */
  async joinUnderLoad(name: string, load: SteadyLoad, member: ClusterMember): Promise<void> {
    const largestBytes = (): number => Math.max(...this.#cluster.pids.map(residentBytesIfRunning))
    const phases: { phase: string; seconds: number; result: ReturnType<SteadyLoad['endInterval']> }[] = []
    let current = { phase: 'start', sinceMs: performance.now() }
    const enter = (phase: string): void => {
      const nowMs = performance.now()
      phases.push({ phase: current.phase, seconds: (nowMs - current.sinceMs) / 1000, result: load.endInterval() })
      current = { phase, sinceMs: nowMs }
    }
    const pending = Object.entries(joinPhases)
    const sample = (): number => {
      const reached = pending.findLastIndex(([, line]) => member.running.lines.some(({ msg }) => msg === line))
      const [phase] = pending.splice(0, reached + 1).at(-1) ?? []
      if (phase !== undefined) enter(phase)
      return largestBytes()
    }
    const { result: seconds, peakMiB } = await withPeak(
      sample,
      secondsOf(() => this.#cluster.start(member)),
    )
    enter('done')
    const figures: Record<string, number> = { 'duration, s': seconds, 'largest member, MiB': peakMiB }
    for (const { phase, seconds, result } of phases) {
      const { p99Ms, maxMs, failed } = await result
      Object.assign(figures, { [`${phase}, s`]: seconds, [`${phase} p99, ms`]: p99Ms, [`${phase} max, ms`]: maxMs })
      figures['failed requests'] = (figures['failed requests'] ?? 0) + failed
    }
    await this.#record(name, figures)
  }

  async #record(name: string, figures: Figures): Promise<void> {
    this.#run.pauses.watch(this.#cluster.members.map(({ endpoint }) => endpoint))
    await this.#run.pauses.collect()
    const rows = Object.entries({ ...figures, elections: await this.#countElections() })
    for (const [row, figure] of rows) this.figures[`${name}: ${row}`] = figure
    console.log(`  ${name}: ${rows.map(([row, figure]) => `${row} ${Number(figure.toFixed(2))}`).join('; ')}`)
  }

  /** Returns the number of terms since the last call. */
  async #countElections(): Promise<number> {
    using client = await this.#cluster.connectToLeader()
    const previous = this.#term
    this.#term = Number((await client.call(methods.status, {})).raftTerm)
    return this.#term - previous
  }
}

/** Samples an amount of memory until `work` is done. */
export async function withPeak<Result>(
  sampleBytes: () => number,
  work: Promise<Result>,
): Promise<{ readonly result: Result; readonly peakMiB: number }> {
  let peakBytes = 0
  let result: Result | undefined
  while (result === undefined) {
    result = await Promise.race([work, pause(sampleIntervalMs, undefined)])
    peakBytes = Math.max(peakBytes, sampleBytes())
  }
  return { result, peakMiB: peakBytes / MiB }
}

/** A member that is exiting first loses its memory figures, and then its entry in /proc. */
function residentBytesIfRunning(pid: number): number {
  try {
    return residentBytes([pid]) || 0
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return 0
    throw error
  }
}
