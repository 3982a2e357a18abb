/** Checks a `RaftConfig`, and fills in its defaults. */
import type { FlowLimits } from './progress.ts'
import type { RaftConfig } from './ready.ts'

export interface Settings {
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly maxSizePerMessage: number
  readonly maxUnappliedBytes: number
  readonly flow: FlowLimits
  readonly maxUncommittedEntriesSize: number
  readonly checkQuorum: boolean
  readonly preVote: boolean
  readonly readsConfirmLeader: boolean
  readonly earlyCommit: boolean
  readonly disableProposalForwarding: boolean
  readonly random: (n: number) => number
  readonly logEvent: RaftConfig['logEvent']
}

/** Enough for 1,000 appends per second over a 100 ms link, while bounding the memory that one slow follower can tie up. */
const defaultInflightMessages = 256

const unlimited = Number.POSITIVE_INFINITY

/** @throws RangeError if `config` is invalid */
export function toSettings(config: RaftConfig): Settings {
  const { id, electionTicks, heartbeatTicks, maxSizePerMessage = unlimited, random, logEvent } = config
  const flow = {
    messagesMax: config.maxInflightMessages ?? defaultInflightMessages,
    bytesMax: config.maxInflightBytes || unlimited,
    probeBytesMax: config.maxProbeBytes ?? 4096,
  }
  const rules = {
    [`id ${id} must be above 0 and fit in 64 bits`]: id > 0n && id < 1n << 64n,
    [`heartbeatTicks ${heartbeatTicks} must be a whole number above 0`]:
      Number.isInteger(heartbeatTicks) && heartbeatTicks > 0,
    [`electionTicks ${electionTicks} must be above heartbeatTicks ${heartbeatTicks}`]: electionTicks > heartbeatTicks,
    [`maxInflightMessages ${flow.messagesMax} must be above 0`]: flow.messagesMax > 0,
    [`maxInflightBytes ${flow.bytesMax} must not be below maxSizePerMessage ${maxSizePerMessage}`]:
      flow.bytesMax >= maxSizePerMessage,
  }
  const broken = Object.keys(rules).filter((rule) => !rules[rule])
  if (broken.length > 0) throw new RangeError(`wrong raft config: ${broken.join('; ')}`)
  return {
    electionTicks,
    heartbeatTicks,
    maxSizePerMessage,
    maxUnappliedBytes: Math.max(1, config.maxCommittedSizePerReady || maxSizePerMessage),
    flow,
    maxUncommittedEntriesSize: config.maxUncommittedEntriesSize || unlimited,
    checkQuorum: config.checkQuorum ?? true,
    preVote: config.preVote ?? true,
    readsConfirmLeader: config.readsConfirmLeader ?? false,
    earlyCommit: config.earlyCommit ?? false,
    disableProposalForwarding: config.disableProposalForwarding ?? false,
    random,
    logEvent,
  }
}
