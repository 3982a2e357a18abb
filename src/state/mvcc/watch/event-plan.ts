/** Plans the events of a large watch message, so that a stream holds only their positions. Watchers of the same events share the work. */
import { assert, defined } from '../../../base/assert.ts'
import { RequestError } from '../../../rules/errors.ts'
import { revisionKeyBytes } from '../../../storage/engine/keyspace.ts'
import { type KeyIndex, notFound } from '../index/key-index.ts'
import { skipUnchanged } from '../index/key-tree.ts'
import type { StoreState } from '../state/state.ts'
import type { Change } from '../types/change.ts'
import type { Event, KeyValue } from '../types/key-value.ts'
import type { KeyRow, RowRef } from '../types/requests.ts'
import { keyRowBytes } from '../types/row.ts'
import { type ListSize, type RowBatch, RowPlan } from '../types/row-plan.ts'
import { decodeChange, deletionOf, findPreviousRow, readRows } from './change-reader.ts'
import type { Watcher } from './watcher.ts'

const batchEventsMax = 512
/** Visiting this many keys of the index costs less than reading one tombstone. */
const visitsPerTombstone = 8

export interface EventRows {
  readonly change: Change
  readonly previousRow: KeyRow | undefined
}

/** The receiver's sizes, which must be the same for all streams of a hub. */
export interface EventSizes {
  /** Only a batch of one event may be larger. */
  readonly batchBytesMax: number
  /** An upper bound for the other fields of a response, which count towards the size of a fragment. */
  readonly headBytesMax: number
  eventBytes(change: Change, previousRowBytes: number | undefined): number
}

export interface EventSelection {
  readonly watcher: Watcher
  /** The watcher's share of `changes`. A plan keeps neither list. */
  readonly events: readonly Event[]
  readonly changes: readonly Change[]
}

interface Layout {
  readonly lists: readonly ListSize[]
  readonly batches: readonly EventBatch[]
}

export class EventPlanner {
  readonly #state: StoreState
  readonly #fragmentBytes: number
  readonly #onFailure: (error: Error) => void
  readonly #wholeLayouts = new WeakMap<readonly Event[], Promise<Layout>>()
  readonly #fragmentLayouts = new WeakMap<readonly Event[], Promise<Layout>>()
  readonly #closeListeners = new Set<() => void>()
  #isClosed = false

  constructor(state: StoreState, fragmentBytes: number, onFailure: (error: Error) => void) {
    this.#state = state
    this.#fragmentBytes = fragmentBytes
    this.#onFailure = onFailure
  }

  /**
   * Returns one list for the message, or one for each of its fragments.
   * The revision before the first event must have been pinned ever since the changes were made or read.
   * @param onStoreClosed called if the plan's rows can no longer be read
   */
  async plan(selection: EventSelection, sizes: EventSizes, onStoreClosed: () => void): Promise<RowPlan<EventRows>> {
    const { watcher, events } = selection
    const revision = (events[0] as Event).kv.modRevision - 1
    const unpin = this.#state.pins.pin(revision)
    this.#closeListeners.add(onStoreClosed)
    try {
      const layouts = watcher.fragment ? this.#fragmentLayouts : this.#wholeLayouts
      const layout = layouts.get(events) ?? this.#layOut(selection, sizes)
      layouts.set(events, layout)
      const { lists, batches } = await layout
      let next = 0
      return new RowPlan(this.#state.pins, revision, {
        lists,
        memoryBytes: lists.reduce((sum, { encodedBytes }) => sum + encodedBytes, 0),
        source: this,
        nextBatch: () => defined(batches[next++], 'a plan has another batch'),
        onClose: () => this.#closeListeners.delete(onStoreClosed),
      })
    } finally {
      unpin()
    }
  }

  close(): void {
    this.#isClosed = true
    for (const listener of this.#closeListeners) listener()
  }

  async #layOut({ watcher, events, changes }: EventSelection, sizes: EventSizes): Promise<Layout> {
    const { index, waitForTurn } = this.#state
    const firstRevision = (events[0] as Event).kv.modRevision
    // A synced watcher's revision was pinned before any compaction could reach its previous values.
    const compactRevision = watcher.status === 'synced' ? 0 : this.#state.compactRevision
    let list = { count: 0, encodedBytes: 0 }
    const lists = [list]
    const batches: EventBatch[] = []
    for (let i = 0; i < changes.length; i++) {
      if (i % (2 * batchEventsMax) === 0) await waitForTurn()
      const change = changes[i] as Change
      if (change.kv.modRevision < firstRevision || !watcher.wants(change)) continue
      const isKept = change.previous !== undefined || (change.previousOnDisk && change.kv.modRevision > compactRevision)
      const previous = watcher.prevKv && isKept ? findPreviousRow(index, change) : undefined
      const bytes = sizes.eventBytes(change, previous && previous.bytes - revisionKeyBytes)
      if (watcher.fragment && list.count > 0 && sizes.headBytesMax + list.encodedBytes + bytes >= this.#fragmentBytes) {
        list = { count: 0, encodedBytes: 0 }
        lists.push(list)
      }
      let batch = list.count === 0 ? undefined : batches.at(-1)
      if (batch === undefined || batch.encodedBytes + bytes > sizes.batchBytesMax || batch.count === batchEventsMax) {
        batch = new EventBatch(index, this.#read)
        batches.push(batch)
      }
      batch.add(change, previous !== undefined, bytes)
      list.encodedBytes += bytes
      list.count++
    }
    return { lists, batches }
  }

  readonly #read: ReadRuns = (runs, firstSlots) =>
    readEvents(this.#state, runs, firstSlots).catch((error: unknown) => {
      if (!this.#isClosed && !(error instanceof RequestError)) this.#onFailure(error as Error)
      throw error
    })
}

