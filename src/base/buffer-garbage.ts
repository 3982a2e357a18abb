/**
 * Frees short-lived Buffers with young-generation collections, before they trigger a full collection.
 *
 * V8 collects its young generation when that is full of objects, however large the Buffers behind them are. It runs a
 * full collection whenever the memory of Buffers has grown by 64 MiB. Reading large values allocates many bytes and few
 * objects, so the full collection would come first, and more often the larger the values are. It took a fifth of the
 * CPU time of a list of 7 KB values. A young collection frees the same Buffers in a fraction of a millisecond.
 */

/** The callers' Buffers are copied into responses, so about twice as much is allocated between two collections. */
const bytesPerCollection = 8 * 2 ** 20

let collectYoung: (() => void) | undefined
let uncollectedBytes = 0

/** Sets the function that collects the young generation. Without one, V8 alone decides when to collect. */
export function setYoungCollector(collect: () => void): void {
  collectYoung = collect
}

/** Reports Buffers of this size that are about to become garbage. May run a collection. */
export function noteBufferGarbage(bytes: number): void {
  uncollectedBytes += bytes
  if (uncollectedBytes < bytesPerCollection) return
  uncollectedBytes = 0
  collectYoung?.()
}
