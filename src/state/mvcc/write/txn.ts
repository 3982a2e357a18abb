/**
 * Executes a transaction: the compares select a list of operations, which is validated and then executed.
 *
 * All compares, including those of nested transactions, see the state before the first operation. So does validation
 * (leases and keys exist, revisions are readable), which makes the transaction all-or-nothing. Most transactions are
 * short and find everything in memory, and `trySync` executes them synchronously. The others run in steps (see
 * `steps.ts`).
 *
 * Since no compare depends on an operation, nesting matters only to the selection and to the shape of the response. In
 * between, a transaction is a flat list with one cursor, at which `steps` continues where `trySync` has stopped.
 *
 * Size quotas apply to the net effect of the transaction. A lone put is checked before it runs. The effect of several
 * writes is known only afterwards, so they run with an undo log and are rolled back if they exceed a limit.
 */
import { assert, defined } from '../../../base/assert.ts'
import type { Reason } from '../../../rules/errors.ts'
import type { OperationContext } from '../state/state.ts'
import {
  type OpResult,
  type Outcome,
  type PutRequest,
  type PutResult,
  quotaExceeded,
  type ReadControl,
  type RequestOp,
  type TxnRequest,
  type TxnResult,
} from '../types/requests.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'
import { evaluateCompareInSteps, tryEvaluateCompare } from './compare.ts'
import { deleteRange, tryDeleteSync } from './delete.ts'
import { checkPut, findRowToLoadForPut, preparePut } from './put.ts'
import { ResultLists } from './result-lists.ts'
import type { Writer } from './writer.ts'

/** What the compares of a transaction have selected. */
interface Plan {
  readonly succeeded: boolean
  /** The operations in the order of execution, with those of nested transactions in their place. */
  readonly ops: readonly RequestOp[]
  /** Undefined if the responses need no nesting. */
  readonly outline: Outline | undefined
}

/** The shape of a response. A number is the index of an operation in the plan. */
interface Outline {
  readonly succeeded: boolean
  readonly items: readonly (number | Outline)[]
}

/** Any operation except a nested transaction. */
type Operation = Exclude<RequestOp['request'], undefined | { readonly case: 'requestTxn' }>

export class TxnExecution {
  readonly #request: TxnRequest
  readonly #context: OperationContext
  readonly #writer: Writer | undefined
  readonly #lists: ResultLists
  /** The store's revision before the first operation. */
  readonly #revision: number
  #plan: Plan | undefined = undefined
  readonly #responses: OpResult[] = []
  /** The number of the plan's operations that have been executed. */
  #done = 0
  /** True if a put uses `ignoreValue` or `ignoreLease`, which fails if an earlier operation deletes its key. */
  #mayFail = false
  #failed: Reason | undefined = undefined
  /** One of the puts under a prefix whose usage is tracked, if there are any. */
  #trackedPut: PutRequest | undefined = undefined
  #puts = 0
  #deletes = 0
  #ranges = 0

  /** @param writer undefined for a read-only transaction */
  constructor(request: TxnRequest, context: OperationContext, writer: Writer | undefined, control?: ReadControl) {
    this.#lists = new ResultLists(context, control)
    this.#request = request
    this.#context = context
    this.#writer = writer
    this.#revision = context.state.revision
  }

