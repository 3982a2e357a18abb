/**
 * Compares the revisions at which the members of a restored cluster began.
 *
 * Each member is restored by its own command. With another skip of revisions, a member would apply the same entries under other
 * revisions. Restores from different backups with the same skip, and peers that do not know their start, are left to the comparison of histories.
 */
import type { ConditionResponse } from '../../../generated/keelson/repair.ts'
import { isKind } from '../../../state/cluster/origin.ts'
import { bootstrapIndex } from '../directory/bootstrap.ts'
import type { StateMachine } from '../state/state-machine.ts'

/** `startRevision` is 0 if the member was not restored, or does not know that revision. */
export type RestoredStart = Pick<ConditionResponse, 'startRevision' | 'skippedRevisions'>

export function readRestoredStart({ membership: { origin }, store, appliedIndex }: StateMachine): RestoredStart {
  // For stored data: the restore of release 0.8 records no start, but a state without entries shows it.
  const startRevision = appliedIndex === bootstrapIndex ? store.revision : origin.startRevision
  if (!isKind(origin, 'restored') || startRevision === 0) return { startRevision: 0, skippedRevisions: 0 }
  return { startRevision, skippedRevisions: startRevision - origin.sourceRevision }
}

/** @param own a restored member that has applied no entry */
export function hasOtherSkip(own: RestoredStart, peer: RestoredStart): boolean {
  // The bump of etcdutl counts as part of the backup, so two different skips can lead to the same start.
  const isOther = peer.startRevision !== own.startRevision && peer.skippedRevisions !== own.skippedRevisions
  return peer.startRevision > 0 && isOther
}
