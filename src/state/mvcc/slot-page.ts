/**
 * Each key of the index owns a slot, a small integer. Per-key data is stored in pages of consecutive slots, so a million
 * keys are only a few hundred objects for the garbage collector, and growth never copies more than one page.
 */
const pageBits = 12
export const pageSlots = 1 << pageBits

export function pageNumber(slot: number): number {
  return slot >>> pageBits
}

/** The offset of a slot within its page. */
export function pageOffset(slot: number): number {
  return slot & (pageSlots - 1)
}
