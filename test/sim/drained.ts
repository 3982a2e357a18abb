/** What must be empty at the end of a simulation. Anything that is left after the clients have gone is a leak. */
import type { Status } from '../../src/consensus/raft/ready.ts'
import { type QueueOwners, queueDepths } from '../../src/server/app/metrics/queue-metrics.ts'
import { limits } from '../../src/server/member/limits.ts'
import type { Consensus } from '../../src/server/member/loop/consensus.ts'

export type Depths = Readonly<Record<string, number>>

/** Describes each queue that is not empty. */
export function findLeaks(owner: string, depths: Depths): string[] {
  return Object.entries(depths).flatMap(([queue, depth]) => (depth === 0 ? [] : `${owner}: ${queue} holds ${depth}`))
}

export function raftDepths({ commit, applied, uncommittedBytes, applyingBytes, progress }: Status): Depths {
  const peers = [...progress.values()]
  return {
    unappliedEntries: commit - applied,
    uncommittedBytes,
    applyingBytes,
    inflightMessages: peers.reduce((sum, peer) => sum + peer.inflightMessages, 0),
    inflightBytes: peers.reduce((sum, peer) => sum + peer.inflightBytes, 0),
  }
}

export function loopDepths(consensus: Consensus): Depths {
  return {
    ...raftDepths(consensus.fullStatus()),
    deferredProposals: consensus.deferred.bytes,
    heldAppends: consensus.catchUp.heldBytes,
    unappliedAppends: consensus.catchUp.unappliedBytes,
  }
}

/** The queues of `server/member/limits.ts`, and the reservations of a running member. */
export function memberDepths(owners: Omit<QueueOwners, 'config'>): Depths {
  const { consensus, reads, quotas, machine } = owners.host.member
  const { memory, scheduler } = owners.host.resources
  const { logInMemory, ...queues } = queueDepths(owners)
  return {
    ...loopDepths(consensus),
    ...queues,
    // Applied entries stay in memory for slow followers.
    logInMemory: logInMemory < limits.logInMemory.bound ? 0 : logInMemory,
    reads: reads.count,
    reservedWriteRates: quotas.rates.reservedBytes,
    unpublishedEvents: machine.hub.stats.pendingEvents,
    pinnedRevisions: machine.store.state.pins.size,
    scheduledJobs: scheduler.waiting,
    memoryHolders: memory.clientCount,
  }
}
