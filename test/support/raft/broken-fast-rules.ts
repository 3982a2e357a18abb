/**
 * The rules of the fast path (src/consensus/raft/fast/README.md), each with a way to disable it.
 * `test/raft/fast-safety.test.ts` shows the resulting failure for each. `npm run sim -- --break RULE` searches for it
 * at random.
 */

import { FastPathAdmission } from '../../../src/consensus/raft/fast/admission.ts'
import { FastCommitter } from '../../../src/consensus/raft/fast/committer.ts'
import { FastPath } from '../../../src/consensus/raft/fast/fast-path.ts'
import { FastRecovery } from '../../../src/consensus/raft/fast/recovery.ts'
import { Slots } from '../../../src/consensus/raft/fast/slots.ts'
import { TermStartEntries } from '../../../src/consensus/raft/fast/term-start-entries.ts'
import { FastVoter } from '../../../src/consensus/raft/fast/voter.ts'
import type { Replace } from './replace-methods.ts'

export const brokenFastRules = {
  'fast-small-quorum': (replace) => {
    const { isQuorum } = FastCommitter.prototype
    // Count one missing voter, so that a simple majority of three or five voters is enough.
    replace(FastCommitter.prototype, 'isQuorum', function (this: FastCommitter, holds) {
      let missing = 0
      return isQuorum.call(this, (voter) => holds(voter) || ++missing === 1)
    })
  },
  'fast-any-term': (replace) => replace(FastPath.prototype, 'isCurrent', () => true),
  'fast-vote-twice': (replace) => replace(FastVoter.prototype, 'earlierVote', () => undefined),
  'fast-vote-without-start': (replace) => replace(FastVoter.prototype, 'hasTermStartEntries', () => true),
  'fast-volatile-slots': (replace) => replace(Slots.prototype, 'takeUnwritten', () => []),
  'fast-split-start': (replace) => {
    replace(TermStartEntries.prototype, 'extendToEndOfStart', unchanged)
    const { admit } = TermStartEntries.prototype
    replace(TermStartEntries.prototype, 'admit', function (this: TermStartEntries, entries) {
      admit.call(this, entries)
      return entries
    })
  },
  'fast-commit-inside-start': (replace) => replace(TermStartEntries.prototype, 'committable', unchanged),
  'fast-acknowledge-zero': (replace) => replace(TermStartEntries.prototype, 'hasUncommitted', () => false),
  'fast-forget-truncated': (replace) => replace(Slots.prototype, 'saveReplacedEntries', () => 0),
  'fast-no-recovery': (replace) => replace(FastRecovery.prototype, 'recover', () => []),
  'fast-open-during-change': (replace) => {
    replace(FastPathAdmission.prototype, 'safetyReason', () => undefined)
    replace(FastCommitter.prototype, 'knowsConfiguration', () => true)
  },
  'fast-uninformed-votes': (replace) => replace(FastCommitter.prototype, 'knowsConfiguration', () => true),
  'fast-recover-in-old-config': (replace) => replace(FastRecovery.prototype, 'lacksCommittedConfChange', () => false),
} as const satisfies Record<string, (replace: Replace) => void>

export type BrokenFastRule = keyof typeof brokenFastRules

export function isFastRule(rule: string | undefined): rule is BrokenFastRule {
  return rule !== undefined && Object.hasOwn(brokenFastRules, rule)
}

function unchanged<T>(value: T): T {
  return value
}
