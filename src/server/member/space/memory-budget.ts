/**
 * Keeps the data that a member holds in memory below the limits of V8 and of its container.
 *
 * The quota counts bytes of rows, but a small key costs more in memory than on disk. All members hold the same data, so
 * they would run out of memory together, and again on every restart. When the budget is used up, the member raises
 * NOSPACE instead (`space-quota.ts`).
 *
 * Usage is computed from counts (keys, revisions, leases, users) and not measured. A measurement includes garbage and
 * requests in flight, so it would raise false alarms and would drop only after the next garbage collection.
 *
 * Keys, revisions and cached values are outside V8's heap, so the container's memory usually sets the limit. Leases,
 * users and very long keys are on the heap, which is divided as follows beyond a fixed base:
 *
 *   65 %  replicated data      10 %  watchers      the rest, and whatever is unused: requests
 */
import { limits, type Queue, scaleBound } from '../limits.ts'

const MiB = 1024 * 1024

export interface MemoryLimits {
  /** The limit of V8's old generation. */
  readonly heapBytes: number
  /** The limit of the container, or the memory of the machine. */
  readonly processBytes: number
}

export const noMemoryLimits: MemoryLimits = {
  heapBytes: Number.MAX_SAFE_INTEGER,
  processBytes: Number.MAX_SAFE_INTEGER,
}

/** The memory that the replicated data uses. */
export interface Footprint {
  readonly heapBytes: number
  readonly offHeapBytes: number
  readonly keys: number
  readonly leases: number
}

/** The heap of a member without data. */
const baseHeapBytes = 32 * MiB
/** Memory reserved for Node.js, RocksDB and the queues of `limits.ts`. */
const baseProcessBytes = 320 * MiB
/** The part of that reserve for Node.js, its young generation, and RocksDB's write buffers and cache. */
const runtimeBytes = 128 * MiB
/** The queues that hold memory outside the `MemoryPool`. */
const reservedQueues = (Object.keys(limits) as Queue[]).filter(
  (queue) => queue !== 'transfers' && 'memoryFraction' in limits[queue],
)
/** A Map with ongoing deletions can hold 2^23 entries in V8. */
const mapEntriesMax = 8_000_000
/** The key index numbers its keys with 32 bits, and sorts them at startup in one buffer with eight bytes per key. */
const keysMax = 500_000_000

export class MemoryBudget {
  /** `--value-cache-bytes`, reduced if the container was too small for it at startup. `CacheBorrower` may add to it. */
  readonly valueCacheBytes: number
  readonly watcherBytesMax: number
  readonly #usableHeapBytes: number
  #limits: MemoryLimits

