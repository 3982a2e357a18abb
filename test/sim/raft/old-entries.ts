/** The entries that a member has dropped from memory and still has on disk. Reading them takes time. */
import type { Entry, EntryId, Index } from '../../../src/consensus/raft/entry.ts'
import { EntryRun } from '../../../src/consensus/raft/entry-run.ts'
import type { ReadOldEntries } from '../../../src/consensus/raft/storage.ts'

const entriesPerRead = 5

export class OldEntries {
  /** True if a read is waiting for `RawNode.resumeReplication`. */
  isAwaited = false
  #run = new EntryRun({ term: 0, index: 0 })

  /** A gap, which a snapshot leaves, discards what was kept. */
  keep(previous: EntryId, entries: readonly Entry[]): void {
    if (this.#run.lastIndex !== previous.index) this.#run = new EntryRun(previous)
    this.#run.put(entries)
  }

  /** The result depends only on the arguments and the kept entries, so that two cores in lockstep get the same. */
  read(from: Index, now: number): ReturnType<ReadOldEntries> {
    const { lastIndex } = this.#run
    const previousTerm = this.#run.term(from - 1)
    if (previousTerm === undefined || from > lastIndex) return 'compacted'
    if (now % 3 === 0) {
      this.isAwaited = true
      return 'unavailable'
    }
    return { previousTerm, entries: this.#run.read(from, Math.min(from + entriesPerRead - 1, lastIndex)) }
  }
}
