/**
 * Maintains the member's active configuration (Raft thesis 4).
 *
 * Unlike in the paper, a change takes effect when it is applied, not when it is appended. This is safe because at most
 * one unapplied change may be in the log. It requires an extra rule for campaigns; see `findObstacle` in `campaign.ts`.
 */
import { assert } from '../../base/assert.ts'
import { type ConfChange, type ConfState, toConfChangeV2 } from './conf-state.ts'
import type { Configuration } from './configuration.ts'
import type { Core, LeaderState } from './core.ts'
import { noData, noMember } from './entry.ts'
import { tryCommit } from './leader.ts'
import { proposeEntries } from './proposals.ts'
import { releaseReadsIfAlone } from './reads.ts'
import { broadcastAppend, sendNextEntries } from './replication.ts'

/** Activates a committed config change. */
export function applyConfChange(core: Core, change: ConfChange): ConfState {
  const config = core.config.after(change)
  // The leader appends only valid changes. If validation is disabled, the proposer is responsible for that.
  assert(typeof config !== 'string', 'a committed config change is valid', config)
  setConfiguration(core, config)
  if (core.state.role === 'leader') {
    core.state.progress.reconfigure(config, toConfChangeV2(change).changes, core.log.lastIndex)
    leadNewConfiguration(core, core.state)
  }
  return config.toConfState()
}

export function setConfiguration(core: Core, config: Configuration): void {
  core.config = config
  core.logEvent('info', 'switched to configuration', { voters: config.toConfState().voters.join(' ') })
}

function leadNewConfiguration(core: Core, leading: LeaderState): void {
  if (!core.config.isVoter(core.id)) {
    // Unless configured to step down, a removed leader keeps replicating the change but no longer counts itself in a
    // quorum (thesis 4.2.2).
    if (core.settings.stepDownOnRemoval) core.follow(noMember)
    return
  }
  // With fewer voters, more entries may be committed. Otherwise probe new members now instead of at the next heartbeat.
  if (tryCommit(core, leading)) broadcastAppend(core, leading)
  else for (const peer of leading.progress.peers) sendNextEntries(core, peer)
  releaseReadsIfAlone(core, leading)
  if (!core.config.isVoter(leading.transferee)) leading.transferee = noMember
}

/** Proposes the end of a joint configuration that asks for it, once no change is pending (Raft thesis 4.3). */
export function leaveJointIfDue(core: Core, leading: LeaderState): void {
  if (!core.config.autoLeave || core.log.applied < leading.pendingConfIndex) return
  // The proposal is dropped during a leadership transfer. The next leader, or the next applied entry, retries it.
  const dropped = proposeEntries(core, leading, [{ term: 0, index: 0, type: 'confChangeV2', data: noData }])
  core.logEvent('info', 'leaving the joint configuration', { dropped: dropped ?? '' })
}
