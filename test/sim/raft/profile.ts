/**
 * The parameters that a seed generates. Each run has its own mix: short links with constant crashes find different bugs
 * than a calm network with slow disks, and all faults at once find neither.
 */
import type { FastPathOptions } from '../../../src/consensus/raft/fast/options.ts'
import type { RaftConfig } from '../../../src/consensus/raft/ready.ts'
import type { Random } from '../../support/random.ts'
import { payloadNumber } from './clients.ts'

export type RaftSettings = Omit<RaftConfig, 'id' | 'log' | 'applied' | 'random'>

/** Rates are probabilities per step, or per message where stated. Times are in steps. */
export interface Profile {
  /** Initial number of voters. */
  readonly members: number
  /** Total number of members. Those without a role wait to be added. */
  readonly pool: number
  readonly raft: RaftSettings

  /** Steps between two ticks of a member. */
  readonly tickSteps: number
  /** Maximum skew of each member's clock, as a fraction. */
  readonly clockSkew: number
  /** Probability that a member skips its work in a step. */
  readonly busyRate: number

  /** Per message. */
  readonly lossRate: number
  readonly duplicateRate: number
  readonly delayMax: number
  readonly partitionRate: number
  readonly partitionStepsMax: number

  readonly crashRate: number
  /** Per new leader: it crashes before its first entries are fully replicated. */
  readonly coupRate: number
  readonly downStepsMax: number
  readonly diskStepsMax: number
  /** One disk becomes much slower for a while. */
  readonly slowDiskRate: number
  readonly applyStepsMax: number
  /** Per applied batch: the applied state becomes durable. */
  readonly flushRate: number

  readonly proposalRate: number
  readonly payloadBytesMax: number
  readonly readRate: number
  readonly confChangeRate: number
  readonly transferRate: number
  /** A member campaigns without waiting for a timeout. */
  readonly campaignRate: number
  readonly forgetRate: number
  /** A member is told of a stalled disk, a halted state machine, an exited leader or a delivered state, rightly or not. */
  readonly reportRate: number
  /** Per compaction: the dropped entries stay on disk. */
  readonly keepOldRate: number
  /** Per step: a member that has applied enough compacts its log. */
  readonly compactRate: number
  /** Per snapshot request by a leader. */
  readonly snapshotUnavailableRate: number

  readonly fastPath: boolean
  /** Per member start: early commit is enabled on that member. */
  readonly earlyCommitRate: number
  /** Per member start: the fast path is disabled on that member. */
  readonly fastOffRate: number
  /** Per append with a fast entry. */
  readonly fastAppendLossRate: number
  /** Per append with entries. */
  readonly appendLossRate: number
  /** Per fast commit, offer or recovery: the leader is deposed while few logs have those entries. */
  readonly ambushRate: number
}

export interface Features {
  readonly fastPath: boolean
  readonly earlyCommit: boolean
}

/**
 * About one seed in three gets a stormy profile, in which leaders rarely last until their first entries are fully
 * replicated.
 */
export function drawProfile(random: Random, { fastPath, earlyCommit }: Features): Profile {
  const mixture = drawMixture(random)
  const classic = random.chance(0.34) ? stormy(random, mixture) : mixture
  if (!fastPath && !earlyCommit) return classic
  const ambushed = { ...withFastPath(random, classic), fastPath }
  return earlyCommit ? withEarlyCommit(random, ambushed) : ambushed
}

function drawMixture(random: Random): Profile {
  const members = random.pick([3, 3, 4, 5, 5, 7])
  const rough = random.chance(0.5)
  return {
    members,
    pool: members + random.pick([0, 1, 2]),
    raft: drawRaftSettings(random),

    tickSteps: random.pick([2, 3, 4, 6]),
    clockSkew: random.pick([0, 0.34]),
    busyRate: random.pick([0, 0, 0.1, 0.4]),

    lossRate: random.pick([0, 0.02, 0.1, rough ? 0.3 : 0.05]),
    duplicateRate: random.pick([0, 0.02, 0.1]),
    delayMax: random.pick([1, 2, 4, rough ? 20 : 8]),
    partitionRate: random.pick([0, 0.005, rough ? 0.03 : 0.01]),
    partitionStepsMax: random.pick([20, 100, 300]),

    crashRate: random.pick([0, 0.002, rough ? 0.02 : 0.005]),
    coupRate: 0,
    downStepsMax: random.pick([5, 50, 200]),
    diskStepsMax: random.pick([1, 3, 10]),
    slowDiskRate: random.pick([0, 0.002, 0.01]),
    applyStepsMax: random.pick([1, 1, 4, 12]),
    flushRate: random.pick([0, 0.1, 1]),

    proposalRate: random.pick([0.05, 0.15, 0.4]),
    payloadBytesMax: random.pick([8, 8, 64]),
    readRate: random.pick([0.02, 0.1]),
    confChangeRate: random.pick([0, 0.005, 0.02]),
    transferRate: random.pick([0, 0.002, 0.01]),
    campaignRate: random.pick([0, 0, 0.005, 0.02]),
    forgetRate: random.pick([0, 0, 0.002]),
    reportRate: random.pick([0, 0, 0.02]),
    keepOldRate: random.pick([0, 0, 0.8]),
    compactRate: random.pick([0, 0.005, 0.03]),
    snapshotUnavailableRate: random.pick([0, 0.3]),

    fastPath: false,
    earlyCommitRate: 0,
    fastOffRate: 0,
    fastAppendLossRate: 0,
    appendLossRate: 0,
    ambushRate: 0,
  }
}

/**
 * The fast path opens only after a group has been stable for a while, so most of these profiles save their faults for
 * just after a fast commit.
 */
