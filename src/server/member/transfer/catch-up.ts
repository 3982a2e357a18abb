/**
 * Pins the log for a member that is receiving a snapshot, until that member is within the normal log retention.
 * Thousands of writes may arrive while a snapshot is transferred and installed. If the log were truncated right away,
 * the member would need one snapshot after another.
 */
import type { Clock } from '../../../platform/io/clock.ts'

export interface CatchUpOptions {
  readonly clock: Clock
  /** Keeps the log from `index` on, until the returned function is called. */
  readonly pinLog: (index: number) => () => void
  /** The number of entries that the log retains anyway. */
  readonly keepEntries: number
  /** Returns a member's match index and the leader's last index, or undefined if this member is not the leader. */
  readonly progressOf: (id: bigint) => { readonly match: number; readonly lastIndex: number } | undefined
}

/** A member that has not caught up within this time gets another snapshot, so that the log stops growing. */
const catchUpTimeoutMs = 30_000

interface Pin {
  readonly id: bigint
  readonly untilMs: number
  readonly release: () => void
}

export class CatchUp {
  readonly #options: CatchUpOptions
  readonly #pins = new Set<Pin>()

  constructor(options: CatchUpOptions) {
    this.#options = options
  }

  /**
   * Pins the log for a snapshot at `index` sent to `id`. Call the returned function when the transfer ends, with
   * whether it succeeded.
   */
  pin(id: bigint, index: number): (succeeded: boolean) => void {
    const { clock, pinLog } = this.#options
    const release = pinLog(index)
    return (succeeded) => {
      if (succeeded) this.#pins.add({ id, untilMs: clock.monotonicMs() + catchUpTimeoutMs, release })
      else release()
    }
  }

  /** Releases the pins that are no longer needed. Call periodically. */
  releaseFinishedPins(): void {
    for (const pin of this.#pins) {
      if (!this.#canRelease(pin)) continue
      this.#pins.delete(pin)
      pin.release()
    }
  }

  #canRelease({ id, untilMs }: Pin): boolean {
    const { clock, keepEntries, progressOf } = this.#options
    const progress = progressOf(id)
    if (progress === undefined || clock.monotonicMs() >= untilMs) return true
    return progress.match + keepEntries / 2 >= progress.lastIndex
  }
}
