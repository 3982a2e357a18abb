/** Measures a member's history for `planFit`. */
import { type Freed, nothingFreed, type RevisionSpan, surveyHistory } from '../../../state/mvcc/read/history-survey.ts'
import type { MemberParts } from '../member-parts.ts'
import {
  type FitFacts,
  type FitPlan,
  type Forecast,
  forecastPrecision,
  measureMemoryPressure,
  planFit,
  type Usage,
} from './fit-plan.ts'
import type { Footprint } from './memory-budget.ts'
import { findMemoryCapacity } from './request-reserve.ts'

export type SurveyParts = Pick<MemberParts, 'config' | 'machine' | 'memory'>

export interface Survey extends FitPlan {
  /** The usage without any history. */
  readonly current: Usage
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
  demand: Pick<FitFacts, 'waitingShare' | 'hasNoSpaceAlarm'>,
  signal: AbortSignal,
): Promise<Survey | undefined> {
  const { store } = parts.machine
  const { revision, compactRevision, state } = store
  const { usageWithout, capacityWithout } = createForecaster(parts)
  const usage = usageWithout(nothingFreed())
  const forecasts: Forecast[] = []
  const after = Math.max(0, compactRevision)
  let span: RevisionSpan | undefined = after < revision ? { after, upTo: revision } : undefined
  let plan: FitPlan | undefined
  let memoryCapacity = 1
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
    plan = planFit({ ...demand, usage, forecasts, memoryCapacity })
    span = findCoarseSpan(plan, [{ ...usage, revision: after }, ...forecasts])
  }
  return { ...(plan ?? planFit({ ...demand, usage, forecasts, memoryCapacity })), current: forecasts.at(-1) ?? usage }
}

function createForecaster(parts: SurveyParts): {
  usageWithout(freed: Freed): Usage
  /** @param history all of it */
  capacityWithout(history: Freed): number
} {
  const { config, machine, memory } = parts
  const { logicalBytes } = machine
  const { footprint, budget } = memory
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
