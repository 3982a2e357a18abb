/** Ways to combine the asynchronous work of following or feeding a cluster. */
import { AbortScope } from '../../client/background.ts'

/** Runs tasks that end only by failing. The first failure aborts the others, and is thrown. */
export async function runUntilFailure(
  signal: AbortSignal,
  tasks: readonly ((signal: AbortSignal) => Promise<never>)[],
): Promise<never> {
  using scope = new AbortScope(signal)
  return await Promise.race(tasks.map((task) => task(scope.signal)))
}

const requestsInFlight = 256

/** Sends one request per item, a limited number at a time. */
export async function forEachLimited<T>(
  items: readonly T[],
  signal: AbortSignal,
  request: (item: T) => Promise<void>,
): Promise<void> {
  for (let start = 0; start < items.length; start += requestsInFlight) {
    signal.throwIfAborted()
    await Promise.all(items.slice(start, start + requestsInFlight).map(request))
  }
}
