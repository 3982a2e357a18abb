/**
 * Finds the periods whose state the archive does not know.
 *
 * The cluster does not record when a change was made. The archiver knows only that a change was made before it arrived,
 * and after the last read that did not show it. Normally those two times are close. If they are not, a restore to a time
 * between them could lack the change, so the period is an outage. The rule does not depend on the cause, which can be
 * a stopped or paused process, a lost connection, a backlog, or a slow download of a base or of the users.
 */
import type { Change, Outage } from './segment.ts'

/** A restored state may lack the changes of this long before the requested time. */
export const staleMsMax = 2000
/** A change that may have taken longer to arrive is an outage. Polling for `other` changes takes several round trips. */
export const delayMsMax = { keys: staleMsMax, users: staleMsMax, other: 5000 } as const

type ChangeKind = keyof typeof delayMsMax

export function classifyChange(change: Change): ChangeKind {
  return 'events' in change ? 'keys' : change.state.auth === undefined ? 'other' : 'users'
}

/** The archive has every change that was made before `timeMs`, when the cluster had reached `revision`. */
export interface Confirmation {
  readonly timeMs: number
  readonly revision: number
}

/** The revision at a past time is remembered at this resolution. */
const arrivalBucketMs = 100

export class OutageTracker {
  #confirmed: Confirmation
  /** Keys are confirmed by a single read, so this is usually more recent than `#confirmed`. */
  #keysConfirmedMs: number
  /** The revisions that arrived after `#confirmed`. */
  #arrivals: Confirmation[] = []
  #outages: Outage[] = []

  constructor(confirmed: Confirmation) {
    this.#confirmed = confirmed
    this.#keysConfirmedMs = confirmed.timeMs
  }

  get confirmed(): Confirmation {
    return this.#confirmed
  }

  /** Notes that every change to keys, or every change of any kind, that was made before `timeMs` has arrived. */
  confirm(scope: 'keys' | 'all', timeMs: number): void {
    this.#keysConfirmedMs = Math.max(this.#keysConfirmedMs, timeMs)
    if (scope === 'keys' || timeMs <= this.#confirmed.timeMs) return
    this.#confirmed = { timeMs, revision: this.#revisionAt(timeMs) }
    this.#arrivals = this.#arrivals.filter((arrival) => arrival.timeMs > timeMs)
  }

  /** Notes a change that arrived at `timeMs` and brought the archive to `revision`. */
  addChange(kind: ChangeKind, timeMs: number, revision: number): void {
    const sinceMs = kind === 'keys' ? this.#keysConfirmedMs : this.#confirmed.timeMs
    const fromMs = sinceMs + delayMsMax[kind]
    if (timeMs > fromMs) {
      const outage = { fromMs, toMs: timeMs, fromRevision: this.#revisionAt(fromMs), toRevision: revision }
      this.#outages = mergeOutages([...this.#outages, kind === 'users' ? { ...outage, usersKnownMs: timeMs } : outage])
    }
    if (kind !== 'keys') return
    const bucket = (ms: number): number => Math.floor(ms / arrivalBucketMs)
    if (bucket(this.#arrivals.at(-1)?.timeMs ?? Number.NaN) === bucket(timeMs)) this.#arrivals.pop()
    this.#arrivals.push({ timeMs, revision })
  }

  /** A revision that the cluster had reached by that time. */
  #revisionAt(timeMs: number): number {
    return (this.#arrivals.findLast((arrival) => arrival.timeMs <= timeMs) ?? this.#confirmed).revision
  }

  /** Returns the outages found since the last call. An outage that continues is returned again with a later end. */
  takeOutages(): Outage[] {
    return this.#outages.splice(0)
  }
}

/** Sorts outages and joins those that overlap. */
export function mergeOutages(outages: readonly Outage[]): Outage[] {
  const merged: Outage[] = []
  for (const outage of outages.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = merged.at(-1)
    if (last === undefined || last.toMs < outage.fromMs) merged.push(outage)
    else {
      merged[merged.length - 1] = {
        fromMs: last.fromMs,
        toMs: Math.max(last.toMs, outage.toMs),
        fromRevision: Math.min(last.fromRevision, outage.fromRevision),
        toRevision: Math.max(last.toRevision, outage.toRevision),
        usersKnownMs: Math.max(last.usersKnownMs ?? 0, outage.usersKnownMs ?? 0) || undefined,
      }
    }
  }
  return merged
}
