/**
 * SIGTERM and SIGINT. A container runtime sends its signal only once, so none may be lost.
 *
 * A program listens only once it has something to clean up. Until then the default action terminates it, which also
 * holds during `execve`: a signal that a handler has caught just before would vanish with the old program. Linux applies
 * no default action to process 1 of a container, so that process needs a handler at all times and must not call `execve`.
 */
import { constants } from 'node:os'

export const stopSignals = ['SIGTERM', 'SIGINT'] as const
export type StopSignal = (typeof stopSignals)[number]

export const isProcessOne = process.pid === 1

export function listenToSignals(listen: (signal: StopSignal) => void): void {
  for (const signal of stopSignals) process.on(signal, () => listen(signal))
}

/** Makes process 1 exit on a signal that has no other listener, as any other process does. Call it before adding one. */
export function emulateDefaultAction(): void {
  if (!isProcessOne) return
  listenToSignals((signal) => {
    if (process.listenerCount(signal) === 1) process.exit(exitCodeOf(signal))
  })
}

/** The substitute for `execve` in process 1: runs Node.js as a child, forwards the signals, and exits with its code. */
export function continueInChild(args: readonly string[], env: NodeJS.ProcessEnv): Promise<never> {
  // Not imported, because every program loads this module, and few start a child.
  const { spawn } = process.getBuiltinModule('node:child_process')
  const child = spawn(process.execPath, args, { env, stdio: 'inherit' })
  listenToSignals((signal) => child.kill(signal))
  child.on('exit', (code, signal) => process.exit(signal === null ? code : exitCodeOf(signal)))
  return new Promise((_resolve, reject) => child.on('error', reject))
}

/** The code that shells and container runtimes report for a process that the signal has terminated. */
function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal]
}
