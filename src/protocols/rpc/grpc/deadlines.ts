/**
 * A timing wheel that tracks the deadlines of all of a host's calls with one timer. Each slot is an intrusive linked
 * list of calls, so a call that finishes in time costs two assignments and no timer. The timer skips empty
 * slots, so such a call does not wake the process again either.
 */

import { assertCount } from '../../../base/bookkeeping.ts'
import type { Timer, Timers } from '../../api/calls/service.ts'

/** An entry in the wheel. The wheel owns the link fields. */
export interface DeadlineEntry {
  readonly deadlineMs: number | undefined
  wheelSlot: number
  wheelNext: DeadlineEntry | undefined
  wheelPrevious: DeadlineEntry | undefined
  onDeadline(): void
}

/** The wheel's resolution, which bounds how late a deadline fires. */
const slotMs = 8
/** One rotation takes eight seconds. Later deadlines are skipped until their rotation comes. */
const slotCount = 1_024
/** One second, which bounds the slots that each run of the timer scans. */
const skippedSlotsMax = 125

export class Deadlines {
  readonly #timers: Timers
  readonly #slots: (DeadlineEntry | undefined)[] = new Array<DeadlineEntry | undefined>(slotCount).fill(undefined)
  #count = 0
  /** The first slot not yet processed, as time divided by `slotMs`, before wrapping around at `slotCount`. */
  #nextSlot = 0
  #timer: Timer | undefined
  /** The slot at whose end the timer fires, counted like `#nextSlot`. No earlier slot has an entry that is due. */
  #timerSlot = 0

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get count(): number {
    return this.#count
  }

  /** Calls `onDeadline` when the deadline passes, unless the entry is removed first. */
  add(entry: DeadlineEntry, deadlineMs: number, nowMs: number): void {
    if (this.#count === 0) this.#nextSlot = Math.floor(nowMs / slotMs)
    const dueSlot = Math.max(Math.floor(deadlineMs / slotMs), this.#nextSlot)
    const slot = dueSlot % slotCount
    const first = this.#slots[slot]
    entry.wheelSlot = slot
    entry.wheelNext = first
    entry.wheelPrevious = undefined
    if (first !== undefined) first.wheelPrevious = entry
    this.#slots[slot] = entry
    this.#count++
    this.#fireBy(dueSlot, nowMs)
  }

  remove(entry: DeadlineEntry): void {
    if (entry.wheelSlot < 0) return
    const { wheelNext, wheelPrevious } = entry
    if (wheelNext !== undefined) wheelNext.wheelPrevious = wheelPrevious
    if (wheelPrevious !== undefined) wheelPrevious.wheelNext = wheelNext
    else this.#slots[entry.wheelSlot] = wheelNext
    entry.wheelSlot = -1
    entry.wheelNext = undefined
    entry.wheelPrevious = undefined
    this.#count--
    assertCount('deadlines', this.#count)
  }

  close(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Makes the timer fire at the end of `slot`, or earlier. */
  #fireBy(slot: number, nowMs: number): void {
    if (this.#timer !== undefined && this.#timerSlot <= slot) return
    this.#timer?.cancel()
    this.#timerSlot = Math.min(slot, Math.floor(nowMs / slotMs) + skippedSlotsMax)
    const delayMs = Math.max(0, Math.ceil((this.#timerSlot + 1) * slotMs - nowMs))
    this.#timer = this.#timers.after(delayMs, () => this.#onTimer())
  }

  #onTimer(): void {
    this.#timer = undefined
    const nowMs = this.#timers.nowMs()
    const due: DeadlineEntry[] = []
    const last = Math.floor(nowMs / slotMs)
    // The current slot is scanned again next time, because some of its deadlines have not passed yet.
    for (let slot = Math.max(this.#nextSlot, last - slotCount + 1); slot <= last; slot++) {
      for (let entry = this.#slots[slot % slotCount]; entry !== undefined; entry = entry.wheelNext) {
        if ((entry.deadlineMs ?? 0) <= nowMs) due.push(entry)
      }
    }
    this.#nextSlot = last
    for (const entry of due) {
      // Expiring one call may have finished another.
      if (entry.wheelSlot < 0) continue
      this.remove(entry)
      entry.onDeadline()
    }
    if (this.#count === 0) return
    let next = last
    while (next < last + skippedSlotsMax && this.#slots[next % slotCount] === undefined) next++
    this.#fireBy(next, nowMs)
  }
}
