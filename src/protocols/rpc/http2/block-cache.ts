/**
 * Caches decoded header blocks.
 *
 * A client that repeats a request sends the same few bytes, which are references into the dynamic table. Their meaning
 * depends on that table, so the cache is cleared whenever the table changes. A block that changes the table is never
 * cached.
 */
import type { RequestHead } from './request-head.ts'

/** Longer blocks contain literals, which rarely repeat. */
const blockBytesMax = 96
/** Enough for the kinds of request that a client typically mixes. */
const entriesMax = 8

export class BlockCache {
  readonly #entries: { readonly block: Buffer; readonly head: RequestHead }[] = []
  #next = 0
  #version = 0

  /** @param version the version of the dynamic table that would decode the block */
  find(buffer: Buffer, from: number, to: number, version: number): RequestHead | undefined {
    if (version !== this.#version) {
      this.#entries.length = 0
      this.#next = 0
      this.#version = version
      return undefined
    }
    const bytes = to - from
    for (let i = 0; i < this.#entries.length; i++) {
      const { block, head } = this.#entries[i] as { readonly block: Buffer; readonly head: RequestHead }
      if (block.length !== bytes) continue
      let same = 0
      while (same < bytes && block[same] === buffer[from + same]) same++
      if (same === bytes) return head
    }
    return undefined
  }

  /** Caches a decoded block. The dynamic table must be unchanged since the call to {@link find}. */
  add(buffer: Buffer, from: number, to: number, head: RequestHead): void {
    if (to - from > blockBytesMax) return
    this.#entries[this.#next] = { block: Buffer.from(buffer.subarray(from, to)), head }
    this.#next = (this.#next + 1) % entriesMax
  }
}
