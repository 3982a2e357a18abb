/** Removes and returns the items at the head of `queue` that are due. */
export function takeWhile<T>(queue: T[], isDue: (item: T) => boolean): T[] {
  const waiting = queue.findIndex((item) => !isDue(item))
  return queue.splice(0, waiting < 0 ? queue.length : waiting)
}
