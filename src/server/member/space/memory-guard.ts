import type { Call, CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { MemoryPool } from '../../../resources/memory-pool.ts'
import { HistoryHoldsMemory, rangeTooLargeError } from '../../../resources/memory-shortage.ts'
import type { Resources } from '../../../resources/resources.ts'
import { RequestError } from '../../../rules/errors.ts'
import { isCopying } from '../../../state/cluster/replica-state.ts'
import { createKeyCounter } from '../../../state/mvcc/read/range-size.ts'
import { txnPutCost } from '../../../state/mvcc/types/backend-cost.ts'
import type { RequestOp } from '../../../state/mvcc/types/requests.ts'
import {
  deletedKeyHeapBytes,
  measureWriteMemory,
  rewriteCopies,
  writeMemoryBytesMax,
} from '../../../state/mvcc/write/write-memory.ts'
import { rulesOf } from '../state/command-table.ts'
import { deleteHeapBytes, type HeapEstimate, txnHeapBytes } from '../state/request-memory.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { Footprint, MemoryBudget } from './memory-budget.ts'
import type { CurrentData } from './request-reserve.ts'

/**
 * Tombstones that cannot be compacted yet do not count against the budget, up to this fraction of it. Their memory is
 * taken from the memory for requests.
 */
const tombstoneAllowance = 0.15

/** What one request holds at once. */
export interface MemoryNeed {
  readonly heapBytes: number
  /** On and off the heap, for the values that it holds. */
  readonly totalBytes: number
}

/** Applies a `MemoryBudget` to the state of one member. */
export class MemoryGuard {
  readonly budget: MemoryBudget
  readonly #machine: StateMachine
  /** The number of deleted keys that remained after the last compaction at the then-current revision. */
  #kept: { readonly compactRevision: number; readonly keys: number } | undefined

  constructor(budget: MemoryBudget, machine: StateMachine) {
    this.budget = budget
    this.#machine = machine
  }

  get footprint(): Footprint {
    const { store, leases, auth } = this.#machine
    const { index } = store.state
    const { heapBytes, offHeapBytes } = index.footprint
    // A lease expiry cannot be rejected, so reserve the memory needed to delete the keys of large leases.
    const expiryBytes = leases.keysOfLargeLeases * (deletedKeyHeapBytes + index.slots.keys.copyHeapBytes)
    return {
      heapBytes: heapBytes + leases.heapBytes + expiryBytes + auth.heapBytes,
      offHeapBytes,
      keys: index.keys,
      leases: leases.size,
    }
  }

  /**
   * Estimates the store without its history, and with this many keys of the average size. `rowBytes` is an upper bound.
   * It needs no pass over the index.
   */
  estimateCurrentData(keys = this.#machine.store.state.index.liveKeys): CurrentData {
    const { store, hub } = this.#machine
    const { index } = store.state
    const { footprint } = this
    const share = Math.max(0, keys) / Math.max(1, index.keys)
    const estimate = (kind: 'heapBytes' | 'offHeapBytes'): number =>
      footprint[kind] - index.footprint[kind] + share * (index.footprint[kind] - index.slots.histories[kind])
    return {
      footprint: { ...footprint, heapBytes: estimate('heapBytes'), offHeapBytes: estimate('offHeapBytes'), keys },
      rowBytes: index.rowBytes,
      keyBytes: index.slots.keys.copyHeapBytes,
      watcherBytes: hub.watcherBytes,
    }
  }

  /** What a compaction of all history would add to the free memory. */
  get #historyBytes(): number {
    return this.budget.freeBytes(this.estimateCurrentData().footprint) - this.budget.freeBytes(this.footprint)
  }

  /** The used fraction of the budget. At 1 the data must stop growing. */
  get usage(): number {
    return this.budget.usage(this.footprint) - Math.min(tombstoneAllowance, this.#keptTombstoneUsage())
  }

  /**
   * A compaction keeps the tombstones of its own revision, as in etcd, and under NOSPACE no put can create a later
   * revision to compact at. If these tombstones counted in full, deleting all keys and compacting would leave the alarm
   * set permanently. They are therefore discounted until the next compaction removes them.
   */
  #keptTombstoneUsage(): number {
    const { revision, compactRevision, state } = this.#machine.store
    const { index } = state
    const deleted = index.keys - index.liveKeys
    if (revision === compactRevision) this.#kept = { compactRevision, keys: deleted }
    if (this.#kept?.compactRevision !== compactRevision || deleted === 0) return 0
    const keys = Math.min(this.#kept.keys, deleted)
    const share = keys / index.keys
    const { heapBytes, offHeapBytes } = index.footprint
    return this.budget.usage({ heapBytes: share * heapBytes, offHeapBytes: share * offHeapBytes, keys, leases: 0 })
  }

  /** Lends the memory that the data leaves free to requests and responses. */
  resizePool(pool: MemoryPool): void {
    const { footprint, budget } = this
    pool.readBytesMax = budget.freeBytes(footprint)
    pool.historyBytes = this.#historyBytes
    pool.limitBytes = budget.poolBytes(footprint, this.#machine.hub.watcherBytes)
  }

  /**
   * Rejects a request that needs more heap than is left. Counting the keys in a range is slow, so the first estimate
   * assumes that the request touches every key. Keys are counted only if that estimate does not fit.
   */
  check<Request>(request: Request, heapBytes: HeapEstimate<Request>): RequestError | undefined {
    const { store, hub } = this.#machine
    const { index } = store.state
    const keyBytes = index.slots.keys.copyHeapBytes
    const atMost = heapBytes(request, () => index.keys, keyBytes)
    if (atMost === 0) return undefined
    const available = this.budget.requestHeapBytes(this.footprint, hub.watcherBytes)
    if (atMost <= available) return undefined
    const needed = heapBytes(request, createKeyCounter(index), keyBytes)
    if (needed <= available) return undefined
    const withoutHistory = this.budget.requestHeapBytes(this.estimateCurrentData().footprint, hub.watcherBytes)
    return rangeTooLargeError(needed - available, withoutHistory - available)
  }

  /** Checked before a command is proposed. Puts and lease grants are checked together with the quota. */
  checkCommand(request: CommandRequest): RequestError | undefined {
    switch (request.case) {
      case 'deleteRange':
        return this.#checkHistory() ?? this.#checkWrite(request.value, deleteHeapBytes)
      case 'txn':
        return (
          (txnPutCost(request.value) > 0 ? undefined : this.#checkHistory()) ??
          this.#checkWrite(request.value, txnHeapBytes)
        )
      default:
        return rulesOf(request).growth === 'memory' && this.usage >= 1 ? new RequestError('NoSpace') : undefined
    }
  }

  /**
   * Checks a command that may have to hold many values at once. Returns undefined if it certainly fits.
   * @param isSentWhole true if the response cannot be read while it is sent
   * @param turn awaited between the steps of a scan, which it can end by rejecting
   */
  checkValues(
    request: CommandRequest,
    isSentWhole: boolean,
    turn: () => Promise<void>,
  ): Promise<RequestError | undefined> | undefined {
    const op = toRequestOp(request)
    if (op === undefined) return undefined
    const { state } = this.#machine.store
    const atMost = writeMemoryBytesMax(state, op, isSentWhole)
    if (atMost === 0) return undefined
    const freeBytes = this.budget.freeBytes(this.footprint)
    if (atMost <= freeBytes) return undefined
    return measureWriteMemory(state, op, isSentWhole, { turn }).then((bytes) =>
      bytes > freeBytes ? rangeTooLargeError(bytes - freeBytes, this.#historyBytes) : undefined,
    )
  }

  /** Measures what `check` and `checkValues` compare with the free memory. */
  async measureNeed(op: RequestOp, isSentWhole: boolean, turn: () => Promise<void>): Promise<MemoryNeed> {
    const { state } = this.#machine.store
    const { index } = state
    const txn = { compare: [], success: [op], failure: [] }
    const heapBytes = txnHeapBytes(txn, createKeyCounter(index), index.slots.keys.copyHeapBytes)
    return { heapBytes, totalBytes: await measureWriteMemory(state, op, isSentWhole, { turn }) }
  }

  /** The memory that a request leaves free in a store of this size. It is negative if the request does not fit. */
  measureSpareBytes({ heapBytes, totalBytes }: MemoryNeed, footprint = this.footprint): number {
    const { budget } = this
    return Math.min(
      budget.requestHeapBytes(footprint, this.#machine.hub.watcherBytes) - heapBytes,
      budget.freeBytes(footprint) - totalBytes,
    )
  }

  /** True if a replica has the memory to apply a revision of its source, with keys and values of these total sizes. */
  hasRoomForRevision(changes: number, allKeyBytes: number, valueBytes: number): boolean {
    // The footprint already includes the memory for deleting the keys of large leases.
    const unreserved = Math.max(0, changes - this.#machine.leases.keysOfLargeLeases)
    // Until the revision is described, the heap holds a copy of each received key, however long.
    const rejection = this.check(unreserved, (keys, _count, keyBytes) =>
      Math.max(allKeyBytes, keys * (deletedKeyHeapBytes + keyBytes)),
    )
    return rejection === undefined && allKeyBytes + rewriteCopies * valueBytes <= this.budget.freeBytes(this.footprint)
  }

  /** A source that compacts to fit frees the memory for a forwarded write, and the replica copies that compaction first. */
  #checkWrite<Request>(request: Request, heapBytes: HeapEstimate<Request>): RequestError | undefined {
    const rejection = this.check(request, heapBytes)
    if (!(rejection instanceof HistoryHoldsMemory)) return rejection
    const { replica, origin } = this.#machine.membership
    return isCopying(replica) && origin.inheritsIfNew ? undefined : rejection
  }

  /** A delete takes memory until it is compacted, so deletes under NOSPACE must not continue without limit. */
  #checkHistory(): RequestError | undefined {
    const { revision, compactRevision } = this.#machine.store
    const isFull = compactRevision < revision && this.budget.isAtHardLimit(this.footprint)
    return isFull ? new RequestError('CompactBeforeDeleting') : undefined
  }
}

/** Returns undefined for a command that covers no range of keys. */
export function toRequestOp(request: CommandRequest): RequestOp | undefined {
  if (request.case === 'txn') return { request: { case: 'requestTxn', value: request.value } }
  return request.case === 'deleteRange' ? { request: { case: 'requestDeleteRange', value: request.value } } : undefined
}

/** The pause between the steps of a measurement. Rejects if the caller has gone. */
export async function takeTurn({ scheduler, clients }: Resources, call: Call): Promise<void> {
  await scheduler.turn(clients.identify(call))
  if (call.canceled) throw new RequestError('Canceled')
}
