/**
 * Reads past changes from the store's rows for watchers that are behind. Changes are read in slices of a few hundred
 * KiB, each of which can be encoded and sent in under a millisecond.
 */
import { defined } from '../../../base/assert.ts'
import { RequestError } from '../../../rules/errors.ts'
import { parseRevisionKey, revisionKey, revisionRange } from '../../../storage/engine/keyspace.ts'
import { type KeyIndex, notFound } from '../index/key-index.ts'
import { offHeapKeyBytesMax } from '../index/key-store.ts'
import { LoadedRows, type StoreState } from '../state/state.ts'
import { Change, changeBytes, changesPerYield, isLarge, messageBytesMax, messageChangesMax } from '../types/change.ts'
import { detachKv, emptyValue, type KeyValue, keyValueBytes } from '../types/key-value.ts'
import type { RowRef } from '../types/requests.ts'
import { decodeRow } from '../types/row.ts'
import { type ChangeRef, isInMemory, type RangeChanges } from './range-changes.ts'
import type { KeyRange } from './watch-stream.ts'

/** The most previous values that are loaded in one read, unless they fill a message first. */
const loadRows = 256

/** All changes in a range of revisions, or those of one key range. A revision is never split, however many rows it has. */
export class ChangeSlice {
  readonly from: number
  readonly upTo: number
  /** In revision order. */
  readonly changes: readonly Change[]
  readonly #range: KeyRange | undefined

  constructor(from: number, upTo: number, changes: readonly Change[], range?: KeyRange) {
    this.#range = range
    this.from = from
    this.upTo = upTo
    this.changes = changes
  }

  /** The size of the rows and of the previous values loaded so far. */
  get bytes(): number {
    return this.changes.reduce((sum, change) => sum + changeBytes(change), 0)
  }

  /** True if the slice has the range's changes from `revision` up to `upTo`. */
  has(revision: number, { key, rangeEnd }: KeyRange): boolean {
    if (revision < this.from || revision > this.upTo) return false
    return this.#range === undefined || (this.#range.key === key && this.#range.rangeEnd === rangeEnd)
  }

