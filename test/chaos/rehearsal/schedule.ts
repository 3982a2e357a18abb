/** The order of the operations. */
import type { SeededEntropy } from '../../support/simulated/entropy.ts'

/** Yields all `names` in random order, and then further shuffled rounds until `isOver`. */
export function* schedule<T>(names: readonly T[], entropy: SeededEntropy, isOver: () => boolean): Generator<T> {
  for (let round = 0; names.length > 0; round++) {
    const left = [...names]
    while (left.length > 0) {
      if (round > 0 && isOver()) return
      yield* left.splice(entropy.below(left.length), 1)
    }
  }
}
