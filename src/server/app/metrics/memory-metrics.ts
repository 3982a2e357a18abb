/** Reports the member's memory by use. Called on each scrape. */
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import { memoryUses } from '../../../resources/memory-pool.ts'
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
    'watch-rounds': [machine.hub.roundBytes, budget.boundOf('watchRounds')],
    proposals: [proposals.bytes, budget.boundOf('writeWindow')],
    log: [machine.appliedBytes, budget.boundOf('logInMemory')],
    'write-behind': [machine.pendingBytes, budget.boundOf('writeBehind', config.writeBehindBytes)],
  }
  // The uses have no limits of their own, so the pool's free memory is divided between them. Memory that the pool could
  // borrow is left out, because the limits of `data` and `watchers` include it.
  const freeBytes = Math.max(0, Math.min(memory.limitBytes, budget.unborrowedPoolBytes) - memory.usedBytes)
  for (const use of memoryUses) {
    pools[use] = [memory.usedFor(use), memory.usedFor(use) + freeBytes / memoryUses.length]
  }
  for (const [pool, [usedBytes, limitBytes]] of Object.entries(pools)) {
    metrics.memoryPoolBytes.with(pool).value = usedBytes
    metrics.memoryPoolLimitBytes.with(pool).value = Math.floor(limitBytes)
  }
  metrics.memoryWaiting.value = memory.waiting
  metrics.memoryLimitBytes.value = budget.limits.processBytes
}
