/**
 * Sizes V8's heap for the load: large enough that full collections do not run back to back, and small otherwise.
 *
 * After a full collection, V8 lets the heap grow by a percentage of the live size. It starts the next collection once
 * the remaining headroom is smaller than the young generation. A member's heap is small because its data is in Buffers,
 * but new Buffers also count against that headroom. Under load, this caused ten full collections per second, which took
 * a third of the CPU time. A small heap therefore gets a larger percentage. The flag `--heap-growing-percent` is not
 * allowed in NODE_OPTIONS, but it can be set at runtime, because V8 rereads it after each collection.
 *
 * `HeapShrinker` keeps a lighter load from filling that headroom.
 */
import { constants, type NodeGCPerformanceDetail, PerformanceObserver, performance } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { defined } from '../../base/assert.ts'
import { loadAllocator } from '../../platform/io/allocator.ts'
import { startFullCollection } from '../../platform/io/young-collector.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { HeapShrinker } from './heap-shrinker.ts'

const MiB = 2 ** 20
const usualHeadroomBytes = 64 * MiB
/** Below this memory limit, the usual headroom and a full-sized young generation would leave too little for the data. */
const lowMemoryBytes = 192 * MiB
const lowHeadroomBytes = 12 * MiB
const tuneIntervalMs = 1000
/** The highest percentage that V8 chooses by itself. */
const percentMax = 300
/** RocksDB and V8's compilers also free memory, and report nothing. */
const samplesPerTrim = 10
/** Under a light load, a larger block of the Buffer pool outlives the young generation before it is used up. */
const poolBytes = { small: 8 * 1024, usual: Buffer.poolSize }
/** V8's memory reducer does not start earlier than this. */
const firstReductionSeconds = 8

/** The current values, which start as V8's defaults. */
const flags = { 'heap-growing-percent': 0, 'semi-space-growth-factor': 2 }

function setFlag(name: keyof typeof flags, value: number): void {
  if (flags[name] !== value) setFlagsFromString(`--${name}=${value}`)
  flags[name] = value
}

/**
 * Tunes the heap for the lifetime of the process. The first change is delayed because a changed flag makes Node
 * recompile its built-in modules, which slows startup.
 * @param memoryBytes the memory limit of the process
 */
export function startHeapGrowthTuning(memoryBytes: number, logger: Logger): void {
  const isMemoryLow = memoryBytes < lowMemoryBytes
  const shrinker = new HeapShrinker()
  const allocator = loadAllocator(logger)
  let sampled = performance.eventLoopUtilization()
  let samplesUntilTrim = samplesPerTrim
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) {
      const { kind } = detail as NodeGCPerformanceDetail
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) shrinker.onFullCollection()
    }
  }).observe({ type: 'gc' })
  setTimeout(disableMemoryReducer, tuneIntervalMs).unref()
  setInterval(() => {
    const heap = getHeapStatistics()
    const young = defined(
      getHeapSpaceStatistics().find((space) => space.space_name === 'new_space'),
      'V8 has a young generation',
    )
    const collection = shrinker.onSample({
      elapsedMs: tuneIntervalMs,
      utilization: performance.eventLoopUtilization(sampled).utilization,
      youngBytes: young.space_size,
      oldBytes: heap.used_heap_size - young.space_used_size,
      externalBytes: heap.external_memory,
    })
    sampled = performance.eventLoopUtilization()
    const staysSmall = isMemoryLow || shrinker.isLoadLight
    tuneHeapGrowth(heap.used_heap_size, isMemoryLow ? lowHeadroomBytes : usualHeadroomBytes)
    setFlag('semi-space-growth-factor', staysSmall ? 1 : 2)
    Buffer.poolSize = staysSmall ? poolBytes.small : poolBytes.usual
    if (collection !== undefined) startFullCollection({ shrinks: collection === 'shrink' })
    allocator?.optimizeFor(staysSmall ? 'memory' : 'speed')
    // Under heavy load, the released pages would be needed again at once.
    if (--samplesUntilTrim > 0 || !staysSmall) return
    samplesUntilTrim = samplesPerTrim
    allocator?.trim().catch((error: unknown) => logger.warn('failed to return free memory to the system', { error }))
  }, tuneIntervalMs).unref()
}

/**
 * V8's memory reducer would repeat the shrinker's work twice when a member becomes idle. V8 aborts if the count is
 * lowered after the reducer has started, so a slow start keeps it. So do releases in which a count of 0 is untested.
 */
function disableMemoryReducer(): void {
  if (!process.versions.node.startsWith('24.') || process.uptime() > firstReductionSeconds / 2) return
  setFlagsFromString('--memory-reducer-gc-count=0')
}

export function tuneHeapGrowth(usedBytes: number, headroomBytes = usualHeadroomBytes): void {
  const needed = (100 * headroomBytes) / usedBytes
  // Round to steps so that the flag rarely changes. A large heap already has enough headroom, and 0 lets V8 choose.
  setFlag('heap-growing-percent', needed < 25 ? 0 : Math.min(percentMax, 50 * Math.ceil(needed / 50)))
}
