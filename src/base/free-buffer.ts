/**
 * Frees large Buffers by hand.
 *
 * V8 runs a full collection whenever the memory of Buffers has grown by 64 MiB. Left to the collector, the copies of a
 * large value cause so many full collections that these take a quarter of a member's CPU time.
 *
 * Rules:
 *  1. Only the sole owner of a Buffer frees it, at a moment that no view of it can outlive. An owner in doubt leaves the
 *     Buffer to the collector.
 *  2. A Buffer that native code still reads, such as one in a socket's queue, is not freed.
 *  3. A view of a freed Buffer looks empty, and empty values are legal. Code that stores or sends a value therefore calls
 *     `assertNotFreed`. The codecs make the same check.
 */
import { isFreed, ownMemoryBytesMin } from '../generated/runtime/codec.ts'
import { assert } from './assert.ts'

/**
 * Call it before the program has optimized code. V8 compiles on the assumption that no Buffer was ever freed, and discards that
 * code when the first is. A running member would then recompile all of it at once, and keep the compiler's 20 MiB for good.
 */
export function prepareToFreeBuffers(): void {
  freeBuffer(Buffer.allocUnsafeSlow(ownMemoryBytesMin))
}

/** Allocates an uninitialized Buffer, outside the shared pool if it is large enough to be freed. */
export function allocateFreeable(bytes: number): Buffer {
  return bytes < ownMemoryBytesMin ? Buffer.allocUnsafe(bytes) : Buffer.allocUnsafeSlow(bytes)
}

/** True for a large Buffer that shares its memory with no other bytes. A smaller one is cheaper to collect. */
export function isFreeable(bytes: Buffer): boolean {
  return bytes.length >= ownMemoryBytesMin && bytes.buffer.byteLength === bytes.length
}

/** Frees a Buffer and invalidates its views, if it is freeable. */
export function freeBuffer(bytes: Buffer): void {
  if (isFreeable(bytes)) (bytes.buffer as ArrayBuffer).transfer(0)
}

export function assertNotFreed(bytes: Uint8Array): void {
  assert(!isFreed(bytes), 'a Buffer is not used after it was freed')
}
