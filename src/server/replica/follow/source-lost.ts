import { ReplicaPhase } from '../../../generated/keelson/replica.ts'
import { isAccessDenied, NotSent } from '../../../operations/follower/errors.ts'
import { hasSource } from '../../../state/cluster/replica-state.ts'
import { countRecoverySkip } from '../../../state/mvcc/types/revision-bump.ts'
import { ReplicaError } from '../errors.ts'
import type { LeaderContext } from '../leader-context.ts'
import { nextFenceId } from './fence.ts'

/**
 * Promotes without a fence. Clients may have seen revisions that were never copied, so the revision jumps far ahead and
 * everything before it counts as compacted. No revision is reused, and watchers relist.
 * @throws ReplicaError if any known member of the source has a quorum
 */
export async function promoteWithoutSource(
  { local, remote, progress }: LeaderContext,
  signal: AbortSignal,
): Promise<void> {
  const results = await Promise.allSettled(
    [...remote.endpoints, ...remote.fallbackUrls].map(async (endpoint) => {
      using member = await remote.connect(endpoint)
      return member.endpoint
    }),
  )
  for (const result of results) {
    if (result.status === 'fulfilled') {
      throw new ReplicaError(
        `the source is not lost: ${result.value} has a quorum. Promote without --source-lost, or stop the source`,
      )
    }
    if (result.reason instanceof NotSent && isAccessDenied(result.reason.cause)) {
      throw new ReplicaError(`the source is not lost: ${result.reason.message}`)
    }
  }
  signal.throwIfAborted()
  const { state } = local
  if (!hasSource(state)) throw new ReplicaError('another command has promoted this cluster in the meantime')
  const contactTimeMs = progress.copiedTimeMs || state.contactTimeMs
  const change = {
    phase: ReplicaPhase.PRIMARY,
    fenceId: nextFenceId(state),
    stopReason: '',
    contactTimeMs,
    isSourceLost: true,
  }
  await local.changeState(state, change, countRecoverySkip(local.revision, local.clock.wallMs()))
}
