/**
 * Prevents V8 from running full garbage collections back to back.
 *
 * After a full collection, V8 lets the heap grow by a percentage of the live size. It starts the next collection once
 * the remaining headroom is smaller than the young generation. A member's heap is small because its data is in Buffers,
 * but new Buffers also count against that headroom. Under load, this caused ten full collections per second, which took
 * a third of the CPU time. A small heap therefore gets a larger percentage. The flag `--heap-growing-percent` is not
 * allowed in NODE_OPTIONS, but it can be set at runtime, because V8 rereads it after each collection.
 *
 * `HeapShrinker` keeps a lighter load from filling that headroom.
 */
import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { defined } from '../../base/assert.ts'
import { startFullCollection } from '../../platform/io/young-collector.ts'
import { HeapShrinker } from './heap-shrinker.ts'

const headroomBytes = 64 * 2 ** 20
const tuneIntervalMs = 500
/** The highest percentage that V8 chooses by itself. */
const percentMax = 300
/** 0 lets V8 choose. */
let currentPercent = 0

/**
 * Tunes the heap for the lifetime of the process. The first change is delayed because a changed flag makes Node
 * recompile its built-in modules, which slows startup.
 */
export function startHeapGrowthTuning(): void {
  const shrinker = new HeapShrinker()
  let youngCollections = 0
  let youngMayGrow = true
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) {
      const { kind } = detail as NodeGCPerformanceDetail
      if (kind === constants.NODE_PERFORMANCE_GC_MINOR) youngCollections++
      else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) shrinker.onFullCollection()
    }
  }).observe({ type: 'gc' })
  setInterval(() => {
    const heap = getHeapStatistics()
    const young = defined(
      getHeapSpaceStatistics().find((space) => space.space_name === 'new_space'),
      'V8 has a young generation',
    )
    tuneHeapGrowth(heap.used_heap_size)
    const collection = shrinker.onSample({
      elapsedMs: tuneIntervalMs,
      allocatedBytes: youngCollections * (young.space_used_size + young.space_available_size),
      oldBytes: heap.used_heap_size - young.space_used_size,
      externalBytes: heap.external_memory,
    })
    youngCollections = 0
    if (youngMayGrow === shrinker.isLoadLight) {
      youngMayGrow = !youngMayGrow
      setFlagsFromString(`--semi-space-growth-factor=${youngMayGrow ? 2 : 1}`)
    }
    if (collection !== undefined) startFullCollection({ shrinks: collection === 'shrink' })
  }, tuneIntervalMs).unref()
}

export function tuneHeapGrowth(usedBytes: number): void {
  const needed = (100 * headroomBytes) / usedBytes
  // Round to steps so that the flag rarely changes. A large heap already has enough headroom.
  const percent = needed < 25 ? 0 : Math.min(percentMax, 50 * Math.ceil(needed / 50))
  if (percent !== currentPercent) setFlagsFromString(`--heap-growing-percent=${percent}`)
  currentPercent = percent
}
