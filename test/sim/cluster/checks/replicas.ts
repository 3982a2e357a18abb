/**
 * Checks that the same entry produces the same state on every member and in every replay. This is cheaper than hashing
 * and pinpoints the entry.
 */

import { crc32c } from '../../../../src/base/crc32c.ts'
import type { UsageTracker } from '../../../../src/state/mvcc/prefix-quota/usage-tracker.ts'
import type { Quotas } from '../../../../src/state/prefix-quota/quotas.ts'
import type { Machine } from '../machine.ts'
import type { RunLog } from '../run-log.ts'

const counters = [
  'revision',
  'compacted revision',
  'number of leases',
  'auth revision',
  'number of voters',
  'hash of the quotas and their usage',
]

function hashQuotas(quotas: Quotas, usage: UsageTracker): number {
  if (quotas.size === 0) return 0
  const states = quotas.list().map((quota) => [quota, usage.find(quota.prefix)?.allowanceUsedBytes])
  return crc32c(Buffer.from(JSON.stringify(states)))
}

export class ReplicaChecker {
  /** The highest compact revision that any member has applied. */
  compactRevision = 0
  /** The revisions to which a recovery has skipped, which have no events, each with the last revision before the skip. */
  readonly skippedTo = new Map<number, number>()
  readonly #runLog: RunLog
  /** Keyed by log index. */
  readonly #first = new Map<number, { readonly name: string; readonly state: readonly number[] }>()
  #rulesInForceAt = Number.POSITIVE_INFINITY
  #mayDowngrade = false

  constructor(runLog: RunLog) {
    this.#runLog = runLog
  }

  /** A recovery that loses a write skips its revision instead of reusing it, so no event contradicts the write. */
  checkSkips({ writes }: { readonly writes: ReadonlyMap<number, readonly string[]> }): void {
    for (const [to, from] of this.skippedTo) {
      const lost = [...writes.keys()].find((revision) => revision > from && revision <= to)
      if (lost !== undefined)
        this.#runLog.fail('nothing acknowledged is lost', `a recovery skipped revision ${lost}: ${writes.get(lost)}`)
    }
  }

  /** Called after a command has executed, just before its entry counts as applied. */
  onApplied({ name, member }: Machine): void {
    if (member === undefined) return
    const { appliedIndex, store, leases, auth, confState, membership, quotas } = member.machine
    this.compactRevision = Math.max(this.compactRevision, store.compactRevision)
    const { startRevision, sourceRevision } = membership.origin
    if (startRevision > sourceRevision) this.skippedTo.set(startRevision, sourceRevision)
    this.#mayDowngrade ||= membership.downgrade.enabled
    this.#checkVersion(appliedIndex, membership.protocolLevel)
    const state = [
      store.revision,
      store.compactRevision,
      leases.size,
      auth.revision,
      confState.voters.length,
      hashQuotas(quotas, store.state.usage),
    ]
    const first = this.#first.get(appliedIndex) ?? { name, state }
    this.#first.set(appliedIndex, first)
    const i = state.findIndex((value, at) => value !== first.state[at])
    if (i < 0) return
    this.#runLog.fail(
      'members agree',
      `after entry ${appliedIndex + 1} the ${counters[i]} is ${state[i]} at ${name}, and was ${first.state[i]} at ${first.name}`,
    )
  }

  #checkVersion(index: number, rules: number): void {
    if (rules > 0) this.#rulesInForceAt = Math.min(this.#rulesInForceAt, index)
    else if (index > this.#rulesInForceAt && !this.#mayDowngrade)
      this.#runLog.fail('the cluster version never goes back', `entry ${index + 1} puts its rules out of force`)
  }
}
