/** Measures a member's history for `planFit`. */
import { type Freed, nothingFreed, type RevisionSpan, surveyHistory } from '../../../state/mvcc/read/history-survey.ts'
import type { MemberParts } from '../member-parts.ts'
import {
  type FitFacts,
  type FitPlan,
  type Forecast,
  forecastPrecision,
  type MemoryDemand,
  measureMemoryPressure,
  planFit,
  type Usage,
} from './fit-plan.ts'
import type { Footprint, MemoryBudget } from './memory-budget.ts'
import type { MemoryNeed } from './memory-guard.ts'
import { findMemoryCapacity } from './request-reserve.ts'

export type SurveyParts = Pick<MemberParts, 'config' | 'machine' | 'memory'>

export interface Survey extends FitPlan {
  /** The usage without any history. */
  readonly current: Usage
  /** The waiting requests for which no compaction will be made. */
  readonly unserved: readonly WaitingRequest[]
}

/** A request that waits for memory. */
export interface WaitingRequest {
  readonly need: MemoryNeed
  /** What a compaction should free beyond the need. */
  readonly marginBytes: number
  /** No compaction for this request may pass this revision. */
  readonly revisionMax: number
}

export interface SurveyOptions extends Pick<FitFacts, 'waitingShare' | 'hasNoSpaceAlarm'> {
  readonly requests: readonly WaitingRequest[]
  /** Defaults to this member's. */
  readonly budget?: MemoryBudget
}

interface SizedForecast extends Forecast {
  readonly footprint: Footprint
}

export function readUsage({ config, machine, memory }: SurveyParts): Usage {
  return { quota: quotaShare(config, machine.logicalBytes), memory: memory.usage }
}

/** Like `readUsage`, with the pressure on the memory budget. It errs on the high side, and needs no pass over the index. */
export function readPressure(parts: SurveyParts): Usage {
  const { memory } = parts
  const usage = readUsage(parts)
  const data = memory.estimateCurrentData()
  const capacity = findMemoryCapacity(memory.budget, data)
  return { ...usage, memory: measureMemoryPressure(usage.memory, memory.budget.usage(data.footprint), capacity) }
}

export function quotaShare({ quotaBackendBytes }: SurveyParts['config'], bytes: number): number {
  return quotaBackendBytes > 0 ? bytes / quotaBackendBytes : 0
}

/**
 * Plans for the store as it is at the call. No compaction may be running.
 * @returns undefined if a compaction has begun meanwhile, or if `signal` has aborted
 */
export async function surveyStore(
  parts: SurveyParts,
  { requests, budget = parts.memory.budget, ...waiting }: SurveyOptions,
  signal: AbortSignal,
): Promise<Survey | undefined> {
  const { store } = parts.machine
  const { revision, compactRevision, state } = store
  const { usageWithout, capacityWithout } = createForecaster(parts, budget)
  const usage = usageWithout(nothingFreed())
  const forecasts: SizedForecast[] = []
  const after = Math.max(0, compactRevision)
  let span: RevisionSpan | undefined = after < revision ? { after, upTo: revision } : undefined
  let memoryCapacity = 1
  const findDemands = (each: WaitingRequest): MemoryDemand[] => findDemand(parts, each, forecasts)
  const plan = (): FitPlan =>
    planFit({ ...waiting, usage, forecasts, memoryCapacity, demands: requests.flatMap(findDemands) })
  while (span !== undefined) {
    const steps = surveyHistory(state.index, span)
    let step = steps.next()
    for (; step.done !== true; step = steps.next()) {
      // Held writes wait for the survey, so it does not queue behind clients' reads.
      await state.yieldToLoop()
      if (signal.aborted || store.compactRevision !== compactRevision) return undefined
    }
    if (forecasts.length === 0) memoryCapacity = capacityWithout(step.value.at(-1) ?? nothingFreed())
    const added = forecasts.length === 0 ? step.value : step.value.slice(0, -1)
    forecasts.push(...added.map((point) => ({ ...usageWithout(point), revision: point.revision })))
    forecasts.sort((a, b) => a.revision - b.revision)
    span = findCoarseSpan(plan(), [{ ...usage, revision: after }, ...forecasts])
  }
  const { compaction, exhausted } = plan()
  // After an urgent compaction for the quota, the next survey decides.
  const isServed = ({ neededRevision }: MemoryDemand): boolean =>
    compaction?.urgentRevision !== undefined && (compaction.limit === 'quota' || neededRevision <= compaction.revision)
  const unserved = requests.filter((each) => !findDemands(each).some(isServed))
  return { compaction, exhausted, unserved, current: forecasts.at(-1) ?? usage }
}

/** Returns an empty list if no compaction that the request allows would let it through. */
function findDemand(
  { memory }: SurveyParts,
  { need, marginBytes, revisionMax }: WaitingRequest,
  forecasts: readonly SizedForecast[],
): MemoryDemand[] {
  const allowed = forecasts.filter(({ revision }) => revision <= revisionMax)
  const leaving = (bytes: number) => allowed.find(({ footprint }) => memory.measureSpareBytes(need, footprint) >= bytes)
  const needed = leaving(0)
  if (needed === undefined) return []
  return [
    { neededRevision: needed.revision, wantedRevision: (leaving(marginBytes) ?? allowed.at(-1) ?? needed).revision },
  ]
}

function createForecaster(
  parts: SurveyParts,
  budget: MemoryBudget,
): {
  usageWithout(freed: Freed): Omit<SizedForecast, 'revision'>
  /** @param history all of it */
  capacityWithout(history: Freed): number
} {
  const { config, machine, memory } = parts
  const { logicalBytes } = machine
  const { footprint } = memory
  const data = memory.estimateCurrentData()
  const footprintWithout = ({ heapBytes, offHeapBytes, keys }: Freed): Footprint => ({
    heapBytes: footprint.heapBytes - heapBytes,
    offHeapBytes: footprint.offHeapBytes - offHeapBytes,
    keys: footprint.keys - keys,
    leases: footprint.leases,
  })
  return {
    usageWithout: (freed) => ({
      quota: quotaShare(config, logicalBytes - freed.rowBytes),
      memory: budget.usage(footprintWithout(freed)),
      footprint: footprintWithout(freed),
    }),
    capacityWithout: (history) =>
      findMemoryCapacity(budget, {
        ...data,
        // The tombstones of the newest revision stay, but no request reads them.
        footprint: { ...footprintWithout(history), keys: data.footprint.keys },
        rowBytes: data.rowBytes - history.rowBytes,
      }),
  }
}

/** A few large values among many small ones put much of the history between two forecasts. */
function findCoarseSpan({ compaction }: FitPlan, forecasts: readonly Forecast[]): RevisionSpan | undefined {
  if (compaction === undefined) return undefined
  const { limit, revision, urgentRevision } = compaction
  for (const [i, forecast] of forecasts.entries()) {
    const previous = forecasts[i - 1]
    if (previous === undefined || (forecast.revision !== revision && forecast.revision !== urgentRevision)) continue
    if (forecast.revision - previous.revision > 1 && previous[limit] - forecast[limit] > forecastPrecision)
      return { after: previous.revision, upTo: forecast.revision }
  }
  return undefined
}
