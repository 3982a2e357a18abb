/** Reports the depth and limit of every queue in `server/member/limits.ts`. Called on each scrape. */

import { connectionLimits } from '../../../platform/io/connection-limit.ts'
import type { Passwords } from '../../../platform/io/passwords.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Services } from '../../../protocols/api/services.ts'
import { rejectFraction } from '../../../protocols/rpc/grpc/request-memory.ts'
import type { Config } from '../../config/config.ts'
import type { Host } from '../../member/host.ts'
import { peerLimits, type Queue } from '../../member/limits.ts'

export interface QueueOwners {
  readonly config: Config
  readonly host: Host
  readonly services: Pick<Services, 'explorerCalls'>
  readonly passwords: Pick<Passwords, 'waiting'>
}

export function refreshQueueMetrics(metrics: Metrics, owners: QueueOwners): void {
  const { config, host } = owners
  for (const [kind, { open, max, rejected }] of Object.entries(connectionLimits)) {
    metrics.connections.with(kind).value = open
    metrics.connectionsLimit.with(kind).value = max
    metrics.connectionsRejected.with(kind).value = rejected
  }
  if (host.running === undefined) return
  const { memory } = host.resources
  const { budget } = host.member.background.memory
  const byFlags: Partial<Record<Queue, number | undefined>> = {
    writeBehind: budget.boundOf('writeBehind', config.writeBehindBytes),
    transfers: memory.limitBytes,
    peerLog: peerLimits(config.maxRequestBytes).logQueueBytes,
  }
  for (const [queue, depth] of Object.entries(queueDepths(owners)) as [Queue, number][]) {
    metrics.queueDepth.with(toQueueLabel(queue)).value = depth
    metrics.queueLimit.with(toQueueLabel(queue)).value = byFlags[queue] ?? budget.boundOf(queue)
  }
  // Released names of parts of `transfers`.
  for (const [label, use, fraction] of [
    ['requests', 'requests', rejectFraction],
    ['long-answers', 'responses', 1],
  ] as const) {
    metrics.queueDepth.with(label).value = memory.usedFor(use)
    metrics.queueLimit.with(label).value = Math.floor(fraction * memory.limitBytes)
  }
  const { proposer, deferred, catchUp } = host.member.consensus
  for (const [queue, times] of Object.entries({
    ...proposer.refused,
    waitingWrites: host.member.writes.rejected,
    requests: memory.rejectedRequests,
    deferredProposals: deferred.dropped,
    heldAppends: catchUp.dropped,
  })) {
    metrics.queueFull.with(toQueueLabel(queue)).value = times
  }
}

export function queueDepths({ host, services, passwords }: Omit<QueueOwners, 'config'>): Record<Queue, number> {
  const { consensus, machine, proposals, leases, isLeader } = host.member
  const status = consensus.fullStatus()
  const followers = [...status.progress.values()]
  const peers = [...(host.peers?.transport.peers() ?? [])]
  return {
    transfers: host.resources.memory.usedBytes,
    watchRounds: machine.hub.roundBytes,
    writeWindow: host.member.writes.admittedBytes,
    waitingWrites: host.member.writes.waiting,
    proposals: proposals.count,
    applyBacklog: status.commit - machine.appliedIndex,
    uncommitted: status.uncommittedBytes,
    forwarded: isLeader ? 0 : proposals.bytes,
    deferredProposals: consensus.deferred.bytes,
    inflightMessages: maxDepth(followers, 'inflightMessages'),
    inflightBytes: maxDepth(followers, 'inflightBytes'),
    heldAppends: consensus.catchUp.heldBytes,
    applyBytes: status.applyingBytes,
    writeBehind: machine.pendingBytes,
    logInMemory: machine.appliedBytes,
    peerControl: maxDepth(peers, 'queuedControlBytes'),
    peerLog: maxDepth(peers, 'queuedLogBytes'),
    peerCalls: host.peers?.transport.callsInFlight ?? 0,
    snapshotSends: peers.reduce((sum, peer) => sum + peer.snapshotSendsInFlight, 0),
    passwords: passwords.waiting,
    tracedEntries: consensus.tracedEntries,
    leaseRevokes: leases.lessor.revoking,
    ...services.explorerCalls,
  }
}

/** Returns the maximum depth of a per-peer queue. */
function maxDepth<Field extends string>(members: readonly Record<Field, number>[], field: Field): number {
  return Math.max(0, ...members.map((member) => member[field]))
}

function toQueueLabel(queue: string): string {
  return queue.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}
