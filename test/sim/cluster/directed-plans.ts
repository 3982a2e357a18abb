/** The conditions that expose the mutants that random plans rarely find. */
import type { FaultName } from './faults.ts'
import type { Plan, Profile } from './plan.ts'

interface Conditions {
  readonly profile?: Partial<Profile>
  /** Injected in rotation. */
  readonly faults: readonly FaultName[]
  readonly everyMs: number
  readonly forMs: number
  readonly times: number
}

export const plainProfile: Profile = {
  members: 3,
  engine: 'journaled',
  latencyMs: 1,
  syncMs: 2,
  thinkMs: 1_000,
  stretch: 1,
  smallQueues: false,
  workloads: ['keys', 'churn', 'leases', 'locks', 'explorer'],
  fastPath: 0,
  wal: { segmentBytes: 32_768, preparedBytes: 0 },
  config: {},
}

function overlappingReads(profile: Partial<Profile>): Conditions {
  return {
    profile: { latencyMs: 5, thinkMs: 200, workloads: ['keys', 'leases'], ...profile },
    faults: ['slowLinks'],
    everyMs: 3_000,
    forMs: 2_500,
    times: 9,
  }
}

const byMutant: Readonly<Record<string, Conditions>> = {
  'time-to-live-from-old-state': {
    faults: ['slowDisk', 'moveLeader'],
    everyMs: 1_500,
    forMs: 2_500,
    times: 30,
  },
  'replaced-leader-renews': {
    faults: ['deafenWhileHandingOver'],
    everyMs: 2_700,
    forMs: 2_200,
    times: 30,
  },
  'removal-applied-before-sync': {
    profile: { members: 2, syncMs: 40, workloads: [], config: { strictReconfigCheck: false } },
    faults: ['crashAfterRemoval'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 1,
  },
  'removed-member-leaves-at-once': {
    profile: { members: 2, thinkMs: 10_000, config: { strictReconfigCheck: false } },
    faults: ['crashAfterRemoval'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 1,
  },
  'later-term-told-once': {
    profile: { thinkMs: 10_000, config: { preVote: true } },
    faults: ['muteSuccessor'],
    everyMs: 3_000,
    forMs: 2_000,
    times: 1,
  },
  'dead-transfer-is-waited-for': {
    profile: { thinkMs: 10_000, config: { snapshotCount: 5, snapshotCatchupEntries: 1 } },
    faults: ['crashInTransfer'],
    everyMs: 29_000,
    forMs: 4_000,
    times: 1,
  },
  'dns-result-kept-for-ever': {
    profile: { thinkMs: 10_000 },
    faults: ['changeAddress'],
    everyMs: 5_000,
    forMs: 2_000,
    times: 1,
  },
  'full-disk-is-permanent': {
    profile: { members: 1 },
    faults: ['fillDisk'],
    everyMs: 5_000,
    forMs: 4_000,
    times: 1,
  },
  'read-misses-early-commit': {
    profile: { latencyMs: 25, thinkMs: 200, workloads: ['keys'] },
    faults: ['slowLinks'],
    everyMs: 3_000,
    forMs: 2_500,
    times: 9,
  },
  'read-trusts-old-storage-report': {
    profile: { latencyMs: 25, thinkMs: 200, workloads: ['keys', 'leases'] },
    faults: ['slowLinks', 'delayMessages'],
    everyMs: 3_000,
    forMs: 2_500,
    times: 10,
  },
  'follower-read-without-quorum': {
    profile: { members: 5, workloads: ['keys', 'leases'] },
    faults: ['split'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 15,
  },
  'listener-commits-without-quorum': {
    profile: { members: 5, latencyMs: 5, thinkMs: 200, workloads: ['keys'] },
    faults: ['split'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 8,
  },
  'read-served-by-earlier-round': overlappingReads({}),
  'region-read-served-by-earlier-round': overlappingReads({ regions: 3 }),
  'state-replaces-acknowledged-tail': {
    profile: { workloads: ['keys'], latencyMs: 5 },
    faults: ['needlessState', 'crashAll'],
    everyMs: 3_000,
    forMs: 2_000,
    times: 8,
  },
  'install-not-finished-by-start': {
    profile: { workloads: [], config: { snapshotCount: 5, snapshotCatchupEntries: 1 } },
    faults: ['crashWhileInstalling'],
    everyMs: 7_000,
    forMs: 2_000,
    times: 4,
  },
  'forwarded-write-done-twice': {
    profile: { workloads: ['keys', 'churn'] },
    faults: ['doubleMessages'],
    everyMs: 5_000,
    forMs: 4_000,
    times: 4,
  },
  'proposal-recorded-before-its-end': {
    profile: {
      thinkMs: 400,
      workloads: ['keys', 'transactions'],
      config: { valueCacheBytes: 0, snapshotCount: 5, snapshotCatchupEntries: 2 },
    },
    faults: ['crashWhileReading'],
    everyMs: 2_000,
    forMs: 1_500,
    times: 14,
  },
  'apply-backlog-without-bound': {
    profile: { smallQueues: true, thinkMs: 400, workloads: ['churn'], config: { writeBehindBytes: 2_048 } },
    faults: ['hangDisk', 'flood', 'flood', 'flood', 'flood'],
    everyMs: 1_000,
    forMs: 4_000,
    times: 20,
  },
  'log-in-memory-without-bound': {
    profile: { smallQueues: true, workloads: [] },
    faults: ['flood'],
    everyMs: 2_000,
    forMs: 1_000,
    times: 10,
  },
  'alarm-stays-after-compaction': {
    profile: { workloads: [], config: { quotaBackendBytes: 40_000 } },
    faults: ['flood'],
    everyMs: 2_000,
    forMs: 1_000,
    times: 6,
  },
  'forced-cluster-drops-its-tail': {
    profile: { thinkMs: 100, workloads: ['churn'] },
    faults: ['forceNewCluster'],
    everyMs: 5_000,
    forMs: 1_000,
    times: 1,
  },
}

/** Returns undefined for a mutant that random plans find. */
export function directedPlan(mutant: string, seed: number): Omit<Plan, 'seed'> | undefined {
  const conditions = byMutant[mutant]
  if (conditions === undefined) return undefined
  const { profile, faults, everyMs, forMs, times } = conditions
  const names = Array.from({ length: times / faults.length }, () => faults).flat()
  return {
    profile: { ...plainProfile, ...profile },
    faults: names.map((name, i) => ({ number: i + 1, name, atMs: (i + 1) * everyMs, forMs, seed: seed + i })),
  }
}
