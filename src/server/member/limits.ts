/**
 * Every queue in a member, with its bound and its policy when full.
 *
 * - `wait`: the producer blocks until there is capacity.
 * - `reject`: the request fails with an error that clients retry.
 * - `fallBack`: the consumer is served by a slower path.
 * - `drop`: the item is dropped, and the protocol resends it.
 *
 * `MemoryBudget` sets memory aside for the queues that have a `memoryFraction`. The other queues of entries are filled
 * through `writeWindow` or `inflightBytes`, so their own bounds are only a second line of defense.
 */

import { assert } from '../../base/assert.ts'
import type { PeerLimits } from '../../consensus/peer/peer-limits.ts'
import { explorerCallsMax } from '../../protocols/api/explorer/call-limiter.ts'
import { hardMaxRequestBytes } from '../../resources/request-size.ts'

/** How long shutdown waits for in-flight requests. The whole shutdown should take less than five seconds. */
export const drainMs = 3_000

export interface Limit {
  readonly bound: number
  /** Lowers the bound to this fraction of the memory limit. See `MemoryBudget.boundOf`. */
  readonly memoryFraction?: number
  readonly unit: 'requests' | 'entries' | 'bytes' | 'messages'
  readonly whenFull: 'wait' | 'reject' | 'fallBack' | 'drop'
  readonly why: string
}

const MiB = 1024 * 1024

export const limits = {
  transfers: {
    bound: 2048 * MiB,
    memoryFraction: 5 / 32,
    unit: 'bytes',
    whenFull: 'wait',
    why: 'requests and responses in the `MemoryPool`, which also gets a quarter of the memory that the data leaves free',
  },
  watchRounds: {
    bound: 16 * MiB,
    memoryFraction: 1 / 128,
    unit: 'bytes',
    whenFull: 'fallBack',
    why: 'events that wait for their round; their watchers catch up from the store',
  },
  writeWindow: {
    bound: 16 * MiB,
    memoryFraction: 1 / 128,
    unit: 'bytes',
    whenFull: 'wait',
    why: "clients' writes between admission and apply; the window is smaller if that keeps the log busy",
  },
  waitingWrites: {
    bound: 100_000,
    unit: 'requests',
    whenFull: 'reject',
    why: "writes waiting for their client's turn to be proposed; only clients that have writes waiting are rejected",
  },
  proposals: {
    bound: 50_000,
    unit: 'requests',
    whenFull: 'reject',
    why: 'requests waiting for their entry to be applied; each holds its payload',
  },
  applyBacklog: {
    bound: 5_000,
    unit: 'entries',
    whenFull: 'wait',
    why: 'entries committed but not yet applied here; etcd rejects writes at the same limit',
  },
  uncommitted: {
    bound: 256 * MiB,
    unit: 'bytes',
    whenFull: 'reject',
    why: "this leader's entries that are not yet stored on a quorum",
  },
  forwarded: {
    bound: 32 * MiB,
    unit: 'bytes',
    whenFull: 'reject',
    why: 'requests that a follower is forwarding to the leader; half of its send queue to the leader',
  },
  deferredProposals: {
    bound: 16 * MiB,
    unit: 'bytes',
    whenFull: 'drop',
    why: 'forwarded proposals that the leader cannot accept yet: until the next group commit, during a leadership transfer or above its uncommitted limit',
  },
  inflightMessages: {
    bound: 512,
    unit: 'messages',
    whenFull: 'wait',
    why: 'appends in flight to one follower, as in etcd',
  },
  inflightBytes: {
    bound: 16 * MiB,
    memoryFraction: 1 / 32,
    unit: 'bytes',
    whenFull: 'wait',
    why: 'entries in the appends in flight to one follower; the leader may encode all of them without yielding',
  },
  heldAppends: {
    bound: 128 * MiB,
    unit: 'bytes',
    whenFull: 'drop',
    why: 'appends that a follower holds while it applies the entries that it had missed; the leader resends dropped ones',
  },
  applyBytes: {
    bound: 2 * MiB,
    unit: 'bytes',
    whenFull: 'wait',
    why: 'entries applied in one batch: a few milliseconds of work, so that heartbeats stay on time',
  },
  writeBehind: {
    bound: 64 * MiB,
    memoryFraction: 1 / 64,
    unit: 'bytes',
    whenFull: 'wait',
    why: 'applied but not yet written to the engine; applying waits, and then writes wait for admission',
  },
  logInMemory: {
    bound: 64 * MiB,
    memoryFraction: 1 / 32,
    unit: 'bytes',
    whenFull: 'fallBack',
    why: 'entries kept for slow followers; a follower that needs older entries gets them from disk, or a snapshot',
  },
  peerControl: {
    bound: 4 * MiB,
    unit: 'bytes',
    whenFull: 'drop',
    why: 'heartbeats, votes, reads and responses queued for one peer; Raft resends them',
  },
  peerLog: {
    bound: 64 * MiB,
    unit: 'bytes',
    whenFull: 'drop',
    why: 'entries queued for one peer; drops are reported to the Raft core, which then probes',
  },
  peerCalls: {
    bound: 1024,
    unit: 'requests',
    whenFull: 'reject',
    why: 'small peer requests being handled concurrently',
  },
  snapshotSends: {
    bound: 16,
    unit: 'requests',
    whenFull: 'reject',
    why: 'snapshots being sent, at most one per peer, as in etcd; the Raft core retries',
  },
  surveys: {
    bound: explorerCallsMax.surveys,
    unit: 'requests',
    whenFull: 'reject',
    why: 'Explorer calls other than searches; each takes a slice of every event loop iteration',
  },
  searches: {
    bound: explorerCallsMax.searches,
    unit: 'requests',
    whenFull: 'reject',
    why: 'searches of keys and values; each uses a thread or a process',
  },
  passwords: {
    bound: 20_000,
    unit: 'requests',
    whenFull: 'reject',
    why: 'passwords waiting to be hashed or compared, at a tenth of a second each; above half, only clients with none waiting are admitted',
  },
  tracedEntries: {
    bound: 4096,
    unit: 'entries',
    whenFull: 'drop',
    why: 'entries being traced, for up to ten seconds; tracing stops for the oldest',
  },
  leaseRevokes: {
    bound: 256,
    unit: 'requests',
    whenFull: 'wait',
    why: 'concurrent revokes of expired leases; other writes take turns with a backlog of expiries',
  },
} as const satisfies Record<string, Limit>

