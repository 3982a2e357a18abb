/** Runs the trials of the damage sweep on a few clusters at once, and judges Keelson's results. */
import { CheckedLoad } from '../../support/workloads/checked-load.ts'
import type { Server } from './servers.ts'
import { Trial, type TrialResult } from './trial.ts'

/** Starting a cluster costs more than a trial. The members take turns, and stay within their daily limit of repairs. */
const trialsPerCluster = 9

export interface SweepOptions {
  readonly server: Server
  /** The first trial's seed. Each further trial has the next seed. */
  readonly seed: number
  readonly trials: number
  readonly jobs: number
  readonly keys: number
  readonly limitMs: number
  readonly hasAbsentMember?: boolean
  readonly onResult: (result: SweepResult) => void
}

export interface SweepResult extends TrialResult {
  readonly seed: number
  /** Repeats this trial after the earlier trials of its cluster. */
  readonly command: string
}

export async function sweep(options: SweepOptions): Promise<void> {
  const endSeed = options.seed + options.trials
  let nextSeed = options.seed
  const work = async (): Promise<void> => {
    while (nextSeed < endSeed) {
      let seed = nextSeed
      const batchEnd = Math.min(seed + trialsPerCluster, endSeed)
      nextSeed = batchEnd
      while (seed < batchEnd) seed = await runOnNewCluster(options, seed, batchEnd)
    }
  }
  // Wait for all jobs, so that an error leaves no member running.
  const jobs = await Promise.allSettled(Array.from({ length: options.jobs }, work))
  const errors = jobs.flatMap((job) => (job.status === 'rejected' ? [job.reason] : []))
  if (errors.length > 0) throw new AggregateError(errors, 'the sweep is incomplete')
}

/** Stops early if a trial leaves the cluster unhealthy. Returns the first seed that did not run. */
async function runOnNewCluster(options: SweepOptions, firstSeed: number, endSeed: number): Promise<number> {
  const { server, keys, limitMs, hasAbsentMember = false, onResult } = options
  // Below this default, a small store keeps no log for other members.
  await using cluster = await server.startCluster(hasAbsentMember ? { args: ['--snapshot-catchup-entries=5000'] } : {})
  await using load = new CheckedLoad(cluster.endpoints, keys)
  await load.start()
  // Without a first snapshot, a member could rebuild its state from its own log.
  await load.write(60)
  const shared = { server, members: cluster.members, load, history: new Map(), limitMs, hasAbsentMember }
  const flags = `--keys ${keys}${hasAbsentMember ? ' --absent' : ''}`
  for (let seed = firstSeed; seed < endSeed; seed++) {
    const command = `npm run chaos -- damage --seed ${firstSeed} --trials ${seed - firstSeed + 1} ${flags}`
    const result = await new Trial(shared, seed).run().catch((cause: unknown) => {
      throw new Error(`trial ${seed} did not finish. To reproduce: ${command}`, { cause })
    })
    onResult({ ...result, seed, command })
    if (result.outcome !== 'healthy') return seed + 1
  }
  return endSeed
}

export function summarize({ seed, outcome, situation, exits, repairs }: SweepResult): string {
  return `trial ${seed}: ${outcome} (${situation}; exits: ${exits}, repairs: ${repairs})`
}

/** Returns a report if Keelson must not have this result. */
export function describeFailure(result: SweepResult): string | undefined {
  const { outcome, findings, processes, command } = result
  const lastLine = JSON.stringify(processes.at(-1)?.lines.at(-1))
  if (outcome === 'healthy' || (outcome === 'needed-log' && /member remove/.test(lastLine))) return undefined
  return [
    `FAILED ${summarize(result)}`,
    ...(outcome === 'needed-log' ? ['the last log line lacks the commands that replace the member'] : []),
    ...findings,
    ...processes.map((process) => process.describe()),
    `To reproduce: ${command}`,
  ].join('\n')
}
