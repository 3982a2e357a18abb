/**
 * Tunes V8 and malloc for the current load: for memory while the main thread has time to spare, and for speed otherwise.
 * `HeapShrinker` judges the load.
 */

import { constants, type NodeGCPerformanceDetail, PerformanceObserver, performance } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import { defined } from '../../base/assert.ts'
import { loadAllocator } from '../../platform/io/allocator.ts'
import { setV8Flag } from '../../platform/io/v8-flags.ts'
import { startFullCollection } from '../../platform/io/young-collector.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { tuneHeapGrowth } from './heap-growth.ts'
import { type HeapSample, HeapShrinker } from './heap-shrinker.ts'
import { holdLastReading } from './last-reading.ts'

const MiB = 2 ** 20
const sampleMs = 1000
/** Below this memory limit, the settings for speed would leave too little for the data. */
const lowMemoryBytes = 192 * MiB
const lowHeadroomBytes = 12 * MiB
/** A trim follows each full collection. RocksDB and V8's compilers free memory without notice, so it is also periodic. */
const samplesPerTrim = 5
/** Under a light load, a larger block of the Buffer pool outlives the young generation before it is used up. */
const poolBytes = { memory: 8 * 1024, speed: Buffer.poolSize }
/** V8's memory reducer does not start earlier than this. */
const firstReductionSeconds = 8

/**
 * Runs for the lifetime of the process.
 * @param readMemoryBytes returns the memory limit of the process, which can change
 */
export function startRuntimeTuning(readMemoryBytes: () => number, logger: Logger): void {
  const readLimit = holdLastReading('the memory limit for heap tuning', readMemoryBytes, logger)
  let isMemoryLow = readLimit() < lowMemoryBytes
  const shrinker = new HeapShrinker()
  const allocator = loadAllocator(logger)
  let loop = performance.eventLoopUtilization()
  let samplesUntilTrim = samplesPerTrim
  onFullCollection(() => {
    shrinker.onFullCollection()
    samplesUntilTrim = 1
  })
  setTimeout(disableMemoryReducer, sampleMs).unref()
  setInterval(() => {
    const heap = measureHeap()
    const { utilization } = performance.eventLoopUtilization(loop)
    loop = performance.eventLoopUtilization()
    const collection = shrinker.onSample({ elapsedMs: sampleMs, utilization, ...heap })
    const goal = isMemoryLow || shrinker.isLoadLight ? 'memory' : 'speed'
    tuneHeapGrowth(heap.oldBytes, isMemoryLow ? lowHeadroomBytes : undefined)
    setV8Flag('semi-space-growth-factor', goal === 'memory' ? 1 : 2)
    Buffer.poolSize = poolBytes[goal]
    allocator?.optimizeFor(goal)
    if (goal === 'memory' && collection !== undefined) startFullCollection({ shrinks: collection === 'shrink' })
    if (--samplesUntilTrim > 0) return
    samplesUntilTrim = samplesPerTrim
    isMemoryLow = readLimit() < lowMemoryBytes
    if (goal === 'memory')
      allocator?.trim().catch((error: unknown) => logger.warn('failed to return free memory to the system', { error }))
  }, sampleMs).unref()
}

function onFullCollection(listener: () => void): void {
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries())
      if ((detail as NodeGCPerformanceDetail).kind === constants.NODE_PERFORMANCE_GC_MAJOR) listener()
  }).observe({ type: 'gc' })
}

function measureHeap(): Pick<HeapSample, 'youngBytes' | 'oldBytes' | 'externalBytes'> {
  const heap = getHeapStatistics()
  const young = defined(
    getHeapSpaceStatistics().find((space) => space.space_name === 'new_space'),
    'V8 has a young generation',
  )
  return {
    youngBytes: young.space_size,
    oldBytes: heap.used_heap_size - young.space_used_size,
    externalBytes: heap.external_memory,
  }
}

/**
 * V8's memory reducer would repeat the shrinker's work twice when a member becomes idle. V8 aborts if the count is
 * lowered after the reducer has started. It therefore stays enabled after a slow start, and on releases other than
 * Node.js 24, where a count of 0 is untested.
 */
function disableMemoryReducer(): void {
  if (!process.versions.node.startsWith('24.') || process.uptime() > firstReductionSeconds / 2) return
  setV8Flag('memory-reducer-gc-count', 0)
}
