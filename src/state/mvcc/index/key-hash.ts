/**
 * A sharded hash table from key to key slot, using open addressing with linear probing. It stores slots, not keys.
 *
 * It takes 11 to 21 bytes per key, whereas a `Map` takes 28 to 56 and is limited to 2^24 keys. Sharding limits a resize
 * pause to a few milliseconds. A key that finds no bucket within `probesMax` probes goes into an overflow `Map`, whose
 * hash is unpredictable. Keys chosen to collide in `hashKey` therefore cost memory, but not time.
 */
import { assert } from '../../../base/assert.ts'
import type { KeySlots } from './key-slots.ts'
import type { KeyBytes } from './key-store.ts'

const shardCount = 64
const bucketsMin = 64
const loadFactorMax = 3 / 4
const probesMax = 48
const empty = -1
const removed = -2
/** The batches of all shards take 4 MiB, and tens of milliseconds to finish. */
const batchKeys = 8192
const noBatch = new Int32Array(0)

interface Shard {
  /**
   * Two numbers per bucket: the slot (or `empty` or `removed`) and the key's hash, which avoids reading non-matching
   * keys.
   */
  buckets: Int32Array
  /** The number of non-empty buckets, including removed ones. */
  filled: number
  /** Overflow for keys that found no bucket. */
  overflow: Map<string, number> | undefined
  /** The keys from `addInBatch` that are not in a bucket yet, in the layout of `buckets`. */
  batch: Int32Array
  batchLength: number
}

export class KeyHash {
  readonly #slots: KeySlots
  readonly #shards: Shard[] = []

  constructor(slots: KeySlots) {
    this.#slots = slots
    for (let i = 0; i < shardCount; i++) {
      this.#shards.push({
        buckets: emptyBuckets(bucketsMin),
        filled: 0,
        overflow: undefined,
        batch: noBatch,
        batchLength: 0,
      })
    }
  }

  /** The slot of `key`, or -1. */
  find(key: string): number {
    const hash = hashKey(key)
    const shard = this.#shards[hash & (shardCount - 1)] as Shard
    const bucket = this.#findBucket(shard, hash, key)
    if (bucket >= 0) return shard.buckets[bucket] as number
    return shard.overflow === undefined ? -1 : (shard.overflow.get(key) ?? -1)
  }

  /** Adds a key that is not yet in the table. */
  add(key: string, slot: number): void {
    this.addHashed(hashKey(key), slot)
  }

  /** Sizes an empty table for about this many keys. */
  reserve(keys: number): void {
    const bucketsPerShard = 2 ** Math.ceil(Math.log2(Math.max(bucketsMin, keys / shardCount / loadFactorMax)))
    for (const shard of this.#shards) shard.buckets = emptyBuckets(bucketsPerShard)
  }

  /**
   * Like `addHashed`, but the key cannot be found before `finishBatches`. Inserts that are scattered over a large table miss
   * the CPU's caches and its TLB, so they are collected by shard.
   */
  addInBatch(hash: number, slot: number): void {
    const shard = this.#shards[hash & (shardCount - 1)] as Shard
    if (shard.batch === noBatch) shard.batch = new Int32Array(2 * batchKeys)
    else if (shard.batchLength === shard.batch.length) this.#addBatch(shard)
    shard.batch[shard.batchLength++] = slot
    shard.batch[shard.batchLength++] = hash
  }

  finishBatches(): void {
    for (const shard of this.#shards) {
      this.#addBatch(shard)
      shard.batch = noBatch
    }
  }

  #addBatch(shard: Shard): void {
    const { batch, batchLength } = shard
    for (let at = 0; at < batchLength; at += 2) this.addHashed(batch[at + 1] as number, batch[at] as number)
    shard.batchLength = 0
  }

  /** Like `add`, for a key whose `hashKey` is known. */
  addHashed(hash: number, slot: number): void {
    const shard = this.#shards[hash & (shardCount - 1)] as Shard
    if (2 * shard.filled >= loadFactorMax * shard.buckets.length) rebuild(shard, this.#slots)
    put(shard, hash, slot, this.#slots)
  }

  remove(key: string): void {
    const hash = hashKey(key)
    const shard = this.#shards[hash & (shardCount - 1)] as Shard
    const bucket = this.#findBucket(shard, hash, key)
    if (bucket < 0) {
      assert(shard.overflow?.delete(key) === true, 'a removed key is in the table', key)
      return
    }
    const next = shard.buckets[(bucket + 2) & (shard.buckets.length - 1)]
    shard.buckets[bucket] = next === empty ? empty : removed
    if (next === empty) shard.filled--
  }

  #findBucket(shard: Shard, hash: number, key: string): number {
    const buckets = shard.buckets
    const mask = buckets.length - 1
    let bucket = firstBucket(hash, mask)
    for (let probes = 0; probes < probesMax; probes++) {
      const slot = buckets[bucket] as number
      if (slot === empty) return -1
      if (slot !== removed && buckets[bucket + 1] === hash && this.#slots.keys.compare(slot, key) === 0) return bucket
      bucket = (bucket + 2) & mask
    }
    return -1
  }
}

function put(shard: Shard, hash: number, slot: number, slots: KeySlots): void {
  const buckets = shard.buckets
  const mask = buckets.length - 1
  let bucket = firstBucket(hash, mask)
  for (let probes = 0; probes < probesMax; probes++) {
    const occupant = buckets[bucket] as number
    if (occupant < 0) {
      if (occupant === empty) shard.filled++
      buckets[bucket] = slot
      buckets[bucket + 1] = hash
      return
    }
    bucket = (bucket + 2) & mask
  }
  shard.overflow ??= new Map()
  shard.overflow.set(slots.keyOf(slot), slot)
}

/**
 * Rehashes a shard, dropping `removed` markers and doubling its size if live keys fill it. Overflow keys stay where
 * they are.
 */
function rebuild(shard: Shard, slots: KeySlots): void {
  const before = shard.buckets
  let keys = 0
  for (let bucket = 0; bucket < before.length; bucket += 2) if ((before[bucket] as number) >= 0) keys++
  shard.buckets = emptyBuckets(keys * 4 >= before.length ? before.length : before.length / 2)
  shard.filled = 0
  for (let at = 0; at < before.length; at += 2) {
    const slot = before[at] as number
    if (slot >= 0) put(shard, before[at + 1] as number, slot, slots)
  }
}

function firstBucket(hash: number, mask: number): number {
  return ((hash >>> 6) << 1) & mask
}

function emptyBuckets(count: number): Int32Array {
  return new Int32Array(count * 2).fill(empty)
}

const fnvOffset = 0x811c9dc5 | 0
const fnvPrime = 0x01000193

/**
 * FNV-1a over the characters, with a final mix so that both low and high bits depend on the whole key. Index checkpoints
 * store these hashes, so another function needs another checkpoint format.
 */
export function hashKey(key: string): number {
  let hash = fnvOffset
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), fnvPrime)
  return mix(hash)
}

/** Equal to `hashKey` of the same key. */
export function hashKeyBytes({ bytes, start, length }: KeyBytes): number {
  let hash = fnvOffset
  for (let i = start; i < start + length; i++) hash = Math.imul(hash ^ (bytes[i] as number), fnvPrime)
  return mix(hash)
}

function mix(fnv: number): number {
  let hash = Math.imul(fnv ^ (fnv >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
