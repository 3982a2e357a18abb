/**
 * Maintains the member's active configuration (Raft thesis 4).
 *
 * Unlike in the paper, a change takes effect when it is applied, not when it is appended. This is safe because at most
 * one unapplied change may be in the log. It requires an extra rule for campaigns; see `startElection`.
 */
import { assert } from '../../base/assert.ts'
import { Changer, type ConfChangeResult } from './conf-change.ts'
import type { ConfChange, ConfState } from './conf-state.ts'
import type { Core } from './core.ts'
import { type Index, noData, noMember } from './entry.ts'
import { tryCommit } from './leader.ts'
import { nextConfig } from './next-config.ts'
import { proposeEntries } from './proposals.ts'
import { releaseReadsIfAlone } from './reads.ts'
import { broadcastAppend, sendNextEntries } from './replication.ts'
import { becomeFollower } from './roles.ts'

/** Activates a committed config change. */
export function applyConfChange(core: Core, change: ConfChange): ConfState {
  return switchToConfig(core, nextConfig(core.tracker, core.log.lastIndex, change))
}

/** Activates the configuration from a snapshot, or from storage at startup. */
export function restoreConfiguration(core: Core, confState: ConfState): void {
  switchToConfig(core, new Changer(core.tracker, core.log.lastIndex).restore(confState))
}

function switchToConfig(core: Core, next: ConfChangeResult): ConfState {
  // The leader appends only valid changes. If validation is disabled, the proposer is responsible for that.
  assert(!('error' in next), 'a committed config change is valid', 'error' in next ? next.error : '')
  const { tracker } = core
  tracker.install(next)
  const confState = tracker.confState()
  const leading = core.state
  core.logEvent('info', 'switched to configuration', { voters: confState.voters.join(' ') })
  if (leading.role !== 'leader') return confState

  const own = tracker.get(core.id)
  if (own === undefined || own.isLearner) {
    // Unless configured to step down, a removed leader keeps replicating the change but no longer counts itself in a
    // quorum (thesis 4.2.2).
    if (core.settings.stepDownOnRemoval) becomeFollower(core, core.term, noMember)
    return confState
  }
  if (confState.voters.length === 0) return confState

  // With fewer voters, more entries may be committed. Otherwise probe new members now instead of at the next heartbeat.
  if (tryCommit(core, leading)) broadcastAppend(core)
  else {
    for (const [id, progress] of tracker.progress) {
      if (id !== core.id) sendNextEntries(core, id, progress)
    }
  }
  releaseReadsIfAlone(core, leading)
  if (leading.transferee !== noMember && !tracker.voters().includes(leading.transferee)) leading.transferee = noMember
  return confState
}

/**
 * Called when the application has applied everything up to `index`. `bytes` is the size counted when those entries were
 * delivered. If they include the change that entered an auto-leave joint configuration, the leader proposes leaving it
 * (Raft thesis 4.3).
 */
export function onApplied(core: Core, index: Index, bytes: number): void {
  core.log.appliedTo(Math.max(index, core.log.applied), bytes)
  const leading = core.state
  if (leading.role !== 'leader' || !core.tracker.config.autoLeave) return
  if (core.log.applied < leading.pendingConfIndex) return
  // The proposal is dropped during a leadership transfer. The next leader, or the next applied entry, retries it.
  const dropped = proposeEntries(core, leading, [{ term: 0, index: 0, type: 'confChangeV2', data: noData }])
  core.logEvent('info', 'leaving the joint configuration', { dropped: dropped ?? '' })
}
