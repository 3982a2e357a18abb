/** Assesses a replica's status. `doctor`, the console and `keelsonctl replica status` all report these findings. */

import { ReplicaPhase, type ReplicaStatus, type SourceClients } from '../../generated/keelson/replica.ts'
import {
  countLostRevisions,
  getLag,
  getRemoteRole,
  isRemoteReachable,
  isWaitingForTarget,
} from '../../state/cluster/replica-status.ts'
import { clusterFinding, type Finding, type Severity } from './finding.ts'

/** Promotion and demotion need a lag under a second, but a busy cluster exceeds that briefly. */
const lagWarningMs = 5_000
/** A restart, an election or a network fault of the source usually ends sooner. */
const sourceAwayMs = 60_000

/** Returns no findings for a cluster that neither follows, feeds nor guards another cluster. */
export function assessReplica(status: ReplicaStatus): Finding[] {
  const checks = [assessOwnFence, assessPhase, assessLastFailure, assessRemoteAlarms, assessClients, assessHashes]
  return [...checks, assessUncopiedState].flatMap((assess) => assess(status) ?? [])
}

export function describeLag({ ms, revisions }: { readonly ms: number; readonly revisions: number }): string {
  return `${ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`} (${quantity(revisions, 'revision')})`
}

/** Returns `none`, `unknown` or a list such as `2 watch streams, 40 range requests`. */
export function describeClients({ watchStreams, keepAliveStreams, ranges, errors }: SourceClients): string {
  const counts = { 'watch stream': watchStreams, 'keep-alive stream': keepAliveStreams, 'range request': ranges }
  const seen = Object.entries(counts).flatMap(([noun, count]) => (count > 0 ? quantity(count, noun) : []))
  if (seen.length === 0) return errors.length > 0 ? 'unknown' : 'none'
  return `${errors.length > 0 ? 'at least ' : ''}${seen.join(', ')}`
}

function hasClients({ watchStreams, keepAliveStreams, ranges }: SourceClients): boolean {
  return watchStreams + keepAliveStreams + ranges > 0
}

function assessOwnFence({ fenced }: ReplicaStatus): Finding | undefined {
  if (!fenced) return undefined
  return report(
    'critical',
    'a replica has fenced this cluster, so it rejects writes and its data may be outdated',
    'if that replica is the primary, move the clients to it and stop this cluster; do not disarm the CORRUPT alarm',
  )
}

function assessPhase(status: ReplicaStatus): Finding | undefined {
  const role = getRemoteRole(status)
  if (role === undefined) return undefined
  if (role === 'former source') return assessFence(status)
  if (status.phase === ReplicaPhase.DIVERGED) {
    return report(
      'critical',
      `the replica diverged from its source at revision ${status.revision}: ${status.stopReason}`,
      "if the source's data is right, move the clients back to it and rebuild the replica; if the source was wiped, stop it and run keelsonctl replica promote --source-lost. " +
        'After a restore or a quorum recovery there, the replica may have writes that the source has lost: see docs/runbooks.md#replica-diverged',
    )
  }
  if (status.phase === ReplicaPhase.FENCING || status.phase === ReplicaPhase.DEMOTING) {
    const change = status.phase === ReplicaPhase.FENCING ? 'promotion' : 'demotion'
    return report('note', `a ${change} is in progress, so writes wait`, 'run the check again shortly')
  }
  if (isWaitingForTarget(status)) {
    return report(
      'note',
      `the feed is waiting for its target${errorSuffix(status)}`,
      'run keelsonctl snapshot save, restore the target from that snapshot, and start the target without clients',
    )
  }
  return assessCopy(status, role)
}

function assessCopy(status: ReplicaStatus, role: 'source' | 'target'): Finding {
  const lag = getLag(status) ?? { ms: 0, revisions: 0 }
  if (status.blocked) {
    const advice = 'do so before the source compacts that revision; copying then resumes by itself'
    return report('warning', `revisions are not being copied from the source${errorSuffix(status)}`, advice)
  }
  if (!isRemoteReachable(status)) {
    const remedy = `check the ${role}, the network to it, and the members' --follow-* credentials`
    return report(
      'warning',
      `revisions are not being copied ${role === 'source' ? 'from' : 'to'} the ${role}${errorSuffix(status)}`,
      role === 'source' && status.error !== '' && lag.ms >= sourceAwayMs
        ? `${remedy}; the source may still serve its clients, so check it from their side; only if it is permanently lost, run keelsonctl replica promote --source-lost`
        : remedy,
    )
  }
  const finding = `the ${role === 'source' ? 'replica' : 'target'} is ${describeLag(lag)} behind`
  if (lag.ms < lagWarningMs) return report('ok', finding)
  return report(
    'warning',
    finding,
    role === 'source'
      ? "if the lag keeps growing, check the network to the source and this cluster's disks and CPU"
      : 'the feed sends one revision per commit of the target: reduce the write load, or give the target faster disks',
  )
}

