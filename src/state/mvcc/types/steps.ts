/**
 * A potentially long store operation, split into steps. The event loop runs between steps, so heartbeats stay on time.
 *
 * Each step yields the rows that the next step needs from the storage engine. The list is usually empty, in which case
 * the caller only yields to the event loop. A step takes one or two milliseconds.
 */
import { GoSort } from '../../../base/go-sort.ts'
import type { RowRef } from './requests.ts'

export type Steps<T> = Generator<readonly RowRef[], T, void>

/** Yielded by a step that needs no rows and only lets the event loop run. */
export const yieldOnly: readonly RowRef[] = []

/** Limits on the work done in one step. */
export interface StepSizes {
  /** Index keys visited, at 20 to 200 ns each. */
  readonly keys: number
  /** Keys written, at one to three microseconds each, or operations executed. */
  readonly writes: number
  /** Values loaded from the storage engine and held at once. */
  readonly values: number
}

export const defaultStepSizes: StepSizes = { keys: 4096, writes: 512, values: 512 }

/**
 * Tracks the work that one request has done since it last yielded. All parts of the request share one budget, so many
 * short operations add up.
 */
export class StepBudget {
  readonly #sizes: StepSizes
  /** The fraction of a step used so far. */
  #share = 0

  constructor(sizes: StepSizes) {
    this.#sizes = sizes
  }

  /** Charges the budget for visiting `keys` index keys. */
  chargeKeys(keys: number): void {
    this.#share += keys / this.#sizes.keys
  }

  /**
   * Charges the budget for `writes` writes or other operations. If it is used up, resets it and returns true, and the
   * caller should yield.
   */
  shouldYield(writes = 0): boolean {
    this.#share += writes / this.#sizes.writes
    if (this.#share < 1) return false
    this.#share = 0
    return true
  }
}

export type Less<T> = (a: T, b: T) => boolean

/** Sorts in place. See `goSort`. */
export function* sortInSteps<T>(items: T[], less: Less<T>, { keys }: StepSizes): Steps<void> {
  const sorting = new GoSort(items, less)
  while (!sorting.advance(keys)) yield yieldOnly
}
