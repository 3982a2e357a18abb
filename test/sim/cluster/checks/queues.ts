/** Checks the queues of `server/member/limits.ts`. Some seeds make them so small that a burst of writes fills them. */

import { peerLimitsDefault } from '../../../../src/consensus/peer/peer-limits.ts'
import { limits, type Queue } from '../../../../src/server/member/limits.ts'
import type { Member } from '../../../../src/server/member/member.ts'
import type { Machine } from '../machine.ts'
import type { Profile } from '../plan.ts'
import type { World } from '../world.ts'

const realLimits = structuredClone(limits)
const realSocketBytes = peerLimitsDefault.socketBytes

const smallBounds: Partial<Record<Queue, number>> = {
  proposals: 24,
  applyBacklog: 16,
  uncommitted: 6_000,
  forwarded: 4_000,
  deferredProposals: 3_000,
  inflightMessages: 4,
  inflightBytes: 4_000,
  applyBytes: 1_000,
  logInMemory: 16_000,
  peerControl: 400,
  peerLog: 2_000,
  peerCalls: 2,
  snapshotSends: 1,
  leaseRevokes: 1,
  transfers: 20_000,
}

const largestEntryBytes = 6_200
/** Bytes that a compaction adds to the write-behind buffer without waiting for capacity. */
const compactionBytes = 4_000
const envelopeBytes = 300
/** The most that clients write to one member in one event loop iteration. */
const largestBatchBytes = 20_000

export function setLimits({ smallQueues }: Profile): void {
  for (const queue of Object.keys(limits) as Queue[]) {
    Object.assign(limits[queue], { bound: (smallQueues ? smallBounds[queue] : undefined) ?? realLimits[queue].bound })
  }
  Object.assign(peerLimitsDefault, { socketBytes: smallQueues ? 2_000 : realSocketBytes })
}

export function inspectQueues(world: World, machine: Machine): void {
  for (const [queue, depth] of machine.process?.queueDepths() ?? []) {
    const { bound } = limits[queue]
    if (depth >= 0.9 * bound) world.runLog.count(`full ${queue}`)
    if (depth < 0 || depth > bound + excessAllowed(queue, world, machine))
      world.runLog.fail('queues stay within their bounds', `${machine.name}: ${queue} holds ${depth} of ${bound}`)
  }
}

/**
 * Runs `handle`, which gives the member a request. Checks that a member whose apply backlog is too large does not
 * propose it.
 */
export function checkAdmission({ runLog }: World, member: Member | undefined, handle: () => void): void {
  const waiting = member?.proposals.count ?? 0
  handle()
  if (member === undefined || member.proposals.count <= waiting) return
  const backlog = member.consensus.applyBacklog
  if (backlog > limits.applyBacklog.bound)
    runLog.fail('queues stay within their bounds', `a write is taken while ${backlog} entries wait to be applied`)
}

/** Called when a command is applied. No command may be applied while the write-behind buffer is full. */
export function checkWriteBehind({ runLog, profile }: World, { name, member }: Machine): void {
  const bytes = member?.machine.pendingBytes ?? 0
  if (bytes > (profile.config.writeBehindBytes ?? limits.writeBehind.bound) + compactionBytes)
    runLog.fail('queues stay within their bounds', `${name} goes on applying with ${bytes} bytes in the write-behind`)
}

/** How far a queue may exceed its bound. A byte-bounded queue that is not full accepts one more item of any size. */
function excessAllowed(queue: Queue, { largestMessageBytes }: World, { member }: Machine): number {
  switch (queue) {
    case 'applyBacklog':
    case 'logInMemory':
      // At these bounds a member rejects requests or truncates, but committed entries still arrive. See
      // `checkAdmission` and `checkDrained`.
      return Number.POSITIVE_INFINITY
    case 'transfers':
      // The results of writes, and tiny reads, take memory without waiting for it.
      return Number.POSITIVE_INFINITY
    case 'forwarded':
      // Proposals accepted while it was the leader were not counted.
      return member?.consensus.elections === 0 ? largestEntryBytes : Number.POSITIVE_INFINITY
    case 'applyBytes':
      return largestEntryBytes
    case 'inflightBytes':
      // The core counts an append one event loop iteration before it is sent, so it may be larger than any seen so far.
      return Math.max(largestMessageBytes, largestEntryBytes)
    case 'uncommitted':
      return largestBatchBytes
    default:
      return limits[queue].unit === 'bytes' ? largestMessageBytes + envelopeBytes : 0
  }
}
