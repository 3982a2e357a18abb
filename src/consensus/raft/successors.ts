/**
 * The one ranking of the voters that could take over from a leader. It only orders them, and never keeps a voter from
 * campaigning, because any voter may have the only complete log.
 */

/** What is known about a voter. An omitted fact counts as that of an ordinary, healthy voter. */
export interface Fitness {
  /** 0 for a healthy voter, and higher for a worse condition. */
  readonly severity?: number
  /** It is much slower than its peers, or its log is behind. */
  readonly isSlow?: boolean
  /** Its `--leader-priority`. */
  readonly priority?: number
  /** It has always been much farther from a quorum than another voter. */
  readonly isDistant?: boolean
}

export const defaultLeaderPriority = 1

/** Negative if `a` is the better leader. Distance comes last, because an operator who sets priorities knows the sites. */
export function compareFitness(a: Fitness, b: Fitness): number {
  return (
    (a.severity ?? 0) - (b.severity ?? 0) ||
    Number(a.isSlow ?? false) - Number(b.isSlow ?? false) ||
    (b.priority ?? defaultLeaderPriority) - (a.priority ?? defaultLeaderPriority) ||
    Number(a.isDistant ?? false) - Number(b.isDistant ?? false)
  )
}

/** Returns the best successor first. Equally fit voters keep their order. */
export function rankSuccessors<T>(voters: readonly T[], fitnessOf: (voter: T) => Fitness): T[] {
  return voters
    .map((voter) => ({ voter, fitness: fitnessOf(voter) }))
    .sort((a, b) => compareFitness(a.fitness, b.fitness))
    .map(({ voter }) => voter)
}
