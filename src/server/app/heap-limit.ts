/**
 * Sizes V8's heap from the memory that the process may use.
 *
 * Node.js limits the heap to half of the container's memory and to 4 GiB at most. `startup-settings.ts` applies a
 * larger size.
 */

import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { watchCgroupMemoryLimit } from '../../platform/io/cgroup-memory.ts'
import type { MemoryLimits } from '../member/space/memory-budget.ts'

const MiB = 1024 * 1024
const GiB = 1024 * MiB
/** `heap_size_limit` includes the young generation, whose size V8 does not report. By default it is less than a tenth of the limit. */
const oldGenerationShare = 0.92
/** The minimum memory to leave outside the heap, for the value cache and RocksDB. */
const offHeapBytes = 768 * MiB
/** Heap bytes needed per byte of quota when the store is full of very small keys with leases. */
const heapPerQuotaByte = 2
/** A restart is worthwhile only if it enlarges the heap by at least this factor. */
const gainMin = 1.15

const readCgroupLimit = watchCgroupMemoryLimit()

/** @param flagBytes the value of `--memory-limit-bytes`. It cannot raise a limit that the kernel enforces. */
export function memoryLimits(flagBytes = 0): MemoryLimits {
  const heapBytes = explicitHeapBytes() ?? Math.floor(oldGenerationShare * getHeapStatistics().heap_size_limit)
  const cgroupBytes = readCgroupLimit()
  // Node.js mistakes cgroup v1's soft limit for a limit, so its figure is used only if no other is visible.
  const containerBytes = Number.isFinite(cgroupBytes) ? cgroupBytes : process.constrainedMemory()
  const limits = [totalmem(), containerBytes, flagBytes].filter((bytes) => bytes > 0)
  return { heapBytes, processBytes: Math.min(...limits) }
}

/**
 * What `memoryLimits` would report as `heapBytes` if this process had no heap options. V8 cannot be asked, so this repeats its rule for
 * 512 MiB of memory or more. `test/e2e/process/image-settings.test.ts` compares the two.
 */
export function defaultHeapBytes(): number {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
  const oldBytes = Math.min(Math.max(memoryBytes / 2, 256 * MiB), memoryBytes < 15 * GiB ? 2 * GiB : 4 * GiB)
  const semiSpaceBytes = Math.min(2 ** Math.ceil(Math.log2(oldBytes / 64)), 32 * MiB)
  return Math.floor(oldGenerationShare * (oldBytes + 3 * semiSpaceBytes))
}

/**
 * The value for `--max-old-space-size`, or undefined if the heap is large enough. A quota of 0 or less is unlimited.
 */
export function largerHeapMiB({ heapBytes, processBytes }: MemoryLimits, quotaBytes: number): number | undefined {
  // Half is what Node.js chooses by itself, unless a soft limit has misled it.
  const affordable = Math.max(processBytes / 2, Math.min(0.75 * processBytes, processBytes - offHeapBytes))
  const wanted = quotaBytes > 0 ? Math.min(affordable, heapPerQuotaByte * quotaBytes) : affordable
  return wanted >= gainMin * heapBytes ? Math.floor(wanted / MiB) : undefined
}

/** The options of the running Node.js, from its command line and its environment. */
export function nodeOptions(env: NodeJS.ProcessEnv = process.env): string[] {
  return [...(env['NODE_OPTIONS'] ?? '').split(/[\s"]+/), ...process.execArgv]
}

function explicitHeapBytes(): number | undefined {
  const sizes = nodeOptions().flatMap((option) => /^--max[-_]old[-_]space[-_]size=([1-9]\d*)$/.exec(option)?.[1] ?? [])
  return sizes.length === 0 ? undefined : Number(sizes.at(-1)) * MiB
}
