/** What an operator must know and do when a member has another timeline than a majority. The member and the controller print it. */

const majorityMayBeWrong = 'The majority wins even if its data is older'
const runbook = 'docs/runbooks.md#members-have-different-data'

/** Ends the last log line of an outvoted member. */
export const divergedMemberAdvice =
  `The members were probably restored from copies of different ages. ${majorityMayBeWrong}, so this data directory may hold the only copy of some writes. ` +
  'Keep a copy of it (keelsonctl snapshot save --data-dir DIR FILE), and then decide which data the cluster needs. ' +
  'If this member has the right data, restore all members from that snapshot. ' +
  'If the majority has the right data, remove this member from the cluster and add it again with an empty data directory. ' +
  'If the others have started without their volumes, restart them on their own data, and then this member. ' +
  `See ${runbook}`

/**
 * Ends the controller's event about an outvoted pod.
 * @param memberId in hex
 */
export function adviseOnDivergedPod(memberId: string): string {
  return (
    `${majorityMayBeWrong}. Copy the pod's data directory with kubectl cp, and then decide which data the cluster needs. ` +
    `Only if the majority has the right data, replace the member: keelsonctl member remove ${memberId}. See ${runbook}`
  )
}
