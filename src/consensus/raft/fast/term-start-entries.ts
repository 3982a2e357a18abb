/**
 * A leader's "start" is the entries it recovered, followed by its no-op entry. A start is sent, stored and committed
 * atomically.
 *
 * Elections prefer the log with the later last term. A log with a partial start could therefore win an election while
 * missing the remaining entries, which may be committed.
 */

import { defined } from '../../../base/assert.ts'
import { lastOf } from '../../../base/last-of.ts'
import type { Entry, Index } from '../entry.ts'
import type { Log } from '../log.ts'

export class TermStartEntries {
  readonly #log: Log
  /** An upper bound on the index of recovered entries, so that most commits need not read the log. */
  #maxRecoveredIndex: Index

  constructor(log: Log) {
    this.#log = log
    this.#maxRecoveredIndex = log.lastIndex
  }

  /** If `entries` end inside a start, extends them to the end of that start, ignoring the message size limit. */
  extendToEndOfStart(entries: readonly Entry[]): readonly Entry[] {
    let last = lastOf(entries)
    if (last?.mark !== 'recovered') return entries
    const whole = [...entries]
    while (last.mark === 'recovered') {
      last = defined<Entry>(
        this.#log.entry(last.index + 1),
        'the log contains the complete start of a leader',
        last.index,
      )
      whole.push(last)
    }
    return whole
  }

  /** Returns the entries that may be appended: all except an incomplete start at the end. */
  admit(entries: readonly Entry[]): readonly Entry[] {
    const recovered = entries.findLast(isRecovered)
    if (recovered === undefined) return entries
    this.#maxRecoveredIndex = Math.max(this.#maxRecoveredIndex, recovered.index)
    return entries.slice(0, entries.findLastIndex((entry) => !isRecovered(entry)) + 1)
  }

  /**
   * Lowers a commit index so that it does not split a start: if the entry at `index` is a recovered entry, returns the
   * index before that start.
   *
   * Some recovered entries may already be known to have been committed in their original term. They must still wait
   * for the no-op entry. Until it commits, a later leader can replace the start, and the start's leader does not know
   * the index that reads must wait for.
   */
  committable(index: Index): Index {
    if (index > this.#maxRecoveredIndex) return index
    let whole = index
    while (whole > this.#log.committed && this.#log.entry(whole)?.mark === 'recovered') whole--
    return whole
  }

  /** True if the log has recovered entries that are not known to be committed. */
  hasUncommitted(): boolean {
    const log = this.#log
    return log.count(log.committed, Math.min(log.lastIndex, this.#maxRecoveredIndex), isRecovered) > 0
  }
}

function isRecovered(entry: Entry): boolean {
  return entry.mark === 'recovered'
}