function withFastPath(random: Random, classic: Profile): Profile {
  const profile = {
    ...classic,
    raft: { ...classic.raft, disableProposalForwarding: false },
    fastPath: true,
    fastOffRate: random.pick([0, 0, 0, 0.1]),
    fastAppendLossRate: random.pick([0, 0.5, 0.85]),
    ambushRate: random.pick([0.1, 0.4, 0.8]),
  }
  if (random.chance(0.2)) return profile
  return {
    ...profile,
    lossRate: random.pick([0, 0.02, 0.1]),
    delayMax: random.pick([1, 2, 4]),
    diskStepsMax: random.pick([1, 3]),
    slowDiskRate: 0,
    partitionRate: random.pick([0, 0.003]),
    partitionStepsMax: 40,
    crashRate: random.pick([0.001, 0.004]),
    downStepsMax: random.pick([5, 30]),
    campaignRate: 0.001,
    proposalRate: random.pick([0.05, 0.1, 0.2]),
  }
}

/** Config changes move the group between the two kinds of offers. Reads are frequent, and often meet a slow disk. */
function withEarlyCommit(random: Random, profile: Profile): Profile {
  const members = random.pick([2, 3, 3, 3, 4, 5, 5])
  return {
    ...profile,
    members,
    pool: members + random.pick([0, 1, 2]),
    raft: { ...profile.raft, maxProbeBytes: random.pick([0, 100]) },
    appendLossRate: random.pick([0, 0, 0.3]),
    earlyCommitRate: random.pick([1, 1, 1, 0.7]),
    readRate: random.pick([0.1, 0.5]),
    slowDiskRate: random.pick([0, 0, 0.01]),
    applyStepsMax: random.pick([1, 4, 12, 40]),
    diskStepsMax: random.pick([1, 3, 10]),
    confChangeRate: random.pick([0, 0.01, 0.05]),
    partitionStepsMax: random.pick([40, 150]),
    ambushRate: profile.ambushRate / random.pick([2, 8, 32]),
  }
}

/** Generated at each start, so limits differ between members and between restarts. */
export function drawFastPath(random: Random, { fastPath, fastOffRate }: Profile): FastPathOptions | undefined {
  if (!fastPath || random.chance(fastOffRate)) return undefined
  return {
    window: random.pick([2, 8, fastWindowMax, fastWindowMax]),
    maxEntryBytes: random.pick([32, 1024, 1024]),
    maxInflight: random.pick([2, 16, 16]),
    maxPending: random.pick([2, 8, 64]),
    idOf: (data) => String(payloadNumber(data)),
  }
}

export const fastWindowMax = 16

function drawRaftSettings(random: Random): RaftSettings {
  const maxSizePerMessage = random.pick([0, 50, 500, undefined])
  const maxInflightMessages = random.pick([1, 3, 256])
  // One entry per round trip is slow. Without a bound on uncommitted entries, recovery could take arbitrarily long.
  const slow = maxSizePerMessage === 0 || maxInflightMessages === 1
  const maxUncommittedEntriesSize = slow ? 200 : random.pick([undefined, 200])
  return {
    electionTicks: random.pick([4, 6, 10]),
    heartbeatTicks: random.pick([1, 1, 2]),
    preVote: random.chance(0.7),
    checkQuorum: random.chance(0.7),
    readsConfirmLeader: true,
    disableProposalForwarding: random.chance(0.1),
    maxInflightMessages,
    maxInflightBytes: maxSizePerMessage === undefined ? 0 : random.pick([0, 0, 600]),
    maxProbeBytes: 100,
    maxCommittedSizePerReady: random.pick([50, 1000]),
    ...(maxSizePerMessage !== undefined && { maxSizePerMessage }),
    ...(maxUncommittedEntriesSize !== undefined && { maxUncommittedEntriesSize }),
  }
}

function stormy(random: Random, profile: Profile): Profile {
  return {
    ...profile,
    raft: {
      ...profile.raft,
      electionTicks: 4,
      heartbeatTicks: 1,
      preVote: random.chance(0.3),
      checkQuorum: random.chance(0.3),
      maxSizePerMessage: random.pick([0, 0, 50]),
      maxUncommittedEntriesSize: 200,
    },
    tickSteps: random.pick([2, 3]),
    delayMax: random.pick([4, 8, 12]),
    partitionRate: random.pick([0.02, 0.05]),
    partitionStepsMax: random.pick([10, 40, 100]),
    campaignRate: random.pick([0.01, 0.05]),
    crashRate: random.pick([0, 0.01, 0.03]),
    coupRate: random.pick([0, 0, 0.3]),
    downStepsMax: random.pick([5, 50]),
    lossRate: random.pick([0, 0.1, 0.3]),
    diskStepsMax: random.pick([1, 3, 12]),
    slowDiskRate: random.pick([0, 0.02]),
    proposalRate: random.pick([0.02, 0.1]),
  }
}

/** Returns the same profile without faults, for the recovery phase. */
export function withoutFaults(profile: Profile): Profile {
  return {
    ...profile,
    busyRate: 0,
    lossRate: 0,
    duplicateRate: 0,
    delayMax: 1,
    partitionRate: 0,
    crashRate: 0,
    coupRate: 0,
    diskStepsMax: 1,
    slowDiskRate: 0,
    applyStepsMax: 1,
    proposalRate: 0,
    readRate: 0,
    confChangeRate: 0,
    transferRate: 0,
    campaignRate: 0,
    forgetRate: 0,
    reportRate: 0,
    snapshotUnavailableRate: 0,
    fastAppendLossRate: 0,
    appendLossRate: 0,
    ambushRate: 0,
  }
}
