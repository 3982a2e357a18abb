/**
 * Decides how much history `--compact-to-fit` removes. All functions are pure.
 *
 * The quota and the memory budget are judged alike, in fractions of the limit. The *room* of a limit is the part that the
 * current values leave free, but at most a half. The thresholds are fractions of the room, so that a store with large current
 * values still keeps history:
 *
 *   current values    due at   frees down to    urgent at   frees at least down to    full at
 *   up to 50 %         80 %        70 %            95 %            85 %                99 %
 *   80 %               92 %        88 %            98 %            94 %                99.6 %
 *   90 % or more      never
 *
 * For the memory budget, *due* and its target refer to the capacity that leaves requests their memory (`request-reserve.ts`).
 * *Urgent* and *full* refer to the whole budget, because a request that may never come is no reason to lose the undo of a mistake.
 * A request that does wait for memory makes a due compaction urgent, up to the revision that frees what it lacks.
 *
 * Rules:
 *  1. Nothing is removed for a limit that the current values fill: a compaction would not keep writes going for long.
 *  2. A compaction goes to the oldest measured revision that reaches its target.
 *  3. Recent revisions are removed only when it is urgent.
 *  4. Revisions that a watcher needs are removed only when the store is full, and the watcher has had time to catch up.
 */
import { assert } from '../../../base/assert.ts'
import { disarmFraction } from './space-quota.ts'

export const fitLimits = ['quota', 'memory'] as const
export type FitLimit = (typeof fitLimits)[number]

export const limitNames: Readonly<Record<FitLimit, string>> = { quota: 'quota', memory: 'memory budget' }

/** The used fraction of each limit. */
export type Usage = Readonly<Record<FitLimit, number>>

/** The usage that a compaction at `revision` would leave. */
export interface Forecast extends Usage {
  readonly revision: number
}

/** What the limits hold back. */
export interface Reserves {
  /** The fraction of the quota that a waiting write needs. */
  readonly waitingShare: number
  /** The fraction of the memory budget up to which history may grow. It is above the current values, or 1. */
  readonly memoryCapacity: number
}

export interface FitFacts extends Reserves {
  readonly usage: Usage
  /** In ascending order. The last one is at the store's revision, and so describes the current values. */
  readonly forecasts: readonly Forecast[]
  readonly hasNoSpaceAlarm: boolean
  /** One for each request that waits for memory, and that some compaction would let through. */
  readonly demands: readonly MemoryDemand[]
}

export interface MemoryDemand {
  /** The oldest revision at which a compaction frees what the request lacks. */
  readonly neededRevision: number
  /** Frees a margin for concurrent writes too. */
  readonly wantedRevision: number
}

/** A compaction that is due. */
export interface FitCompaction {
  readonly limit: FitLimit
  /** Leaves comfortable headroom. */
  readonly revision: number
  /** A compaction below this revision frees too little to be worth a pass over the index. */
  readonly usefulRevision: number
  /** Set if little room is left, or a request waits. Leaves the least headroom with which writes and that request can go on. */
  readonly urgentRevision?: number | undefined
  /** True if writes have stopped or are about to stop. Such a compaction is also urgent. */
  readonly isFull: boolean
}

export interface FitPlan {
  readonly compaction: FitCompaction | undefined
  /** A limit that is reached, and that the current values fill. */
  readonly exhausted: FitLimit | undefined
}

const roomMax = 0.5
/** The free space, as a fraction of the room, at which a compaction starts, and which it leaves. */
const dueFree = 0.4
const targetFree = 0.6
const urgentFree = 0.1
const urgentTargetFree = 0.3
const fullFree = 0.02
/** The least that a compaction frees, as a fraction of the room. */
const usefulFreed = 0.1
/** A compaction frees at most this much more of a limit than its target needs, unless one revision holds more. */
export const forecastPrecision = 0.01

/** No compaction is due below this usage or pressure, and only a waiting request makes one urgent below the next usage. */
export const dueUsageMin = 1 - dueFree * roomMax
export const urgentUsageMin = 1 - urgentFree * roomMax

export function planFit(facts: FitFacts): FitPlan {
  const { usage, forecasts, waitingShare, hasNoSpaceAlarm } = facts
  const current = forecasts.at(-1) ?? usage
  const waiting: Usage = { quota: waitingShare, memory: 0 }
  const filled = fitLimits.filter((limit) => current[limit] >= disarmFraction || current[limit] + waiting[limit] >= 1)
  const exhausted = filled.find((limit) => hasNoSpaceAlarm || usage[limit] + waiting[limit] >= 1)
  if (exhausted !== undefined) return { compaction: undefined, exhausted }
  const due = fitLimits.flatMap((limit) => (filled.includes(limit) ? [] : (planLimit(facts, limit, waiting) ?? [])))
  // If both limits are near, the next plan serves the other one.
  return { compaction: due.find(({ urgentRevision }) => urgentRevision !== undefined) ?? due[0], exhausted: undefined }
}