  /** Splits the slice into the changes up to and including `upTo`, and the newer ones. */
  splitAfter(upTo: number): [ChangeSlice, ChangeSlice] {
    const at = this.changes.findIndex(({ kv }) => kv.modRevision > upTo)
    const end = at < 0 ? this.changes.length : at
    return [
      new ChangeSlice(this.from, upTo, this.changes.slice(0, end), this.#range),
      new ChangeSlice(upTo + 1, this.upTo, this.changes.slice(end), this.#range),
    ]
  }
}

/**
 * Reads a slice starting at revision `from`, which must not exceed the current revision. The caller must pin it against
 * compaction.
 */
export async function readChanges(state: StoreState, from: number): Promise<ChangeSlice> {
  const read = new ChangeList(state.index)
  let next = from
  // Also read rows that are flushed during the scan, so that a message is not cut short at a flush boundary.
  while (next <= state.log.flushedRevision) {
    const upTo = await readFromEngine(state, next, read)
    if (read.isFull) return new ChangeSlice(from, upTo, read.changes)
    next = upTo + 1
  }
  return new ChangeSlice(from, readFromMemory(state, next, read), read.changes)
}

/** Reads the slice of one range. The caller must pin it against compaction. */
export async function readRangeChanges(
  state: StoreState,
  { key, rangeEnd }: KeyRange,
  from: number,
  { refs, upTo }: Pick<RangeChanges, 'refs' | 'upTo'>,
): Promise<ChangeSlice> {
  const inMemory = refs.map((ref) => (isInMemory(state, ref) ? rebuildChange(state, ref) : undefined))
  const rows = await readRows(
    state,
    refs.filter((_, i) => inMemory[i] === undefined),
  )
  let nextRow = 0
  const changes = refs.map((ref, i) => inMemory[i] ?? decodeChange(state.index, ref, rows[nextRow++] as Buffer, false))
  return new ChangeSlice(from, upTo, changes, { key, rangeEnd })
}

/** Copies the value, because a cached slice would otherwise keep whole segments of the value cache alive. */
function rebuildChange(state: StoreState, ref: ChangeRef): Change {
  if (ref.deleted) return deletionOf(state.index.slots.keyOf(ref.slot), ref)
  const kv = detachKv(defined(state.newestKv(ref.slot, noRows), 'a change in memory has its value', ref))
  return new Change(ref.sub, false, kv, undefined, kv.createRevision !== kv.modRevision)
}

/**
 * Reads the rows of events, which have `deleted`, or of previous values.
 * @throws RequestError Compacted if a compaction was already deleting an event's row when the caller pinned it
 */
export async function readRows(
  state: StoreState,
  refs: readonly (RowRef & { readonly deleted?: boolean })[],
): Promise<readonly Buffer[]> {
  const inMemory = refs.map(({ main, sub }) => state.rowInMemory(main, sub, noRows))
  const keys = refs
    .filter((_, i) => inMemory[i] === undefined)
    .map(({ main, sub, deleted }) => revisionKey(main, sub, deleted))
  const fromEngine = keys.length === 0 ? [] : await state.engine.getMany(keys)
  let next = 0
  return refs.map((ref, i) => {
    const row = inMemory[i] ?? fromEngine[next++]
    if (row !== undefined) return row
    const isEventRow = ref.deleted !== undefined
    throw isEventRow && ref.main < state.compactRevision ? new RequestError('Compacted') : state.reportLostRow(ref)
  })
}

/** Adds unflushed changes starting at revision `from`. Returns the last revision covered. */
function readFromMemory(state: StoreState, from: number, read: ChangeList): number {
  let upTo = state.revision
  state.log.unflushed.visitFrom(from, (main, row, tombstone) => {
    if (main > state.revision) return false // belongs to an apply still in progress
    const last = read.changes.at(-1)
    if (read.add(main, last?.kv.modRevision === main ? last.sub + 1 : 0, row, tombstone)) return true
    upTo = main - 1
    return false
  })
  return upTo
}

/** Like `readFromMemory`, for the rows currently in the storage engine. */
async function readFromEngine(state: StoreState, from: number, read: ChangeList): Promise<number> {
  const flushed = state.log.flushedRevision
  for await (const rows of state.engine.scan({
    ...revisionRange(from, flushed + 1),
    chunkEntries: messageChangesMax,
  })) {
    for (const { key, value } of rows) {
      const { main, sub, tombstone } = parseRevisionKey(key)
      if (!read.add(main, sub, value, tombstone)) return main - 1
    }
  }
  return flushed
}

class ChangeList {
  readonly changes: Change[] = []
  readonly #index: KeyIndex
  #bytes = 0

  constructor(index: KeyIndex) {
    this.#index = index
  }

  get isFull(): boolean {
    return this.changes.length >= messageChangesMax || this.#bytes >= messageBytesMax
  }

  /** Returns false if revision `main` belongs in the next slice. */
  add(main: number, sub: number, row: Buffer, tombstone: boolean): boolean {
    if (this.isFull && main !== this.changes.at(-1)?.kv.modRevision) return false
    const change = decodeChange(this.#index, { main, sub }, row, tombstone)
    this.changes.push(change)
    this.#bytes += changeBytes(change)
    return true
  }
}

export function decodeChange(index: KeyIndex, { main, sub }: RowRef, row: Buffer, tombstone: boolean): Change {
  const kv = withSharedKey(index, decodeRow(row))
  if (tombstone) return deletionOf(kv.key, { main, sub })
  return new Change(sub, false, kv, undefined, kv.createRevision !== kv.modRevision)
}

export function deletionOf(key: string, { main, sub }: RowRef): Change {
  const deleted = { key, createRevision: 0, modRevision: main, version: 0, value: emptyValue, lease: 0n }
  return new Change(sub, true, deleted, undefined, true)
}

/** The index keeps a long key on the heap. Copies of all the keys of a large delete could exhaust that heap. */
function withSharedKey(index: KeyIndex, kv: KeyValue): KeyValue {
  const slot = kv.key.length > offHeapKeyBytesMax ? index.find(kv.key) : -1
  return slot < 0 ? kv : { ...kv, key: index.slots.keyOf(slot) }
}

/**
 * Loads each change's previous key-value, as of the preceding revision. Compacted ones stay undefined. Small changes
 * can have large previous values, so loading stops at a revision boundary once the size limit is reached. Within a
 * revision, it stops once the list is large, and the remaining changes of that revision keep `previousOnDisk`.
 * @param changes changes from one slice, in order
 * @returns the last revision covered, or undefined if all changes are covered
 */
export async function loadPrevious(state: StoreState, changes: readonly Change[]): Promise<number | undefined> {
  let bytes = 0
  let waiting: { readonly change: Change; readonly ref: RowRef }[] = []
  let waitingBytes = 0
  const loadWaiting = async (): Promise<void> => {
    // A previous value is never its key's newest, so it bypasses the value cache.
    const rows = await readRows(
      state,
      waiting.map(({ ref }) => ref),
    )
    for (const [i, { change }] of waiting.entries()) bytes += setPrevious(change, decodeRow(rows[i] as Buffer))
    waiting = []
    waitingBytes = 0
  }
  for (const [i, change] of changes.entries()) {
    if (i % changesPerYield === changesPerYield - 1) await state.waitForTurn()
    const { modRevision } = change.kv
    const isNewRevision = modRevision !== changes[i - 1]?.kv.modRevision
    if (isNewRevision && (waiting.length >= loadRows || waitingBytes >= messageBytesMax)) await loadWaiting()
    if (isNewRevision && bytes >= messageBytesMax) {
      await loadWaiting()
      return modRevision - 1
    }
    if (!isNewRevision && isLarge(i, bytes + waitingBytes)) {
      await loadWaiting()
      return modRevision
    }
    const isReadable = change.previousOnDisk && modRevision > state.compactRevision
    const ref = isReadable ? findPreviousRow(state.index, change) : undefined
    const earlier = ref === undefined ? undefined : findChange(changes, ref)
    if (ref === undefined) {
      change.previousOnDisk = false
      if (change.previous !== undefined) bytes += keyValueBytes(change.previous)
    } else if (earlier !== undefined) bytes += setPrevious(change, earlier.kv)
    else {
      const row = state.rowInMemory(ref.main, ref.sub, noRows)
      if (row !== undefined) bytes += setPrevious(change, decodeRow(row))
      else {
        waiting.push({ change, ref })
        waitingBytes += ref.bytes
      }
    }
  }
  await loadWaiting()
  return undefined
}

/** Returns the change that wrote a row, if it is among `changes`, which are in revision order. */
function findChange(changes: readonly Change[], { main, sub }: RowRef): Change | undefined {
  let low = 0
  let high = changes.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const change = changes[middle] as Change
    const order = change.kv.modRevision - main || change.sub - sub
    if (order === 0) return change
    if (order < 0) low = middle + 1
    else high = middle
  }
  return undefined
}

const noRows = new LoadedRows()

function setPrevious(change: Change, previous: KeyValue): number {
  change.previous = previous
  change.previousOnDisk = false
  return keyValueBytes(previous)
}

/** The revision before the change must be pinned. `bytes` includes the row's revision key. */
export function findPreviousRow(
  index: KeyIndex,
  { deleted, kv }: Change,
): (RowRef & { readonly bytes: number }) | undefined {
  const before = kv.modRevision - 1
  if (!deleted && kv.createRevision === kv.modRevision) return undefined
  const slot = index.find(kv.key)
  const record = slot < 0 ? notFound : index.visibleRecordAt(slot, before)
  if (record === notFound) return undefined
  return {
    main: index.mainRevisionOf(slot, record),
    sub: index.subRevisionOf(slot, record),
    bytes: index.rowBytesOf(slot, record),
  }
}
