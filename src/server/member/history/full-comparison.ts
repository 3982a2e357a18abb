/** Compares all revisions with a majority, one page at a time. */
import { hexId } from '../../../base/bytes.ts'
import { firstPage } from '../../../state/mvcc/hash/hash-page.ts'
import type { RowRef } from '../../../state/mvcc/types/requests.ts'
import type { Divergence } from '../condition/transitions.ts'
import type { Comparison } from './comparison.ts'

/** A compaction or a failed peer spoils an attempt, and a difference takes two. */
const attemptsPerPage = 4

export interface FullComparisonOptions {
  readonly comparison: Comparison
  readonly revision: number
  readonly leader: () => bigint
  /** Called between pages and between attempts. It rejects to cancel the comparison. */
  readonly pace: () => Promise<void>
}

type Verdict = 'equal' | 'unknown' | Divergence

export async function compareAllPages(options: FullComparisonOptions): Promise<Verdict> {
  for (let from = firstPage; ; await options.pace()) {
    const { verdict, next } = await comparePage(options, from)
    if (next === undefined) return verdict
    from = next
  }
}

async function comparePage(
  { comparison, revision, leader, pace }: FullComparisonOptions,
  from: RowRef,
): Promise<{ readonly verdict: Verdict; readonly next?: RowRef | undefined }> {
  let hasDiffered = false
  for (let attempt = 0; attempt < attemptsPerPage; attempt++) {
    if (attempt > 0) await pace()
    if (leader() === 0n) continue
    const ids = attempt === 0 ? comparison.chooseVoters(leader()) : comparison.otherVoters
    const page = await comparison.groupByPage(ids, { from, revision }).catch((error: unknown) => comparison.skip(error))
    const [own = [], ...others] = page?.groups ?? []
    if (comparison.isMajority(own)) return { verdict: 'equal', next: page?.next }
    if (hasDiffered && others.length > 0) {
      const reason = `this member's hash at revision ${revision} differs from that of ${others.flat().map(hexId).join(', ')}`
      const majority = others.find((group) => comparison.isMajority(group)) ?? []
      // Either side may be the wrong one, so neither may be copied.
      if (majority.length === 0) await comparison.shareDoubt(others.flat())
      return { verdict: { reason, majority } }
    }
    hasDiffered = others.length > 0
  }
  return { verdict: 'unknown' }
}
