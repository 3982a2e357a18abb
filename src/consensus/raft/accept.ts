/**
 * Fits a leader's append or snapshot into a follower's log (Raft paper figure 2, AppendEntries, and figure 13, InstallSnapshot).
 *
 * Both name one entry of the leader's log: the one before the new entries, or the snapshot's last. Where that anchor falls in this log
 * decides everything:
 *
 *   | the anchor is              | an append              | a snapshot                       |
 *   |----------------------------|------------------------|----------------------------------|
 *   | before the commit index    | is late, and ignored   | is late, and ignored             |
 *   | in this log                | continues the log      | only commits up to the anchor    |
 *   | not in this log            | is rejected            | replaces the log                 |
 *
 * Each function returns the index up to which this log now equals the leader's.
 */
import { assert } from '../../base/assert.ts'
import { Configuration } from './configuration.ts'
import type { Core } from './core.ts'
import { checkCommittedPrefix } from './divergence.ts'
import type { Entry, EntryId, Index } from './entry.ts'
import type { Log } from './log.ts'
import type { Message } from './message.ts'
import type { Snapshot } from './storage.ts'

export function locate(log: Log, anchor: EntryId): 'late' | 'held' | 'missing' {
  if (anchor.index < log.committed) return 'late'
  // The leader's copy of the last committed entry may have another term, if it was recovered from the fast path.
  return anchor.index === log.committed || log.matches(anchor) ? 'held' : 'missing'
}

/** Returns undefined if the append is rejected. */
export function acceptAppend(core: Core, { logTerm, index, entries, commit }: Message): Index | undefined {
  const { log, fast } = core
  const anchor = { term: logTerm, index }
  if (index <= log.committed) checkCommittedPrefix(log, anchor, entries)
  const place = locate(log, anchor)
  if (place !== 'held') return place === 'late' ? log.committed : undefined
  if (index < log.lastIndex) assertKeepsSharedEntries(core, entries)
  const admitted = fast.beforeAppend(index, entries)
  log.append(log.missing(admitted))
  // Any later entries of this log may still differ from the leader's, so they are not committed (figure 2, rule 5).
  const verified = index + admitted.length
  log.commitTo(fast.starts.committable(Math.min(commit, verified)))
  return verified
}

export function acceptSnapshot(core: Core, snapshot: Snapshot): Index {
  const { log } = core
  const { index } = snapshot
  const config = Configuration.from(snapshot.confState)
  const place = config.has(core.id) ? locate(log, snapshot) : 'foreign'
  if (place === 'missing') {
    log.replaceWith(snapshot)
    core.configure(config)
    core.logEvent('info', 'restored a snapshot', { index })
  } else if (place === 'foreign') {
    core.logEvent('warn', 'ignored a snapshot whose configuration does not include this member', { index })
  } else {
    // The later entries stay, because this member may have acknowledged them (figure 13, rule 6).
    log.commitTo(index)
    core.logEvent('info', 'ignored a snapshot that is not needed', { index })
  }
  return log.committed
}

/**
 * A leader never probes below the last entry that it shares with a follower. The fast path relies on this, because an
 * earlier entry may have a different term in each log (see "One entry with two terms" in src/consensus/raft/fast/README.md).
 * Such an entry would look like a conflict, and the follower would truncate entries that it has acknowledged.
 *
 * The follower knows that an entry is shared if it has the leader's term or is part of the append.
 */
function assertKeepsSharedEntries({ log, term }: Core, entries: readonly Entry[]): void {
  const [conflict] = log.missing(entries)
  if (conflict === undefined || conflict.index > log.lastIndex) return
  const sharesLater =
    log.lastId.term === term || entries.some((each) => each.index > conflict.index && log.matches(each))
  assert(!sharesLater, 'a leader never probes below the last entry that it shares with a follower', conflict.index)
}
