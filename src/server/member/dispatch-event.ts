import { unreachable } from '../../base/assert.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { isStateDamage } from '../../storage/engine/damage.ts'
import type { MemberEvent } from './events.ts'
import type { Member } from './member.ts'
import type { MemberObserver } from './observer.ts'
import type { QuotaEnforcer } from './prefix-quota/quota-enforcer.ts'
import type { EntrySpans } from './tracing/entry-spans.ts'
import type { LogTruncator } from './truncation/log-truncator.ts'

interface Receivers {
  readonly member: Member
  readonly truncator: LogTruncator
  readonly quotaEnforcer: QuotaEnforcer
  readonly logger: Logger
  readonly observe: MemberObserver | undefined
  readonly spans: EntrySpans | undefined
}

/** Delivers an event to the components that react to it. */
export function dispatchEvent(
  event: MemberEvent,
  { member, truncator, quotaEnforcer, logger, observe, spans }: Receivers,
): void {
  switch (event.type) {
    case 'batchApplied':
      truncator.onApplied()
      break
    case 'termStarted':
      member.consensus.proposer.onTermApplied(event.term)
      break
    case 'proposalIdsDisabled':
      member.consensus.proposer.onProposalIdsDisabled()
      break
    case 'leaderChanged':
      member.onLeader(event.change)
      break
    case 'confChanged':
      member.cluster.onConfChange(event.changeId, event.failed)
      break
    case 'clusterVersionSet':
      member.onClusterVersion(event)
      break
    case 'downgradeChanged':
      member.onDowngrade()
      break
    case 'announced':
      member.onAnnounced(event)
      break
    case 'leaseGranted':
      observe?.onLeaseGranted(event.lease.ttlSeconds)
      member.leases.lessor.onGranted(event.lease)
      break
    case 'leaseCheckpointed':
      member.leases.lessor.onCheckpoint(event.lease)
      break
    case 'leaseRevoked':
      member.leases.lessor.onRevoked(event.id)
      break
    case 'authApplied':
      member.auth.onApplied(event.request, event.index)
      break
    case 'usersReplaced':
      member.auth.onUsersReplaced(event.outdatedUsers)
      break
    case 'quotaChanged':
      quotaEnforcer.onChanged(event.prefix)
      break
    case 'spaceExceeded':
      member.background.space.raiseAlarmIfExceeded(event.costBytes)
      break
    case 'replicaStateChanged':
      member.onReplicaState()
      break
    case 'sourceChangesCopied':
      member.replica?.onCopied()
      break
    case 'spaceAlarmRaised':
      member.background.alarmLimits.onRaised(event.memberId, event.limit)
      break
    case 'alarmsChanged':
      member.onAlarms()
      break
    case 'flushed':
      spans?.onFlushed(event.index, event.flush)
      break
    case 'compacted':
      member.background.onCompacted()
      // Writes may have waited for the space.
      member.writes.tick()
      break
    case 'compactionTimed':
      observe?.onWork(event.work, event.seconds)
      break
    case 'storageFailed':
      onStorageFailed(member, event.error)
      break
    case 'writesStopped':
      member.onDiskFailure(event.error)
      break
    case 'checkpointFailed':
      logger.warn('failed to write an index checkpoint: the next start will read more rows', { error: event.error })
      break
    case 'stopNotRecorded':
      logger.info('cannot record a clean stop: the next start counts all rows', { reason: event.reason })
      break
    default:
      unreachable(event)
  }
}

function onStorageFailed({ machine: { engine }, consensus }: Member, error: Error): void {
  // Damage that only a watch or a compaction has met does not keep the member from applying its log.
  if (isStateDamage(error) && engine.failure === undefined) engine.damage.report(error)
  else consensus.onDiskFailure(error)
}
