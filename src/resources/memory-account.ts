/** Divides the memory for buffers into pools, whose sizes follow the memory limit of the process. */
import { MemoryPool } from './memory-pool.ts'

const MiB = 1024 * 1024

interface PoolSize {
  /** The pool's fraction of the memory limit. */
  readonly fraction: number
  readonly bytesMin: number
  readonly bytesMax: number
}

/**
 * Under a limit of 512 MiB, the pools fit into the 320 MiB that the sizing guide reserves, together with Node.js,
 * RocksDB and uncollected garbage. Under a higher limit, they grow into the memory that data may not use.
 */
export const poolSizes = {
  /** Requests, from their first byte until their response. */
  requests: { fraction: 1 / 16, bytesMin: 24 * MiB, bytesMax: 256 * MiB },
  /** Requests that are too large to be sent without waiting for the member's permission. */
  uploads: { fraction: 1 / 32, bytesMin: 8 * MiB, bytesMax: 64 * MiB },
  /** Values that are read for responses, and responses and watch events that clients have not received yet. */
  responses: { fraction: 1 / 16, bytesMin: 16 * MiB, bytesMax: 256 * MiB },
  /** Watch events that wait for their round. */
  watchRounds: { fraction: 1 / 128, bytesMin: 2 * MiB, bytesMax: 16 * MiB },
  /** Writes that have been proposed and not yet applied. */
  proposals: { fraction: 1 / 128, bytesMin: 2 * MiB, bytesMax: 16 * MiB },
  /** Applied entries of the Raft log, which are kept for slow followers. */
  log: { fraction: 1 / 32, bytesMin: 8 * MiB, bytesMax: 64 * MiB },
  /** Rows that are applied but not yet in the storage engine. `--write-behind-bytes` is the upper bound. */
  writeBehind: { fraction: 1 / 64, bytesMin: 4 * MiB, bytesMax: Number.POSITIVE_INFINITY },
} as const satisfies Record<string, PoolSize>

export type PoolName = keyof typeof poolSizes

export class MemoryAccount {
  readonly requests: MemoryPool
  readonly uploads: MemoryPool
  readonly responses: MemoryPool
  /**
   * Reads that must be in memory whole and are too large for `responses`, such as a sorted range. The member sets the
   * size of this pool to the memory that its data leaves free.
   */
  readonly largeReads: MemoryPool
  /** A read that needs more memory than this is rejected. */
  readBytesMax = Number.MAX_SAFE_INTEGER
  /** Metric: calls that were rejected because `requests` was full. */
  rejectedRequests = 0
  #memoryBytes = Number.MAX_SAFE_INTEGER

  /** @param soon runs a callback in the next event loop iteration */
  constructor(soon: (next: () => void) => void) {
    this.requests = new MemoryPool(this.limitOf('requests'), soon)
    this.uploads = new MemoryPool(this.limitOf('uploads'), soon)
    this.responses = new MemoryPool(this.limitOf('responses'), soon)
    this.largeReads = new MemoryPool(Number.MAX_SAFE_INTEGER, soon)
  }

  /** Resizes the pools for the memory limit of the process and the limit of V8's heap. */
  setLimits({ processBytes, heapBytes }: { readonly processBytes: number; readonly heapBytes: number }): void {
    // Small requests and keys are on the heap, which Node.js sizes at half of the memory unless it is told otherwise.
    this.#memoryBytes = Math.min(processBytes, 2.5 * heapBytes)
    for (const name of ['requests', 'uploads', 'responses'] as const) this[name].limitBytes = this.limitOf(name)
  }

  limitOf(pool: PoolName): number {
    const { fraction, bytesMin, bytesMax } = poolSizes[pool]
    return Math.min(Math.max(Math.floor(fraction * this.#memoryBytes), bytesMin), bytesMax)
  }
}
