/**
 * Compares the revisions at which the members of a restored cluster began.
 *
 * Each member is restored by its own command. With another skip of revisions, a member would apply the same entries under other
 * revisions. Restores from different backups with the same skip are left to the comparison of histories.
 */
import type { ConditionResponse } from '../../../generated/keelson/repair.ts'
import { isKind } from '../../../state/cluster/origin.ts'
import { defaultRevisionBump } from '../../../state/mvcc/types/revision-bump.ts'
import { bootstrapIndex } from '../directory/bootstrap.ts'
import type { StateMachine } from '../state/state-machine.ts'

/** `startRevision` is 0 if the member was not restored, or does not know that revision. */
export type RestoredStart = Pick<ConditionResponse, 'startRevision' | 'skippedRevisions'>

export function readRestoredStart({ membership: { origin }, store, appliedIndex }: StateMachine): RestoredStart {
  // The restore of release 0.8 records no start, but a state without entries shows it.
  const startRevision = appliedIndex === bootstrapIndex ? store.revision : origin.startRevision
  if (!isKind(origin, 'restored') || startRevision === 0) return { startRevision: 0, skippedRevisions: 0 }
  return { startRevision, skippedRevisions: startRevision - origin.sourceRevision }
}

/** @param own a restored member that has applied no entry */
export function hasOtherSkip(
  own: RestoredStart,
  peer: RestoredStart & Pick<ConditionResponse, 'oldestRevision' | 'lastIndex'>,
): boolean {
  // The bump of etcdutl counts as part of the backup, so two different skips can lead to the same start.
  if (peer.startRevision > 0)
    return peer.startRevision !== own.startRevision && peer.skippedRevisions !== own.skippedRevisions
  // A peer of release 0.8 shows its skip only in its compact revision, which never falls, and rises with its log.
  const lead = peer.oldestRevision - own.startRevision
  return (own.skippedRevisions > 0 && lead < 0) || lead - peer.lastIndex > defaultRevisionBump / 2
}
