/**
 * `items.at(-1)` for code that runs with every batch of writes. V8 calls into its runtime for `at` until the caller is fully optimized,
 * and always for index -1 of an empty array.
 */
export function lastOf<T>(items: readonly T[]): T | undefined {
  return items.length === 0 ? undefined : items[items.length - 1]
}
