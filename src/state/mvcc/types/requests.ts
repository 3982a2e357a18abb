/**
 * The store's requests and results, as structural types. The generated `etcdserverpb` messages satisfy the request
 * types, and results hold the data needed to build a response. See `proto/` for the meaning of each field.
 */
import type { Reason } from '../../../rules/errors.ts'
import type { KeyValue } from './key-value.ts'
import type { RowPlan } from './row-plan.ts'

export interface RangeRequest {
  readonly key: string
  readonly rangeEnd: string
  readonly limit: number
  readonly revision: number
  readonly sortOrder: number
  readonly sortTarget: number
  readonly serializable: boolean
  readonly keysOnly: boolean
  readonly countOnly: boolean
  readonly minModRevision: number
  readonly maxModRevision: number
  readonly minCreateRevision: number
  readonly maxCreateRevision: number
}

/** `RangeRequest.SortOrder` */
export const SortOrder = { None: 0, Ascend: 1, Descend: 2 } as const

/** `RangeRequest.SortTarget` */
export const SortTarget = { Key: 0, Version: 1, Create: 2, Mod: 3, Value: 4 } as const

export interface PutRequest {
  readonly key: string
  readonly value: Buffer
  readonly lease: bigint
  readonly prevKv: boolean
  readonly ignoreValue: boolean
  readonly ignoreLease: boolean
}

export interface DeleteRangeRequest {
  readonly key: string
  readonly rangeEnd: string
  readonly prevKv: boolean
}

/** `Compare.CompareResult` */
export const CompareResult = { Equal: 0, Greater: 1, Less: 2, NotEqual: 3 } as const

/** `Compare.CompareTarget` */
export const CompareTarget = { Version: 0, Create: 1, Mod: 2, Value: 3, Lease: 4 } as const

export interface Compare {
  readonly result: number
  readonly target: number
  readonly key: string
  readonly rangeEnd: string
  readonly targetUnion:
    | { readonly case: 'version' | 'createRevision' | 'modRevision'; readonly value: number }
    | { readonly case: 'value'; readonly value: Buffer }
    | { readonly case: 'lease'; readonly value: bigint }
    | undefined
}

export interface RequestOp {
  readonly request:
    | { readonly case: 'requestRange'; readonly value: RangeRequest }
    | { readonly case: 'requestPut'; readonly value: PutRequest }
    | { readonly case: 'requestDeleteRange'; readonly value: DeleteRangeRequest }
    | { readonly case: 'requestTxn'; readonly value: TxnRequest }
    | undefined
}

export interface TxnRequest {
  readonly compare: readonly Compare[]
  readonly success: readonly RequestOp[]
  readonly failure: readonly RequestOp[]
}

export interface MayDefer {
  /** One list for each `placeholderKv` in the result. Set only if the caller allowed it, and the caller must close it. */
  readonly deferred?: RowPlan<KeyRow>
}

export interface WriteResult<Result> extends MayDefer {
  /**
   * Set if the apply has left a `placeholderKv` in the result. Returns the result with those lists read or deferred.
   * Call it at most once, in the event loop iteration of the apply. A result that is dropped needs no cleanup.
   */
  readonly readValues?: (control?: ReadControl) => Promise<Result>
}

export interface PutResult extends WriteResult<PutResult> {
  readonly revision: number
  readonly prevKv: KeyValue | undefined
}

export interface DeleteRangeResult extends WriteResult<DeleteRangeResult> {
  readonly revision: number
  readonly deleted: number
  readonly prevKvs: readonly KeyValue[]
}

export interface RangeResult extends MayDefer {
  readonly revision: number
  readonly kvs: readonly KeyValue[]
  readonly more: boolean
  readonly count: number
}

/** A key-value from memory, or its row as the storage engine holds it. */
export type KeyRow = KeyValue | Buffer

/** Returns the size in a response of a row of this size. */
export type ItemBytes = (rowBytes: number) => number

/** Limits the CPU time and memory that one read by a client uses. */
export interface ReadControl {
  /** True if the caller handles `MayDefer.deferred`. */
  readonly mayDefer: boolean
  readonly itemBytes: ItemBytes
  /** The memory that sending a deferred result needs, apart from its largest key-value. */
  readonly chunkBytes: number
  /** True if a result of this size may be returned without a turn or a reservation. */
  mayReturnInline(bytes: number): boolean
  /** True if a result of this size need not be deferred. */
  maySendWhole(bytes: number): boolean
  /** True if this much memory may be used only to make the read faster. */
  isPlentiful(bytes: number): boolean
  /** Reports the index keys that the read has visited since its last report. */
  onScanned?(keys: number): void
  /** Resolves when work of this cost may run. Rejects if the client has gone. */
  turn(cost: number): Promise<void>
  /**
   * Resolves when the read may hold this much memory. Rejects if the client has gone, or the member is too small.
   * @param purpose set if no reading or sorting follows, so that no turn is needed
   */
  reserve(bytes: number, purpose?: 'plan'): Promise<void>
  /** Replaces the reservation without waiting. */
  hold(bytes: number): void
}

/** `revision` belongs to the outer header. The header of a nested response is empty on the wire. */
export interface TxnResult extends WriteResult<TxnResult> {
  readonly revision: number
  readonly succeeded: boolean
  readonly responses: readonly OpResult[]
}

export type OpResult =
  | { readonly case: 'responseRange'; readonly value: RangeResult }
  | { readonly case: 'responsePut'; readonly value: PutResult }
  | { readonly case: 'responseDeleteRange'; readonly value: DeleteRangeResult }
  | { readonly case: 'responseTxn'; readonly value: TxnResult }

/** Identifies the row written by operation `sub` of revision `main`. */
export interface RowRef {
  readonly main: number
  readonly sub: number
}

/** A limit that a write would exceed. */
export interface Excess {
  readonly prefix: string
  readonly resource: 'bytes' | 'keys'
  readonly limit: number
  /** The usage before the write, and what the write would add. */
  readonly used: number
  readonly added: number
  /** Set if the write would pass at the protocol level that has the allowance. */
  readonly needsAllowance?: true
}

/** The result of an apply. A failure is a result too, and is the same on every member. */
export type Outcome<T> =
  | { readonly ok: T; readonly failed?: never; readonly pause?: never; readonly excess?: never }
  | { readonly failed: Reason; readonly excess?: Excess; readonly ok?: never; readonly pause?: never }
  | { readonly pause: PausedApply<T>; readonly ok?: never; readonly failed?: never; readonly excess?: never }

/** The outcome of a write that a size limit rejects. */
export function quotaExceeded(excess: Excess): Outcome<never> {
  return { failed: 'QuotaExceeded', excess }
}

/** A partially executed apply. Its changes are not yet visible, and nothing else may be applied until it finishes. */
export interface PausedApply<T> {
  /** The rows that the next step needs. `Store.prepare` loads them, or yields to the event loop if there are none. */
  readonly rows: readonly RowRef[]
  readonly resume: () => Outcome<T>
}

/** Maps an outcome through `next` once the apply has finished successfully. */
export function mapOutcome<T, U>(outcome: Outcome<T>, next: (ok: T) => U): Outcome<U> {
  const { ok, failed, pause } = outcome
  if (pause !== undefined) return { pause: { rows: pause.rows, resume: () => mapOutcome(pause.resume(), next) } }
  return failed === undefined ? { ok: next(ok) } : outcome
}
