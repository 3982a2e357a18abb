/**
 * Runs the reads of clients that are too large for an immediate response, or that need values from disk.
 *
 * A read first measures its result in the index, without keeping anything. It then reserves that much memory in one
 * request, and only then collects keys and loads values. A read that waits for memory therefore holds none, and cannot
 * deadlock with another. Every step waits for the client's turn.
 */
import { workCost } from '../../resources/work-scheduler.ts'
import { chooseBatching, DeferredValues, deferredMemoryBytes } from './deferred-values.ts'
import { RangeExecution } from './range.ts'
import type { RangeResult, ReadControl, RequestOp, TxnRequest } from './requests.ts'
import { LoadedRows, type StoreState } from './state.ts'
import type { Steps } from './steps.ts'

/** @param run an execution whose `trySync` has failed */
export async function readRange(state: StoreState, run: RangeExecution, control: ReadControl): Promise<RangeResult> {
  const unpin = state.pins.pin(run.at)
  // The first step has run inline.
  if (run.keysVisited > 1) state.scheduler.chargeInline(workCost.key * run.keysVisited)
  try {
    const keySize = run.measureSingleKey()
    if (keySize !== undefined) {
      await control.reserve(keySize.memoryBytes)
      const loaded = new LoadedRows()
      return await runSteps(state, run.steps(loaded), loaded, control)
    }
    const size = await runSteps(state, run.measure(), new LoadedRows(), control)
    const { count } = run
    const again = run.restart()
    if (control.mayDefer && !control.maySendWhole(size.memoryBytes) && size.returned > 0) {
      const batching = chooseBatching(size, control)
      await control.reserve(deferredMemoryBytes(size, batching))
      const deferred = new DeferredValues(state, again, size, control, batching)
      return { revision: run.current, kvs: [], more: size.found > size.returned, count, deferred }
    }
    await control.reserve(size.memoryBytes)
    const loaded = new LoadedRows()
    return { ...(await runSteps(state, again.steps(loaded), loaded, control)), count }
  } finally {
    unpin()
  }
}

/** Reserves the memory that the larger branch of a read-only transaction would need now. */
export async function reserveForTxn(state: StoreState, request: TxnRequest, control: ReadControl): Promise<void> {
  await control.reserve(await runSteps(state, measureTxn(state, request), new LoadedRows(), control))
}

function* measureTxn(state: StoreState, { success, failure }: TxnRequest): Steps<number> {
  return Math.max(yield* measureOps(state, success), yield* measureOps(state, failure))
}

function* measureOps(state: StoreState, ops: readonly RequestOp[]): Steps<number> {
  let bytes = 0
  let keysVisited = 0
  for (const { request } of ops) {
    if (request?.case === 'requestTxn') bytes += yield* measureTxn(state, request.value)
    if (request?.case !== 'requestRange') continue
    const run = new RangeExecution(state, request.value, state.revision, false)
    bytes += (yield* run.measure()).memoryBytes
    keysVisited += run.keysVisited
    if (keysVisited < state.steps.keys) continue
    keysVisited = 0
    yield []
  }
  return bytes
}

/**
 * Runs the steps of a read, letting other work run between them. The caller must have pinned the revision.
 * @param control undefined for the member's own reads, which do not wait for a turn
 */
export async function runSteps<T>(
  state: StoreState,
  steps: Steps<T>,
  loaded: LoadedRows,
  control: ReadControl | undefined,
): Promise<T> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value
    if (step.value.length > 0) await state.load(step.value, loaded)
    else await (control === undefined ? state.yieldToLoop() : control.turn(workCost.slice))
  }
}
