/** Exponential backoff up to a limit, with jitter so that members do not retry in lockstep. */

import { backOffMs } from '../../base/back-off.ts'
import type { Entropy } from '../../platform/io/entropy.ts'

export class BackOff {
  readonly #options: { readonly entropy: Entropy; readonly minMs: number; readonly maxMs: number }
  #attempts = 0

  constructor(options: { readonly entropy: Entropy; readonly minMs: number; readonly maxMs: number }) {
    this.#options = options
  }

  /** Returns the milliseconds to wait before the next attempt: between half the current step and the full step. */
  next(): number {
    const { entropy, minMs, maxMs } = this.#options
    return backOffMs(this.#attempts++, minMs, maxMs, entropy.below(1024) / 1024)
  }

  /** Restarts from the minimum delay. Call it after a successful attempt. */
  reset(): void {
    this.#attempts = 0
  }
}
