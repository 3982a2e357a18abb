/**
 * Raises a restored cluster's revision to the floor of `revision-bump.ts`, before any member serves clients.
 *
 * Each member is restored by its own command, at its own time. The restore therefore skips only what the backup decides, and marks the
 * origin. The first leader reads its clock, and skips the rest through the log. A member with the mark publishes itself only
 * afterwards, and no member serves before it has published itself.
 *
 * Invariants:
 *  1. The skip precedes every publication in the log. The leader proposes it only while it has applied its whole log, and only for
 *     its own term. A member without the mark, such as one of release 0.9, may publish first, and the cluster then never skips.
 *     With regions, the leader does not see a publication before it is committed, so the skip can follow that of such a member.
 *  2. The skip is applied at most once, because a change of the replica state applies only to the version that it is based on.
 *
 * A command of its own would be clearer than that of `replica promote --source-lost`, but release 0.9 could not apply the log.
 */
import type { Clock } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { encodeVersion, ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { standaloneState } from '../../../state/cluster/replica-state.ts'
import { lowestClusterVersion } from '../../../state/cluster/versions.ts'
import { chooseRecoveryRevision } from '../../../state/mvcc/types/revision-bump.ts'
import type { Consensus } from '../loop/consensus.ts'
import type { StateMachine } from '../state/state-machine.ts'

export interface RestoreFloorOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly machine: StateMachine
  readonly consensus: Consensus
}

/** True from a restore that skips by default until the skip to the floor, or until the first publication. */
export function awaitsFloor({ origin, replica }: Pick<Membership, 'origin' | 'replica'>): boolean {
  // The command rejects a revision near the end of the safe integers, which only an earlier --bump-revision can have reached.
  return origin.awaitsFloor && replica === standaloneState && Number.isSafeInteger(4 * origin.startRevision)
}

/** On the leader, proposes the next command toward the floor. Call it repeatedly while `awaitsFloor` is true. */
export function proposeFloorStep({ clock, logger, machine, consensus }: RestoreFloorOptions): void {
  const { role, term, lastIndex } = consensus.status()
  const hasAppliedWholeLog = machine.appliedIndex === lastIndex && machine.appliedTerm === term
  if (role !== 'leader' || !hasAppliedWholeLog) return
  const command = chooseCommand(machine, clock.wallMs())
  consensus.proposer.proposeInTerm(command, (error) => {
    if (error === undefined && command.case === 'replicaStateChange')
      logger.info('skipped the revisions that an earlier recovery may have used', { revision: machine.store.revision })
    // With regions, a member's log has only committed entries, so the leader repeats the skip until the first one is applied.
    if (error !== undefined && awaitsFloor(machine.membership))
      logger.warn('failed to skip revisions after the restore; retrying', { error })
  })
}

function chooseCommand({ membership, store }: StateMachine, wallMs: number): CommandRequest {
  // The version monitor raises the level only once all members respond, but a majority must be enough to serve.
  if (membership.protocolLevel < ProtocolLevel.Replica) {
    const ver = encodeVersion(membership.version ?? lowestClusterVersion, ProtocolLevel.Replica)
    return { case: 'protocolLevelRaise', value: { ver } }
  }
  const skipRevisions = chooseRecoveryRevision(store.revision, wallMs) - store.revision
  return { case: 'replicaStateChange', value: { state: { ...standaloneState, version: 1 }, skipRevisions, timeMs: 0 } }
}
