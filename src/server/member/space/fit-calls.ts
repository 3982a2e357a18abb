/** The peer calls of `--compact-to-fit`. */

import type { PeerCaller } from '../../../consensus/peer/calls.ts'
import { hasReason } from '../../../rules/errors.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import type { FitCompaction } from './fit-plan.ts'
import type { MemoryLimits } from './memory-budget.ts'

/** What decides when a member starts a compaction. */
export interface FitSettings extends MemoryLimits {
  readonly isEnabled: boolean
  /** Not positive if there is no quota. */
  readonly quotaBytes: number
  readonly valueCacheBytes: number
}

/** Writes may be waiting, so a member that is down must not delay a compaction for long. */
const timeoutMs = 500
/** Only a revert's preview waits for this. */
const settingsTimeoutMs = 2_000

/** A member that is down starts no compaction. One that is connected, but unresponsive, might. */
export async function readFitSettings(peers: PeerLink, id: bigint): Promise<FitSettings | 'down' | 'unresponsive'> {
  if (!peers.connectivity.isConnected(id)) return 'down'
  try {
    return await peers.call(id, 'fitSettings', undefined, settingsTimeoutMs)
  } catch (error) {
    const isDown = hasReason(error, 'Stopped', 'StateDamaged') || !peers.connectivity.isConnected(id)
    return isDown ? 'down' : 'unresponsive'
  }
}

/** Returns the highest revision at which a compaction spares the member's watchers. */
export async function readWatchedRevision(peers: PeerCaller, id: bigint): Promise<number> {
  return (await peers.call(id, 'watchedRevision', undefined, timeoutMs)).revision
}

/** Asks the leader for a compaction. Returns false if that leader does not compact to fit. */
export async function requestCompaction(
  peers: PeerCaller,
  leader: bigint,
  compaction: FitCompaction,
): Promise<boolean> {
  return !(await peers.call(leader, 'compactToFit', { ...compaction, sparesRecent: true }, timeoutMs)).isRefused
}
