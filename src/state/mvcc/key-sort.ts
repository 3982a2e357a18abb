/**
 * Sorts slots by key when the index is restored.
 *
 * The common prefix is skipped and the next four characters are packed into a number. The native typed array sort,
 * which needs no callback, then orders the (number, slot) pairs. Runs with the same number are sorted again by the
 * following characters. For a million 32-character keys this takes 0.6 us per key, compared with 1.8 us for sorting the
 * strings and looking up their slots.
 */
import type { KeySlots } from './key-slots.ts'

/** Runs up to this length use insertion sort. */
const shortRun = 12

/** Which half of a 64-bit number holds its upper 32 bits. */
const upper = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1 ? 1 : 0

interface Run {
  readonly start: number
  readonly end: number
  /** The keys of the run share a prefix of at least this length. */
  readonly skip: number
}

/** Returns the slots below `count`, sorted by key. The keys must be distinct. */
export function sortSlots(table: KeySlots, count: number): Int32Array {
  const pairs = new BigUint64Array(count)
  const words = new Uint32Array(pairs.buffer)
  for (let slot = 0; slot < count; slot++) words[2 * slot + 1 - upper] = slot
  const slotAt = (i: number): number => words[2 * i + 1 - upper] as number
  const { keys } = table

  // Use an explicit stack, because crafted keys could overflow the call stack.
  const runs: Run[] = [{ start: 0, end: count, skip: 0 }]
  for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
    const { start, end } = run
    if (end - start <= shortRun) {
      insertionSort(words, table, start, end)
      continue
    }
    const first = keys.keyOf(slotAt(start))
    let skip = first.length
    for (let i = start + 1; i < end && skip > run.skip; i++)
      skip = keys.commonPrefixLength(slotAt(i), first, run.skip, skip)
    for (let i = start; i < end; i++) words[2 * i + upper] = keys.headOf(slotAt(i), skip)
    pairs.subarray(start, end).sort()
    if (words[2 * start + upper] === words[2 * (end - 1) + upper]) {
      // All heads can be equal only if one key ends where another continues with zero bytes. Compare the strings
      // instead.
      const slots = Array.from({ length: end - start }, (_, i) => slotAt(start + i))
      slots.sort((a, b) => (table.keyOf(a) < table.keyOf(b) ? -1 : 1))
      for (const [i, slot] of slots.entries()) words[2 * (start + i) + 1 - upper] = slot
      continue
    }
    for (let from = start; from < end; ) {
      let to = from + 1
      while (to < end && words[2 * to + upper] === words[2 * from + upper]) to++
      if (to - from > 1) runs.push({ start: from, end: to, skip })
      from = to
    }
  }
  const slots = new Int32Array(count)
  for (let i = 0; i < count; i++) slots[i] = slotAt(i)
  return slots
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
