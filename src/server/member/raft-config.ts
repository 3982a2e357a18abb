/** Derives the Raft core's configuration from the member's. */

import { hexId } from '../../base/bytes.ts'
import type { FastPathOptions } from '../../consensus/raft/fast/options.ts'
import type { Log } from '../../consensus/raft/log.ts'
import type { LogFields, RaftConfig } from '../../consensus/raft/ready.ts'
import { limits } from './limits.ts'
import { readProposalId } from './loop/command-prefix.ts'
import type { PeerLink } from './peers/peer-link.ts'
import type { MemoryBudget } from './space/memory-budget.ts'
import type { StartOptions } from './start-options.ts'
import type { StateMachine } from './state/state-machine.ts'

interface CoreParts {
  readonly memberId: bigint
  readonly raftLog: Log
  readonly machine: StateMachine
  readonly peers: PeerLink
  readonly memoryBudget: MemoryBudget
}

export function raftConfig(
  options: StartOptions,
  { memberId, raftLog, machine, peers, memoryBudget }: CoreParts,
): RaftConfig {
  const { config, entropy, logger } = options
  const nameOf = (id: bigint): string | undefined => machine.membership.member(id)?.name || undefined
  const raftLogger = logger.child('consensus/raft/core.ts', { name: 'raft' })
  return {
    id: memberId,
    electionTicks: Math.round(config.electionTimeoutMs / config.heartbeatIntervalMs),
    heartbeatTicks: 1,
    log: raftLog,
    applied: machine.appliedIndex,
    maxSizePerMessage: 1024 * 1024,
    maxCommittedSizePerReady: limits.applyBytes.bound,
    maxUncommittedEntriesSize: limits.uncommitted.bound,
    maxInflightMessages: limits.inflightMessages.bound,
    maxInflightBytes: memoryBudget.boundOf('inflightBytes'),
    preVote: config.preVote,
    // Regions have an early commit of their own: see `regions/tiers/decisive-appends.ts`.
    earlyCommit: config.earlyCommit && options.openRegions === undefined,
    fastPath: fastPathOptions(options, peers),
    random: (n) => entropy.below(n),
    logEvent: (level, sentence, fields) => raftLogger[level](sentence, formatMembers(fields, nameOf)),
  }
}

function fastPathOptions({ config, openRegions }: StartOptions, peers: PeerLink): FastPathOptions | undefined {
  if (config.fastPath === undefined) return undefined
  const { minRoundTripMs = 0, ...bounds } = config.fastPath
  const isNear = (id: bigint): boolean => peers.roundTripMs(id) < minRoundTripMs
  // With regions the voters of the fast path are whole regions, which are assumed to be far apart.
  const byDistance = minRoundTripMs > 0 && openRegions === undefined
  return { ...bounds, idOf: readProposalId, isNear: byDistance ? isNear : undefined }
}

/** Formats member ids in hex, as all other log lines do, and adds the names of the other members. */
function formatMembers(fields: LogFields, nameOf: (id: bigint) => string | undefined): Record<string, unknown> {
  const formatted: Record<string, unknown> = {}
  for (const [field, value] of Object.entries(fields)) {
    if (typeof value === 'bigint') {
      formatted[field] = hexId(value)
      if (field !== 'id') formatted[`${field}-name`] = nameOf(value)
    } else if (typeof value === 'object') {
      formatted[field] = value.map((id) => hexId(id)).join(' ')
      formatted[`${field}-names`] = value.map((id) => nameOf(id) ?? hexId(id)).join(' ')
    } else formatted[field] = value
  }
  return formatted
}
