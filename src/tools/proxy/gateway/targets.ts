/**
 * Orders endpoints by priority, then randomly by weight within each priority (RFC 2782). Statically configured
 * endpoints have neither, and are used round robin.
 */

export interface Target {
  readonly host: string
  readonly port: number
  /** Lower values are tried first. */
  readonly priority: number
  /**
   * Relative share within one priority. A target with weight 0 is rarely chosen. If all weights are 0, targets are used
   * round robin.
   */
  readonly weight: number
}

/**
 * Returns all targets in the order in which to try them.
 * @param connectionCount the number of earlier connections, which sets the round-robin position
 * @param random returns a number in [0, 1)
 */
export function orderTargets<T extends Target>(
  targets: readonly T[],
  connectionCount: number,
  random: () => number,
): T[] {
  const priorities = [...new Set(targets.map(({ priority }) => priority))].sort((a, b) => a - b)
  return priorities.flatMap((priority) => {
    const samePriority = targets.filter((target) => target.priority === priority)
    if (samePriority.some(({ weight }) => weight > 0)) return weightedShuffle(samePriority, random)
    const first = connectionCount % samePriority.length
    return [...samePriority.slice(first), ...samePriority.slice(0, first)]
  })
}

/** Draws targets one at a time, each with a probability proportional to its weight among those remaining. */
function weightedShuffle<T extends Target>(targets: readonly T[], random: () => number): T[] {
  // Targets with weight 0 sort first, so they are drawn only when the random number is exactly 0.
  const left = targets.toSorted((a, b) => a.weight - b.weight)
  const order: T[] = []
  while (left.length > 0) {
    const sum = left.reduce((total, { weight }) => total + weight, 0)
    let draw = Math.floor(random() * (sum + 1))
    const found = left.findIndex(({ weight }) => {
      draw -= weight
      return draw <= 0
    })
    order.push(...left.splice(found, 1))
  }
  return order
}
