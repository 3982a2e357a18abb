/** What can go wrong after a promotion, because this cluster's settings or data differ from the source's. */
import { errorMessage } from '../../../base/error-message.ts'
import { formatByteSize } from '../../../base/format-size.ts'
import { ReplicaPhase } from '../../../generated/keelson/replica.ts'
import { decodeRow } from '../../../state/mvcc/types/row.ts'
import { parseRevisionKey, revisionRange } from '../../../storage/engine/keyspace.ts'
import type { LocalCluster } from '../local-cluster.ts'

/** The scan yields to the event loop after this many rows. */
const rowsPerSlice = 2_000

/** Call it as the promotion starts. It reads the whole store, and never rejects. */
export async function collectPromotionWarnings(local: LocalCluster, signal: AbortSignal): Promise<string[]> {
  const { phase, stopReason } = local.state
  const warnings: string[] = []
  if (phase === ReplicaPhase.DIVERGED) {
    warnings.push(
      `the replica had diverged at revision ${local.revision} (${stopReason}). It copied nothing after that, not even the writes that it forwarded to the source`,
    )
  }
  try {
    return [...warnings, ...(await checkRequestLimits(local, signal))]
  } catch (error) {
    return [...warnings, `cannot compare the request limits with the source's writes: ${errorMessage(error)}`]
  }
}

/** Call it after the promotion, which can activate `--compact-to-fit`. */
export function checkCompactionAfterPromotion(local: LocalCluster, hasAutoCompaction: boolean): string[] {
  if (hasAutoCompaction || local.member.background.fit.isEnabled) return []
  return [
    'automatic compaction is off, and the source no longer compacts for this cluster, so the store will grow without limit: set --auto-compaction-retention, unless a client such as the Kubernetes API server compacts',
  ]
}

/** The source does not report its limits, but the puts of one revision came from one request. */
async function checkRequestLimits(local: LocalCluster, signal: AbortSignal): Promise<string[]> {
  const { bytes, puts } = await measureLargestRevisions(local, signal)
  const { maxRequestBytes, maxTxnOps } = local.member.limits
  const warnings: string[] = []
  if (bytes > maxRequestBytes) {
    warnings.push(
      `the source accepted a request of ${formatByteSize(bytes)}, which this cluster rejects: raise --max-request-bytes from ${maxRequestBytes} to the source's value`,
    )
  }
  if (puts > maxTxnOps) {
    warnings.push(
      `the source accepted a transaction of ${puts} puts: raise --max-txn-ops from ${maxTxnOps} to the source's value`,
    )
  }
  return warnings
}

/** Returns the most bytes and the most puts that any stored revision has. */
async function measureLargestRevisions(local: LocalCluster, signal: AbortSignal) {
  const { machine } = local.member
  const range = revisionRange(0, local.revision + 1)
  const largest = { bytes: 0, puts: 0 }
  let current = { revision: 0, bytes: 0, puts: 0 }
  let rowCount = 0
  await machine.drain()
  for await (const rows of machine.engine.scan(range)) {
    for (const row of rows) {
      const { main, tombstone } = parseRevisionKey(row.key)
      if (++rowCount % rowsPerSlice === 0) await local.sleep(0, signal)
      if (tombstone) continue
      if (main !== current.revision) current = { revision: main, bytes: 0, puts: 0 }
      const { key, value } = decodeRow(row.value)
      current.bytes += key.length + value.length
      current.puts++
      largest.bytes = Math.max(largest.bytes, current.bytes)
      largest.puts = Math.max(largest.puts, current.puts)
    }
    signal.throwIfAborted()
  }
  return largest
}
