/**
 * Executes the writes of one request. Its puts and deletes share a main revision and get consecutive sub revisions.
 *
 * Changes enter the index immediately, so the request's own reads see them. A long request may yield partway through.
 * Other requests then read at the store's revision, which stays below the new one until `commit`. Leases and watchers
 * are notified at commit.
 */
import { assert, defined } from '../../../base/assert.ts'
import { trailerBytes } from '../../../storage/engine/row-envelope.ts'
import { newestRecord, notFound } from '../index/key-index.ts'
import type { LoadedRows, StoreState } from '../state/state.ts'
import { Change, isLarge } from '../types/change.ts'
import { emptyValue, type KeyValue } from '../types/key-value.ts'
import { decodeRow, packRow, packTombstone } from '../types/row.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'

/** Receives changes synchronously, in revision order. */
export interface ChangeListener {
  /** True if there are synced watchers. Otherwise no `Change` objects are created. */
  readonly listening: boolean
  /** True if any watcher needs previous values. */
  readonly wantsPrevious: boolean
  onChanges(revision: number, changes: readonly Change[]): void
}

interface Undo {
  readonly slot: number
  /** True if the key was already in the index. */
  readonly known: boolean
  readonly value: Buffer | undefined
  readonly lease: bigint
}

interface LeaseMove {
  readonly key: string
  readonly from: bigint
  readonly to: bigint
}

export class Writer {
  readonly #state: StoreState
  readonly #undo: Undo[] = []
  #leaseMoves: LeaseMove[] = []
  listener: ChangeListener | undefined = undefined
  /** True if changes are being recorded for the listener. */
  #recordingChanges = false
  #changes: Change[] = []
  #main = 0
  #sub = 0
  #putBytes = 0
  #deletedBytes = 0
  #undoable = false
  #settling = false

  constructor(state: StoreState) {
    this.#state = state
  }

