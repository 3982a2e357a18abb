/**
 * Captures signals from the start of the process. The first process of a container has no default signal handling, so a
 * SIGTERM during module loading would be lost and the pod would wait out its whole grace period.
 */
export type TerminationSignal = 'SIGTERM' | 'SIGINT'

let pendingSignal: TerminationSignal | undefined
let listener: ((signal: TerminationSignal) => void) | undefined

for (const signal of ['SIGTERM', 'SIGINT'] as const) {
  process.on(signal, () => {
    if (listener === undefined) pendingSignal ??= signal
    else listener(signal)
  })
}

/** True if a signal has arrived that no listener has received yet. */
export async function hasPendingSignal(): Promise<boolean> {
  // Node.js delivers signals in the poll phase, which module loading may never reach. A poll phase runs between two
  // immediates.
  for (let iteration = 0; iteration < 2; iteration++) await new Promise((resolve) => setImmediate(resolve))
  return pendingSignal !== undefined
}

/** Routes signals to `listen`, starting immediately with a signal that arrived earlier. */
export function listenToSignals(listen: (signal: TerminationSignal) => void): void {
  listener = listen
  if (pendingSignal !== undefined) listen(pendingSignal)
  pendingSignal = undefined
}
