/** Removes and returns the leading items of `queue` for which `isDue` is true. */
export function takeWhile<T>(queue: T[], isDue: (item: T) => boolean): T[] {
  const waiting = queue.findIndex((item) => !isDue(item))
  return queue.splice(0, waiting < 0 ? queue.length : waiting)
}
