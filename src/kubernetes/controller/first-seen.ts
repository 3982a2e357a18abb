/**
 * Tracks how long each observed value has been unchanged. The times are kept in memory, so they start again from 0 when
 * the controller restarts.
 */

export class FirstSeen {
  readonly #nowMs: () => number
  readonly #seen = new Map<string, { readonly value: string; readonly sinceMs: number }>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Milliseconds for which `key` has had this `value`. Returns 0 if the value just changed or is undefined. */
  since = (key: string, value: string | undefined): number => {
    if (value === undefined) {
      this.#seen.delete(key)
      return 0
    }
    const before = this.#seen.get(key)
    if (before?.value === value) return this.#nowMs() - before.sinceMs
    this.#seen.set(key, { value, sinceMs: this.#nowMs() })
    return 0
  }
}
