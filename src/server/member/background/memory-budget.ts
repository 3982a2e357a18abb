/**
 * Keeps the data that a member holds in memory below the limits of V8 and of its container.
 *
 * The quota counts bytes of rows, but a small key costs more in memory than on disk. All members hold the same data, so
 * they would run out of memory together, and again on every restart. When the budget is used up, the member raises
 * NOSPACE instead (`space-quota.ts`).
 *
 * Usage is computed from counts (keys, revisions, leases, users) and not measured. A measurement includes garbage and
 * requests in flight, so it would raise false alarms and would fall only after the next collection.
 *
 * The heap beyond a fixed base is divided as follows:
 *
 *   65 %  replicated data      10 %  cached values      10 %  watchers      the rest, and whatever is unused: requests
 */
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
/** Memory reserved for Node.js, RocksDB, the in-memory log and the write-behind buffer. */
const baseProcessBytes = 320 * MiB
/** The heap used by the Buffer object of one cached value. */
export const cachedValueHeapBytes = 112
/** V8's limits: a Map with ongoing deletions can hold 2^23 entries, and an array about 112 million. */
const mapEntriesMax = 8_000_000
const arrayLengthMax = 100_000_000

export class MemoryBudget {
  /** `--value-cache-bytes`, reduced if the container is too small for it. */
  readonly valueCacheBytes: number
  readonly cachedValuesMax: number
  readonly watcherBytesMax: number
  /**
   * The hard limit on the data's heap. Deletes are allowed under NOSPACE and add tombstones, but only up to this size.
   */
  readonly dataHeapBytesMax: number
  readonly #usableHeapBytes: number
  readonly #dataHeapBytes: number
  readonly #dataProcessBytes: number

  constructor({ heapBytes, processBytes }: MemoryLimits, valueCacheBytes: number) {
    this.#usableHeapBytes = Math.max(heapBytes - baseHeapBytes, heapBytes / 4)
    this.valueCacheBytes = Math.min(valueCacheBytes, Math.floor(processBytes / 2))
    this.cachedValuesMax = Math.floor((0.1 * this.#usableHeapBytes) / cachedValueHeapBytes)
    this.watcherBytesMax = Math.min(0.1 * this.#usableHeapBytes, 2048 * MiB)
    this.#dataHeapBytes = 0.65 * this.#usableHeapBytes
    this.dataHeapBytesMax = 0.85 * this.#usableHeapBytes
    // The remaining fifth is for garbage that has not been collected yet.
    this.#dataProcessBytes = 0.8 * Math.max(processBytes - this.valueCacheBytes - baseProcessBytes, processBytes / 4)
  }

  /** The used fraction of the tightest limit. At 1 the data must stop growing. */
  usage({ heapBytes, offHeapBytes, keys, leases }: Footprint): number {
    return Math.max(
      heapBytes / this.#dataHeapBytes,
      (heapBytes + offHeapBytes) / this.#dataProcessBytes,
      leases / mapEntriesMax,
      keys / arrayLengthMax,
    )
  }

  /** The heap that one request may take while `usedBytes` are held by data, cached values and watchers. */
  requestHeapBytes(usedBytes: number): number {
    // A small request is always admitted, so that deletes can free memory.
    return Math.max(0.9 * this.#usableHeapBytes - usedBytes, 0.01 * this.#usableHeapBytes)
  }
}
