import type { ObservedCluster } from '../model/observed.ts'
import type { PodView } from '../model/pod-state.ts'

/**
 * Returns the candidate that the leader ranks best (`consensus/raft/successors.ts`), or the first one if the leader's
 * release ranks none.
 */
export function findSuccessor(
  { successors = [] }: ObservedCluster,
  candidates: readonly PodView[],
): PodView | undefined {
  const [best] = successors.flatMap((id) => candidates.filter(({ member }) => member?.id === id))
  return best ?? candidates[0]
}
