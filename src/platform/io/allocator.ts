/**
 * Makes glibc's malloc, which serves Buffers and RocksDB, return freed memory to the system.
 *
 * By itself, malloc releases only the end of each arena, and only beyond a threshold that rises to 64 MiB. The memory of
 * a past burst would stay resident permanently. Node.js does not expose the two functions that change this.
 */
import { createRequire } from 'node:module'
import { errorMessage } from '../../base/error-message.ts'

type Ffi = typeof import('ffi-rs')

const requireFfi = (): Ffi => createRequire(import.meta.url)('ffi-rs')

/** The sizes from which malloc maps a block separately, and releases the end of an arena. */
const mallocThresholds = {
  /** Costs page faults for large values. */
  memory: { mmap: 160 * 1024, trim: 256 * 1024 },
  /** Reuses the memory of values. The larger blocks of RocksDB's write buffer would pile up in every thread's arena. */
  speed: { mmap: 2 * 2 ** 20, trim: 64 * 2 ** 20 },
} as const

/**
 * The environment of a process with a memory limit, which favors memory at any load. By default, glibc raises the mmap
 * threshold to the size of the largest buffer freed, and large values then fragment the arenas of all threads.
 */
export const fixedMallocThresholds: Readonly<Record<string, string>> = {
  MALLOC_MMAP_THRESHOLD_: String(mallocThresholds.memory.mmap),
  MALLOC_TRIM_THRESHOLD_: String(2 * 2 ** 20),
}

/** `M_TRIM_THRESHOLD` and `M_MMAP_THRESHOLD` of `malloc.h`. */
const parameters = { trim: -1, mmap: -3 }

export interface Allocator {
  /** Does nothing if the environment sets a threshold. */
  optimizeFor(goal: keyof typeof mallocThresholds): void
  /** Releases the free pages between live blocks. Runs in the thread pool. */
  trim(): Promise<unknown>
}

/**
 * Call it before opening sockets: the package creates a diagnostic report as it loads, which looks up their addresses.
 * @returns undefined without glibc or the package's binary
 */
export function loadAllocator(
  logger: { info(message: string, fields: { readonly error: string }): void },
  load = requireFfi,
): Allocator | undefined {
  if (process.platform !== 'linux') return undefined
  try {
    return bindAllocator(load())
  } catch (error) {
    logger.info('malloc_trim is not available; memory use may stay high after a burst', { error: errorMessage(error) })
    return undefined
  }
}

function bindAllocator(ffi: Ffi): Allocator {
  const { I32, U64 } = ffi.DataType
  const library = 'libc.so.6'
  const trim = { library, funcName: 'malloc_trim', retType: I32, paramsType: [U64], paramsValue: [0] }
  const mallopt = { library, funcName: 'mallopt', retType: I32, paramsType: [I32, I32] }
  ffi.open({ library, path: library })
  // Throws if the C library is not glibc.
  ffi.load(trim)
  const { MALLOC_MMAP_THRESHOLD_, MALLOC_TRIM_THRESHOLD_, GLIBC_TUNABLES = '' } = process.env
  const isFixed =
    (MALLOC_MMAP_THRESHOLD_ ?? MALLOC_TRIM_THRESHOLD_) !== undefined || GLIBC_TUNABLES.includes('.malloc.')
  let currentGoal: string | undefined
  return {
    optimizeFor(goal) {
      if (isFixed || goal === currentGoal) return
      currentGoal = goal
      for (const name of ['mmap', 'trim'] as const)
        ffi.load({ ...mallopt, paramsValue: [parameters[name], mallocThresholds[goal][name]] })
    },
    trim: () => ffi.load({ ...trim, runInNewThread: true }),
  }
}
