/**
 * Finds the shortest sequence that still shows a difference. First removes ever smaller chunks of steps, then
 * simplifies each step.
 */

/**
 * @param failsAt runs a sequence and returns the number of steps until the difference, or undefined if there was none
 * @param cutsOf returns the ways to simplify a step; each returns undefined if its part is already gone
 * @param triesMax maximum number of runs
 */
export async function shorten<T>(
  steps: readonly T[],
  failsAt: (steps: readonly T[]) => Promise<number | undefined>,
  cutsOf: (step: T) => readonly ((step: T) => T | undefined)[],
  triesMax: number,
): Promise<readonly T[]> {
  let best = steps
  let tries = 0
  /** Returns true if `candidate` also fails, and makes it the best sequence so far. */
  const improves = async (candidate: readonly T[]): Promise<boolean> => {
    tries++
    const needed = await failsAt(candidate)
    if (needed === undefined) return false
    best = candidate.slice(0, needed)
    return true
  }

  for (let part = Math.ceil(best.length / 2); part > 0; part = part === 1 ? 0 : Math.ceil(part / 2)) {
    // Work backwards, because later steps depend on earlier ones.
    for (let end = best.length; end > 0 && tries < triesMax;) {
      const from = Math.max(0, end - part)
      end = (await improves(best.toSpliced(from, end - from))) ? Math.min(from, best.length) : from
    }
  }

  for (let at = best.length - 1; at >= 0; at--) {
    for (const cut of cutsOf(best[at] as T)) {
      const less = at < best.length ? cut(best[at] as T) : undefined
      if (less !== undefined && tries < triesMax) await improves(best.with(at, less))
    }
  }
  return best
}
