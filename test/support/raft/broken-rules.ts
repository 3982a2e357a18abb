/**
 * Deliberately broken Raft rules, which prove that the simulation detects them. The core has no switches for this:
 * methods are replaced from outside for one run, or the disk lies.
 */
import { Log } from '../../../src/consensus/raft/log.ts'
import { type BrokenEarlyCommitRule, brokenEarlyCommitRules, isEarlyCommitRule } from './broken-early-commit-rules.ts'
import { type BrokenFastRule, brokenFastRules, isFastRule } from './broken-fast-rules.ts'
import { type Replace, whileReplaced } from './replace-methods.ts'

export type BrokenRule = keyof typeof brokenRules | BrokenFastRule | BrokenEarlyCommitRule

export const brokenRules = {
  'count-old-terms': 'a leader commits an entry of an earlier term by counting (Raft paper 5.4.2, figure 8)',
  'vote-without-check': 'a vote is granted to a candidate whose log is behind (Raft paper 5.4.1)',
  'skip-fsync': 'a disk says that a write is durable before it is (Raft thesis 3.8)',
}

/** Runs `act` with `rule` broken in this thread. `skip-fsync` is implemented by the disk: see `LyingDisk`. */
export function whileBroken<T>(rule: BrokenRule | undefined, act: () => T): T {
  return whileReplaced((replace) => breakRule(rule, replace), act)
}

function breakRule(rule: BrokenRule | undefined, replace: Replace): void {
  if (rule === 'count-old-terms') {
    replace(Log.prototype, 'tryCommit', function (this: Log, { index }) {
      if (index <= this.committed) return false
      this.commitTo(index)
      return true
    })
  }
  if (rule === 'vote-without-check') replace(Log.prototype, 'isAheadOf', () => false)
  if (isFastRule(rule)) brokenFastRules[rule](replace)
  if (isEarlyCommitRule(rule)) brokenEarlyCommitRules[rule](replace)
}
