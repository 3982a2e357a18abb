/** The queues of `server/limits.ts`. In a part of the seeds they are so small that a burst of writes fills them. */
import type { Queue } from '../../../../src/cli/queue-metrics.ts'
import { peerLimitsDefault } from '../../../../src/peer/peer-limits.ts'
import { limits } from '../../../../src/server/limits.ts'
import type { Machine } from '../machine.ts'
import type { Profile } from '../plan.ts'
import type { World } from '../world.ts'

const realLimits = structuredClone(limits)
const realSocketBytes = peerLimitsDefault.socketBytes

const smallBounds: Partial<Record<Queue, number>> = {
  proposals: 24,
  applyBacklog: 16,
  uncommitted: 6_000,
  forwarded: 8_000,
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
}

/** From their bound on a member refuses or trims, but what was taken before or elsewhere still arrives. */
const thresholds: ReadonlySet<Queue> = new Set(['applyBacklog', 'forwarded', 'logInMemory'])

/** The most that clients write at one member within one turn of its loop. */
const largestBatchBytes = 20_000

export function setLimits({ smallQueues }: Profile): void {
  for (const queue of Object.keys(limits) as Queue[]) {
    Object.assign(limits[queue], { bound: (smallQueues ? smallBounds[queue] : undefined) ?? realLimits[queue].bound })
  }
  Object.assign(peerLimitsDefault, { socketBytes: smallQueues ? 2_000 : realSocketBytes })
}

export function inspectQueues({ story, largestMessageBytes }: World, { name, process }: Machine): void {
  for (const [queue, depth] of process?.queueDepths() ?? []) {
    if (depth === 0) continue
    if (depth >= 0.9 * limits[queue].bound) story.count(`full ${queue}`)
    const { bound, unit } = thresholds.has(queue) ? realLimits[queue] : limits[queue]
    // A queue that has room takes one batch or message of any size.
    const most = unit === 'bytes' ? bound + Math.max(largestBatchBytes, largestMessageBytes) : bound
    if (depth < 0 || depth > most)
      story.fail('queues stay within their bounds', `${name}: ${queue} holds ${depth} of ${bound}`)
  }
}

/** Whether nothing waits in a member. Once the clients are gone, what still waits has leaked. */
export function isDrained({ member, process }: Machine): boolean {
  if (member === undefined || process === undefined || member.reads.count > 0) return false
  return process.queueDepths().every(([queue, depth]) => depth === 0 || queue === 'logInMemory')
}
