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

/** Pages that are allocated only when one of their slots is first written. */
export class LazyPages<Page> {
  readonly #pages: (Page | undefined)[] = []
  readonly #create: () => Page

  constructor(create: () => Page) {
    this.#create = create
  }

  find(slot: number): Page | undefined {
    const number = pageNumber(slot)
    // Reading past the end of an array would deoptimize the callers.
    return number < this.#pages.length ? this.#pages[number] : undefined
  }

  /** The page must already be allocated. */
  get(slot: number): Page {
    return this.#pages[pageNumber(slot)] as Page
  }

  getOrCreate(slot: number): Page {
    const number = pageNumber(slot)
    while (this.#pages.length <= number) this.#pages.push(undefined)
    this.#pages[number] ??= this.#create()
    return this.#pages[number]
  }
}
