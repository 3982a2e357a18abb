/** The peer calls of `--compact-to-fit`. */
import { hasReason } from '../../../base/errors.ts'
import { isUnknownCall, type PeerCaller } from '../../../consensus/peer/calls.ts'
import { StatusResponse } from '../../../generated/etcdserverpb/maintenance.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import type { FitCompaction } from './fit-plan.ts'
import { type MemoryLimits, noMemoryLimits } from './memory-budget.ts'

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
/** The default of `--value-cache-bytes`, which release 0.7 does not report. */
const assumedValueCacheBytes = 64 * 2 ** 20

/** A member that is down starts no compaction. One that is connected, but unresponsive, might. */
export async function readFitSettings(peers: PeerLink, id: bigint): Promise<FitSettings | 'down' | 'unresponsive'> {
  if (!peers.connectivity.isConnected(id)) return 'down'
  try {
    return await peers.call(id, 'fitSettings', undefined, settingsTimeoutMs).catch((error: unknown) => {
      if (isUnknownCall(error)) return readReportedSettings(peers, id)
      throw error
    })
  } catch (error) {
    const isDown = hasReason(error, 'Stopped', 'StateDamaged') || !peers.connectivity.isConnected(id)
    return isDown ? 'down' : 'unresponsive'
  }
}

/** Reads the settings of an earlier release from its report to the console. */
async function readReportedSettings(peers: PeerCaller, id: bigint): Promise<FitSettings> {
  const report = await peers.call(id, 'console', { ask: 'report', afterMs: Number.MAX_SAFE_INTEGER }, settingsTimeoutMs)
  if (report === null) throw new Error('the response contains no report')
  return {
    isEnabled: /^keelson_compact_to_fit_enabled_count 1$/m.test(report.metrics),
    quotaBytes: StatusResponse.decode(Buffer.from(report.status, 'base64')).dbSizeQuota,
    heapBytes: noMemoryLimits.heapBytes,
    processBytes: report.details.memory?.limitBytes || noMemoryLimits.processBytes,
    valueCacheBytes: assumedValueCacheBytes,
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
  try {
    return !(await peers.call(leader, 'compactToFit', compaction, timeoutMs)).isRefused
  } catch (error) {
    if (isUnknownCall(error)) return false
    throw error
  }
}
