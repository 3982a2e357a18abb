/** Measures the memory of this process, and returns its freed memory to the kernel. */
import { freemem, totalmem } from 'node:os'
import { watchCgroupFreeMemory } from './cgroup-memory.ts'
import { exposeGc } from './young-collector.ts'

export interface MemoryReading {
  readonly residentBytes: number
  /** The least that the machine or any of the process's cgroups has left. The page cache counts as free. */
  readonly freeBytes: number
  readonly machineBytes: number
}

export interface ProcessMemory {
  readonly read: () => MemoryReading
  /** Returns the memory of unreachable Buffers to the kernel. It blocks for a full garbage collection. */
  readonly release: () => void
}

/** @throws Error if the C library is not glibc */
export function openProcessMemory(): ProcessMemory {
  const trimHeap = loadMallocTrim()
  const gc = exposeGc()
  const readCgroupFreeBytes = watchCgroupFreeMemory()
  return {
    read: () => ({
      residentBytes: process.memoryUsage.rss(),
      freeBytes: Math.min(freemem(), readCgroupFreeBytes()),
      machineBytes: totalmem(),
    }),
    release: () => {
      gc({ type: 'major' })
      // Another thread frees the dead Buffers, and the next collection waits for that thread.
      gc({ type: 'minor' })
      trimHeap()
    },
  }
}

/** By itself, glibc returns only the free memory at the top of its heap, so one live Buffer keeps all memory below it. */
function loadMallocTrim(): () => void {
  // Node.js would announce the experimental module on stderr, in the middle of the JSON log.
  const { emitWarning } = process
  process.emitWarning = () => undefined
  try {
    const { dlopen } = process.getBuiltinModule('node:ffi')
    const { functions } = dlopen(null, { malloc_trim: { arguments: ['u64'], return: 'i32' } })
    return () => void functions.malloc_trim(0n)
  } finally {
    process.emitWarning = emitWarning
  }
}