/** Overhead of an append beyond the largest request: the command and message envelopes. */
const entryOverheadBytes = MiB

/**
 * The most bytes that a follower's window puts into its send queue, if no entry exceeds `requestBytes`. The window counts only the entries' data,
 * which is at least half of their encoding, and the append that fills it is still sent. A queue that dropped part of the window would
 * make the leader probe, and send all of it again.
 */
function queuedAppendBytes(window: Limit, requestBytes: number): number {
  return 2 * window.bound + requestBytes + entryOverheadBytes
}

export type Queue = keyof typeof limits

/** The queues are sized for at least this memory limit, because a request of the default size must pass through each. */
const queueMemoryBytesMin = 256 * MiB

/** The bound of a queue under a memory limit. */
export function scaleBound(limit: Limit, memoryBytes: number, bound = limit.bound): number {
  const { memoryFraction } = limit
  if (memoryFraction === undefined) return bound
  return Math.min(bound, Math.floor(memoryFraction * Math.max(memoryBytes, queueMemoryBytesMin)))
}

/** Members may have different memory limits, so each relation compares a largest bound with a smallest one. */
export function assertRelations(table: Readonly<Record<Queue, Limit>>): void {
  const fits = (amount: number, queue: Queue, what: string): void => {
    const smallest = scaleBound(table[queue], 0)
    assert(amount <= smallest, `the limit ${queue} has room for ${what}`, amount, smallest)
  }
  fits(table.writeWindow.bound, 'forwarded', 'a write window')
  fits(table.writeWindow.bound, 'deferredProposals', "a follower's write window")
  fits(2 * table.writeWindow.bound, 'transfers', 'the requests of a write window and of the next one')
  fits(table.writeWindow.bound + hardMaxRequestBytes, 'uncommitted', 'a write window and the largest request')
  fits(2 * table.forwarded.bound, 'peerLog', 'the forwarded requests and their retransmission')
  fits(queuedAppendBytes(table.inflightBytes, MiB), 'peerLog', 'the appends in flight')
  // In memory, the smallest commands take over five times their data.
  fits(6 * table.inflightBytes.bound, 'heldAppends', 'the appends in flight')
  for (const queue of ['writeBehind', 'logInMemory', 'watchRounds'] as const)
    fits(table.applyBytes.bound, queue, 'one applied batch')
  fits(table.applyBacklog.bound, 'proposals', 'the apply backlog, so that writes wait before they are rejected')
  fits(table.leaseRevokes.bound, 'applyBacklog', 'the revokes of expired leases')
}

assertRelations(limits)

/**
 * Returns the peer transport's limits. Entries larger than this member's `--max-request-bytes` are accepted, because
 * other members may have a higher limit and their committed entries must be replicated here.
 */
export function peerLimits(maxRequestBytes: number): Partial<PeerLimits> {
  return {
    frameBytesMax: hardMaxRequestBytes + entryOverheadBytes,
    controlQueueBytes: limits.peerControl.bound,
    logQueueBytes: Math.max(limits.peerLog.bound, queuedAppendBytes(limits.inflightBytes, maxRequestBytes)),
    callsInFlight: limits.peerCalls.bound,
    snapshotSendsInFlight: limits.snapshotSends.bound,
  }
}
