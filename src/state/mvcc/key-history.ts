/**
 * The older revisions of one key, as a flat list of numbers (see `key-index.ts`).
 *
 * A short history is a plain array. V8 aborts the process when an array grows beyond about 112 million elements, and
 * copies the array each time it grows, so a long history moves into chunks outside the heap.
 */
export type History = number[] | LongHistory

/** Five numbers per revision: 4,096 revisions. */
const chunkNumbers = 20_480

export class LongHistory {
  #chunks: Float64Array[] = []
  /** Offset of the first number in the first chunk. */
  #start = 0
  length = 0

  at(index: number): number | undefined {
    if (index >= this.length) return undefined
    const position = this.#start + index
    return this.#chunks[Math.floor(position / chunkNumbers)]?.[position % chunkNumbers]
  }

  push(...numbers: number[]): void {
    for (const value of numbers) {
      const position = this.#start + this.length++
      const at = Math.floor(position / chunkNumbers)
      const chunk = this.#chunks[at] ?? new Float64Array(chunkNumbers)
      this.#chunks[at] = chunk
      chunk[position % chunkNumbers] = value
    }
  }

  pop(): number | undefined {
    const last = this.at(this.length - 1)
    this.length--
    return last
  }

  /** The numbers from `from` on. The result may share chunks with this history, which must not be used afterwards. */
  slice(from: number): History {
    const length = this.length - from
    if (length < chunkNumbers / 2) return Array.from({ length }, (_, i) => this.at(from + i) as number)
    const rest = new LongHistory()
    const position = this.#start + from
    rest.#chunks = this.#chunks.slice(Math.floor(position / chunkNumbers))
    rest.#start = position % chunkNumbers
    rest.length = length
    return rest
  }
}

/** The same numbers in a `LongHistory` if `history` is an array that has become too long; otherwise undefined. */
export function toLongHistoryIfNeeded(history: History): LongHistory | undefined {
  if (history.length < chunkNumbers || history instanceof LongHistory) return undefined
  const long = new LongHistory()
  for (const value of history) long.push(value)
  return long
}

/** Estimated from V8's object layout. An array grows by half its length plus 16 elements. */
export function historyHeapBytes(history: History | undefined): number {
  if (history === undefined || history instanceof LongHistory) return 0
  return history.length <= 5 ? 88 : 176 + 11 * history.length
}

export function historyOffHeapBytes(history: History | undefined): number {
  return history instanceof LongHistory ? 8 * (history.length + chunkNumbers) : 0
}
