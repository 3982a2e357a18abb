/** A token bucket that may be overdrawn, for work whose cost is known only after it is done. It starts full. */
export class TokenBucket {
  readonly #capacity: number
  readonly #refillPerMs: number
  #spent = 0
  #sinceMs = 0

  constructor(capacity: number, refillPerMs: number) {
    this.#capacity = capacity
    this.#refillPerMs = refillPerMs
  }

  /** Charges a cost. Returns the milliseconds until the bucket is no longer overdrawn, which is usually 0. */
  spend(cost: number, nowMs: number): number {
    const refilled = (nowMs - this.#sinceMs) * this.#refillPerMs
    this.#spent = Math.max(0, this.#spent - refilled) + cost
    this.#sinceMs = nowMs
    return Math.max(0, this.#spent - this.#capacity) / this.#refillPerMs
  }
}
