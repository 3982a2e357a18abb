/** Deletes many keys in steps, as a single revision. Used by DeleteRange, transactions and lease revocation. */
import { keyRange } from '../../../base/bytes.ts'
import { skipDeleted } from '../index/key-tree.ts'
import { plainRange } from '../read/range.ts'
import type { OperationContext } from '../state/state.ts'
import type { DeleteRangeRequest, DeleteRangeResult } from '../types/requests.ts'
import { type Steps, sortInSteps, yieldOnly } from '../types/steps.ts'
import type { ResultLists } from './result-lists.ts'
import type { Writer } from './writer.ts'

/** Deletes a single key synchronously. Returns undefined, with no effect, for a range. */
export function tryDeleteSync(
  { state, loaded }: OperationContext,
  writer: Writer,
  lists: ResultLists,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
): DeleteRangeResult | undefined {
  if (rangeEnd !== '') return undefined
  const slot = state.index.find(key)
  if (slot < 0 || !state.index.isLive(slot)) return { revision: writer.revision, deleted: 0, prevKvs: [] }
  const previous = prevKv ? lists.previous(slot, writer) : undefined
  writer.delete(slot, loaded)
  return { revision: writer.revision, deleted: 1, prevKvs: previous === undefined ? [] : [previous] }
}

/** Deletes the live keys of a range. */
export function* deleteRange(
  context: OperationContext,
  writer: Writer,
  lists: ResultLists,
  request: DeleteRangeRequest,
): Steps<DeleteRangeResult> {
  const { index, steps } = context.state
  const prevKvs = request.prevKv ? lists.range(plainRange(request.key, request.rangeEnd), writer).kvs : []
  const range = keyRange(request.key, request.rangeEnd)
  const to = range.isSingleKey ? `${range.from}\0` : range.to
  let deleted = 0
  for (let next: string | undefined = range.from; next !== undefined;) {
    const slots: number[] = []
    next = index.collect({ from: next, to }, steps.writes, slots, skipDeleted(writer.revision))
    deleted += deleteSlots(context, writer, slots)
    if (context.budget.shouldYield(slots.length)) yield yieldOnly
  }
  return { revision: writer.revision, deleted, prevKvs }
}

/** Deletes the given keys in key order, skipping those that do not exist. Returns the number deleted. */
export function* deleteKeys(context: OperationContext, writer: Writer, keys: Iterable<string>): Steps<number> {
  const { index, steps } = context.state
  const inOrder = [...keys]
  yield* sortInSteps(inOrder, (a, b) => a < b, steps)
  let deleted = 0
  for (let start = 0; start < inOrder.length; start += steps.writes) {
    const slots = inOrder.slice(start, start + steps.writes).map((key) => index.find(key))
    deleted += deleteSlots(context, writer, slots)
    if (context.budget.shouldYield(slots.length)) yield yieldOnly
  }
  return deleted
}

function deleteSlots({ state, loaded }: OperationContext, writer: Writer, slots: readonly number[]): number {
  let deleted = 0
  for (const slot of slots) {
    if (slot < 0 || !state.index.isLive(slot)) continue
    writer.delete(slot, loaded)
    deleted++
  }
  return deleted
}
