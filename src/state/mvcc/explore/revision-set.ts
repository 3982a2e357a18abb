/**
 * A bitset of revisions, used to decide from a row's key alone whether the row is needed. Rows arrive in revision
 * order, so the set stays in the CPU cache, whereas a key index lookup would cause several cache misses per row.
 */

/** A word of this many bits is a small integer, which V8 does not allocate on the heap. */
const wordBits = 30
/**
 * Most writes have sub revision 0. Those revisions are sharded over several maps, because resizing one large map blocks
 * the event loop.
 */
const shards = 64

export class RevisionSet {
  readonly #maps: (Map<number, number> | undefined)[] = []

  add(main: number, sub: number): void {
    const at = Math.floor(main / wordBits)
    let words = this.#maps[mapOf(at, sub)]
    if (words === undefined) {
      words = new Map()
      this.#maps[mapOf(at, sub)] = words
    }
    words.set(at, (words.get(at) ?? 0) | (1 << (main - at * wordBits)))
  }

  has(main: number, sub: number): boolean {
    const at = Math.floor(main / wordBits)
    const word = this.#maps[mapOf(at, sub)]?.get(at) ?? 0
    return (word & (1 << (main - at * wordBits))) !== 0
  }
}

function mapOf(at: number, sub: number): number {
  return sub === 0 ? at % shards : shards + sub
}
