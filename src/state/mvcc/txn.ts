/**
 * Executes a transaction: the compares select a branch, which is validated and then executed.
 *
 * All compares, including those of nested transactions, see the state before the first operation. So does validation
 * (leases and keys exist, revisions are readable), which makes the transaction all-or-nothing. Most transactions are
 * short and find everything in memory, and `trySync` executes them synchronously. The others run in steps (see
 * `steps.ts`).
 *
 * Size quotas apply to the net effect of the transaction. A lone put is checked before it runs. The effect of several
 * writes is known only afterwards, so they run with an undo log and are rolled back if they exceed a limit.
 */
import { assert, defined } from '../../base/assert.ts'
import type { Reason } from '../../base/errors.ts'
import { evaluateCompareInSteps, tryEvaluateCompare } from './compare.ts'
import { deleteRange, tryDeleteSync } from './delete.ts'
import { checkPut, findRowToLoadForPut, preparePut } from './put.ts'
import {
  type OpResult,
  type Outcome,
  type PutRequest,
  type PutResult,
  quotaExceeded,
  type RangeRequest,
  type ReadControl,
  type RequestOp,
  type TxnRequest,
  type TxnResult,
} from './requests.ts'
import { ResultLists } from './result-lists.ts'
import type { OperationContext } from './state.ts'
import { type Steps, yieldOnly } from './steps.ts'
import type { Writer } from './writer.ts'

/** The branch that a transaction selected, with the decisions of its nested transactions in order. */
interface Decision {
  readonly succeeded: boolean
  readonly ops: readonly RequestOp[]
  readonly nested: readonly Decision[]
}

/** Any operation except a nested transaction. */
type Operation = Exclude<RequestOp['request'], undefined | { readonly case: 'requestTxn' }>

const notNested: readonly Decision[] = []

export class TxnExecution {
  readonly #request: TxnRequest
  readonly #context: OperationContext
  readonly #writer: Writer | undefined
  readonly #lists: ResultLists
  /** The store's revision before the first operation. */
  readonly #revision: number
  #decision: Decision | undefined = undefined
  readonly #responses: OpResult[] = []
  /** The number of operations that `trySync` has executed. */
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
    const decision = this.#tryDecideSync()
    if (decision === undefined) return undefined
    const failure = this.#begin(decision)
    if (failure !== undefined) return failure
    for (const { request } of decision.ops) {
      if (request !== undefined && request.case !== 'requestTxn') {
        const response = this.#tryExecuteOp(request)
        if (response === undefined) return undefined
        this.#responses.push(response)
      }
      this.#done++
      if (this.#failed !== undefined || this.#context.budget.shouldYield(1)) return undefined
    }
    if (this.#findExcess() !== undefined) return undefined
    return this.#writer?.hasManyLeases === true ? undefined : this.#commit(decision)
  }

  *steps(): Steps<Outcome<TxnResult>> {
    let decision = this.#decision
    if (decision === undefined) {
      decision = yield* this.#decide(this.#request)
      const failure = this.#begin(decision)
      if (failure !== undefined) return failure
    }
    yield* this.#execute(decision, this.#responses, this.#done)
    const failure = this.#failed === undefined ? this.#findExcess() : { failed: this.#failed }
    if (failure !== undefined) {
      yield* this.#requireWriter().rollback()
      return failure
    }
    if (this.#writer?.hasManyLeases === true) yield* this.#writer.settleLeases()
    return this.#commit(decision)
  }

  /**
   * Returns undefined if the branch has a nested transaction, or if the compares exceed one step or need values from
   * disk.
   */
  #tryDecideSync(): Decision | undefined {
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
    return { succeeded, ops, nested: notNested }
  }

  *#decide({ compare, success, failure }: TxnRequest): Steps<Decision> {
    let succeeded = true
    for (const condition of compare) {
      succeeded =
        tryEvaluateCompare(this.#context, condition, this.#revision) ??
        (yield* evaluateCompareInSteps(this.#context, condition, this.#revision))
      if (this.#context.budget.shouldYield(1)) yield yieldOnly
      if (!succeeded) break
    }
    const ops = succeeded ? success : failure
    const nested: Decision[] = []
    for (const { request } of ops) if (request?.case === 'requestTxn') nested.push(yield* this.#decide(request.value))
    return { succeeded, ops, nested }
  }

  /**
   * Validates the branch and begins the write. Returns the first error in operation order, in which case nothing has
   * begun.
   */
  #begin(decision: Decision): Outcome<never> | undefined {
    const failed = this.#check(decision)
    if (failed !== undefined) return { failed }
    if (this.#trackedPut !== undefined && !this.#mayExceedQuota) {
      const excess = this.#context.state.usage.checkPut(this.#trackedPut)
      if (excess !== undefined) return quotaExceeded(excess)
    }
    this.#decision = decision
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

  #check({ ops, nested }: Decision): Reason | undefined {
    let nestedAt = 0
    for (const { request } of ops) {
      let failed: Reason | undefined
      switch (request?.case) {
        case 'requestPut':
          this.#puts++
          this.#mayFail ||= request.value.ignoreValue || request.value.ignoreLease
          if (this.#context.state.usage.match(request.value.key) !== undefined) this.#trackedPut = request.value
          failed = checkPut(this.#context.state, request.value)
          break
        case 'requestRange':
          this.#ranges++
          failed = this.#checkRange(request.value)
          break
        case 'requestDeleteRange':
          this.#deletes++
          break
        case 'requestTxn':
          failed = this.#check(nested[nestedAt++] as Decision)
          break
        case undefined:
          break
      }
      if (failed !== undefined) return failed
    }
    return undefined
  }

  /**
   * Unlike a standalone Range, a range in a transaction rejects a negative revision once the store has been compacted.
   */
  #checkRange({ revision }: RangeRequest): Reason | undefined {
    const { state } = this.#context
    if (revision === 0) return undefined
    if (revision > state.revision) return 'FutureRevision'
    return revision < state.compactRevision ? 'Compacted' : undefined
  }

  /** @param from the index of the first operation that has not been executed */
  *#execute({ ops, nested }: Decision, responses: OpResult[], from: number): Steps<void> {
    let nestedAt = 0
    for (const { request } of from === 0 ? ops : ops.slice(from)) {
      if (this.#failed !== undefined) return
      if (request?.case === 'requestTxn') {
        const inner = nested[nestedAt++] as Decision
        const innerResponses: OpResult[] = []
        yield* this.#execute(inner, innerResponses, 0)
        responses.push({
          case: 'responseTxn',
          value: { revision: 0, succeeded: inner.succeeded, responses: innerResponses },
        })
      } else if (request !== undefined)
        responses.push(this.#tryExecuteOp(request) ?? (yield* this.#executeOpInSteps(request)))
      if (this.#context.budget.shouldYield(1)) yield yieldOnly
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

  #commit({ succeeded }: Decision): Outcome<TxnResult> {
    const { stats } = this.#context.state
    stats.puts += this.#puts
    stats.deletes += this.#deletes
    stats.ranges += this.#ranges
    if (this.#puts + this.#deletes + this.#ranges > 1) stats.txns++
    const revision = this.#writer?.commit() ?? this.#revision
    return { ok: this.#lists.finish('responseTxn', { revision, succeeded, responses: this.#responses }) }
  }

  #requireWriter(): Writer {
    return defined(this.#writer, 'a read-only transaction has no puts or deletes')
  }
}
