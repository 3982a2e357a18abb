/**
 * Provides the key-values that a write or a transaction returns: those of its ranges, and previous values.
 *
 * A committed entry cannot be rejected, and every member applies it, also after a restart. Its result may be larger
 * than the memory, so an apply reads nothing from disk for it, and takes only a few values from memory. Every other list
 * gets a placeholder and a position in the store: a revision, and the number of the request's own changes that precede
 * the list. The member with the waiting client reads from these positions after the apply, and the others drop them.
 *
 * Invariants:
 *  1. No list affects the state or an error, so members may differ in which lists they postpone.
 *  2. The postponed ranges are in the order of the result's placeholders.
 */
import { assert, defined, throwToProcess } from '../../../base/assert.ts'
import { readRanges } from '../read/client-reads.ts'
import { plainRange, RangeExecution } from '../read/range.ts'
import { oldestRevision } from '../read/range-plan.ts'
import { resultKeyHeapBytes } from '../read/range-size.ts'
import type { OperationContext } from '../state/state.ts'
import { detachKv, type KeyValue, keyValueBytes, placeholderKv } from '../types/key-value.ts'
import type { OpResult, RangeRequest, RangeResult, ReadControl } from '../types/requests.ts'

/** The memory that the lists of one result may take before the others are postponed. */
const inlineBytesMax = 256 * 1024

/** A point between two operations of a request. `Writer` implements it. */
export interface Position {
  readonly revision: number
  readonly changeCount: number
}

type ResultOf = { [Op in OpResult as Op['case']]: Op['value'] }

export class ResultLists {
  readonly #context: OperationContext
  readonly #control: ReadControl | undefined
  #postponed: RangeExecution[] | undefined = undefined
  #inlineBytes = 0

  /** @param control set for a client's read-only transaction */
  constructor(context: OperationContext, control?: ReadControl) {
    this.#context = context
    this.#control = control
  }

  range(request: RangeRequest, { revision, changeCount }: Position): RangeResult {
    const { state, loaded, budget } = this.#context
    const run = new RangeExecution(state, request, revision)
    const result = run.trySync(loaded, this)
    budget.chargeKeys(run.keysVisited)
    if (result !== undefined) {
      for (const kv of result.kvs) this.#count(kv)
      return result
    }
    this.#postponed ??= []
    this.#postponed.push(run.postpone(changeCount))
    return { revision, kvs: [placeholderKv], more: false, count: 0 }
  }

  /** Call it before the key is changed. `slot` is -1 for an unknown key. */
  previous(slot: number, position: Position): KeyValue | undefined {
    const { state, loaded } = this.#context
    if (slot < 0 || !state.index.isLive(slot)) return undefined
    const kv = state.newestKv(slot, loaded)
    if (kv === undefined || !this.mayReturnInline(keyValueBytes(kv)))
      return this.range(plainRange(state.index.slots.keyOf(slot)), position).kvs[0]
    this.#count(kv)
    return kv
  }

  mayReturnInline(bytes: number): boolean {
    const totalBytes = this.#inlineBytes + bytes
    return totalBytes <= inlineBytesMax && this.#control?.mayReturnInline(totalBytes) !== false
  }

  /** Adds `readValues` to the result of a successful request, if a list was postponed. */
  finish<Case extends OpResult['case']>(kind: Case, value: ResultOf[Case]): ResultOf[Case] {
    if (this.#postponed === undefined) return value
    const op = mapLists({ case: kind, value } as OpResult, detachList)
    return { ...op.value, readValues: this.#createReader(op, this.#postponed) } as ResultOf[Case]
  }

  #count(kv: KeyValue): void {
    this.#inlineBytes += resultKeyHeapBytes + kv.key.length + kv.value.length
  }

  #createReader(op: OpResult, runs: readonly RangeExecution[]): (control?: ReadControl) => Promise<unknown> {
    const { state } = this.#context
    const revision = oldestRevision(runs)
    // The next entry may be a compaction. This pin expires by itself, so a result without a reader cannot leak it.
    const unpin = state.pins.pin(revision)
    let isPinned = true
    const expire = (): void => {
      isPinned = false
      unpin()
    }
    state.yieldToLoop().then(expire).catch(throwToProcess)
    return async (control) => {
      assert(isPinned || revision >= state.compactRevision, 'a result is read before its pin expires', revision)
      const { results, ...rest } = await readRanges(state, runs, control, this.#inlineBytes)
      let next = 0
      const { value } = mapLists(op, (kvs) =>
        kvs[0] === placeholderKv ? defined(results[next++], 'each placeholder has a range') : { kvs },
      )
      assert(next === runs.length, 'each postponed range has a placeholder', next, runs.length)
      return { ...value, ...rest }
    }
  }
}

type List = Pick<RangeResult, 'kvs'>

function detachList(kvs: readonly KeyValue[]): List {
  return { kvs: kvs[0] === placeholderKv ? kvs : kvs.map(detachKv) }
}

/** Replaces each list, in order. A range also takes the other fields of its replacement. */
function mapLists(op: OpResult, replace: (kvs: readonly KeyValue[]) => List): OpResult {
  switch (op.case) {
    case 'responseRange':
      return { ...op, value: { ...op.value, ...replace(op.value.kvs) } }
    case 'responsePut':
      return { ...op, value: { ...op.value, prevKv: op.value.prevKv && replace([op.value.prevKv]).kvs[0] } }
    case 'responseDeleteRange':
      return { ...op, value: { ...op.value, prevKvs: replace(op.value.prevKvs).kvs } }
    case 'responseTxn':
      return { ...op, value: { ...op.value, responses: op.value.responses.map((inner) => mapLists(inner, replace)) } }
  }
}
