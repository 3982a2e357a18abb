/**
 * Reconciles the configuration of a local or global Raft group with the member list, one change at a time. A new member
 * stays a learner until it has caught up, even if it is listed as a voter.
 */
import type { ConfChangeSingle } from '../../../consensus/raft/conf-state.ts'
import { noData } from '../../../consensus/raft/entry.ts'
import { hasShareOfLog } from '../../../consensus/raft/guard.ts'
import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import type { Status } from '../../../consensus/raft/ready.ts'
import type { DesiredRole } from './ports.ts'

/** Takes the next step on the group's leader. Returns the leaving members that are no longer in the configuration. */
export function reconcileConfiguration<S extends DesiredRole>(leader: RawNode, desired: readonly S[]): S[] {
  const status = leader.status()
  const change = nextChange(status, desired)
  if (change?.nodeId === status.id) transferToBestVoter(leader)
  else if (change !== undefined) leader.proposeConfChange({ ...change, id: 0n, context: noData })
  return desired.filter(({ id, role }) => role === 'leaving' && !status.progress.has(id))
}

function nextChange(
  { id: self, progress, commit }: Status,
  desired: readonly DesiredRole[],
): ConfChangeSingle | undefined {
  const staying = desired.filter(({ role }) => role !== 'leaving')
  for (const { id, role } of staying) {
    const peer = progress.get(id)
    if (peer === undefined) return { type: 'addLearnerNode', nodeId: id }
    const caughtUp = peer.state === 'replicate' && peer.recentActive && hasShareOfLog(peer.match, commit)
    if (role === 'voter' && peer.learner && caughtUp) return { type: 'addNode', nodeId: id }
  }
  const toRemove = [...progress.keys()].filter((id) => !staying.some((each) => each.id === id))
  const nodeId = toRemove.find((id) => id !== self) ?? toRemove[0]
  return nodeId === undefined ? undefined : { type: 'removeNode', nodeId }
}

/** Transfers leadership to the voter with the longest log. Returns false if no other voter is replicating. */
export function transferToBestVoter(leader: RawNode): boolean {
  const { id: self, progress, leadTransferee } = leader.status()
  if (leadTransferee !== 0n) return true
  const [successor] = [...progress]
    .filter(([id, { learner, state }]) => id !== self && !learner && state === 'replicate')
    .sort(([, a], [, b]) => b.match - a.match)
  if (successor !== undefined) leader.transferLeader(successor[0])
  return successor !== undefined
}
