/**
 * The rules of early commit (src/consensus/raft/early/README.md), each with a way to disable it. `npm run sim -- --break RULE`
 * searches for the resulting failure.
 */
import { Core } from '../../../src/consensus/raft/core.ts'
import { DirectReads } from '../../../src/consensus/raft/early/direct-reads.ts'
import { HeldReads } from '../../../src/consensus/raft/early/held-reads.ts'
import { OfferReceiver } from '../../../src/consensus/raft/early/offer-receiver.ts'
import { OfferSender } from '../../../src/consensus/raft/early/offer-sender.ts'
import { EarlyCommitLeader, isPairMajority } from '../../../src/consensus/raft/early-commit.ts'
import { reachedByQuorum } from '../../../src/consensus/raft/quorum.ts'
import type { Replace } from './replace-methods.ts'

export const brokenEarlyCommitRules = {
  'early-leader-unsynced': (replace) => {
    const { onProposed } = OfferSender.prototype
    replace(OfferSender.prototype, 'onProposed', function (this: OfferSender, from, index) {
      onProposed.call(this, from, index)
      this.onStored(index)
    })
  },
  'early-follower-unsynced': (replace) => replace(OfferReceiver.prototype, 'storedIndex', ({ log }) => log.lastIndex),
  'early-any-entry': (replace) => replace(OfferReceiver.prototype, 'isFromLeader', () => true),
  'early-old-offer': (replace) => replace(OfferReceiver.prototype, 'reset', OfferReceiver.prototype.forgetCopies),
  'early-any-group': (replace) => {
    replace(EarlyCommitLeader.prototype, 'areMajority', function (this: EarlyCommitLeader, ...pair) {
      const [voters = [], outgoing] = this.view.voters()
      return outgoing === undefined && pair.every((id) => voters.includes(id))
    })
  },
  'early-joint': (replace) => {
    replace(EarlyCommitLeader.prototype, 'areMajority', function (this: EarlyCommitLeader, ...pair) {
      const [incoming = []] = this.view.voters()
      return incoming.length <= 3 && pair.every((id) => incoming.includes(id))
    })
  },
  'early-learner': (replace) => {
    replace(EarlyCommitLeader.prototype, 'areMajority', function (this: EarlyCommitLeader) {
      return isPairMajority(this.view.voters())
    })
  },
  'early-during-change': (replace) => replace(EarlyCommitLeader.prototype, 'isSettled', () => true),

  'copies-minority': (replace) => {
    replace(OfferReceiver.prototype, 'majorityIndex', ({ config }, storedBy) => {
      const [missing] = config.electorate.toSorted((a, b) => storedBy(a) - storedBy(b))
      return reachedByQuorum(config.voters, (voter) => (voter === missing ? Number.MAX_SAFE_INTEGER : storedBy(voter)))
    })
  },
  'copies-joint': (replace) => {
    replace(OfferReceiver.prototype, 'majorityIndex', ({ config }, storedBy) =>
      reachedByQuorum(config.voters.slice(0, 1), storedBy),
    )
  },
  'copies-old-voters': (replace) => replace(OfferReceiver.prototype, 'knowsVoters', () => true),
  'copies-old-term': (replace) => replace(OfferReceiver.prototype, 'forgetCopies', () => undefined),
  'copies-beyond-offer': (replace) => replace(OfferReceiver.prototype, 'offeredIndex', () => Number.MAX_SAFE_INTEGER),

  'early-read-at-commit': (replace) => {
    replace(EarlyCommitLeader.prototype, 'readIndex', function (this: EarlyCommitLeader) {
      return this.view.committed()
    })
  },
  'early-read-not-held': (replace) => {
    replace(HeldReads.prototype, 'add', function (this: HeldReads, read) {
      this.respond(read, read.index)
    })
  },
  'report-before-read': (replace) => {
    replace(HeldReads.prototype, 'storedAtMost', (report, read) => report?.stored ?? read.index)
  },
  'report-assumed': (replace) => {
    const { storedAtMost } = HeldReads.prototype
    replace(HeldReads.prototype, 'storedAtMost', function (this: HeldReads, report, read) {
      return report === undefined ? 0 : storedAtMost.call(this, report, read)
    })
  },
  'report-commit-index': (replace) => {
    const { send } = Core.prototype
    replace(Core.prototype, 'send', function (this: Core, message) {
      if (message.type === 'MsgHeartbeatResp' && message.stored > 0) message.stored = this.log.committed
      send.call(this, message)
    })
  },

  'direct-read-unconfirmed': (replace) => replace(DirectReads.prototype, 'isConfirmed', () => true),
  'direct-read-any-term': (replace) => {
    const { send } = Core.prototype
    replace(DirectReads.prototype, 'isInReadersTerm', () => true)
    // The reader would otherwise notice the voter's term in the response.
    replace(Core.prototype, 'send', function (this: Core, message) {
      send.call(this, message)
      if (message.type === 'MsgReadIndexResp' && message.fast && message.index === 0) message.term = 0
    })
  },
  'direct-read-new-leader': (replace) => replace(DirectReads.prototype, 'knowsReadIndex', () => true),
  'direct-read-not-applied': (replace) => replace(DirectReads.prototype, 'hasApplied', () => true),
} as const satisfies Record<string, (replace: Replace) => void>

export type BrokenEarlyCommitRule = keyof typeof brokenEarlyCommitRules

export function isEarlyCommitRule(rule: string | undefined): rule is BrokenEarlyCommitRule {
  return rule !== undefined && Object.hasOwn(brokenEarlyCommitRules, rule)
}
