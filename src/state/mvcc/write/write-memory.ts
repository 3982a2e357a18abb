/**
 * Measures, before a write is proposed, what it would have to hold in memory at once:
 *
 * - the values that puts with `ignoreValue` write again, because the rows of a revision are stored atomically;
 * - the keys of a sorted range, with their values if it is sorted by value;
 * - all returned key-values, if the response cannot be sent in chunks.
 */
import { runSteps } from '../read/client-reads.ts'
import { plainRange, RangeExecution } from '../read/range.ts'
import { resultKeyHeapBytes } from '../read/range-size.ts'
import { LoadedRows, type StoreState } from '../state/state.ts'
import { type RangeRequest, type ReadControl, type RequestOp, SortOrder, SortTarget } from '../types/requests.ts'
import { StepBudget, type Steps, yieldOnly } from '../types/steps.ts'

/** A value that is written again is in the row that was read, in the new row, and in the storage engine's batch. */
export const rewriteCopies = 3
/** Heap bytes per key during a bulk delete, excluding the key string: the row, the undo record and the watch event. */
export const deletedKeyHeapBytes = 480

/** An upper bound that needs no scan, and is 0 for most writes. */
export function writeMemoryBytesMax(state: StoreState, op: RequestOp, isSentWhole: boolean): number {
  if (op.request?.case !== 'requestTxn') {
    if (findHeldRange(op, isSentWhole) === undefined) return 0
    return rewriteCopies * (state.index.rowBytes + state.index.keys * resultKeyHeapBytes)
  }
  let bytes = 0
  for (const inner of op.request.value.success) bytes += writeMemoryBytesMax(state, inner, isSentWhole)
  for (const inner of op.request.value.failure) bytes += writeMemoryBytesMax(state, inner, isSentWhole)
  return bytes
}

/** Counts the larger branch of each transaction, and reads only the index. */
export function measureWriteMemory(
  state: StoreState,
  op: RequestOp,
  isSentWhole: boolean,
  control: Pick<ReadControl, 'turn'>,
): Promise<number> {
  return runSteps(state, measureOps(state, [op], isSentWhole), new LoadedRows(), control)
}

function* measureOps(
  state: StoreState,
  ops: readonly RequestOp[],
  isSentWhole: boolean,
  budget = new StepBudget(state.steps),
): Steps<number> {
  let bytes = 0
  for (const op of ops) {
    const { request } = op
    if (request?.case === 'requestTxn') {
      bytes += Math.max(
        yield* measureOps(state, request.value.success, isSentWhole, budget),
        yield* measureOps(state, request.value.failure, isSentWhole, budget),
      )
    }
    const range = findHeldRange(op, isSentWhole)
    if (range === undefined) continue
    const run = new RangeExecution(state, range, state.revision, false)
    const size = yield* run.measure()
    if (request?.case === 'requestPut' && request.value.ignoreValue) bytes += rewriteCopies * size.memoryBytes
    else if (isSentWhole) bytes += size.memoryBytes
    else if (run.needsSort) bytes += size.sortMemoryBytes
    budget.chargeKeys(run.keysVisited)
    if (budget.shouldYield(1)) yield yieldOnly
  }
  return bytes
}

function findHeldRange({ request }: RequestOp, isSentWhole: boolean): RangeRequest | undefined {
  switch (request?.case) {
    case 'requestRange': {
      const { sortTarget, sortOrder } = request.value
      return isSentWhole || sortTarget !== SortTarget.Key || sortOrder === SortOrder.Descend ? request.value : undefined
    }
    case 'requestPut': {
      const { key, ignoreValue, prevKv } = request.value
      return ignoreValue || (isSentWhole && prevKv) ? plainRange(key) : undefined
    }
    case 'requestDeleteRange': {
      const { key, rangeEnd, prevKv } = request.value
      return isSentWhole && prevKv ? plainRange(key, rangeEnd) : undefined
    }
    default:
      return undefined
  }
}
