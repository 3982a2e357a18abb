/**
 * The recent leadership transfers of the whole cluster. No I/O.
 *
 * Each transfer pauses writes and extends short leases, so transfers back off. A back-off in the leader's memory would
 * end with the very transfer that it should remember, so members pass this history on with their reports.
 */
import { backOffMs } from '../../../base/back-off.ts'

const minuteMs = 60_000

/** The wait after a transfer, before the next one of the same kind. */
const backOffs = {
  slow: { firstMs: 15_000, maxMs: 8 * minuteMs },
  /** Overload usually follows the leader. */
  overloaded: { firstMs: 15 * minuteMs, maxMs: 240 * minuteMs },
  preference: { firstMs: 30_000, maxMs: 60 * minuteMs },
  failed: { firstMs: 5_000, maxMs: 5 * minuteMs },
} as const
/** A back-off starts over once it has been over for its own length, and for at least this long. */
const forgetMs = 10 * minuteMs

type TransferKind = keyof typeof backOffs
export type TransferReason = Exclude<TransferKind, 'failed'>

export interface TransferRecord {
  /** A later release may have more kinds. */
  readonly kind: string
  /** Increases with each change. The highest version wins. */
  readonly version: number
  /** The number of transfers in a row. */
  readonly count: number
  /** The time since the last one. Members' clocks are not comparable. */
  readonly ageMs: number
}

export interface SharedHistory {
  readonly transfers: readonly TransferRecord[]
  /** The last term whose leader an operator has chosen, or 0. */
  readonly chosenTerm: number
}

export class TransferHistory {
  readonly #records = new Map<string, { readonly version: number; readonly count: number; readonly atMs: number }>()
  #chosenTerm = 0

  isChosen(term: number): boolean {
    return term === this.#chosenTerm
  }

  recordChoice(term: number): void {
    this.#chosenTerm = Math.max(this.#chosenTerm, term)
  }

  isBackingOff(kind: TransferKind, nowMs: number): boolean {
    const { atMs, waitMs } = this.#read(kind)
    return nowMs < atMs + waitMs
  }

  record(kind: TransferKind, nowMs: number): void {
    const { version, count, atMs, waitMs } = this.#read(kind)
    const isForgotten = nowMs - atMs >= waitMs + Math.max(waitMs, forgetMs)
    this.#records.set(kind, { version: version + 1, count: isForgotten ? 1 : count + 1, atMs: nowMs })
  }

  clear(kind: TransferKind, nowMs: number): void {
    this.#records.set(kind, { version: this.#read(kind).version + 1, count: 0, atMs: nowMs })
  }

  share(nowMs: number): SharedHistory {
    const transfers = [...this.#records].map(([kind, { atMs, ...rest }]) => ({
      ...rest,
      kind,
      ageMs: Math.round(nowMs - atMs),
    }))
    return { transfers, chosenTerm: this.#chosenTerm }
  }

  merge({ transfers, chosenTerm }: SharedHistory, nowMs: number): void {
    this.recordChoice(chosenTerm)
    for (const { kind, version, count, ageMs } of transfers) {
      if (Object.hasOwn(backOffs, kind) && version > (this.#records.get(kind)?.version ?? 0))
        this.#records.set(kind, { version, count, atMs: nowMs - ageMs })
    }
  }

  #read(kind: TransferKind) {
    const record = this.#records.get(kind) ?? { version: 0, count: 0, atMs: Number.NEGATIVE_INFINITY }
    const { firstMs, maxMs } = backOffs[kind]
    return { ...record, waitMs: record.count === 0 ? 0 : backOffMs(record.count - 1, firstMs, maxMs) }
  }
}
