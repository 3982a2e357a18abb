/**
 * Prevents V8 from running full garbage collections back to back.
 *
 * After a full collection, V8 lets the heap grow by a percentage of the live size. It starts the next collection once
 * the remaining headroom is smaller than the young generation. A member's heap is small because its data is in Buffers,
 * but new Buffers also count against that headroom. Under load, this caused ten full collections per second, which took
 * a third of the CPU time. A small heap therefore gets a larger percentage. The flag `--heap-growing-percent` is not
 * allowed in NODE_OPTIONS, but it can be set at runtime, because V8 rereads it after each collection.
 */
import { setV8Flag } from '../../platform/io/v8-flags.ts'

const usualHeadroomBytes = 64 * 2 ** 20
/** The highest percentage that V8 chooses by itself. */
const percentMax = 300

export function tuneHeapGrowth(usedBytes: number, headroomBytes = usualHeadroomBytes): void {
  const needed = (100 * headroomBytes) / usedBytes
  // Round to steps so that the flag rarely changes. A large heap already has enough headroom, and 0 lets V8 choose.
  setV8Flag('heap-growing-percent', needed < 25 ? 0 : Math.min(percentMax, 50 * Math.ceil(needed / 50)))
}
