/**
 * Finds the time up to which a restore is known to have every change.
 *
 * A restore to a time leaves out the records that arrived later, although their changes may have been made earlier. Each
 * such change was made after the poll that the previous segment confirms. It was also made at most `delayMsMax` before
 * it arrived or, if it arrived in an outage, before that outage began (see `outages.ts`).
 */
import type { ChainLink } from './chain.ts'
import { classifyChange, delayMsMax } from './outages.ts'

export class Completeness {
  readonly #requestedMs: number
  readonly #keysOnly: boolean
  #confirmedMs = 0
  /** No change that is left out was made before this time. */
  #omittedFromMs = Number.POSITIVE_INFINITY

  constructor(requestedMs = Number.POSITIVE_INFINITY, keysOnly = false) {
    this.#requestedMs = requestedMs
    this.#keysOnly = keysOnly
  }

  /** Equal to the requested time if the restore is exact, and otherwise earlier. */
  get untilMs(): number {
    return Math.min(this.#requestedMs, this.#confirmedMs, this.#omittedFromMs)
  }

  /** Takes the segments of a generation in order. */
  add({ header, records }: ChainLink): void {
    for (const record of records) {
      const { timeMs } = record
      if (timeMs <= this.#requestedMs) continue
      if ('state' in record && (this.#keysOnly || record.state.outageUntilRevision !== undefined)) continue
      const outage = header.outages?.find(({ fromMs, toMs }) => fromMs < timeMs && timeMs <= toMs)
      const earliestMs = (outage?.fromMs ?? timeMs) - delayMsMax[classifyChange(record)]
      this.#omittedFromMs = Math.min(this.#omittedFromMs, Math.max(this.#confirmedMs, earliestMs))
    }
    // The stored segments of release 0.2 do not record its polls.
    this.#confirmedMs = header.confirmed?.timeMs ?? header.timeMs - delayMsMax.other
  }
}
