/**
 * Describes another cluster's revision by referring to this store's keys and values, and applies such a description.
 *
 * A small request can produce a huge revision in two ways: it deletes a range or a lease's keys, or it puts many keys
 * with `ignore_value`. The description replaces a run of deletes by its first key and a count, and omits unchanged
 * values, so it is about as small as the request.
 *
 *   keys a b c d e,  events: delete a, b, c, e   ->   parts: delete a and 2 further keys, delete e
 *
 * Invariants:
 *  1. A description is made at the revision before its own, and is applied only to that revision.
 *  2. `describeRevision` compares every omitted key and value with the store, so the description needs no hash.
 *  3. No further key of a run has been changed earlier in the revision, and `RunCursor` skips such keys. A run therefore
 *     selects the same keys before the revision and in the middle of it.
 */
import { defined } from '../../../base/assert.ts'
import type { LargeRevision, RevisionPart } from '../../../generated/keelson/replica.ts'
import { type Event, EventType } from '../../../generated/mvccpb/kv.ts'
import { newestRecord } from '../index/key-index.ts'
import type { OperationContext } from '../state/state.ts'
import { emptyValue } from '../types/key-value.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'
import { copyEvent, eventKeyValue } from './copy-events.ts'
import type { Writer } from './writer.ts'

type RunFilter = Pick<LargeRevision, 'revision' | 'lease'>

/** @param events all changes of the revision after the store's */
export function* describeRevision(context: OperationContext, events: readonly Event[]): Steps<LargeRevision> {
  const revision = eventKeyValue(defined(events[0], 'a revision has a change')).modRevision
  const lease = yield* findCommonLease(context, events)
  const parts: RevisionPart[] = []
  const putKeys = new Set<string>()
  let run: { readonly part: { furtherDeletes: number }; readonly cursor: RunCursor } | undefined
  for (const event of events) {
    if (context.budget.shouldYield(1)) yield yieldOnly
    const kv = eventKeyValue(event)
    const wasPut = putKeys.has(kv.key)
    if (event.type !== EventType.DELETE) {
      const keepsValue = !wasPut && kv.version > 1 && (yield* readValue(context, kv.key))?.equals(kv.value) === true
      const value = keepsValue ? emptyValue : kv.value
      parts.push({ event: { ...event, kv: { ...kv, value } }, furtherDeletes: 0, keepsValue })
      putKeys.add(kv.key)
      run = undefined
    } else if (run !== undefined && !wasPut && (yield* run.cursor.next()) === context.state.index.find(kv.key)) {
      run.part.furtherDeletes++
    } else {
      const part = { event, furtherDeletes: 0, keepsValue: false }
      parts.push(part)
      run = { part, cursor: new RunCursor(context, kv.key, { revision, lease }) }
    }
  }
  return { revision, lease, parts }
}

/** Like `copyEvents`, for the description of one revision. */
export function* copyLargeRevision(
  context: OperationContext,
  writer: Writer,
  description: LargeRevision,
): Steps<string | undefined> {
  writer.begin(true)
  for (const part of description.parts) {
    const mismatch = yield* copyPart(context, writer, part, description)
    if (mismatch !== undefined) {
      yield* writer.rollback()
      return mismatch
    }
    if (context.budget.shouldYield(1)) yield yieldOnly
  }
  if (writer.hasManyLeases) yield* writer.settleLeases()
  writer.commit()
  return undefined
}

function* copyPart(
  context: OperationContext,
  writer: Writer,
  { event, furtherDeletes, keepsValue }: RevisionPart,
  filter: RunFilter,
): Steps<string | undefined> {
  if (event?.kv === undefined) return `revision ${filter.revision} has a change without a key`
  const { state, loaded, budget } = context
  const { kv } = event
  const value = keepsValue ? yield* readValue(context, kv.key) : kv.value
  if (value === undefined) return `revision ${filter.revision} keeps the value of a key that does not exist in the copy`
  const mismatch = copyEvent(context, writer, { ...event, kv: { ...kv, value } })
  if (mismatch !== undefined) return mismatch
  const cursor = new RunCursor(context, kv.key, filter)
  for (let left = furtherDeletes; left > 0; left--) {
    const slot = yield* cursor.next()
    if (slot === undefined) return `revision ${filter.revision} deletes more keys than the copy has`
    // Otherwise the undo record would keep the cached value in memory.
    state.cache.delete(slot)
    writer.delete(slot, loaded)
    state.stats.deletes++
    if (budget.shouldYield(1)) yield yieldOnly
  }
  return undefined
}

/** Returns the lease that all changed keys have in the store, as in a revocation, or 0n. */
function* findCommonLease({ state: { index }, budget }: OperationContext, events: readonly Event[]): Steps<bigint> {
  let common = 0n
  for (const event of events) {
    const slot = index.find(eventKeyValue(event).key)
    const lease = slot < 0 ? 0n : index.slots.leaseOf(slot)
    if (lease === 0n || (common !== 0n && lease !== common)) return 0n
    common = lease
    if (budget.shouldYield(1)) yield yieldOnly
  }
  return common
}

/** Returns a key's current value, or undefined if the key does not exist. */
function* readValue({ state, loaded }: OperationContext, key: string): Steps<Buffer | undefined> {
  const slot = state.index.find(key)
  if (slot < 0 || !state.index.isLive(slot)) return undefined
  const inMemory = state.newestValue(slot, loaded)
  if (inMemory !== undefined) return inMemory
  loaded.clear()
  yield [state.newestRef(slot)]
  return state.newestValue(slot, loaded)
}

/** Walks the keys that may continue a run: those that exist, have the filter's lease, and are older than its revision. */
class RunCursor {
  readonly #context: OperationContext
  readonly #filter: RunFilter
  /** The next slots, in descending key order. Their keys are live, so no compaction frees them between steps. */
  #slots: number[] = []
  #from: string | undefined

  constructor(context: OperationContext, afterKey: string, filter: RunFilter) {
    this.#context = context
    this.#filter = filter
    this.#from = `${afterKey}\0`
  }

  /** Returns the next key's slot, or undefined after the last key. */
  *next(): Steps<number | undefined> {
    const { state, budget } = this.#context
    while (this.#slots.length === 0 && this.#from !== undefined) {
      const found: number[] = []
      this.#from = state.index.collect({ from: this.#from, to: undefined }, state.steps.writes, found)
      this.#slots = found.filter((slot) => this.#isSelected(slot)).reverse()
      budget.chargeKeys(found.length)
      if (budget.shouldYield()) yield yieldOnly
    }
    return this.#slots.pop()
  }

  #isSelected(slot: number): boolean {
    const { index } = this.#context.state
    const { revision, lease } = this.#filter
    const isUnchanged = index.isLive(slot) && index.mainRevisionOf(slot, newestRecord) < revision
    return isUnchanged && (lease === 0n || index.slots.leaseOf(slot) === lease)
  }
}
