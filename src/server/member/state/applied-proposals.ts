/**
 * Applies each proposal at most once, however often it was sent.
 *
 * A member cannot tell whether a forwarded proposal was lost or only delayed, so it resends it, and the log may contain
 * duplicates. A proposal id is `{origin, epoch, sequence}`: the member, one run of that member, and a counter (Raft
 * thesis 6.3, with members as the clients).
 *
 * 1. For each member, the table holds the latest epoch and the set of finished sequences. Commands from earlier epochs
 *    are skipped.
 * 2. Each command carries a low watermark, below which its member has no pending proposals. The watermark closes the
 *    gaps left by lost proposals.
 * 3. The table is replicated state, stored in the applied record, so all members skip the same duplicates.
 *
 * A command without an id carries a term instead, and takes effect only in an entry of that term. `Proposals` describes
 * when that is used.
 */
import { defined } from '../../../base/assert.ts'
import type { Entry } from '../../../consensus/raft/entry.ts'
import { AppliedProposalsRecord } from '../../../generated/keelson/raft.ts'
import {
  hasProposalId,
  readCommandTerm,
  readEpoch,
  readLowWatermark,
  readOriginMemberId,
  readSequence,
} from '../loop/command-prefix.ts'

interface Row {
  readonly origin: bigint
  readonly epoch: number
  /**
   * Ascending half-open ranges of sequences, flattened as from, to, from, to... The first starts at 0 and is almost
   * always the only one.
   */
  readonly finished: number[]
}

export class AppliedProposals {
  readonly #isMember: (id: bigint) => boolean
  /** The index at which proposal ids were enabled, or 0 if they are disabled. */
  #since = 0
  /** Keyed by epoch, which is a log index and therefore unique to one member. */
  readonly #rows = new Map<number, Row>()
  /** Metric: commands with an id that were skipped. */
  skipped = 0

  /** @param record the result of `encode` */
  constructor(record: Buffer | undefined, isMember: (id: bigint) => boolean) {
    this.#isMember = isMember
    if (record === undefined) return
    const { since, rows } = AppliedProposalsRecord.decode(record)
    this.#since = since
    for (const row of rows) this.#rows.set(row.epoch, { ...row, finished: [...row.finished] })
  }

  get idsEnabled(): boolean {
    return this.#since !== 0
  }

  /**
   * Called when the entry at `index` sets the protocol level. If ids are disabled and later enabled again, the old ids
   * stay invalid.
   */
  setIdsEnabled(idsEnabled: boolean, index: number): void {
    if (idsEnabled === this.idsEnabled) return
    this.#since = idsEnabled ? index : 0
    this.#rows.clear()
  }

  /** True if the entry's command should be applied. Call once per entry. Does not modify the table. */
  admits({ data, term }: Pick<Entry, 'data' | 'term'>): boolean {
    if (!hasProposalId(data)) {
      const commandTerm = readCommandTerm(data)
      return commandTerm === 0 || commandTerm === term
    }
    const epoch = readEpoch(data)
    const row = this.#rows.get(epoch)
    const isNew =
      row === undefined
        ? this.#isNewEpoch(readOriginMemberId(data), epoch)
        : !rangesContain(row.finished, readSequence(data))
    if (!isNew) this.skipped++
    return isNew
  }

  /**
   * Records an admitted command after it is fully applied. Recording it earlier would be wrong, because state is saved
   * between the steps of a long command, and a restart from that state must apply the command again.
   */
  record(data: Buffer): void {
    if (!this.idsEnabled || !hasProposalId(data)) return
    const epoch = readEpoch(data)
    const { finished } = this.#rows.get(epoch) ?? this.#beginEpoch(readOriginMemberId(data), epoch)
    const sequence = readSequence(data)
    if (finished.length === 2 && finished[1] === sequence) finished[1]++
    else {
      addRange(finished, sequence, sequence + 1)
      addRange(finished, 0, readLowWatermark(data))
    }
  }

  dropRemovedMembers(): void {
    for (const { origin, epoch } of this.#rows.values()) if (!this.#isMember(origin)) this.#rows.delete(epoch)
  }

  /** Returns undefined while proposal ids are disabled. */
  encode(): Buffer | undefined {
    if (!this.idsEnabled) return undefined
    return AppliedProposalsRecord.encode({ since: this.#since, rows: [...this.#rows.values()] })
  }

  /** Returns false for a stale epoch, whose commands have no waiting caller. */
  #isNewEpoch(origin: bigint, epoch: number): boolean {
    return this.idsEnabled && epoch >= this.#since && this.#isMember(origin) && epoch > this.#epochOfMember(origin)
  }

  #epochOfMember(id: bigint): number {
    return [...this.#rows.values()].find(({ origin }) => origin === id)?.epoch ?? 0
  }

  #beginEpoch(origin: bigint, epoch: number): Row {
    this.#rows.delete(this.#epochOfMember(origin))
    const row = { origin, epoch, finished: [0, 0] }
    this.#rows.set(epoch, row)
    return row
  }
}

function rangesContain(ranges: readonly number[], value: number): boolean {
  return boundsBelow(ranges, value + 1) % 2 === 1
}

function addRange(ranges: number[], from: number, to: number): void {
  const first = boundsBelow(ranges, from)
  const end = boundsBelow(ranges, to + 1)
  // An odd number of bounds means that the position is inside or adjacent to a range, whose existing bound is kept.
  ranges.splice(first, end - first, ...(first % 2 === 0 ? [from] : []), ...(end % 2 === 0 ? [to] : []))
}

function boundsBelow(ranges: readonly number[], value: number): number {
  let count = 0
  while (count < ranges.length && defined(ranges[count], 'a bound of a range') < value) count++
  return count
}
