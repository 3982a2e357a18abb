/**
 * The plan that a seed generates: a cluster, its clients and a schedule of faults.
 *
 * Each seed uses only a few kinds of faults and clients. Many faults of two kinds explore deeper than a little of
 * everything, and steady traffic hides bugs that only an idle cluster shows.
 */
import type { HostOptions } from '../../../src/server/member/host.ts'
import { Random } from '../../support/random.ts'
import { type WorkloadName, workloadNames } from './clients/workloads.ts'
import type { DamageScript } from './damage-faults.ts'
import { type FaultName, faults } from './faults.ts'

export interface PlannedFault {
  readonly number: number
  readonly name: FaultName
  readonly atMs: number
  readonly forMs: number
  /** A separate seed, so that the fault behaves the same when other faults are removed. */
  readonly seed: number
  readonly script?: DamageScript
}

export interface Profile {
  readonly members: number
  /** `journaled` and `rocksdb`: see `platform/engine.ts`. */
  readonly engine: 'memory' | 'journaled' | 'rocksdb'
  /** If true, those two engines claim a valid run record at every start, so a start from a checkpoint counts no rows. */
  readonly provesCounts?: boolean
  readonly latencyMs: number
  readonly syncMs: number
  /** A client's mean pause between bursts of calls. */
  readonly thinkMs: number
  /** Factor by which pauses, leases and faults are lengthened. */
  readonly stretch: number
  /** See `checks/queues.ts`. */
  readonly smallQueues: boolean
  readonly workloads: readonly WorkloadName[]
  /** Probability that a member has `--enable-fast-path`, chosen at each start. */
  readonly fastPath: number
  /** Probability that a member has early commit, chosen at each start. Default 1. */
  readonly earlyCommit?: number
  /** Enables C-Raft with this many regions. A generated plan never sets it. */
  readonly regions?: number
  /** If set, the members reach each other's client ports whatever happens to their peer links. */
  readonly hasClientNetwork?: boolean
  readonly wal: { readonly segmentBytes: number; readonly preparedBytes: number }
  readonly config: Partial<HostOptions['config']>
}

export interface Plan {
  readonly seed: number
  readonly profile: Profile
  readonly faults: readonly PlannedFault[]
}

/** Faults start within this time, multiplied by `stretch`. */
export const faultsMs = 30_000

const autoCompactions = [
  { mode: 'periodic', periodMs: 5_000 },
  { mode: 'revision', revisions: 20 },
] as const

/** @param only numbers of the faults to keep */
export function generatePlan(seed: number, only?: readonly number[]): Plan {
  const random = new Random(seed)
  const profile = drawProfile(random, seed)
  return { seed, profile, faults: drawFaults(random, profile).filter(({ number }) => only?.includes(number) ?? true) }
}

export function drawSeed(random: Random): number {
  return random.below(2 ** 32)
}

function drawProfile(random: Random, seed: number): Profile {
  const stretch = random.chance(0.04) ? 10 : 1
  return {
    members: random.pick([1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5]),
    engine: random.chance(0.03) ? 'rocksdb' : random.pick(['memory', 'journaled', 'journaled', 'journaled']),
    latencyMs: random.pick([0.2, 1, 5, 25]),
    syncMs: random.pick([0.3, 2, 10, 40]),
    thinkMs: random.pick([400, 1_000, 3_000]) * stretch,
    stretch,
    smallQueues: random.chance(0.3),
    workloads: drawWorkloads(random),
    fastPath: random.pick([0, 0, 0, 1, 1, 0.8]),
    earlyCommit: [0, 0.6][seed % 9] ?? 1,
    wal: { segmentBytes: random.pick([4_096, 32_768]), preparedBytes: random.pick([0, 0, 2_048]) },
    config: {
      snapshotCount: random.pick([5, 20, 100, 10_000]),
      snapshotCatchupEntries: random.pick([1, 5, 50]),
      retainedLogBytes: [0, 0, 20_000, 2 ** 40][seed % 4],
      valueCacheBytes: random.pick([0, 1_024, 1 << 20]),
      writeBehindBytes: random.pick([2_048, 1 << 20]),
      quotaBackendBytes: random.chance(0.15) ? 40_000 : -1,
      compactionBatchLimit: random.pick([3, 1_000]),
      preVote: random.chance(0.8),
      strictReconfigCheck: random.chance(0.3),
      corruptCheckMs: random.pick([0, 0, 5_000]),
      compactHashCheckMs: random.pick([0, 0, 5_000]),
      leaseCheckpoints: random.chance(0.4),
      autoCompaction: random.chance(0.2) ? random.pick(autoCompactions) : { mode: 'off' },
      watchProgressNotifyMs: 1_000,
    },
  }
}

function drawWorkloads(random: Random): WorkloadName[] {
  const share = random.pick([0.2, 0.4, 0.8])
  const certain = random.pick(workloadNames)
  return workloadNames.filter((name) => name === certain || random.chance(share))
}

function drawFaults(random: Random, { members, stretch, smallQueues }: Profile): PlannedFault[] {
  const kinds = Array.from({ length: random.between(2, 7) }, () => random.pick(Object.keys(faults) as FaultName[]))
  // Most bugs show only after a member has lost its in-memory state.
  if (random.chance(0.5)) kinds.push(random.pick(['crash', 'crashAtFileCall', 'crashAfterAppend']))
  if (members === 2 && random.chance(0.5)) kinds.push('crashAfterRemoval')
  if (smallQueues) kinds.push('flood')
  const moments: number[] = []
  for (let left = random.between(6, 30); left > 0; left--) {
    // Some faults hit while the cluster is still handling the previous one.
    moments.push(random.chance(0.3) ? (moments.at(-1) ?? 0) + random.below(300) : random.below(faultsMs * stretch))
  }
  return moments
    .sort((a, b) => a - b)
    .map((atMs, i) => ({
      number: i + 1,
      name: random.pick(kinds),
      atMs,
      forMs: random.between(1, random.pick([300, 3_000, 3_000 * stretch, stretch > 1 ? 200_000 : 10_000])),
      seed: drawSeed(random),
    }))
}