  /** Returns the outcome if it takes one step and everything needed is in memory. Otherwise continue with `steps`. */
  trySync(): Outcome<TxnResult> | undefined {
    const plan = this.#tryPlanSync()
    if (plan === undefined) return undefined
    const failure = this.#begin(plan)
    if (failure !== undefined) return failure
    for (const { request } of plan.ops) {
      if (isOperation(request)) {
        const response = this.#tryExecuteOp(request)
        if (response === undefined) return undefined
        this.#responses.push(response)
      }
      this.#done++
      if (this.#failed !== undefined || this.#context.budget.shouldYield(1)) return undefined
    }
    if (this.#findExcess() !== undefined) return undefined
    return this.#writer?.hasManyLeases === true ? undefined : this.#commit(plan)
  }

  *steps(): Steps<Outcome<TxnResult>> {
    let plan = this.#plan
    if (plan === undefined) {
      const ops: RequestOp[] = []
      const outline = yield* this.#select(this.#request, ops)
      plan = { succeeded: outline.succeeded, ops, outline }
      const failure = this.#begin(plan)
      if (failure !== undefined) return failure
    }
    while (this.#done < plan.ops.length && this.#failed === undefined) {
      const request = plan.ops[this.#done++]?.request
      if (isOperation(request))
        this.#responses.push(this.#tryExecuteOp(request) ?? (yield* this.#executeOpInSteps(request)))
      if (this.#context.budget.shouldYield(1)) yield yieldOnly
    }
    const failure = this.#failed === undefined ? this.#findExcess() : { failed: this.#failed }
    if (failure !== undefined) {
      yield* this.#requireWriter().rollback()
      return failure
    }
    if (this.#writer?.hasManyLeases === true) yield* this.#writer.settleLeases()
    return this.#commit(plan)
  }

  /**
   * Returns undefined if the branch has a nested transaction, or if the compares exceed one step or need values from
   * disk.
   */
  #tryPlanSync(): Plan | undefined {
    const { compare, success, failure } = this.#request
    let succeeded = true
    for (const condition of compare) {
      const holds = tryEvaluateCompare(this.#context, condition, this.#revision)
      if (holds === undefined || this.#context.budget.shouldYield(1)) return undefined
      succeeded = holds
      if (!holds) break
    }
    const ops = succeeded ? success : failure
    for (const { request } of ops) if (request?.case === 'requestTxn') return undefined
    return { succeeded, ops, outline: undefined }
  }

  /** Appends the selected operations to `ops`. */
  *#select({ compare, success, failure }: TxnRequest, ops: RequestOp[]): Steps<Outline> {
    let succeeded = true
    for (const condition of compare) {
      succeeded =
        tryEvaluateCompare(this.#context, condition, this.#revision) ??
        (yield* evaluateCompareInSteps(this.#context, condition, this.#revision))
      if (this.#context.budget.shouldYield(1)) yield yieldOnly
      if (!succeeded) break
    }
    const items: (number | Outline)[] = []
    for (const op of succeeded ? success : failure) {
      if (op.request?.case === 'requestTxn') items.push(yield* this.#select(op.request.value, ops))
      else if (op.request !== undefined) items.push(ops.push(op) - 1)
    }
    return { succeeded, items }
  }

  /**
   * Validates the branch and begins the write. Returns the first error in operation order, in which case nothing has
   * begun.
   */
  #begin(plan: Plan): Outcome<never> | undefined {
    for (const { request } of plan.ops) {
      const failed = isOperation(request) ? this.#admit(request) : undefined
      if (failed !== undefined) return { failed }
    }
    if (this.#trackedPut !== undefined && !this.#mayExceedQuota) {
      const excess = this.#context.state.usage.checkPut(this.#trackedPut)
      if (excess !== undefined) return quotaExceeded(excess)
    }
    this.#plan = plan
    this.#writer?.begin(this.#mayFail || this.#mayExceedQuota)
    return undefined
  }

  /** True if the size limits can be checked only after the operations have run. */
  get #mayExceedQuota(): boolean {
    return this.#trackedPut !== undefined && this.#puts + this.#deletes > 1
  }

  #findExcess(): Outcome<never> | undefined {
    const excess = this.#mayExceedQuota ? this.#context.state.usage.checkPending() : undefined
    return excess && quotaExceeded(excess)
  }

  /** Counts an operation, and returns the reason why it cannot run on the state before the transaction. */
  #admit({ case: kind, value }: Operation): Reason | undefined {
    const { state } = this.#context
    switch (kind) {
      case 'requestPut':
        this.#puts++
        this.#mayFail ||= value.ignoreValue || value.ignoreLease
        if (state.usage.match(value.key) !== undefined) this.#trackedPut = value
        return checkPut(state, value)
      case 'requestRange':
        this.#ranges++
        if (value.revision > state.revision) return 'FutureRevision'
        // Unlike a standalone Range, this also rejects a negative revision once the store has been compacted.
        return value.revision !== 0 && value.revision < state.compactRevision ? 'Compacted' : undefined
      case 'requestDeleteRange':
        this.#deletes++
        return undefined
    }
  }

  /** Returns undefined, with no effect, if the operation exceeds one step or needs values from disk. */
  #tryExecuteOp(request: Operation): OpResult | undefined {
    const { state, loaded } = this.#context
    switch (request.case) {
      case 'requestRange': {
        const position = this.#writer ?? { revision: this.#revision, changeCount: 0 }
        return { case: 'responseRange', value: this.#lists.range(request.value, position) }
      }
      case 'requestPut':
        if (findRowToLoadForPut(state, request.value, loaded) !== undefined) return undefined
        return { case: 'responsePut', value: this.#put(request.value) }
      case 'requestDeleteRange': {
        const value = tryDeleteSync(this.#context, this.#requireWriter(), this.#lists, request.value)
        return value === undefined ? undefined : { case: 'responseDeleteRange', value }
      }
    }
  }

  *#executeOpInSteps(request: Operation): Steps<OpResult> {
    const { state, loaded } = this.#context
    assert(request.case !== 'requestRange', 'a range that needs steps is postponed')
    if (request.case === 'requestDeleteRange') {
      const value = yield* deleteRange(this.#context, this.#requireWriter(), this.#lists, request.value)
      return { case: 'responseDeleteRange', value }
    }
    loaded.clear()
    const missing = findRowToLoadForPut(state, request.value, loaded)
    if (missing !== undefined) yield [missing]
    return { case: 'responsePut', value: this.#put(request.value) }
  }

  #put(request: PutRequest): PutResult {
    const { state, loaded } = this.#context
    const writer = this.#requireWriter()
    const put = preparePut(state, request, loaded)
    if (put === undefined) {
      // The key existed at validation, so a delete in this transaction must have removed it.
      this.#failed = 'KeyNotFound'
      return { revision: writer.revision, prevKv: undefined }
    }
    const prevKv = request.prevKv ? this.#lists.previous(put.slot, writer) : undefined
    writer.put(put.slot, request.key, put.value, put.lease, loaded)
    return { revision: writer.revision, prevKv }
  }

  #commit({ succeeded, outline }: Plan): Outcome<TxnResult> {
    const { stats } = this.#context.state
    stats.puts += this.#puts
    stats.deletes += this.#deletes
    stats.ranges += this.#ranges
    if (this.#puts + this.#deletes + this.#ranges > 1) stats.txns++
    const revision = this.#writer?.commit() ?? this.#revision
    const responses = outline === undefined ? this.#responses : nestResponses(outline, this.#responses)
    return { ok: this.#lists.finish('responseTxn', { revision, succeeded, responses }) }
  }

  #requireWriter(): Writer {
    return defined(this.#writer, 'a read-only transaction has no puts or deletes')
  }
}

function isOperation(request: RequestOp['request']): request is Operation {
  return request !== undefined && request.case !== 'requestTxn'
}

function nestResponses({ items }: Outline, flat: readonly OpResult[]): OpResult[] {
  return items.map((item) =>
    typeof item === 'number'
      ? defined(flat[item], 'every operation of the plan has a response')
      : {
          case: 'responseTxn',
          value: { revision: 0, succeeded: item.succeeded, responses: nestResponses(item, flat) },
        },
  )
}
