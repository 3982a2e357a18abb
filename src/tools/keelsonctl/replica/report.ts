/** The output of the `replica` commands, as lines of text and as JSON. */

import { hexId } from '../../../base/bytes.ts'
import { formatTime } from '../../../base/human-time.ts'
import { type HashComparison, ReplicaPhase, type ReplicaStatus } from '../../../generated/keelson/replica.ts'
import type { Finding } from '../../../operations/doctor/finding.ts'
import { assessReplica, describeClients, describeLag } from '../../../operations/doctor/replica.ts'
import {
  getLag,
  getPhaseName,
  getRemoteRole,
  hasReplicaState,
  isRemoteReachable,
} from '../../../state/cluster/replica-status.ts'
import { type Json, omitZeroValues } from '../shared/json.ts'
import { relistAdvice } from '../shared/relist-advice.ts'

const roleTitles = { source: 'Source', target: 'Target', 'former source': 'Former source' } as const
const severityTitles = { note: 'Note', warning: 'WARNING', critical: 'CRITICAL' } as const

export function describeStatus(status: ReplicaStatus): string[] {
  if (!hasReplicaState(status)) {
    return [
      `This cluster is the primary at revision ${status.revision}, and neither follows nor feeds another cluster.`,
    ]
  }
  const findings = assessReplica(status)
  const problems = findings.flatMap(describeProblem)
  const canProceed = findings.every(({ severity, advice }) => severity === 'ok' || advice === undefined)
  return [...describeFacts(status), '', ...problems, ...(canProceed ? [describeNextStep(status)] : [])]
}

function describeFacts(status: ReplicaStatus): string[] {
  const { endpoints, remoteClusterId, remoteRevision, contactTimeMs, clients, hashes } = status
  const role = getRemoteRole(status)
  const lag = getLag(status)
  const { copiedTimeMs, compactionHeldUntilMs } = status
  const isOutdated = role === 'source' && (status.phase === ReplicaPhase.DIVERGED || !isRemoteReachable(status))
  const clusterId = remoteClusterId === 0n ? '' : ` (cluster ${hexId(remoteClusterId)})`
  const facts = {
    Phase: getPhaseName(status) + (status.fenced ? ' (fenced)' : ''),
    ...(role && { [roleTitles[role]]: `${endpoints.join(',')}${clusterId}` }),
    Revision: `${status.revision}${role && remoteRevision > 0 ? ` here, ${remoteRevision} at the ${role}` : ''}`,
    ...(lag && { Lag: describeLag(lag) }),
    ...(role && !isRemoteReachable(status) && contactTimeMs > 0 && { 'Last contact': formatTime(contactTimeMs) }),
    ...(isOutdated && copiedTimeMs > 0 && { 'Copied until': formatTime(copiedTimeMs) }),
    ...(compactionHeldUntilMs > 0 && { Compaction: `held back until ${formatTime(compactionHeldUntilMs)} at most` }),
    ...(clients && { 'Source clients': isRemoteReachable(status) ? describeClients(clients) : 'unknown' }),
    ...(hashes && { Hashes: describeHashes(hashes) }),
  }
  return Object.entries(facts).map(([name, value]) => `${`${name}:`.padEnd(16)}${value}`)
}

function describeHashes({ revision, hash, remoteHash }: HashComparison): string {
  return hash === remoteHash
    ? `equal at revision ${revision} (${hash})`
    : `different at revision ${revision} (${hash} here, ${remoteHash} there)`
}

function describeProblem({ severity, finding, advice }: Finding): string[] {
  if (severity === 'ok') return []
  return [`${severityTitles[severity]}: ${finding}`, ...(advice === undefined ? [] : [`  -> ${advice}`])]
}

function describeNextStep({ phase, promotedRevision }: ReplicaStatus): string {
  if (phase === ReplicaPhase.FOLLOWING) return 'To make this cluster the primary, run: keelsonctl replica promote'
  if (phase === ReplicaPhase.FEEDING) return 'To make the target the primary, run: keelsonctl replica demote'
  return `The former source is fenced at revision ${promotedRevision}. Stop it, then run: keelsonctl replica forget`
}

