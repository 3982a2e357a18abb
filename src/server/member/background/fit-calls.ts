/** The peer calls of `--compact-to-fit`. */
import { isUnknownCall, type PeerCaller } from '../../../consensus/peer/calls.ts'
import type { FitCompaction } from './fit-plan.ts'

/** Writes may be waiting, so a member that is down must not delay a compaction for long. */
const timeoutMs = 500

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
  try {
    return !(await peers.call(leader, 'compactToFit', compaction, timeoutMs)).isRefused
  } catch (error) {
    if (isUnknownCall(error)) return false
    throw error
  }
}
