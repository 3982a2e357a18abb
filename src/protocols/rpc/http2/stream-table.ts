/**
 * The open streams of a connection, by id.
 *
 * A Map that entries pass through is rehashed again and again. Once it is in V8's old generation, each new hash table is
 * allocated there too, and the discarded ones keep their entries alive until the next full collection. Every finished
 * stream, with its request, would be promoted. Replacing the Map regularly keeps it in the young generation.
 */

const insertsPerMapMin = 32

export class StreamTable<Stream extends { readonly id: number }> {
  #byId = new Map<number, Stream>()
  #insertsLeft = insertsPerMapMin

  get size(): number {
    return this.#byId.size
  }

  get(id: number): Stream | undefined {
    return this.#byId.get(id)
  }

  add(stream: Stream): void {
    if (--this.#insertsLeft < 0) this.#replaceMap()
    this.#byId.set(stream.id, stream)
  }

  delete(id: number): void {
    this.#byId.delete(id)
  }

  clear(): void {
    this.#byId.clear()
  }

  /** In the order of insertion. No stream may be added during the iteration. */
  values(): Iterable<Stream> {
    return this.#byId.values()
  }

  #replaceMap(): void {
    const byId = new Map<number, Stream>()
    for (const stream of this.#byId.values()) byId.set(stream.id, stream)
    this.#byId = byId
    // Bounds the copying to half an entry for each insert.
    this.#insertsLeft = insertsPerMapMin + 2 * byId.size
  }
}
