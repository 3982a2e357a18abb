/** Reports damaged members, and keeps the source that they need. The members repair themselves. */
import { getVoterActivity, type VoterActivity } from '../../../consensus/raft/quorum-guard.ts'
import { type Notice, warning } from '../model/actions.ts'
import { isDamaged, type ObservedCluster, type ObservedSet, type Phase } from '../model/observed.ts'
import type { PodView } from '../model/pod-state.ts'

export function damageNotices(set: ObservedSet, pods: readonly PodView[]): Notice[] {
  return pods.flatMap(({ ordinal, seen }): Notice[] => {
    if (seen.status === undefined) return []
    const { phase, reason, damage, repairedDamage } = seen.status
    const name = `${set.name}-${ordinal}`
    if (isDamaged(seen)) {
      const summary = `pod ${name} has damaged data, and ${describeRemedy(phase)}`
      const details = [damage, reason].filter((text) => text !== '').join('; ')
      return [warning('MemberDamaged', `${summary}/${reason}`, `${summary}: ${details}`)]
    }
    if (repairedDamage === '') return []
    const message = `pod ${name} has repaired its state from a peer. Check its disk. It had found that ${repairedDamage}`
    return [warning('MemberRepaired', message, message)]
  })
}

function describeRemedy(phase: Phase): string {
  if (phase === 'corrupt') return 'its member will be replaced'
  return phase === 'damaged' ? 'waits for an operator' : 'will repair it from a healthy leader'
}

/** Returns the reason to keep a voter if all the others are damaged, because it may hold what they have lost. */
export function checkIntactVoterRemains(pods: readonly PodView[], removed: PodView): string | undefined {
  const voters = pods.filter(({ member }) => member?.isLearner === false)
  const others = voters.filter((view) => view !== removed)
  // A pod that reports no members has no usable data.
  const hasData = voters.includes(removed) && removed.seen.status?.members.length !== 0
  const isNeeded = hasData && others.length > 0 && others.every(({ seen }) => isDamaged(seen))
  return isNeeded ? 'all other voters have damaged data' : undefined
}

/** A member without a state does not vote. It stays connected, so its leader reports it as active for two more election timeouts. */
export function countActiveVoters(cluster: ObservedCluster, pods: readonly PodView[]): VoterActivity {
  const standing = new Map(cluster.standing)
  for (const { member, seen } of pods)
    if (member !== undefined && isDamaged(seen) && seen.status?.phase === 'starting') standing.delete(member.id)
  return getVoterActivity({ ...cluster, standing })
}
