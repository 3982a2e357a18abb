/** Reports the member's memory account by pool. Called on each scrape. */
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Config } from '../../config/config.ts'
import type { Host } from '../../member/host.ts'

export function refreshMemoryMetrics(metrics: Metrics, host: Host, config: Config): void {
  if (host.running === undefined) return
  const { machine, proposals, background } = host.member
  const { memory } = host.resources
  const { budget, footprint } = background.memory
  const pools: Record<string, readonly [usedBytes: number, limitBytes: number]> = {
    data: [footprint.heapBytes + footprint.offHeapBytes, budget.dataBytesMax],
    'value-cache': [machine.store.cachedBytes, budget.valueCacheBytes],
    watchers: [machine.hub.watcherBytes, budget.watcherBytesMax],
    'watch-rounds': [machine.hub.roundBytes, memory.limitOf('watchRounds')],
    requests: [memory.requests.usedBytes, memory.requests.limitBytes],
    uploads: [memory.uploads.usedBytes, memory.uploads.limitBytes],
    responses: [memory.responses.usedBytes, memory.responses.limitBytes],
    'large-reads': [memory.largeReads.usedBytes, memory.largeReads.limitBytes],
    proposals: [proposals.bytes, memory.limitOf('proposals')],
    log: [machine.appliedBytes, memory.limitOf('log')],
    'write-behind': [machine.pendingBytes, Math.min(config.writeBehindBytes, memory.limitOf('writeBehind'))],
  }
  for (const [pool, [usedBytes, limitBytes]] of Object.entries(pools)) {
    metrics.memoryPoolBytes.with(pool).value = usedBytes
    metrics.memoryPoolLimitBytes.with(pool).value = Math.floor(limitBytes)
  }
  metrics.memoryLimitBytes.value = budget.limits.processBytes
}
