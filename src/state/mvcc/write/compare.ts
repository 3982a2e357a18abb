/**
 * Evaluates a transaction's compares against the state before the transaction (etcd semantics, `etcdserverpb.Compare`).
 *
 * A compare over a range must hold for every key in it. A missing key has version, revisions and lease 0, and no value.
 * A value compare on a missing key is false for every operator, because an empty value differs from no value.
 */
import { keyRange } from '../../../base/bytes.ts'
import { assertNotFreed } from '../../../base/free-buffer.ts'
import { newestRecord, notFound } from '../index/key-index.ts'
import { skipDeleted } from '../index/key-tree.ts'
import type { LoadedRows, OperationContext, StoreState } from '../state/state.ts'
import { emptyValue } from '../types/key-value.ts'
import { type Compare, CompareResult, CompareTarget, type RowRef } from '../types/requests.ts'
import { decodeRow } from '../types/row.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'

/** A compare over a range loads rows until they have this size, and drops them before it loads more. */
const loadBytes = 512 * 1024

/** Evaluates a compare at revision `at`. Returns undefined if it covers a range or needs a row that is only on disk. */
export function tryEvaluateCompare(
  { state, loaded }: OperationContext,
  compare: Compare,
  at: number,
): boolean | undefined {
  if (compare.rangeEnd !== '') return undefined
  const slot = state.index.find(compare.key)
  const record = slot < 0 ? notFound : state.index.visibleRecordAt(slot, at)
  if (record === notFound) return evaluateForMissingKey(compare)
  const verdict = evaluateForRecord(state, { slot, record }, compare, loaded)
  return typeof verdict === 'boolean' ? verdict : undefined
}

/** Evaluates any compare, yielding and loading rows as needed. */
export function* evaluateCompareInSteps(
  { state, loaded, budget }: OperationContext,
  compare: Compare,
  at: number,
): Steps<boolean> {
  const range = keyRange(compare.key, compare.rangeEnd)
  const to = range.isSingleKey ? `${compare.key}\0` : range.to
  let exists = false
  for (let next: string | undefined = range.from; next !== undefined;) {
    const slots: number[] = []
    next = state.index.collect({ from: next, to }, state.steps.keys, slots, skipDeleted(at))
    const loads: { readonly refs: RowRef[]; bytes: number }[] = []
    for (const slot of slots) {
      const record = state.index.visibleRecordAt(slot, at)
      if (record === notFound) continue
      exists = true
      const verdict = evaluateForRecord(state, { slot, record }, compare, loaded)
      if (verdict === false) return false
      if (verdict === true) continue
      const bytes = state.index.rowBytesOf(slot, record)
      const load = loads.at(-1)
      if (load !== undefined && load.bytes < loadBytes && load.refs.length < state.steps.values) {
        load.refs.push(verdict)
        load.bytes += bytes
      } else loads.push({ refs: [verdict], bytes })
    }
    for (const { refs } of loads) {
      yield refs
      const holds = refs.every((ref) => evaluateForRow(compare, loaded.take(ref)))
      if (holds) continue
      loaded.clear()
      return false
    }
    budget.chargeKeys(slots.length)
    if (budget.shouldYield()) yield yieldOnly
  }
  return exists || evaluateForMissingKey(compare)
}

function evaluateForRecord(
  state: StoreState,
  { slot, record }: { readonly slot: number; readonly record: number },
  compare: Compare,
  loaded: LoadedRows,
): boolean | RowRef {
  const { index } = state
  switch (compare.target) {
    case CompareTarget.Version:
      return applyOperator(compare.result, index.versionOf(slot, record) - numberOperand(compare, 'version'))
    case CompareTarget.Create:
      return applyOperator(
        compare.result,
        index.createRevisionOf(slot, record) - numberOperand(compare, 'createRevision'),
      )
    case CompareTarget.Mod:
      return applyOperator(compare.result, index.mainRevisionOf(slot, record) - numberOperand(compare, 'modRevision'))
    case CompareTarget.Lease:
    case CompareTarget.Value: {
      if (record === newestRecord) {
        if (compare.target === CompareTarget.Lease) {
          return applyOperator(compare.result, order(index.slots.leaseOf(slot), leaseOperand(compare)))
        }
        const value = state.newestValue(slot, loaded)
        if (value !== undefined) return compareValue(compare, value)
      }
      const ref = { main: index.mainRevisionOf(slot, record), sub: index.subRevisionOf(slot, record) }
      const row = state.rowInMemory(ref.main, ref.sub, loaded)
      return row === undefined ? ref : evaluateForRow(compare, row)
    }
    default:
      return applyOperator(compare.result, 0)
  }
}

/** Evaluates a value or lease compare against a row. */
function evaluateForRow(compare: Compare, row: Buffer): boolean {
  const { value, lease } = decodeRow(row)
  if (compare.target === CompareTarget.Lease) return applyOperator(compare.result, order(lease, leaseOperand(compare)))
  return compareValue(compare, value)
}

/** Evaluates a compare for a missing key or an empty range. */
function evaluateForMissingKey(compare: Compare): boolean {
  return compare.target !== CompareTarget.Value && applyOperator(compare.result, compareMissing(compare))
}

function compareMissing(compare: Compare): number {
  switch (compare.target) {
    case CompareTarget.Version:
      return 0 - numberOperand(compare, 'version')
    case CompareTarget.Create:
      return 0 - numberOperand(compare, 'createRevision')
    case CompareTarget.Mod:
      return 0 - numberOperand(compare, 'modRevision')
    case CompareTarget.Lease:
      return order(0n, leaseOperand(compare))
    default:
      return 0
  }
}

/** An operand whose type does not match the target counts as 0. */
function numberOperand(compare: Compare, name: 'version' | 'createRevision' | 'modRevision'): number {
  const union = compare.targetUnion
  return union?.case === name ? union.value : 0
}

function leaseOperand({ targetUnion }: Compare): bigint {
  return targetUnion?.case === 'lease' ? targetUnion.value : 0n
}

function compareValue({ result, targetUnion }: Compare, value: Buffer): boolean {
  const operand = targetUnion?.case === 'value' ? targetUnion.value : emptyValue
  assertNotFreed(value)
  assertNotFreed(operand)
  return applyOperator(result, value.compare(operand))
}

function order(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0
}

function applyOperator(result: number, difference: number): boolean {
  switch (result) {
    case CompareResult.Equal:
      return difference === 0
    case CompareResult.NotEqual:
      return difference !== 0
    case CompareResult.Greater:
      return difference > 0
    case CompareResult.Less:
      return difference < 0
    default:
      return true
  }
}
