/**
 * Pins the log for a member that is receiving a snapshot, until that member is within the normal log retention.
 * Thousands of writes may arrive while a snapshot is transferred and installed. If the log were truncated right away,
 * the member would need one snapshot after another.
 *
 * After the transfer, the pin moves along with the member, and lasts while the member makes progress. Advancing more
 * slowly than the log grows does not count as progress, so the pinned part of the log stays bounded.
 */
import type { Clock } from '../../../platform/io/clock.ts'

export interface ReceiverProgress {
  /** The last index that the receiver is known to hold. */
  readonly match: number
  /** The last index of this member's log. */
  readonly lastIndex: number
  /** True if the receiver fetches entries at intervals, and so needs the pin even when it has almost all of them. */
  readonly isFetching?: boolean
}

export interface CatchUpPinsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** Keeps the log from `index` on, until the returned function is called. */
  readonly pinLog: (index: number) => () => void
  /** The number of entries that the log retains without a pin. */
  readonly keepEntries: number
  /** Returns undefined if this member has stopped supplying the receiver with entries. */
  readonly progressOf: (id: bigint) => ReceiverProgress | undefined
}

/** A member that makes no progress for this long gets another snapshot, so that the log stops growing. */
const progressTimeoutMs = 30_000

interface Pin {
  readonly id: bigint
  index: number
  release: () => void
  /** Undefined during the transfer. */
  untilMs: number | undefined
  /**
   * How far the member was behind when it first advanced, which includes the writes made while it installed the
   * snapshot. Advancing counts as progress only within this distance.
   */
  maxLag: number | undefined
}

export class CatchUpPins {
  readonly #options: CatchUpPinsOptions
  readonly #pins = new Set<Pin>()

  constructor(options: CatchUpPinsOptions) {
    this.#options = options
  }

  /** The members that the log is pinned for. */
  get receivers(): bigint[] {
    return [...this.#pins].map(({ id }) => id)
  }

  /**
   * Pins the log for a snapshot at `index` sent to `id`. Call the returned function when the transfer ends, with
   * whether it succeeded.
   */
  pin(id: bigint, index: number): (succeeded: boolean) => void {
    const { clock, pinLog } = this.#options
    const pin: Pin = { id, index, release: pinLog(index), untilMs: undefined, maxLag: undefined }
    this.#pins.add(pin)
    return (succeeded) => {
      if (succeeded) pin.untilMs = clock.monotonicMs() + progressTimeoutMs
      else this.#release(pin)
    }
  }

  /** Moves the pins forward, and releases those that are not needed any more. Call periodically. */
  releaseFinishedPins(): void {
    const { clock, keepEntries, progressOf } = this.#options
    for (const pin of this.#pins) {
      if (pin.untilMs === undefined) continue
      const progress = progressOf(pin.id)
      if (progress !== undefined) this.#advance(pin, progress)
      const isNeeded =
        progress !== undefined && (progress.isFetching || progress.match + keepEntries / 2 < progress.lastIndex)
      if (!isNeeded || clock.monotonicMs() >= pin.untilMs) this.#release(pin)
    }
  }

  #advance(pin: Pin, { match, lastIndex }: ReceiverProgress): void {
    const { clock, keepEntries, pinLog } = this.#options
    const extendedMs = clock.monotonicMs() + progressTimeoutMs
    if (match >= lastIndex) pin.untilMs = extendedMs
    if (match <= pin.index) return
    pin.maxLag ??= Math.max(lastIndex - pin.index, keepEntries)
    if (lastIndex - match <= pin.maxLag) pin.untilMs = extendedMs
    pin.release()
    pin.index = match
    pin.release = pinLog(match)
  }

  #release(pin: Pin): void {
    this.#pins.delete(pin)
    pin.release()
  }
}
