/** The store's history as reported by watches. Every other response to a client must be consistent with it. */
import { inRange, type KeyRange, keyRange } from '../../../../src/base/bytes.ts'
import { type Event, EventType, type KeyValue } from '../../../../src/generated/mvccpb/kv.ts'
import { allKeys } from '../clients/client.ts'
import type { Keys } from '../clients/key-ranges.ts'
import type { Scheduler } from '../platform/scheduler.ts'
import type { RunLog } from '../run-log.ts'

/** Keys under this prefix are deliberately reverted to old values. */
export const revertedPrefix = 'reverted/'

interface Listing {
  readonly revision: number
  readonly kvs: readonly KeyValue[]
  readonly range: KeyRange
}

/** All events that a narrow watch received for a range of revisions. */
interface Excerpt {
  readonly after: number
  readonly upTo: number
  readonly wants: (event: Event) => boolean
  readonly events: readonly Event[]
}

export class History {
  readonly #runLog: RunLog
  readonly #scheduler: Scheduler
  /** Keyed by revision. Revisions that were compacted before any watcher saw them are missing. */
  readonly #events = new Map<number, readonly Event[]>()
  /** The revision of each put with a value. No client writes the same value twice. */
  readonly #puts = new Map<string, number>()
  readonly #listings: Listing[] = []
  readonly #excerpts: Excerpt[] = []
  readonly #rejectedPuts: string[] = []
  readonly #promisedMs = new Map<string, number>()
  readonly #goneMs = new Map<string, number>()

  constructor(runLog: RunLog, scheduler: Scheduler) {
    this.#runLog = runLog
    this.#scheduler = scheduler
  }

  onEvents(revision: number, events: readonly Event[]): void {
    for (const { prevKv } of events) if (prevKv !== undefined) this.#checkPrevious(revision, prevKv)
    if (this.#events.has(revision)) {
      this.#compare('no revision is given twice', revision, events.map(textOf))
      return
    }
    this.#events.set(revision, events)
    this.#runLog.count('revisions watched')
    for (const event of events) {
      if (event.type === EventType.DELETE) this.onGone(event.kv?.key ?? '')
      else if (event.kv?.value.length && !event.kv.key.startsWith(revertedPrefix)) this.#onPut(revision, textOf(event))
    }
  }

  /** Records the result of a range read at a revision. */
  onListing(revision: number, kvs: readonly KeyValue[], { key, rangeEnd }: Keys = allKeys): void {
    this.#listings.push({ revision, kvs, range: keyRange(key, rangeEnd) })
  }

  onExcerpt(excerpt: Excerpt): void {
    this.#excerpts.push(excerpt)
  }

  /** Records a put that a member rejected for lack of capacity. */
  onPutRejected(key: string, value: string): void {
    this.#rejectedPuts.push(`put ${key}=${value}`)
  }

  /** Records a member's promise that the lease of `key` lasts until `untilMs`. */
  onPromised(key: string, untilMs: number): void {
    this.#promisedMs.set(key, untilMs)
    this.#checkLease(key)
  }

  onGone(key: string): void {
    if (!this.#goneMs.has(key)) this.#goneMs.set(key, this.#scheduler.nowMs)
    this.#checkLease(key)
  }

  /** Runs the final checks, once the watchers have seen all events. */
  check({ writes }: { readonly writes: ReadonlyMap<number, readonly string[]> }): void {
    for (const [revision, told] of writes) this.#compare('nothing acknowledged is lost', revision, told)
    for (const listing of this.#listings) this.#checkListing(listing)
    for (const excerpt of this.#excerpts) this.#checkExcerpt(excerpt)
    for (const put of this.#rejectedPuts) {
      if (this.#puts.has(put))
        this.#runLog.fail('a refused write has no effect', `revision ${this.#puts.get(put)} is ${put}`)
    }
  }

  #checkExcerpt({ after, upTo, wants, events }: Excerpt): void {
    const wanted: Event[] = []
    for (let at = after + 1; at <= upTo; at++) {
      const all = this.#events.get(at)
      if (all === undefined) return
      wanted.push(...all.filter(wants))
    }
    for (const { kv, prevKv } of events) if (kv && prevKv) this.#checkPrevious(kv.modRevision, prevKv)
    const [told, happened] = [events, wanted].map((some) => some.map(({ kv }) => kv && rowOf(kv)).join('; '))
    if (told === happened) return
    const detail = `a narrow watch has "${told}" for the revisions ${after + 1} to ${upTo}, which are "${happened}"`
    this.#runLog.fail('watches are whole and in order', detail)
  }

  #checkListing({ revision, kvs, range }: Listing): void {
    // Walk back to the first gap. Older revisions cannot be checked.
    const newest = new Map<string | undefined, Event>()
    let gap = revision
    for (; this.#events.has(gap); gap--) {
      for (const event of this.#events.get(gap) ?? []) if (!newest.has(event.kv?.key)) newest.set(event.kv?.key, event)
    }
    const watched = [...newest.values()].flatMap(({ type, kv }) =>
      type === EventType.PUT && kv && inRange(range, kv.key) ? [kv] : [],
    )
    const read = kvs.filter(({ key, modRevision }) => modRevision > gap || newest.has(key))
    const wanted = watched.map(rowOf)
    const found = read.map(rowOf)
    const differences = [
      ...wanted.filter((row) => !found.includes(row)).map((row) => `lacks ${row}`),
      ...found.filter((row) => !wanted.includes(row)).map((row) => `has ${row}`),
    ]
    if (differences.length > 0)
      this.#runLog.fail('reads agree with watches', `a read at revision ${revision} ${differences.join(', ')}`)
  }

  /**
   * Checks back to the first gap. Events without a previous value are not checked, because it may have been compacted.
   */
  #checkPrevious(revision: number, previous: KeyValue): void {
    for (let at = revision - 1; this.#events.has(at); at--) {
      const last = this.#events.get(at)?.findLast(({ kv }) => kv?.key === previous.key)?.kv
      if (last === undefined) continue
      if (rowOf(last) !== rowOf(previous)) {
        const detail = `revision ${revision} is said to replace ${rowOf(previous)}, and replaced ${rowOf(last)}`
        this.#runLog.fail('watches tell the previous state', detail)
      }
      return
    }
  }

  #onPut(revision: number, put: string): void {
    const first = this.#puts.get(put)
    if (first !== undefined) this.#runLog.fail('a write is done once', `revisions ${first} and ${revision} are ${put}`)
    this.#puts.set(put, revision)
  }

  #compare(rule: string, revision: number, told: readonly string[]): void {
    const known = this.#events.get(revision)?.map(textOf).join('; ')
    if (known === undefined || known === told.join('; ')) return
    this.#runLog.fail(rule, `revision ${revision} is "${known}", and also "${told.join('; ')}"`)
  }

  #checkLease(key: string): void {
    const earlyMs = (this.#promisedMs.get(key) ?? 0) - (this.#goneMs.get(key) ?? Number.POSITIVE_INFINITY)
    if (earlyMs > 0) this.#runLog.fail('no lease ends early', `${key} is gone ${Math.ceil(earlyMs)} ms before its time`)
  }
}

/** Formats an event as `Journal` does. */
function textOf({ type, kv }: Event): string {
  return type === EventType.DELETE ? `delete ${kv?.key}` : `put ${kv?.key}=${kv?.value}`
}

function rowOf({ key, value, createRevision, modRevision, version, lease }: KeyValue): string {
  return `${key}=${value} (revisions ${createRevision} to ${modRevision}, version ${version}, lease ${lease})`
}
