/**
 * Prevents V8 from running full garbage collections back to back.
 *
 * After a full collection, V8 lets the heap grow by a percentage of the live size. It starts the next collection once
 * the remaining headroom is smaller than the young generation. A member's heap is small because its data is in Buffers,
 * but new Buffers also count against that headroom. Under load, this caused ten full collections per second, which took
 * a third of the CPU time. A small heap therefore gets a larger percentage. The flag `--heap-growing-percent` is not
 * allowed in NODE_OPTIONS, but it can be set at runtime, because V8 rereads it after each collection.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'

const headroomBytes = 64 * 2 ** 20
const tuneIntervalMs = 500
/** The highest percentage that V8 chooses by itself. */
const percentMax = 300
/** 0 lets V8 choose. */
let currentPercent = 0

/**
 * Tunes the flag for the lifetime of the process. The first change is delayed because a changed flag makes Node
 * recompile its built-in modules, which slows startup.
 */
export function startHeapGrowthTuning(): void {
  setInterval(() => tuneHeapGrowth(getHeapStatistics().used_heap_size), tuneIntervalMs).unref()
}

export function tuneHeapGrowth(usedBytes: number): void {
  const needed = (100 * headroomBytes) / usedBytes
  // Round to steps so that the flag rarely changes. A large heap already has enough headroom.
  const percent = needed < 25 ? 0 : Math.min(percentMax, 50 * Math.ceil(needed / 50))
  if (percent !== currentPercent) setFlagsFromString(`--heap-growing-percent=${percent}`)
  currentPercent = percent
}