function planLimit(facts: FitFacts, limit: FitLimit, waiting: Usage): FitCompaction | undefined {
  const { usage, forecasts, hasNoSpaceAlarm } = facts
  const used = usage[limit]
  const current = forecasts.at(-1)?.[limit] ?? used
  const { capacity, room } = measureRoom(facts, limit, current)
  const keepsAlarm = hasNoSpaceAlarm && used > disarmFraction
  if (capacity - used > dueFree * room && !keepsAlarm) return undefined
  // The alarm clears only below `disarmFraction`, and the targets for large current values are above that.
  const ceiling = keepsAlarm ? Math.max((current + disarmFraction) / 2, 1 - urgentTargetFree * roomMax) : 1
  const revisionFor = (target: number): number => {
    const forecast = forecasts.find((each) => each[limit] <= Math.max(current, Math.min(target, ceiling)))
    assert(forecast !== undefined, 'history is removed only if that reaches the target', target, current)
    return forecast.revision
  }
  const revision = revisionFor(capacity - targetFree * room)
  const end = 1 - waiting[limit]
  const wholeRoom = Math.min(roomMax, end - current)
  const isShort = keepsAlarm || end - used <= urgentFree * wholeRoom
  const demands = limit === 'memory' ? facts.demands.filter(({ neededRevision }) => neededRevision <= revision) : []
  const urgentRevisions = demands.map(({ wantedRevision }) => Math.min(wantedRevision, revision))
  if (isShort) urgentRevisions.push(revisionFor(end - urgentTargetFree * wholeRoom))
  const urgentRevision = urgentRevisions.length > 0 ? Math.max(...urgentRevisions) : undefined
  // Less than a request needs would cost recent revisions for nothing.
  const usefulRevision =
    demands.length > 0 && !isShort
      ? Math.min(...demands.map(({ neededRevision }) => neededRevision))
      : Math.min(urgentRevision ?? revision, revisionFor(used - usefulFreed * room))
  const isFull = keepsAlarm || end - used <= fullFree * wholeRoom
  return { limit, revision, usefulRevision, urgentRevision, isFull }
}

function measureRoom(reserves: Reserves, limit: FitLimit, current: number): { capacity: number; room: number } {
  const capacity = limit === 'quota' ? 1 - reserves.waitingShare : reserves.memoryCapacity
  return { capacity, room: Math.min(roomMax, capacity - current) }
}

/** Restates a usage of the memory budget on the scale of a store whose room is the largest, and that has no reserve. */
export function measureMemoryPressure(used: number, current: number, memoryCapacity: number): number {
  if (current >= disarmFraction) return used
  const { capacity, room } = measureRoom({ waitingShare: 0, memoryCapacity }, 'memory', current)
  return Math.max(used, 1 - (roomMax * (capacity - used)) / room)
}

/** A store after some planned writes. */
export interface FitOutlook extends Reserves {
  readonly usage: Usage
  /** The usage after a compaction at the revision that has to stay. */
  readonly kept: Usage
  readonly current: Usage
}

/**
 * Returns a limit for which a compaction could pass the revision that has to stay.
 *
 * For example, a deleted prefix has 45 % of the quota. Restoring it makes a compaction due at 90 %, and nothing older can be
 * removed to reach 70 %. A prefix of 30 % is safe in any store without other values: the oldest history goes first.
 */
export function findOverrunLimit(outlook: FitOutlook): FitLimit | undefined {
  return fitLimits.find((limit) => {
    // Current values that end above `disarmFraction` may have been below it on the way.
    const { capacity, room } = measureRoom(outlook, limit, Math.min(outlook.current[limit], disarmFraction))
    const isDue = capacity - outlook.usage[limit] <= dueFree * room
    return isDue && outlook.kept[limit] + forecastPrecision > capacity - targetFree * room
  })
}

/** The highest revisions at which a compaction spares something. */
export interface Spared {
  readonly recent: number
  readonly watched: number
  /** True once an urgent compaction has waited long enough for the watchers. */
  readonly isGraceOver: boolean
}

/** Returns the revision at which to compact now, or undefined to wait. */
export function chooseRevision(compaction: FitCompaction, spared: Spared): number | undefined {
  const { revision, usefulRevision, urgentRevision, isFull } = compaction
  const { recent, watched, isGraceOver } = spared
  const chosen = Math.min(revision, watched, Math.max(recent, urgentRevision ?? recent))
  if (chosen >= usefulRevision) return chosen
  return isFull && isGraceOver ? urgentRevision : undefined
}

/** Asserts rules 2 to 4 for a revision that is about to be proposed. */
export function assertMayCompact(chosen: number, compaction: FitCompaction, spared: Spared): void {
  const { revision, urgentRevision = 0 } = compaction
  assert(chosen <= revision, 'no more history is removed than the headroom needs', chosen, revision)
  assert(chosen <= Math.max(spared.recent, urgentRevision), 'recent revisions stay unless it is urgent', chosen)
  const mayOvertake = compaction.isFull && spared.isGraceOver && chosen <= urgentRevision
  assert(chosen <= spared.watched || mayOvertake, 'watched revisions stay while writes can go on', chosen)
}
