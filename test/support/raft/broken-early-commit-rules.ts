/**
 * The rules of early commit (src/consensus/raft/fast/README.md), each with a way to disable it. `npm run sim -- --break RULE`
 * searches for the resulting failure.
 */
import { EarlyCommitLeader } from '../../../src/consensus/raft/early-commit.ts'
import { FastPath } from '../../../src/consensus/raft/fast/fast-path.ts'
import { OfferReceiver, OfferSender } from '../../../src/consensus/raft/fast/offers.ts'
import type { Replace } from './broken-fast-rules.ts'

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
  'early-old-offer': (replace) => replace(OfferReceiver.prototype, 'reset', () => undefined),
  'early-any-group': (replace) => {
    replace(FastPath.prototype, 'hasPairMajority', () => true)
    replace(EarlyCommitLeader.prototype, 'areMajority', function (this: EarlyCommitLeader, ...pair) {
      return pair.every((id) => this.view.voters()[0]?.includes(id))
    })
  },
  'early-joint': (replace) => {
    replace(FastPath.prototype, 'hasPairMajority', () => true)
    replace(EarlyCommitLeader.prototype, 'areMajority', function (this: EarlyCommitLeader, ...pair) {
      const [incoming = []] = this.view.voters()
      return incoming.length <= 3 && pair.every((id) => incoming.includes(id))
    })
  },
  'early-learner': (replace) => replace(EarlyCommitLeader.prototype, 'areMajority', () => true),
  'early-during-change': (replace) => {
    replace(EarlyCommitLeader.prototype, 'mayOffer', EarlyCommitLeader.prototype.areMajority)
  },
  'early-read-at-commit': (replace) => {
    replace(EarlyCommitLeader.prototype, 'readIndex', function (this: EarlyCommitLeader) {
      return this.view.committed()
    })
  },
  'early-read-not-held': (replace) => {
    replace(EarlyCommitLeader.prototype, 'holdUntilCommitted', (index, respond) => respond(index))
  },
} as const satisfies Record<string, (replace: Replace) => void>

export type BrokenEarlyCommitRule = keyof typeof brokenEarlyCommitRules

export function isEarlyCommitRule(rule: string | undefined): rule is BrokenEarlyCommitRule {
  return rule !== undefined && Object.hasOwn(brokenEarlyCommitRules, rule)
}