function assessFence(status: ReplicaStatus): Finding {
  const lost = countLostRevisions(status)
  if (lost > 0) {
    return report(
      'critical',
      `the former source has ${quantity(lost, 'revision')} after revision ${status.promotedRevision} that this cluster lacks`,
      'move its clients to this cluster, copy any writes that you need, stop it, and run keelsonctl replica forget',
    )
  }
  if (status.sourceUnfenced) {
    return report(
      'warning',
      `the lost source is not fenced, so it accepts writes if it returns${errorSuffix(status)}`,
      'this cluster fences it on contact; if it can never start again, run keelsonctl replica forget --force',
    )
  }
  if (isRemoteReachable(status))
    return report('ok', `the former source is fenced at revision ${status.promotedRevision}`)
  return report(
    'note',
    `the fence on the former source cannot be checked${errorSuffix(status)}`,
    'if the former source is permanently stopped, run keelsonctl replica forget',
  )
}

function assessLastFailure({ phase, stopReason }: ReplicaStatus): Finding | undefined {
  if (stopReason === '' || phase === ReplicaPhase.DIVERGED) return undefined
  if (phase !== ReplicaPhase.PRIMARY) {
    const change = phase === ReplicaPhase.FEEDING || phase === ReplicaPhase.DEMOTING ? 'demotion' : 'promotion'
    return report('note', `the last ${change} failed: ${stopReason}`)
  }
  return report(
    'warning',
    `the feed stopped: ${stopReason}`,
    'run keelsonctl replica feed again and restore a new target, or run keelsonctl replica forget',
  )
}

function assessRemoteAlarms(status: ReplicaStatus): Finding | undefined {
  if (status.remoteAlarms.length === 0 || getRemoteRole(status) !== 'source') return undefined
  return report(
    'warning',
    `the source has alarms, which prevent a promotion: ${status.remoteAlarms.join(', ')}`,
    'fix the cause at the source; if another replica was promoted, the CORRUPT alarm is its fence and must stay',
  )
}

function assessUncopiedState({ phase, warnings }: ReplicaStatus): Finding | undefined {
  return phase === ReplicaPhase.PRIMARY || warnings.length === 0 ? undefined : report('warning', warnings.join('; '))
}

function assessClients(status: ReplicaStatus): Finding | undefined {
  const { clients } = status
  if (clients === undefined || status.phase !== ReplicaPhase.FOLLOWING || !isRemoteReachable(status)) return undefined
  if (hasClients(clients)) {
    const finding = `other clients use the source: ${describeClients(clients)}`
    return report('note', finding, 'move them to this cluster before you promote it')
  }
  if (clients.errors.length === 0) return report('ok', 'no other clients use the source')
  return report(
    'note',
    `the source's clients cannot be counted: ${clients.errors.join('; ')}`,
    'confirm that all clients have moved, and promote with --ignore-clients',
  )
}

function assessHashes(status: ReplicaStatus): Finding | undefined {
  const { hashes } = status
  if (hashes === undefined) return undefined
  const role = getRemoteRole(status) ?? 'remote cluster'
  if (hashes.hash === hashes.remoteHash)
    return report('ok', `the ${role} has the same data at revision ${hashes.revision}`)
  return report(
    'critical',
    `the data of the ${role} differs at revision ${hashes.revision}`,
    'keep the clients on the primary, compare its members with keelsonctl doctor --hash, and rebuild the copy',
  )
}

function report(severity: Severity, finding: string, advice?: string): Finding {
  return clusterFinding('replica', severity, finding, advice)
}

function errorSuffix({ error }: ReplicaStatus): string {
  return `: ${error === '' ? 'the leader has had no contact yet' : error}`
}

function quantity(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