/** Consecutive rows of one revision, starting at `sub`. */
interface RowRun extends RowRef {
  count: number
  readonly deleted: boolean
  readonly hasPrevious: boolean
}

/** @param firstSlots the slot of each run's first key */
type ReadRuns = (runs: readonly RowRun[], firstSlots: readonly number[]) => Promise<readonly EventRows[]>

class EventBatch implements RowBatch<EventRows> {
  encodedBytes = 0
  count = 0
  readonly #runs: RowRun[] = []
  readonly #firstSlots: number[] = []
  readonly #index: KeyIndex
  readonly #read: ReadRuns

  constructor(index: KeyIndex, read: ReadRuns) {
    this.#index = index
    this.#read = read
  }

  get memoryBytes(): number {
    return this.encodedBytes
  }

  get id(): string {
    return JSON.stringify(this.#runs)
  }

  add({ kv, sub, deleted }: Change, hasPrevious: boolean, bytes: number): void {
    const run = this.#runs.at(-1)
    const isNext = run !== undefined && run.main === kv.modRevision && run.sub + run.count === sub
    if (isNext && run.deleted === deleted && run.hasPrevious === hasPrevious) run.count++
    else {
      this.#runs.push({ main: kv.modRevision, sub, count: 1, deleted, hasPrevious })
      this.#firstSlots.push(this.#index.find(kv.key))
    }
    this.encodedBytes += bytes
    this.count++
  }

  read(): Promise<readonly EventRows[]> {
    return this.#read(this.#runs, this.#firstSlots)
  }
}

/** @throws RequestError as `readRows` does */
async function readEvents(
  state: StoreState,
  runs: readonly RowRun[],
  firstSlots: readonly number[],
): Promise<readonly EventRows[]> {
  const { index } = state
  const refs = runs.flatMap(({ main, sub, count, deleted, hasPrevious }, at) => {
    const slots = deleted ? findDeletedSlots(index, { main, sub, count }, firstSlots[at] as number) : []
    return Array.from({ length: count }, (_, i) => ({ main, sub: sub + i, deleted, hasPrevious, slot: slots[i] }))
  })
  const unknown = refs.filter(({ slot }) => slot === undefined)
  const rows = (await readRows(state, unknown)).values()
  const uncached: RowRef[] = []
  const events = refs.map((ref) => {
    const { hasPrevious, slot } = ref
    const change =
      slot === undefined
        ? decodeChange(index, ref, rows.next().value as Buffer, ref.deleted)
        : deletionOf(index.slots.keyOf(slot), ref)
    if (!hasPrevious) return { change, previous: undefined }
    const previous = findPrevious(state, slot ?? index.find(change.kv.key), change.kv)
    if ('main' in previous) uncached.push(previous)
    return { change, previous }
  })
  const stored = (await readRows(state, uncached)).values()
  return events.map(({ change, previous }) => ({
    change,
    previousRow: previous !== undefined && 'main' in previous ? stored.next().value : previous,
  }))
}

/** Returns the previous key-value if a deletion has left it in the cache, or else the position of its row. */
function findPrevious(state: StoreState, slot: number, { key, modRevision }: KeyValue): KeyValue | RowRef {
  const { index } = state
  const record = slot < 0 ? notFound : index.visibleRecordAt(slot, modRevision - 1)
  assert(record !== notFound, 'a pinned revision keeps its keys', modRevision)
  const main = index.mainRevisionOf(slot, record)
  const sub = index.subRevisionOf(slot, record)
  const value = state.deletedValue(slot, main, sub)
  if (value === undefined) return { main, sub }
  const createRevision = index.createRevisionOf(slot, record)
  const version = index.versionOf(slot, record)
  const kv = { key, createRevision, modRevision: main, version, value, lease: index.slots.lastLeaseOf(slot) }
  // A row from a restored snapshot may be longer than its shortest encoding, and the plan has announced its size.
  return keyRowBytes(kv) === index.rowBytesOf(slot, record) - revisionKeyBytes ? kv : { main, sub }
}

/**
 * Returns the slots of a run's first tombstones, whose rows then need not be read, because they hold only the key.
 * A range is deleted in key order, so its keys follow the first in the index. A lease's keys may be too far apart.
 */
function findDeletedSlots(
  index: KeyIndex,
  { main, sub, count }: Pick<RowRun, 'main' | 'sub' | 'count'>,
  firstSlot: number,
): number[] {
  const found: number[] = []
  let from: string | undefined = firstSlot < 0 ? undefined : index.slots.keyOf(firstSlot)
  for (let round = 0; round < visitsPerTombstone && from !== undefined && found.length < count; round++) {
    const slots: number[] = []
    from = index.collect({ from, to: undefined }, count, slots, skipUnchanged(main))
    for (const slot of slots) {
      const record = index.recordAt(slot, main)
      if (record === notFound || index.mainRevisionOf(slot, record) !== main) continue
      if (found.length < count && index.subRevisionOf(slot, record) === sub + found.length) found.push(slot)
    }
  }
  return found
}
