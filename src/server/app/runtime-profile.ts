/**
 * The settings of V8 and malloc, which follow from the memory limit at startup. A member with room spends memory to save CPU time,
 * and a member with a small limit stays small. Nothing changes while a member runs, because V8 does not support that.
 */
import { setFlagsFromString } from 'node:v8'
import { prepareToFreeBuffers } from '../../base/free-buffer.ts'

const MiB = 2 ** 20
const smallLimitBytes = 512 * MiB
/** Below this, a few minutes' garbage of a light load would exceed the limit. */
const tinyLimitBytes = 192 * MiB

export interface RuntimeProfile {
  /** Above 8 MiB, the young generation uses more memory without raising throughput. */
  readonly semiSpaceMiB: number
  /**
   * How far the heap may grow beyond its live size. A member's heap is small because its data is in Buffers, but new Buffers also
   * count against that headroom. With V8's own choice, a busy member runs ten full collections a second.
   */
  readonly heapGrowingPercent: number
  /** Under a light load, a larger block of the Buffer pool outlives the young generation before it is used up. */
  readonly bufferPoolBytes?: number
  /** Lowers V8's minimum headroom. Dead Buffers are freed only by a full collection, and are much larger than their objects. */
  readonly optimizesForSize?: boolean
  readonly malloc: Readonly<Record<string, string>>
}

/**
 * By default, glibc raises its thresholds to the size of the largest buffer freed, and large values then fragment its arenas. Each page
 * of a buffer above the first threshold costs a page fault, so that threshold should exceed a chunk of a large response.
 */
function fixedThresholds(mmapKiB: number, trimMiB: number): RuntimeProfile['malloc'] {
  return { MALLOC_MMAP_THRESHOLD_: String(mmapKiB * 1024), MALLOC_TRIM_THRESHOLD_: String(trimMiB * MiB) }
}

const tiny: RuntimeProfile = {
  semiSpaceMiB: 2,
  heapGrowingPercent: 10,
  bufferPoolBytes: 8 * 1024,
  optimizesForSize: true,
  malloc: { ...fixedThresholds(160, 2), MALLOC_ARENA_MAX: '2' },
}
const small: RuntimeProfile = {
  semiSpaceMiB: 4,
  heapGrowingPercent: 100,
  bufferPoolBytes: 8 * 1024,
  malloc: { ...fixedThresholds(384, 8), MALLOC_ARENA_MAX: '2' },
}
const medium: RuntimeProfile = { semiSpaceMiB: 8, heapGrowingPercent: 150, malloc: small.malloc }

export function chooseProfile(limitBytes: number): RuntimeProfile {
  if (limitBytes < tinyLimitBytes) return tiny
  return limitBytes < smallLimitBytes ? small : medium
}

/**
 * A request runs through hundreds of functions. By default, TurboFan compiles all of them in the first minute under load, which takes
 * a quarter of the CPU time, although Maglev's code is nearly as fast. Without the second flag, a function whose code was discarded
 * would skip Maglev, and run unoptimized until it reaches this threshold again.
 */
const compilerFlags = ['--invocation-count-for-turbofan=30000', '--no-profile-guided-optimization']

/**
 * Once a collection finds most objects of a literal alive, as in a batch of writes or events, V8 would allocate all later ones in the
 * old generation. They and their Buffers die within milliseconds, but only a full collection would then free them.
 */
const noPretenuringFlag = '--no-allocation-site-pretenuring'

/**
 * Applies the settings that NODE_OPTIONS does not accept, and keeps the user's own V8 flags. Call it once, before the member opens its data.
 *
 * On the command line, these flags would need a restart, and would make Node.js recompile all of its built-in modules.
 */
export function applyProfile({
  heapGrowingPercent,
  optimizesForSize,
  bufferPoolBytes = Buffer.poolSize,
}: RuntimeProfile): void {
  Buffer.poolSize = bufferPoolBytes
  prepareToFreeBuffers()
  const given = process.execArgv.map(flagName)
  for (const flag of [
    `--heap-growing-percent=${heapGrowingPercent}`,
    ...(optimizesForSize ? ['--optimize-for-size'] : []),
    noPretenuringFlag,
    ...compilerFlags,
  ])
    if (!given.includes(flagName(flag))) setFlagsFromString(flag)
}

function flagName(flag: string): string {
  return flag.replaceAll('_', '-').replace(/^--(no-)?|=.*/g, '')
}