export function describePromotion(status: ReplicaStatus, { sourceLost }: { readonly sourceLost: boolean }): string[] {
  const { promotedRevision, revision, copiedTimeMs, pauseMs, hashes } = status
  const warnings = status.warnings.map((warning) => `WARNING: ${warning}`)
  if (!sourceLost) {
    return [
      `Promoted at revision ${promotedRevision}. This cluster is the primary. Writes waited for ${pauseMs} ms.`,
      ...(hashes ? [`The hashes were ${describeHashes(hashes)}.`] : []),
      'The former source is fenced. Do not disarm its CORRUPT alarm.',
      'Stop the former source, then run: keelsonctl replica forget',
      ...warnings,
    ]
  }
  return [
    `Promoted without the source. This cluster is the primary, at revision ${revision}.`,
    `The last revision copied is ${promotedRevision}. The copy was last complete at ${copiedTimeMs > 0 ? formatTime(copiedTimeMs) : 'an unknown time'}.`,
    `Later writes to the source are lost. ${relistAdvice}.`,
    'Move all clients here. If the source returns, it accepts writes until this cluster reaches it and fences it.',
    'Once it is fenced, stop it and run: keelsonctl replica forget (with --force if it can never start again)',
    ...warnings,
  ]
}

export function describeFeed({ endpoints, compactionHeldUntilMs }: ReplicaStatus): string[] {
  return [
    `The feed is waiting for its target at ${endpoints.join(',')}. Next:`,
    '  1. Save a snapshot of this cluster: keelsonctl snapshot save FILE',
    '  2. Restore each member of the target from it, without --bump-revision: etcdutl snapshot restore FILE ...',
    '  3. Start the target, and keep all clients away from it.',
    '  4. Wait until the target has caught up: keelsonctl replica status',
    '  5. Make the target the primary: keelsonctl replica demote',
    compactionHeldUntilMs > 0
      ? `Compaction is held back until step 4 is complete, but not beyond ${formatTime(compactionHeldUntilMs)}.`
      : "WARNING: compaction is not held back, so step 4 must be complete before this cluster compacts the snapshot's revision.",
  ]
}

export function describeDemotion({ endpoints, revision, pauseMs, hashes, warnings }: ReplicaStatus): string[] {
  return [
    `Demoted at revision ${revision}. This cluster follows ${endpoints.join(',')}. Writes waited for ${pauseMs} ms.`,
    ...(hashes ? [`The hashes were ${describeHashes(hashes)}.`] : []),
    'Move the clients to the new primary one at a time, then stop this cluster.',
    ...warnings.map((warning) => `WARNING: ${warning}`),
  ]
}

/** Numbers, flags and lists are always present, so that scripts can compare them without a default. */
export function statusJson(status: ReplicaStatus): Json {
  const { clients, hashes, contactTimeMs } = status
  const lag = getLag(status)
  return {
    phase: getPhaseName(status),
    endpoints: status.endpoints,
    remote_cluster_id: status.remoteClusterId,
    remote_reachable: isRemoteReachable(status),
    remote_alarms: status.remoteAlarms,
    revision: status.revision,
    remote_revision: status.remoteRevision,
    lag: lag && { ms: lag.ms, revisions: lag.revisions },
    last_contact: contactTimeMs > 0 ? formatTime(contactTimeMs) : undefined,
    copied_until: status.copiedTimeMs > 0 ? formatTime(status.copiedTimeMs) : undefined,
    compaction_held_until: status.compactionHeldUntilMs > 0 ? formatTime(status.compactionHeldUntilMs) : undefined,
    clients: clients && {
      watch_streams: clients.watchStreams,
      keep_alive_streams: clients.keepAliveStreams,
      ranges: clients.ranges,
      errors: clients.errors,
    },
    hashes: hashes && {
      revision: hashes.revision,
      hash: hashes.hash,
      remote_hash: hashes.remoteHash,
      equal: hashes.hash === hashes.remoteHash,
    },
    guarding: status.guarding,
    fenced: status.fenced,
    source_unfenced: status.sourceUnfenced,
    warnings: status.warnings,
    promoted_revision: status.promotedRevision,
    ...omitZeroValues({ pause_ms: status.pauseMs, error: status.error, stop_reason: status.stopReason }),
    findings: assessReplica(status).map((finding) => omitZeroValues({ ...finding })),
  }
}
