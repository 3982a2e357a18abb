/** The rules that tell a violation from an expected effect of a fault. They perform no I/O. */

const periods = 4

/**
 * Returns the lowest sample of each quarter of the series, if each exceeds the one before by more than `step`. Peaks
 * and a single rise to a plateau, such as that of a cache, are not growth.
 */
export function findGrowth(samples: readonly number[], step: number): number[] | undefined {
  if (samples.length < 2 * periods) return undefined
  const start = (period: number): number => Math.floor((period * samples.length) / periods)
  const floors = Array.from({ length: periods }, (_, i) => Math.min(...samples.slice(start(i), start(i + 1))))
  return floors.every((floor, i) => i === 0 || floor - (floors[i - 1] ?? 0) > step) ? floors : undefined
}

/** Judges the whole series, and the samples of each process, because a restart releases what a process has leaked. */
export function findGrowthAcrossRestarts(
  samples: readonly { readonly pid: number; readonly value: number }[],
  step: number,
): number[] | undefined {
  const pids = [...new Set(samples.map(({ pid }) => pid))]
  return [samples, ...pids.map((each) => samples.filter(({ pid }) => pid === each))]
    .map((series) => series.map(({ value }) => value))
    .map((values) => findGrowth(values, step))
    .find((floors) => floors !== undefined)
}

/** The state of the API server's watch cache for one resource. */
export interface WatchCache {
  readonly lists: number
  readonly revision: number
}

/** Returns the resources that were listed again, although their watch could have resumed after the compaction. */
export function findUnexplainedRelists(
  before: ReadonlyMap<string, WatchCache>,
  after: ReadonlyMap<string, WatchCache>,
  compactRevision: number,
): string[] {
  return [...before]
    .filter(
      ([resource, { lists, revision }]) => (after.get(resource)?.lists ?? 0) > lists && revision >= compactRevision,
    )
    .map(([resource]) => resource)
}
