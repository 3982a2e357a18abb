/**
 * Sorts slots by key when the index is restored.
 *
 * The common prefix is skipped and the next four characters are packed into a number. The native typed array sort,
 * which needs no callback, then orders the (number, slot) pairs. Runs with the same number are sorted again by the
 * following characters. For a million 32-character keys this takes 0.6 us per key, compared with 1.8 us for sorting the
 * strings and looking up their slots. The native sort cannot pause, so a long run is first partitioned by its numbers.
 */
import type { KeySlots } from './key-slots.ts'

/** Runs up to this length use insertion sort. */
const shortRun = 12
/** The keys that one step visits or sorts, which takes a few milliseconds. */
const stepKeys = 16_384
const headBytes = 4

/** Which half of a 64-bit number holds its upper 32 bits. */
const upper = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1 ? 1 : 0

interface Run {
  readonly start: number
  readonly end: number
  /** The keys of the run share a prefix of at least this length. */
  readonly skip: number
}

/** Returns the slots below `count`, sorted by key. The keys must be distinct. Yields between steps. */
export function sortSlots(table: KeySlots, count: number): Generator<void, Int32Array> {
  return new SlotSorter(table, count).sort()
}

class SlotSorter {
  readonly #table: KeySlots
  /** A head in the upper half, and a slot in the lower. */
  readonly #pairs: BigUint64Array
  readonly #words: Uint32Array
  #keysInStep = 0

  constructor(table: KeySlots, count: number) {
    this.#table = table
    this.#pairs = new BigUint64Array(count)
    this.#words = new Uint32Array(this.#pairs.buffer)
  }

  *sort(): Generator<void, Int32Array> {
    const count = this.#pairs.length
    yield* this.#inSteps(0, count, (from, to) => {
      for (let slot = from; slot < to; slot++) this.#words[2 * slot + 1 - upper] = slot
    })
    // Use an explicit stack, because crafted keys could overflow the call stack.
    const runs: Run[] = [{ start: 0, end: count, skip: 0 }]
    for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
      if (run.end - run.start > shortRun) yield* this.#split(run, runs)
      else insertionSort(this.#words, this.#table, run.start, run.end)
      if (this.#isStepOver(run.end - run.start)) yield
    }
    const slots = new Int32Array(count)
    yield* this.#inSteps(0, count, (from, to) => {
      for (let i = from; i < to; i++) slots[i] = this.#slotAt(i)
    })
    return slots
  }

  /** Sorts a run by the four characters after its common prefix, and adds the runs of equal heads to `runs`. */
  *#split({ start, end, skip: knownSkip }: Run, runs: Run[]): Generator<void> {
    const { keys } = this.#table
    const first = keys.keyOf(this.#slotAt(start))
    let skip = first.length
    yield* this.#inSteps(start + 1, end, (from, to) => {
      for (let i = from; i < to && skip > knownSkip; i++)
        skip = keys.commonPrefixLength(this.#slotAt(i), first, knownSkip, skip)
    })
    yield* this.#inSteps(start, end, (from, to) => {
      for (let i = from; i < to; i++) this.#words[2 * i + upper] = keys.headOf(this.#slotAt(i), skip)
    })
    yield* this.#sortByHead(start, end)
    if (this.#headAt(start) === this.#headAt(end - 1)) {
      // All heads can be equal only if one key ends where the others continue with zero bytes. The few keys that end
      // within the head sort first.
      const longer = yield* this.#partition(start, end, (i) => keys.lengthOf(this.#slotAt(i)) < skip + headBytes)
      runs.push({ start, end: longer, skip }, { start: longer, end, skip: skip + headBytes })
      return
    }
    let runStart = start
    yield* this.#inSteps(start + 1, end + 1, (from, to) => {
      for (let i = from; i < to; i++) {
        if (i < end && this.#headAt(i) === this.#headAt(runStart)) continue
        if (i - runStart > 1) runs.push({ start: runStart, end: i, skip })
        runStart = i
      }
    })
  }

  /** Each level of the recursion halves the range of the heads, so there are at most 32. */
  *#sortByHead(start: number, end: number): Generator<void> {
    if (end - start <= stepKeys) {
      this.#pairs.subarray(start, end).sort()
      if (this.#isStepOver(end - start)) yield
      return
    }
    let lowest = this.#headAt(start)
    let highest = this.#headAt(start)
    yield* this.#inSteps(start, end, (from, to) => {
      for (let i = from; i < to; i++) {
        lowest = Math.min(lowest, this.#headAt(i))
        highest = Math.max(highest, this.#headAt(i))
      }
    })
    if (lowest === highest) return
    const pivot = (lowest + highest) / 2
    const middle = yield* this.#partition(start, end, (i) => this.#headAt(i) < pivot)
    yield* this.#sortByHead(start, middle)
    yield* this.#sortByHead(middle, end)
  }

  /** Moves the pairs that satisfy `isFirst` to the start. Returns the position of the first other pair. */
  *#partition(start: number, end: number, isFirst: (i: number) => boolean): Generator<void, number> {
    const words = this.#words
    let middle = start
    yield* this.#inSteps(start, end, (from, to) => {
      for (let i = from; i < to; i++) {
        if (!isFirst(i)) continue
        for (let half = 0; half < 2; half++) {
          const word = words[2 * i + half] as number
          words[2 * i + half] = words[2 * middle + half] as number
          words[2 * middle + half] = word
        }
        middle++
      }
    })
    return middle
  }

  *#inSteps(start: number, end: number, visit: (from: number, to: number) => void): Generator<void> {
    for (let from = start; from < end; from += stepKeys) {
      const to = Math.min(end, from + stepKeys)
      visit(from, to)
      if (this.#isStepOver(to - from)) yield
    }
  }

  #isStepOver(keys: number): boolean {
    this.#keysInStep += keys
    if (this.#keysInStep < stepKeys) return false
    this.#keysInStep = 0
    return true
  }

  #slotAt(i: number): number {
    return this.#words[2 * i + 1 - upper] as number
  }

  #headAt(i: number): number {
    return this.#words[2 * i + upper] as number
  }
}

function insertionSort(words: Uint32Array, table: KeySlots, start: number, end: number): void {
  const low = 1 - upper
  for (let i = start + 1; i < end; i++) {
    const slot = words[2 * i + low] as number
    const key = table.keyOf(slot)
    let at = i
    for (; at > start && table.keys.compare(words[2 * (at - 1) + low] as number, key) > 0; at--) {
      words[2 * at + low] = words[2 * (at - 1) + low] as number
    }
    words[2 * at + low] = slot
  }
}
