/**
 * Forecasts whether the writes of a revert could make `--compact-to-fit` remove the revision that the revert reads.
 *
 * Any member can start a compaction, as the leader or by asking it, so the limits of each one count. All members hold the same
 * data, which is measured here. The forecast ignores that a compaction spares recent revisions for a while, because the second
 * run of an interrupted revert can come at any time.
 */
import { hexId } from '../../../base/bytes.ts'
import type { EditGrowth } from '../../../generated/keelson/explorer.ts'
import type { Origin } from '../../../generated/keelson/origin.ts'
import type { RevertForecast } from '../../../protocols/api/calls/member-port.ts'
import { countsAsNew } from '../../../state/cluster/fit-settings.ts'
import { type Kept, measureKept } from '../../../state/mvcc/read/history-survey.ts'
import type { MemberParts } from '../member-parts.ts'
import { type FitSettings, readFitSettings } from './fit-calls.ts'
import { type FitLimit, findOverrunLimit, limitNames, type Usage } from './fit-plan.ts'
import { type Footprint, MemoryBudget } from './memory-budget.ts'
import { findMemoryCapacity } from './request-reserve.ts'

type HazardParts = Pick<MemberParts, 'memberId' | 'config' | 'machine' | 'memory' | 'peers'>

/** The shares of the revert at which the store is judged. The reserve for requests follows the number of keys, and can peak on the way. */
const stages = Array.from({ length: 32 }, (_, i) => 1 - i / 32)

/** The size of a store after the revert. */
interface StoreSize {
  readonly rowBytes: number
  readonly footprint: Footprint
}

/**
 * Returns the cause if the revision is in danger, as the end of a sentence for the operator.
 * @param pause awaited between the slices of a pass over the index, which it can end by rejecting
 */
export async function findRevertHazard(
  parts: HazardParts,
  own: FitSettings,
  { revision, growth, isOneTransaction }: RevertForecast,
  pause: () => Promise<void>,
): Promise<string | undefined> {
  const { machine, memberId, peers } = parts
  const nameOf = (id: bigint): string => `member ${machine.membership.member(id)?.name || hexId(id)}`
  // A single transaction needs the revision no longer once it is applied. Only its wait for room on this member is a danger.
  const others = isOneTransaction ? [] : machine.membership.members().filter(({ id }) => id !== memberId)
  const responses = await Promise.all(
    others.map(async ({ id }) => {
      const settings = await readFitSettings(peers, id)
      const recorded =
        settings === 'unresponsive' ? findRecordedSettings(machine.membership.origin, id, own) : undefined
      return { id, settings: recorded ?? settings }
    }),
  )
  const members = [{ id: memberId, settings: own }, ...responses]
  if (!members.some(({ settings }) => typeof settings === 'object' && settings.isEnabled)) return undefined
  let kept: Kept | undefined
  for (const { id, settings } of members) {
    if (settings === 'down') continue
    if (settings === 'unresponsive') return `${nameOf(id)} does not respond, so its limits are unknown`
    if (!settings.isEnabled) continue
    const findAtAnyStage = (measured?: Kept): FitLimit | undefined =>
      stages
        .map((share) => findLimit(parts, settings, scaleGrowth(growth, share), isOneTransaction, measured))
        .find((limit) => limit !== undefined)
    if (findAtAnyStage() === undefined) continue
    kept ??= await runPass(measureKept(machine.store.state.index, revision), pause)
    const limit = findAtAnyStage(kept)
    if (limit === undefined) continue
    return `the old and the restored values together come too close to the ${limitNames[limit]} of ${nameOf(id)}`
  }
  return undefined
}

/** What a member announced at its start. Its memory limits can change later, so they are taken to be those of this member. */
function findRecordedSettings(origin: Origin, id: bigint, own: FitSettings): FitSettings | undefined {
  const recorded = origin.memberSettings.find(({ memberId }) => memberId === hexId(id))
  if (recorded === undefined) return undefined
  const { compactToFit, quotaBytes } = recorded
  return {
    ...own,
    quotaBytes,
    isEnabled: compactToFit === 'always' || (compactToFit === 'if-new' && countsAsNew(origin)),
  }
}

async function runPass(steps: Generator<void, Kept>, pause: () => Promise<void>): Promise<Kept> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value
    await pause()
  }
}

/** @param kept if absent, the worst is assumed: no history is older than the revision, and no key has a current value */
function findLimit(
  { machine, memory }: HazardParts,
  { quotaBytes, valueCacheBytes, ...limits }: FitSettings,
  growth: EditGrowth,
  isOneTransaction: boolean,
  kept?: Kept,
): FitLimit | undefined {
  const { index } = machine.store.state
  const budget = new MemoryBudget(limits, valueCacheBytes)
  const shareOf = (bytes: number): number => (quotaBytes > 0 ? bytes / quotaBytes : 0)
  const usageOf = (size: StoreSize): Usage => ({ quota: shareOf(size.rowBytes), memory: budget.usage(size.footprint) })
  const { footprint } = memory
  const otherRowBytes = machine.logicalBytes - index.rowBytes
  const withMemory = (heapBytes: number, offHeapBytes: number): Footprint => ({
    ...footprint,
    heapBytes: footprint.heapBytes + heapBytes,
    offHeapBytes: footprint.offHeapBytes + offHeapBytes,
  })
  const whole: StoreSize = {
    rowBytes: machine.logicalBytes + growth.rowBytes,
    footprint: withMemory(0, growth.memoryBytes),
  }
  const compacted: StoreSize = kept
    ? {
        rowBytes: otherRowBytes + kept.rowBytes + growth.rowBytes,
        footprint: withMemory(
          kept.heapBytes - index.footprint.heapBytes,
          kept.offHeapBytes - index.footprint.offHeapBytes + growth.keptMemoryBytes,
        ),
      }
    : whole
  const mayWait = shareOf((isOneTransaction ? machine.logicalBytes : whole.rowBytes) + growth.costBytesMax) >= 1
  if (isOneTransaction && !mayWait && budget.usage(footprint) < 1) return undefined
  const data = memory.estimateCurrentData(index.liveKeys + growth.keys)
  const currentBytes = kept ? Math.max(0, kept.currentRowBytes + growth.currentBytes) : 0
  return findOverrunLimit({
    usage: usageOf(whole),
    kept: usageOf(compacted),
    current: usageOf({ rowBytes: currentBytes, footprint: data.footprint }),
    waitingShare: mayWait ? shareOf(growth.costBytesMax) : 0,
    memoryCapacity: findMemoryCapacity(budget, { ...data, rowBytes: kept ? currentBytes : whole.rowBytes }),
  })
}

function scaleGrowth(growth: EditGrowth, share: number): EditGrowth {
  const { rowBytes, currentBytes, keys, memoryBytes, keptMemoryBytes } = growth
  return {
    ...growth,
    rowBytes: share * rowBytes,
    currentBytes: share * currentBytes,
    keys: share * keys,
    memoryBytes: share * memoryBytes,
    keptMemoryBytes: share * keptMemoryBytes,
  }
}