  /** Begins a request. `rollback` may be called only if `undoable` is true. */
  begin(undoable: boolean): void {
    assert(this.#sub === 0, 'one request is applied at a time', this.#main)
    this.#main = this.#state.revision + 1
    this.#recordingChanges = this.listener?.listening === true
    this.#putBytes = this.#deletedBytes = 0
    this.#undoable = this.#state.mayRollBack = undoable
  }

  /** The revision for this request's reads and responses. It becomes the new revision after the first change. */
  get revision(): number {
    return this.#sub > 0 ? this.#main : this.#main - 1
  }

  /** The number of changes that this request has made so far. */
  get changeCount(): number {
    return this.#sub
  }

  /**
   * Puts a key. The caller must have checked that the lease exists.
   * @param slot the key's slot, or -1
   * @param value passed to watchers without copying
   * @param loaded may hold the previous value, for watchers
   */
  put(slot: number, key: string, value: Buffer, lease: bigint, loaded: LoadedRows): void {
    const { index, cache, log, usage } = this.#state
    const counter = usage.match(key)
    if (counter !== undefined) usage.record(counter, key, usage.sizeOf(slot), key.length + value.length)
    const known = slot >= 0
    const live = known && index.isLive(slot)
    const oldLease = live ? index.slots.leaseOf(slot) : 0n
    const previous = this.#recordingChanges && live ? this.#previous(slot, loaded) : undefined
    const oldValue = this.#undoable && live ? cache.get(slot) : undefined
    if (known) index.putAt(slot, key, this.#main, this.#sub)
    else slot = index.putNew(key, this.#main, this.#sub)
    if (this.#undoable) this.#undo.push({ slot, known, value: oldValue, lease: oldLease })
    if (lease !== oldLease) this.#moveLease(slot, key, oldLease, lease)
    const create = index.createRevisionOf(slot, newestRecord)
    const version = index.versionOf(slot, newestRecord)
    const packed = packRow(log.slab, key, create, this.#main, this.#sub, version, value, lease)
    log.add(this.#main, packed, false)
    index.setRowBytes(slot, packed.length - trailerBytes)
    cache.set(slot, value)
    this.#putBytes += key.length + value.length
    this.#sub++
    this.#state.indexRevision = this.#main
    if (!this.#recordingChanges) return
    const kv: KeyValue = { key, createRevision: create, modRevision: this.#main, version, value, lease }
    this.#changes.push(new Change(this.#sub - 1, false, kv, previous, live && previous === undefined))
  }

  /** Deletes a live key. A large deletion leaves its values in the cache (see `StoreState.deletedValue`). */
  delete(slot: number, loaded: LoadedRows): void {
    const { index, cache, log, usage } = this.#state
    const key = index.slots.keyOf(slot)
    const counter = usage.match(key)
    if (counter !== undefined) usage.record(counter, key, usage.sizeOf(slot), 0)
    const lease = index.slots.leaseOf(slot)
    const previous = this.#recordingChanges ? this.#previous(slot, loaded) : undefined
    if (this.#undoable) this.#undo.push({ slot, known: true, value: cache.get(slot), lease })
    this.#deletedBytes += index.rowBytesOf(slot, newestRecord)
    if (!isLarge(this.#sub, this.#deletedBytes)) cache.delete(slot)
    index.tombstone(slot, this.#main, this.#sub)
    if (lease !== 0n) this.#leaseMoves.push({ key, from: lease, to: 0n })
    const packed = packTombstone(log.slab, key, this.#main, this.#sub)
    log.add(this.#main, packed, true)
    index.setRowBytes(slot, packed.length - trailerBytes)
    this.#sub++
    this.#state.indexRevision = this.#main
    if (!this.#recordingChanges) return
    const kv = { key, createRevision: 0, modRevision: this.#main, version: 0, value: emptyValue, lease: 0n }
    this.#changes.push(new Change(this.#sub - 1, true, kv, previous, previous === undefined))
  }

  /** Called when the request yields. Keeps its changes so far out of write batches. */
  pause(): void {
    if (this.#sub > 0) this.#state.log.withhold(this.#sub)
  }

  /**
   * True if a watcher was added while the request was paused, even before its first change. See `recordMissedChanges`.
   */
  get hasMissedChanges(): boolean {
    return !this.#recordingChanges && this.listener?.listening === true
  }

  /** Records the changes that were made while there were no watchers. */
  *recordMissedChanges(): Steps<void> {
    const { log } = this.#state
    this.#recordingChanges = true
    const subs = this.#sub
    for (let sub = 0; sub < subs; sub++) {
      if (sub > 0 && sub % this.#state.steps.writes === 0) yield yieldOnly
      const row = decodeRow(
        defined(log.unflushed.get(this.#main, sub), "a request's rows stay unflushed until it commits", sub),
      )
      const deleted = row.version === 0
      this.#changes.push(
        new Change(sub, deleted, { ...row, modRevision: this.#main }, undefined, deleted || row.version > 1),
      )
    }
  }

  /** True if `settleLeases` should run before `commit`. */
  get hasManyLeases(): boolean {
    return this.#leaseMoves.length > this.#state.steps.writes
  }

  /** True while the leases reflect only part of the new revision. */
  get isSettling(): boolean {
    return this.#settling
  }

  /** Attaches and detaches the changed keys, in steps. The request can no longer be rolled back afterwards. */
  *settleLeases(): Steps<void> {
    this.#settling = true
    const moves = this.#leaseMoves
    this.#leaseMoves = []
    const { writes } = this.#state.steps
    for (let start = 0; start < moves.length; start += writes) {
      this.#applyLeaseMoves(moves.slice(start, start + writes))
      yield yieldOnly
    }
  }

  /** Commits the request and returns the revision for the response. */
  commit(): number {
    const state = this.#state
    if (this.#sub === 0) return state.revision
    this.#sub = 0
    this.#settling = false
    state.log.release()
    state.revision = this.#main
    state.stats.totalPutBytes += this.#putBytes
    state.usage.finishRequest(true)
    if (this.#undo.length > 0) this.#undo.length = 0
    if (this.#leaseMoves.length > 0) {
      this.#applyLeaseMoves(this.#leaseMoves)
      this.#leaseMoves.length = 0
    }
    if (this.#changes.length > 0) {
      const changes = this.#changes
      this.#changes = []
      this.listener?.onChanges(this.#main, changes)
    }
    return this.#main
  }

  /** Undoes all changes, newest first. */
  *rollback(): Steps<void> {
    const { index, cache, log, usage } = this.#state
    log.pop(this.#sub)
    this.#sub = 0
    this.#leaseMoves.length = 0
    this.#changes = []
    for (let undo = this.#undo.pop(); undo !== undefined; undo = this.#undo.pop()) {
      const key = index.slots.keyOf(undo.slot)
      const undoneSize = usage.sizeOf(undo.slot)
      cache.delete(undo.slot)
      index.undo(undo.slot)
      if (undo.known) {
        index.slots.setLease(undo.slot, undo.lease)
        if (undo.value !== undefined) cache.set(undo.slot, undo.value)
      }
      const counter = usage.match(key)
      if (counter !== undefined) usage.record(counter, key, undoneSize, undo.known ? usage.sizeOf(undo.slot) : 0)
      if (this.#undo.length % this.#state.steps.writes === 0) yield yieldOnly
    }
    usage.finishRequest(false)
    this.#state.indexRevision = this.#state.revision
  }

  #applyLeaseMoves(moves: readonly LeaseMove[]): void {
    const { leases } = this.#state
    for (const { key, from, to } of moves) {
      if (from !== 0n) leases.detach(from, key)
      if (to !== 0n) leases.attach(to, key)
    }
  }

  #moveLease(slot: number, key: string, from: bigint, to: bigint): void {
    this.#state.index.slots.setLease(slot, to)
    this.#leaseMoves.push({ key, from, to })
  }

  /** A live key's key-value before this request, for watchers. Also undefined if the value is only on disk. */
  #previous(slot: number, loaded: LoadedRows): KeyValue | undefined {
    if (this.listener?.wantsPrevious !== true) return undefined
    const { index } = this.#state
    const record = index.visibleRecordAt(slot, this.#main - 1)
    if (record === newestRecord) return this.#state.newestKv(slot, loaded)
    // This request has already changed the key once.
    if (record === notFound) return undefined
    const row = this.#state.rowInMemory(index.mainRevisionOf(slot, record), index.subRevisionOf(slot, record), loaded)
    return row === undefined ? undefined : decodeRow(row)
  }
}
