/**
 * Runs the reads of clients that are too large for an immediate response, or that need values from disk.
 *
 * A read first measures its result in the index. It then reserves that much memory in one request, and only then loads
 * values. It keeps the keys of its first step only if memory is plentiful, so a read that waits for memory holds none, and
 * cannot deadlock with another. Every step waits for the client's turn.
 */
import { workCost } from '../../../resources/work-scheduler.ts'
import { LoadedRows, type StoreState } from '../state/state.ts'
import { placeholderKv } from '../types/key-value.ts'
import type { ItemBytes, MayDefer, RangeResult, ReadControl } from '../types/requests.ts'
import { StepBudget, type Steps, yieldOnly } from '../types/steps.ts'
import type { RangeExecution } from './range.ts'
import { type MeasuredRange, oldestRevision, planRanges } from './range-plan.ts'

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
    const measured = await runAll(
      mapInSteps(
        state,
        runs.map((run) => ({ run })),
        ({ run }) => measure(run, control?.itemBytes, control?.mayDefer === true ? loaded : undefined),
      ),
    )
    const memoryBytes = measured.reduce((sum, { size }) => sum + size.memoryBytes, 0)
    const mayKeepKeys = control?.isPlentiful(otherBytes + memoryBytes) !== false
    const ranges = measured.map((range) =>
      mayKeepKeys && range.run.hasAllKeys ? range : { ...range, run: range.run.restart() },
    )
    const nonEmpty = ranges.filter(({ size }) => size.returned > 0)
    if (control?.mayDefer !== true || nonEmpty.length === 0 || control.maySendWhole(memoryBytes)) {
      await control?.reserve(otherBytes + memoryBytes)
      return { results: await runAll(mapInSteps(state, ranges, (range) => readWhole(range, loaded))) }
    }
    const { itemBytes, chunkBytes } = control
    const largestBytes = nonEmpty.reduce((largest, { size }) => Math.max(largest, size.largestBytes), 0)
    const sendingBytes = otherBytes + Math.min(memoryBytes, chunkBytes + largestBytes)
    const sortBytes = nonEmpty.reduce((sum, { run, size }) => sum + (run.needsSort ? size.sortMemoryBytes : 0), 0)
    await control.reserve(
      Math.max(sortBytes, sendingBytes + sumKeptKeyBytes(nonEmpty)),
      sortBytes > 0 ? undefined : 'plan',
    )
    const ordered = await runAll(mapInSteps(state, nonEmpty, (range) => sortIfNeeded(range, loaded, itemBytes)))
    if (sortBytes > 0) control.hold(sendingBytes + sumKeptKeyBytes(ordered))
    return { results: ranges.map(resultWithPlaceholder), deferred: planRanges(state, ordered, itemBytes) }
  } finally {
    unpin()
  }
}

interface CountedRange extends MeasuredRange {
  readonly count: number
}

/** @param loaded set if the size must be exact, because a deferred response announces it */
function* measure(
  run: RangeExecution,
  itemBytes: ItemBytes | undefined,
  loaded: LoadedRows | undefined,
): Steps<CountedRange> {
  const size = yield* run.measure(itemBytes, loaded)
  return { run, size, count: run.count }
}

function* readWhole({ run, count }: CountedRange, loaded: LoadedRows): Steps<RangeResult> {
  return { ...(yield* run.steps(loaded)), count }
}

function* sortIfNeeded({ run, size }: MeasuredRange, loaded: LoadedRows, itemBytes: ItemBytes): Steps<MeasuredRange> {
  return { run, size: run.needsSort ? yield* run.sortKeys(loaded, itemBytes) : size }
}

function sumKeptKeyBytes(ranges: readonly MeasuredRange[]): number {
  return ranges.reduce((sum, { run, size }) => sum + (run.needsSort || run.hasAllKeys ? size.keysMemoryBytes : 0), 0)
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