  constructor(limits: MemoryLimits, valueCacheBytes: number) {
    const { heapBytes, processBytes } = limits
    this.#limits = limits
    this.#usableHeapBytes = Math.max(heapBytes - baseHeapBytes, heapBytes / 4)
    this.valueCacheBytes = Math.min(valueCacheBytes, Math.floor(processBytes / 2))
    // Node.js does not know every memory limit, so the heap's limit may exceed the process's.
    this.watcherBytesMax = Math.min(0.1 * Math.min(this.#usableHeapBytes, 0.75 * processBytes), 2048 * MiB)
  }

  get limits(): MemoryLimits {
    return this.#limits
  }

  /** Follows a change of the container's limit. The limit of V8's heap cannot change in a running process. */
  setProcessBytes(processBytes: number): void {
    this.#limits = { ...this.#limits, processBytes }
  }

  /**
   * The bound of a queue under the current memory limit.
   * @param bound replaces the table's bound, for a queue that has a flag
   */
  boundOf(queue: Queue, bound: number = limits[queue].bound): number {
    // Small requests and keys are on the heap, which Node.js sizes at half of the memory unless it is told otherwise.
    const memoryBytes = Math.min(this.#limits.processBytes, 2.5 * this.#limits.heapBytes)
    return scaleBound(limits[queue], memoryBytes, bound)
  }

  /** The size of the `MemoryPool`, which borrows memory that the data and the watchers leave free. */
  poolBytes(footprint: Footprint, watcherBytes: number): number {
    // A quarter, because a transfer leaves garbage and may be copied once more.
    const lentBytes = this.requestHeapBytes(footprint, watcherBytes) / 4
    const spareBytes = this.#spareBytes(footprint.heapBytes + footprint.offHeapBytes + watcherBytes)
    const bytes = Math.min(this.boundOf('transfers') + lentBytes, spareBytes, limits.transfers.bound)
    return Math.max(Math.floor(bytes), scaleBound(limits.transfers, 0))
  }

  /** The size of the pool when the data and the watchers have used up their budgets. */
  get unborrowedPoolBytes(): number {
    return this.poolBytes({ heapBytes: 0, offHeapBytes: this.dataBytesMax, keys: 0, leases: 0 }, this.watcherBytesMax)
  }

  /** True if the memory limit holds all budgets at once, with a pool that has room for the largest request. */
  fits(maxRequestBytes: number): boolean {
    const poolBytes = Math.max(scaleBound(limits.transfers, 0), maxRequestBytes)
    return poolBytes <= this.#spareBytes(this.dataBytesMax + this.watcherBytesMax)
  }

  #spareBytes(heldBytes: number): number {
    const queueBytes = reservedQueues.reduce((sum, queue) => sum + this.boundOf(queue), 0)
    return this.#limits.processBytes - runtimeBytes - this.valueCacheBytes - queueBytes - heldBytes
  }

  /** The container's memory that remains for data and large requests. */
  get #usableProcessBytes(): number {
    const { processBytes } = this.#limits
    return Math.max(processBytes - this.valueCacheBytes - baseProcessBytes, processBytes / 4)
  }

  /** The memory that keys, revisions, leases and users may use together. */
  get dataBytesMax(): number {
    // The remaining fifth is for requests, and for garbage that has not been collected yet.
    return 0.8 * this.#usableProcessBytes
  }

  /** The maximum size of the log kept for members that are catching up. An entry can take twice its size in memory. */
  get pinnedLogBytesMax(): number {
    return this.#usableProcessBytes / 4
  }

  /** The maximum size of the log that accumulates while this member waits for a repair. The swap loads it once more. */
  get repairLogBytesMax(): number {
    return Math.min(this.pinnedLogBytesMax / 2, 1024 * MiB)
  }

  /** The memory that the data leaves free, on and off the heap. */
  freeBytes({ heapBytes, offHeapBytes }: Footprint): number {
    return Math.max(this.#usableProcessBytes - heapBytes - offHeapBytes, 0.05 * this.#usableProcessBytes)
  }

  /** The used fraction of the tightest limit. At 1 the data must stop growing. */
  usage({ heapBytes, offHeapBytes, keys, leases }: Footprint): number {
    return Math.max(
      heapBytes / (0.65 * this.#usableHeapBytes),
      (heapBytes + offHeapBytes) / this.dataBytesMax,
      leases / mapEntriesMax,
      keys / keysMax,
    )
  }

  /** The usage at which the data leaves this much memory free. */
  usageThatLeaves(freeBytes: number): number {
    return (this.#usableProcessBytes - freeBytes) / this.dataBytesMax
  }

  /** Deletes are allowed under NOSPACE and add tombstones, but only until this returns true. */
  isAtHardLimit({ heapBytes, offHeapBytes }: Footprint): boolean {
    return heapBytes >= 0.85 * this.#usableHeapBytes || heapBytes + offHeapBytes >= 0.95 * this.#usableProcessBytes
  }

  /** The heap that one request may take in addition to the data and the watchers. */
  requestHeapBytes({ heapBytes, offHeapBytes }: Footprint, watcherBytes: number): number {
    const totalBytes = Math.min(0.9 * this.#usableHeapBytes, this.#usableProcessBytes - offHeapBytes)
    // A small request is always admitted, so that deletes can free memory.
    const minBytes = 0.01 * Math.min(this.#usableHeapBytes, this.#usableProcessBytes)
    return Math.max(totalBytes - heapBytes - watcherBytes, minBytes)
  }
}

/** The lowest memory limit above `aboveBytes`, as a multiple of 64 MiB, that holds all budgets at once whatever the size of the heap. */
export function minimumMemoryBytes(
  valueCacheBytes: number,
  maxRequestBytes: number,
  aboveBytes = runtimeBytes,
): number {
  const stepBytes = 64 * MiB
  for (let processBytes = (Math.floor(aboveBytes / stepBytes) + 1) * stepBytes; ; processBytes += stepBytes) {
    if (new MemoryBudget({ ...noMemoryLimits, processBytes }, valueCacheBytes).fits(maxRequestBytes))
      return processBytes
  }
}
