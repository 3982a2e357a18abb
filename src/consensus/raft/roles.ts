import { assert } from '../../base/assert.ts'
import type { Core, LeaderState } from './core.ts'
import { type Entry, noData, noMember } from './entry.ts'
import { ProgressTable } from './progress-table.ts'
import { ReadIndex } from './read-index.ts'
import { broadcastAppend } from './replication.ts'

/**
 * The leader immediately appends a no-op entry, because it knows the commit index, and may commit earlier entries, only
 * once an entry of its own term commits (Raft paper 5.4.2 and 8).
 */
export function takeOffice(core: Core): void {
  const recovered = core.fast.recovery.recover()
  const { lastIndex } = core.log
  assert(core.config.has(core.id), 'a leader is a member', core.id)
  const leading: LeaderState = {
    role: 'leader',
    progress: new ProgressTable(core.id, core.config, lastIndex, core.settings.flow),
    ticks: 0,
    reviewTick: core.settings.electionTicks,
    transferee: noMember,
    // The inherited tail may contain a config change. Waiting until all of it is applied is cheaper than scanning it.
    pendingConfIndex: lastIndex,
    uncommittedBytes: 0,
    reads: new ReadIndex(core.id),
  }
  core.become(leading)
  core.fast.lead(leading)
  const empty: Entry = { term: core.term, index: lastIndex + recovered.length + 1, type: 'normal', data: noData }
  core.log.append(core.fast.starts.admit([...recovered, empty]))
  core.acknowledge(core.id, empty.index)
  broadcastAppend(core, leading)
}
