/** The order of the operations. */
import type { SeededEntropy } from '../../support/simulated/entropy.ts'

/** Yields rounds of `names`. Those that are in `final` come only once, after the last round. */
export function* schedule<T>(
  names: readonly T[],
  entropy: SeededEntropy,
  isOver: () => boolean,
  final: readonly T[] = [],
): Generator<T> {
  const repeated = names.filter((name) => !final.includes(name))
  yield* shuffleRounds(repeated, entropy, isOver)
  yield* names.filter((name) => final.includes(name))
}

/** Yields all `names` in random order, and then further shuffled rounds until `isOver`. */
function* shuffleRounds<T>(names: readonly T[], entropy: SeededEntropy, isOver: () => boolean): Generator<T> {
  for (let round = 0; names.length > 0; round++) {
    const left = [...names]
    while (left.length > 0) {
      if (round > 0 && isOver()) return
      yield* left.splice(entropy.below(left.length), 1)
    }
  }
}
