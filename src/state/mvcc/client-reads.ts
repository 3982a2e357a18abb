/**
 * Runs the reads of clients that are too large for an immediate response, or that need values from disk.
 *
 * A read first measures its result in the index, without keeping anything. It then reserves that much memory in one
 * request, and only then collects keys and loads values. A read that waits for memory therefore holds none, and cannot
 * deadlock with another. Every step waits for the client's turn.
 */
import { workCost } from '../../resources/work-scheduler.ts'
import {
  chooseBatching,
  DeferredValues,
  deferredMemoryBytes,
  type MeasuredRange,
  oldestRevision,
  totalSize,
} from './deferred-values.ts'
import { placeholderKv } from './key-value.ts'
import type { RangeExecution } from './range.ts'
import type { MayDefer, RangeResult, ReadControl } from './requests.ts'
import { LoadedRows, type StoreState } from './state.ts'
import { StepBudget, type Steps, yieldOnly } from './steps.ts'

/** @param run an execution whose `trySync` has failed */
export async function readRange(state: StoreState, run: RangeExecution, control: ReadControl): Promise<RangeResult> {
  // The first step has run inline.
  if (run.keysVisited > 1) state.scheduler.chargeInline(workCost.key * run.keysVisited)
  const keySize = run.measureSingleKey()
  if (keySize === undefined) {
    const { results, ...rest } = await readRanges(state, [run], control, 0)
    return { ...(results[0] as RangeResult), ...rest }
  }
  const unpin = state.pins.pin(run.at)
  try {
    await control.reserve(keySize.memoryBytes)
    const loaded = new LoadedRows()
    return await runSteps(state, run.steps(loaded), loaded, control)
  } finally {
    unpin()
  }
}

/**
 * Reads the ranges of one response, or defers all of them. Their revisions are pinned before the call returns.
 * @param otherBytes the memory that the rest of the response holds
 */
export async function readRanges(
  state: StoreState,
  runs: readonly RangeExecution[],
  control: ReadControl | undefined,
  otherBytes: number,
): Promise<MayDefer & { readonly results: readonly RangeResult[] }> {
  const unpin = state.pins.pin(oldestRevision(runs))
  const loaded = new LoadedRows()
  const runAll = <T>(steps: Steps<T>): Promise<T> => runSteps(state, steps, loaded, control)
  try {
    const ranges = await runAll(
      mapInSteps(
        state,
        runs.map((run) => ({ run })),
        measure,
      ),
    )
    const total = totalSize(ranges)
    const nonEmpty = ranges.filter(({ size }) => size.returned > 0)
    if (control?.mayDefer !== true || nonEmpty.length === 0 || control.maySendWhole(total.memoryBytes)) {
      await control?.reserve(otherBytes + total.memoryBytes)
      return { results: await runAll(mapInSteps(state, ranges, (range) => readWhole(range, loaded))) }
    }
    const batching = chooseBatching(total, control)
    const sendingBytes = otherBytes + deferredMemoryBytes(total, batching)
    const sortBytes = sumIfSorted(nonEmpty, 'sortMemoryBytes')
    await control.reserve(Math.max(sortBytes, sendingBytes + sumIfSorted(nonEmpty, 'keysMemoryBytes')))
    const ordered = await runAll(mapInSteps(state, nonEmpty, (range) => sortIfNeeded(range, loaded)))
    if (sortBytes > 0) control.hold(sendingBytes + sumIfSorted(ordered, 'keysMemoryBytes'))
    return {
      results: ranges.map(resultWithPlaceholder),
      deferred: new DeferredValues(state, ordered, control, batching),
    }
  } finally {
    unpin()
  }
}

interface CountedRange extends MeasuredRange {
  readonly count: number
}

function* measure({ run }: Pick<MeasuredRange, 'run'>): Steps<CountedRange> {
  const size = yield* run.measure()
  return { run: run.restart(), size, count: run.count }
}

function* readWhole({ run, count }: CountedRange, loaded: LoadedRows): Steps<RangeResult> {
  return { ...(yield* run.steps(loaded)), count }
}

function* sortIfNeeded({ run, size }: MeasuredRange, loaded: LoadedRows): Steps<MeasuredRange> {
  return { run, size: run.needsSort ? yield* run.sortKeys(loaded) : size }
}

function sumIfSorted(ranges: readonly MeasuredRange[], field: 'sortMemoryBytes' | 'keysMemoryBytes'): number {
  return ranges.reduce((sum, { run, size }) => sum + (run.needsSort ? size[field] : 0), 0)
}

function resultWithPlaceholder({ run, size, count }: CountedRange): RangeResult {
  return {
    revision: run.current,
    kvs: size.returned > 0 ? [placeholderKv] : [],
    more: size.found > size.returned,
    count,
  }
}

/** Also yields between the ranges, because many short ones add up. */
function* mapInSteps<Range extends Pick<MeasuredRange, 'run'>, T>(
  state: StoreState,
  ranges: readonly Range[],
  process: (range: Range) => Steps<T>,
): Steps<T[]> {
  const budget = new StepBudget(state.steps)
  const results: T[] = []
  for (const range of ranges) {
    if (results.length > 0 && budget.shouldYield(1)) yield yieldOnly
    results.push(yield* process(range))
    budget.chargeKeys(range.run.keysVisited)
  }
  return results
}

/**
 * Runs the steps of a read, letting other work run between them. The caller must have pinned the revision.
 * @param control undefined for the member's own reads, which do not wait for a turn
 */
export async function runSteps<T>(
  state: StoreState,
  steps: Steps<T>,
  loaded: LoadedRows,
  control: Pick<ReadControl, 'turn' | 'onScanned'> | undefined,
): Promise<T> {
  for (;;) {
    const { keysScanned } = state.index
    const step = steps.next()
    control?.onScanned?.(state.index.keysScanned - keysScanned)
    if (step.done === true) return step.value
    if (step.value.length > 0) await state.load(step.value, loaded)
    else await (control === undefined ? state.yieldToLoop() : control.turn(workCost.slice))
  }
}
